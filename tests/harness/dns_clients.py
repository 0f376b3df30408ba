"""Web servers, and real programs that find them through the name server at 127.0.0.1. Use them after isolate()."""
import asyncio
import contextlib
import pathlib
import socket
import subprocess
import threading
from collections.abc import Sequence
from typing import NamedTuple

from harness.network import run

WEB_PORT = 8080


class WebServers:
    """HTTP servers in one thread. Each answers with its address, as a comment that Prometheus accepts."""

    def __init__(self) -> None:
        self._loop = asyncio.new_event_loop()
        self._servers: dict[str, asyncio.Server] = {}
        threading.Thread(target=self._loop.run_forever, daemon=True).start()

    def start(self, host: str) -> None:
        """Listens in the network namespace of the calling thread."""
        server = asyncio.start_server(self._serve, sock=socket.create_server((host, WEB_PORT)))
        self._servers[host] = asyncio.run_coroutine_threadsafe(server, self._loop).result()

    def stop(self, host: str) -> None:
        self._loop.call_soon_threadsafe(self._servers.pop(host).close)

    @staticmethod
    async def _serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.IncompleteReadError):
            await reader.readuntil(b"\r\n\r\n")
            body = f"# {writer.get_extra_info('sockname')[0]}\n"
            writer.write(f"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())


class Request(NamedTuple):
    start: float  # time.monotonic()
    server: str | None  # None if it failed


class Programs:
    """Starts programs, whose files and logs are in `directory`. They end with the namespace of isolate()."""

    def __init__(self, directory: pathlib.Path, prefix: Sequence[str] = ()) -> None:
        self.directory, self.prefix = directory, prefix
        directory.mkdir(parents=True, exist_ok=True)

    def write(self, name: str, text: str) -> pathlib.Path:
        path = self.directory / name
        path.write_text(text)
        return path

    def start(self, name: str, *command: object) -> "subprocess.Popen[bytes]":
        with (self.directory / f"{name}.log").open("wb") as log:
            return subprocess.Popen([*self.prefix, *map(str, command)], stdin=subprocess.DEVNULL, stdout=log,
                                    stderr=log, cwd=self.directory)

    def log(self, name: str) -> str:
        return (self.directory / f"{name}.log").read_text(errors="replace")

    def use_local_name_server(self) -> None:
        run("mount", "--bind", str(self.write("resolv.conf", "nameserver 127.0.0.1\n")), "/etc/resolv.conf")

    def haproxy(self, port: int, name: str, slots: int, payload: int | None = None) -> "subprocess.Popen[bytes]":
        """`name` is that of SRV records, or HOST:PORT. `payload` is the size of HAProxy's buffer for answers."""
        config = self.write(f"haproxy-{port}.cfg", f"""
            resolvers local
                nameserver local 127.0.0.1:53
                {f"accepted_payload_size {payload}" if payload else ""}
            listen web
                mode http
                bind 127.0.0.1:{port}
                balance roundrobin
                timeout connect 5s
                timeout client 30s
                timeout server 30s
                server-template web {slots} {name} resolvers local resolve-prefer ipv4 init-addr none\n""")
        return self.start(f"haproxy-{port}", "haproxy", "-db", "-f", config)

    def nginx(self, port: int, name: str) -> "subprocess.Popen[bytes]":
        """nginx resolves a name again only if it is in a variable."""
        paths = "".join(f"{kind}_temp_path {self.directory};"
                        for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        config = self.write(f"nginx-{port}.conf", f"""
            daemon off; master_process off; user root; pid nginx-{port}.pid; error_log stderr;
            events {{}}
            http {{
                access_log off; {paths}
                resolver 127.0.0.1;
                server {{
                    listen 127.0.0.1:{port};
                    location / {{ set $web {name}; proxy_pass http://$web:{WEB_PORT}; }}
                }}
            }}""")
        return self.start(f"nginx-{port}", "nginx", "-e", "stderr", "-p", self.directory, "-c", config)

    def load(self, name: str, host: str, port: int, rate: int, libc: str = "glibc") -> "subprocess.Popen[bytes]":
        program = self.directory / f"http_load-{libc}"
        if not program.exists():
            source = pathlib.Path(__file__).with_name("http_load.c")
            run("musl-gcc" if libc == "musl" else "cc", "-O2", "-pthread", "-o", str(program), str(source))
        return self.start(f"load-{name}", program, host, port, rate)

    def requests(self, name: str) -> list[Request]:
        """Returns the finished requests of a load."""
        lines = [line.split() for line in self.log(f"load-{name}").split("\n")[:-1]]
        return [Request(float(words[0]), None if words[1] == "-" else words[2]) for words in lines]
