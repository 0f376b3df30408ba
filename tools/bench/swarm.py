#!/usr/bin/python3
"""One file from one source to many receivers, each on a host of its own whose line has a fixed rate in each direction.

    ./dev bench swarm [--mib 1024] [--receivers 30] [--mbit 100] [--systems conclave,aria2c,http] [--markdown FILE]

    conclave   a cell and `conclave-swarm seed` at the source; `conclave-swarm follow` on each receiver
    aria2c     aria2c at the source and on each receiver, with a minimal tracker that is part of this program
    http       nginx at the source; curl on each receiver, which computes a checksum and stores nothing. It takes
               as long as the source's line needs for all copies: 45 minutes at the default size

All receivers start at once, and go on serving when they have the file. The times are until a receiver has all of it,
verified. CPU is that of all processes, for each GiB that a receiver got. Hosts are namespaces of this machine
(hosts.py), so only root can run it; a swarm needs disk space for all copies.
"""
import argparse
import contextlib
import filecmp
import hashlib
import http.server
import json
import os
import pathlib
import random
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.parse
from collections.abc import Callable

from groups import BUILD, WrongRun, busy_s, names
from harness.hosts import Host, connect, cpu_s

MIB = 1 << 20
PIECE_BYTES = MIB
TRACKER_PORT = 6969
START_S = 120.0


def wait_until(condition: Callable[[], object], seconds: float, what: str) -> None:
    until = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > until:
            raise WrongRun(f"not within {seconds:.0f} s: {what}")
        time.sleep(0.2)


def bencoded(value: object) -> bytes:
    if isinstance(value, int):
        return b"i%de" % value
    if isinstance(value, dict):
        return b"d" + b"".join(bencoded(key) + bencoded(value[key]) for key in sorted(value)) + b"e"
    data = value if isinstance(value, bytes) else str(value).encode()
    return b"%d:%s" % (len(data), data)


class Tracker(http.server.BaseHTTPRequestHandler):
    """Tells each peer of all the others."""

    peers: set[bytes] = set()

    def do_GET(self) -> None:
        port = int(urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query, errors="replace")["port"][0])
        own = socket.inet_aton(self.client_address[0]) + port.to_bytes(2, "big")
        self.peers.add(own)
        body = bencoded({"interval": 5, "peers": b"".join(self.peers - {own})})
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class System:
    """`directory` is its own, and empty."""

    title = ""

    def __init__(self, source: Host, content: pathlib.Path, directory: pathlib.Path) -> None:
        self.source = source
        self.content = content
        self.directory = directory
        self.processes: list[subprocess.Popen[str]] = []

    def start(self, host: Host, log: str, *command: object) -> subprocess.Popen[str]:
        with (self.directory / f"{log}.log").open("w") as file:
            self.processes.append(host.start(*map(str, command), stdout=file, stderr=file))
        return self.processes[-1]

    def await_port(self, port: int) -> None:
        command = self.source.command("ss", "-Hltn", f"sport = :{port}")
        wait_until(lambda: subprocess.check_output(command), START_S, f"{self.title} listens on port {port}")

    def serve(self) -> None:
        """Makes the source ready."""
        raise NotImplementedError

    def receive(self, host: Host, number: int) -> subprocess.Popen[str]:
        """The process stays until it is ended."""
        raise NotImplementedError

    def done_at(self, number: int) -> float | None:
        """When that receiver had it all, as time.time() counts."""
        marker = self.directory / f"{number}.done"
        return marker.stat().st_mtime if marker.exists() else None

    def is_right(self, number: int) -> bool:
        raise NotImplementedError


class Conclave(System):
    title = "conclave-swarm"

    def command(self, *words: object) -> list[str]:
        return [str(BUILD / "conclave-swarm"), str(words[0]), "--servers", self.source.address, *map(str, words[1:])]

    def serve(self) -> None:
        address = self.source.address
        settings = self.directory / "replica.toml"
        settings.write_text(f'[cell]\nname = "bench"\n[[cell.members]]\nid = 1\npeer = "{address}:5100"\n'
                            f'client = "{address}:2181"\nchubby = "{address}:2190"\n'
                            f'[replica]\nid = 1\ndata_directory = "{self.directory}/replica"\n')
        self.start(self.source, "replica", BUILD / "conclave", "server", "--config", settings)
        self.await_port(2190)
        self.start(self.source, "seed",
                   *self.command("seed", "/bench", "--into", self.directory / "seed", "--listen", address))
        wait_until(lambda: "registered" in (self.directory / "seed.log").read_text(), START_S, "the seed registers")
        for command in (self.command("put", self.content, "/bench/1"),
                        [str(BUILD / "conclave"), "put", "--servers", address, "/bench/current", "1"]):
            subprocess.run(self.source.command(*command), check=True, stdout=subprocess.DEVNULL)

    def receive(self, host: Host, number: int) -> subprocess.Popen[str]:
        return self.start(host, str(number), *self.command("follow", "/bench", "--into", self.directory / str(number),
                                                           "--name", f"m{number}", "--json"))

    def done_at(self, number: int) -> float | None:
        for line in (self.directory / f"{number}.log").read_text().splitlines(keepends=True):
            if line.startswith("{") and line.endswith("\n") and (event := json.loads(line))["event"] == "fetched":
                return float(event["time_ms"]) / 1000
        return None

    def is_right(self, number: int) -> bool:
        link = self.directory / str(number) / "current"
        wait_until(link.exists, START_S, f"receiver {number} switches")
        return filecmp.cmp(link, self.content, shallow=False)


class Aria2c(System):
    title = "aria2c alone"

    def command(self, directory: pathlib.Path, *more: str) -> list[str]:
        return ["aria2c", "--no-conf", "--quiet", "--enable-dht=false", "--enable-dht6=false", "--bt-enable-lpd=false",
                "--disable-ipv6", "--file-allocation=none", "--seed-ratio=0.0", "--listen-port=6881",
                f"--dir={directory}", *more, str(self.directory / "content.torrent")]

    def serve(self) -> None:
        with self.content.open("rb") as file:
            pieces = b"".join(hashlib.sha1(piece).digest() for piece in iter(lambda: file.read(PIECE_BYTES), b""))
        info = {"length": self.content.stat().st_size, "name": self.content.name, "piece length": PIECE_BYTES,
                "pieces": pieces, "private": 1}
        announce = f"http://{self.source.address}:{TRACKER_PORT}/announce"
        (self.directory / "content.torrent").write_bytes(bencoded({"announce": announce, "info": info}))
        hook = self.directory / "done"
        hook.write_text('#!/bin/sh\nexec touch "$(dirname "$3").done"\n')
        hook.chmod(0o755)
        self.start(self.source, "tracker", sys.executable, pathlib.Path(__file__).resolve(), "--tracker",
                   self.source.address)
        self.await_port(TRACKER_PORT)
        self.start(self.source, "seed", *self.command(self.content.parent, "--bt-seed-unverified"))
        wait_until(lambda: "GET" in (self.directory / "tracker.log").read_text(), START_S, "the seed announces itself")

    def receive(self, host: Host, number: int) -> subprocess.Popen[str]:
        hook = f"--on-bt-download-complete={self.directory}/done"
        return self.start(host, str(number), *self.command(self.directory / str(number), hook))

    def is_right(self, number: int) -> bool:
        return filecmp.cmp(self.directory / str(number) / self.content.name, self.content, shallow=False)


class Http(System):
    title = "one HTTP server"

    def serve(self) -> None:
        settings = self.directory / "nginx.conf"
        settings.write_text(f"daemon off; master_process off; user root; pid {self.directory}/nginx.pid;\n"
                            "events { worker_connections 1024; }\n"
                            "http { sendfile on; access_log off; send_timeout 1h;\n"
                            f"  server {{ listen {self.source.address}:80; root {self.content.parent}; }} }}\n")
        self.source.run("mkdir -p /var/lib/nginx")
        self.start(self.source, "nginx", "nginx", "-e", "stderr", "-c", settings)
        self.await_port(80)

    def receive(self, host: Host, number: int) -> subprocess.Popen[str]:
        script = 'curl -fsS --noproxy "*" "$0" | cksum >"$1.sum"; touch "$1.done"; exec sleep infinity'
        return self.start(host, str(number), "sh", "-c", script, f"http://{self.source.address}/{self.content.name}",
                          self.directory / str(number))

    def is_right(self, number: int) -> bool:
        with self.content.open("rb") as file:
            return (self.directory / f"{number}.sum").read_bytes() == subprocess.check_output("cksum", stdin=file)


SYSTEMS: dict[str, type[System]] = {"conclave": Conclave, "aria2c": Aria2c, "http": Http}


def limit_lines(hosts: list[Host], mbit: int) -> None:
    """What a host sends is limited at its card, what it receives at its port of the switch."""
    bucket = f"root tbf rate {mbit}mbit burst 128k latency 50ms"
    hosts[0].run("sysctl -q net.ipv4.conf.switch.arp_ignore=1")  # or the switch would take packets for its host
    for number, host in enumerate(hosts, 1):
        host.run(f"tc qdisc add dev card {bucket}")
        hosts[0].run(f"tc qdisc add dev port{number} {bucket}")


def tree_cpu_s(pid: int) -> float:
    """With the children that it has waited for."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return cpu_s(pid) + (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def peak_mib(pid: int) -> float:
    lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("VmHWM:")) / 1024


def sent_mib(host: Host) -> float:
    lines = pathlib.Path(f"/proc/{host.anchor.pid}/net/dev").read_text().splitlines()
    return next(int(line.split()[9]) for line in lines if line.split()[0] == "card:") / MIB


def measure(kind: type[System], settings: argparse.Namespace, content: pathlib.Path) -> list[str]:
    """A row of the table."""
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=content.parent.parent)))
        hosts = []
        for number in range(1, settings.receivers + 2):
            hosts.append(Host(number))
            stack.callback(hosts[-1].close)
        connect(hosts)
        limit_lines(hosts, settings.mbit)
        system = kind(hosts[0], content, directory)
        system.serve()

        def used_s() -> float:
            return sum(tree_cpu_s(process.pid) for process in system.processes)

        def all_done() -> bool:
            if ended := [process for process in system.processes if process.poll() is not None]:
                raise WrongRun(f"{kind.title}: {ended[0].args!r} has ended with {ended[0].returncode}")
            for number in range(settings.receivers):
                if number not in times and (at := system.done_at(number)) is not None:
                    times[number] = at - began
            return len(times) == settings.receivers

        times: dict[int, float] = {}
        used, busy, began = used_s(), busy_s(), time.time()
        receivers = [system.receive(host, number) for number, host in enumerate(hosts[1:])]
        all_copies_s = settings.receivers * settings.mib * MIB * 8 / (settings.mbit * 1e6)
        wait_until(all_done, START_S + 2 * all_copies_s, f"{kind.title}: all receivers have the file")
        used, busy, copies = used_s() - used, busy_s() - busy, sent_mib(hosts[0]) / settings.mib
        print(f"{kind.title}: its processes used {used / (time.time() - began):.2f} cores, the whole machine "
              f"{busy / (time.time() - began):.2f} of {os.cpu_count()}", file=sys.stderr, flush=True)
        memory = "-" if kind is Http else f"{max(peak_mib(process.pid) for process in receivers):.0f}"
        order = sorted(times, key=times.__getitem__)
        for number in {order[0], order[-1]}:
            if not system.is_right(number):
                raise WrongRun(f"{kind.title}: receiver {number} has other bytes")
        figures = (times[order[0]], statistics.median(times.values()), times[order[-1]], copies,
                   used / (settings.receivers * settings.mib / 1024))
    return [kind.title, *(f"{figure:,.1f}" for figure in figures), memory]


def measure_all(settings: argparse.Namespace) -> str:
    """The table, in Markdown."""
    rows = [["", "first, s", "median, s", "last, s", "copies that the source sent", "CPU a GiB, s",
             "memory of a receiver, MiB"], ["---", *["---:"] * 6]]
    with tempfile.TemporaryDirectory(prefix="swarm-bench-") as directory:
        copies = 1 if settings.systems == ["http"] else settings.receivers + 2
        if shutil.disk_usage(directory).free < copies * settings.mib * MIB:
            raise WrongRun(f"{directory} has no room for {copies} copies; TMPDIR names another place")
        content = pathlib.Path(directory) / "source" / "content"
        content.parent.mkdir()
        numbers = random.Random(1)
        with content.open("wb") as file:
            for _ in range(settings.mib):
                file.write(numbers.randbytes(MIB))
        for name in settings.systems:
            rows.append(measure(SYSTEMS[name], settings, content))
            print(" | ".join(rows[-1]), file=sys.stderr, flush=True)
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench swarm", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--mib", type=int, default=1024, help="size of the file (%(default)s)")
    parser.add_argument("--receivers", type=int, default=30, help="up to 250 (%(default)s)")
    parser.add_argument("--mbit", type=int, default=100, help="rate of each line, in Mbit/s (%(default)s)")
    parser.add_argument("--systems", type=lambda text: names(text, SYSTEMS), default=list(SYSTEMS),
                        help=f"some of {','.join(SYSTEMS)}")
    parser.add_argument("--markdown", type=pathlib.Path, metavar="FILE", help="write the table to this file, too")
    parser.add_argument("--tracker", help=argparse.SUPPRESS)
    settings = parser.parse_args()
    if settings.tracker:
        http.server.ThreadingHTTPServer.request_queue_size = 256
        http.server.ThreadingHTTPServer((settings.tracker, TRACKER_PORT), Tracker).serve_forever()
    if min(settings.mib, settings.mbit, settings.receivers) < 1 or settings.receivers > 250:
        parser.error("--mib, --mbit and --receivers are at least 1, and --receivers at most 250")
    if os.geteuid() != 0:
        parser.error("only root can make hosts")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends all as Ctrl-C does
    try:
        table = measure_all(settings)
    except WrongRun as error:
        print(f"./dev bench swarm: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    print(table, end="")
    if settings.markdown:
        settings.markdown.write_text(table)
    return 0


if __name__ == "__main__":
    sys.exit(main())
