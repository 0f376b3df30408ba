#!/usr/bin/python3
"""The limit of the tree's memory, and tenants, with real servers and clients (docs/operate/limits.md).

    limits_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import contextlib
import http.client
import pathlib
import re
import socket
import struct
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from kazoo.exceptions import SystemZookeeperError

from harness.cases import expect, run_chosen
from harness.cell import HOST, ROOT, Cell, Replica, conclave_binary, free_ports, wait_for
from harness.kazoo_clients import Kazoo, started

MIB = 1 << 20
DEADLINE_S = 60
SOON_S = 10
CREATE, DELETE = 1, 2
OK, QUOTA_EXCEEDED = 0, -125


def text(value: bytes) -> bytes:
    return struct.pack(">i", len(value)) + value


class Flood:
    """A client of ZooKeeper's protocol that sends many requests before it reads an answer."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection((HOST, port), DEADLINE_S)
        self.answers = self.socket.makefile("rb")
        self.socket.sendall(text(struct.pack(">iqiq", 0, 0, 40_000, 0) + text(bytes(16)) + b"\0"))
        self.frame()

    def frame(self) -> bytes:
        head = self.answers.read(4)
        if len(head) < 4:
            raise ConnectionError("the server closed the connection")
        return self.answers.read(struct.unpack(">i", head)[0])

    def ask(self, operation: int, paths: list[str], data: bytes = b"") -> list[int]:
        """The codes of the answers."""
        rest = {CREATE: text(data) + struct.pack(">ii", 1, 31) + text(b"world") + text(b"anyone") + bytes(4),
                DELETE: struct.pack(">i", -1)}[operation]
        self.socket.sendall(b"".join(text(struct.pack(">ii", 1, operation) + text(p.encode()) + rest) for p in paths))
        return [struct.unpack(">i", self.frame()[12:16])[0] for _ in paths]


def fill(port: int, name: str, size: int) -> list[str]:
    """Creates nodes until one is refused; returns those that were acknowledged."""
    made: list[str] = []
    for attempt in range(10):  # a busy machine may change the master
        with contextlib.suppress(ConnectionError):
            client = Flood(port)
            for batch in range(100_000):
                paths = [f"/{name}-{attempt}-{batch}-{n}" for n in range(min(500, 8 * MIB // size))]
                codes = client.ask(CREATE, paths, bytes(size))
                expect(set(codes) <= {OK, QUOTA_EXCEEDED}, f"answers {set(codes)}")
                made += [path for path, code in zip(paths, codes) if code == OK]
                if QUOTA_EXCEEDED in codes:
                    return made
        time.sleep(1)
    raise ConnectionError("the connection is lost again and again")


def figure(cell: Cell, number: int, name: str) -> int:
    return int(cell.mntr(number)[f"zk_conclave_{name}"])


def run(*arguments: object) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([conclave_binary(), *map(str, arguments)], capture_output=True, text=True, timeout=DEADLINE_S,
                          check=False)


def kazoo(cell: Cell, timeout_s: float = 30):
    return started(Kazoo(cell.hosts(), timeout=timeout_s))


def memory() -> str:
    """Replicas that are told of 128 MiB stay below that: while clients fill them, one is away, and all start again."""
    with Cell(settings={"conclave.memory.bytes": 128 * MIB}) as cell:
        peaks = []
        cell.start()
        cell.wait_serving()
        away = cell.followers()[0]
        cell.kill(away)
        ports = [replica.client_port for replica in cell.replicas.values() if replica.running()]
        with ThreadPoolExecutor(8) as pool:
            filling = [pool.submit(fill, ports[n % 2], f"n{n}", size)
                       for n, size in enumerate((100, 1000, 1000, 30_000, *[1_000_000] * 4))]
            made = [path for one in filling for path in one.result()]
        made += fill(ports[0], "last", 100)
        cell.start(away)
        master = cell.wait_serving()
        used, limit = figure(cell, master, "tree_bytes"), figure(cell, master, "tree_bytes_max")
        expect(limit == 40 * MIB and 0.95 * limit < used < 1.05 * limit, f"{used} of {limit} bytes")
        logs = "".join(replica.log.read_text() for replica in cell.replicas.values())
        expect("the tree has reached its memory limit" in logs, "no refusal is logged")
        wait_for(lambda: "is near its memory limit" in cell.replicas[away].log.read_text(), DEADLINE_S, "the warning")
        put = run("put", "--servers", cell.chubby_hosts(), "/file", "x" * 10_000)
        expect(put.returncode != 0 and "no room" in put.stderr, str(put))

        peaks += [cell.memory_kib(number, "VmHWM") >> 10 for number in cell.replicas]
        cell.kill()
        cell.start()
        client = Flood(cell.replicas[cell.wait_serving()].client_port)
        expect(client.ask(CREATE, ["/more"], bytes(10_000)) == [QUOTA_EXCEEDED], "a full tree takes more")
        for start in range(0, len(made), 1000):
            expect(set(client.ask(DELETE, made[start:start + 1000])) == {OK}, "an acknowledged node is missing")
        expect(client.ask(CREATE, ["/more"], bytes(10_000)) == [OK], "an emptied tree takes nothing")
        peaks += [cell.memory_kib(number, "VmHWM") >> 10 for number in cell.replicas]
        expect(max(peaks) < 128, f"peaks of {peaks} MiB")
        return f"{len(made)} nodes; peaks of {peaks[:3]} MiB, and {peaks[3:]} after the restart"


@contextlib.contextmanager
def with_tenants(content: bytes, **settings: object) -> Iterator[tuple[Cell, pathlib.Path]]:
    with tempfile.TemporaryDirectory(prefix="conclave-tenants-") as directory:
        file = pathlib.Path(directory) / "tenants.toml"
        file.write_bytes(content)
        with Cell(replicas=1, settings={"conclave.tenants.file": file, **settings}) as cell:
            cell.start()
            wait_for(lambda: cell.mode(1) == "standalone", DEADLINE_S, cell.describe)
            yield cell, file


def page() -> None:
    """The file of the page, as Notepad saves it; a new limit of bytes, and a mistake, while the server runs."""
    example = re.findall(r"```toml\n(\[kafka\].*?)```", (ROOT / "docs" / "operate/limits.md").read_text(), re.DOTALL)[0]
    port = free_ports(1)[0]
    saved = example.replace("\n", "\r\n").encode("utf-16")
    with with_tenants(saved, **{"admin.serverPort": port}) as (cell, file):
        def metrics() -> str:
            with urllib.request.urlopen(f"http://{HOST}:{port}/metrics", timeout=DEADLINE_S) as answer:
                return str(answer.read().decode())

        def becomes(content: str, said: str) -> None:
            before = cell.replicas[1].log.read_text().count(said)
            file.with_suffix(".new").write_text(content)
            file.with_suffix(".new").replace(file)
            wait_for(lambda: cell.replicas[1].log.read_text().count(said) > before, DEADLINE_S, said)

        client = Flood(cell.replicas[1].client_port)
        expect(client.ask(CREATE, ["/kafka", "/kafka/a"], bytes(1000)) == [OK, OK], "the tenant cannot write")
        wait_for(lambda: 'conclave_tenant_bytes{tenant="kafka"} 2214\n' in metrics(), DEADLINE_S, metrics)
        becomes('[kafka]\nsubtrees = ["/kafka"]\nbytes = 3000\n', "loaded the tenant limits")
        becomes('[kafka]\nsubtrees = ["/kafka"]\nbyte = 9000\n', "keeping the previous limits")
        becomes("", "is empty; to remove all tenant limits")
        expect(client.ask(CREATE, ["/kafka/b", "/other"], bytes(1000)) == [QUOTA_EXCEEDED, OK], "the limit of bytes")
        wait_for(lambda: 'conclave_tenant_refused{tenant="kafka"} 1\n' in metrics(), DEADLINE_S, metrics)
        becomes("# none\n", "no tenants are defined")
        expect(client.ask(CREATE, ["/kafka/b"], bytes(1000)) == [OK], "the limits are not removed")
        cell.stop()
        file.write_text('[kafka]\nsubtrees = ["/kafka"]\nbyte = 9000\n')
        for more in (("--check",), ()):
            started = run("server", "--zoo-cfg", cell.replicas[1].config, *more)
            expect(started.returncode != 0 and "tenants.toml:3: error: unknown tenant key byte" in started.stderr,
                   str(started))


def old_client() -> None:
    """Debian's kazoo does not know the error -125. With -1 in its place it keeps its session."""
    limits = b'[t]\nsubtrees = ["/t"]\nbytes = 1000\nsessions = 1\n'
    with with_tenants(limits, **{"conclave.clients.quota_error": "false"}) as (cell, _):
        with kazoo(cell) as first, kazoo(cell) as second:
            first.create("/t", ephemeral=True)
            for refused in (first.set_async("/t", bytes(1000)), second.get_async("/t")):
                refused.wait(DEADLINE_S)
                expect(isinstance(refused.exception, SystemZookeeperError), repr(refused.exception))
            multi = first.transaction()
            multi.set_data("/t", bytes(1000))
            expect(isinstance(multi.commit()[0], SystemZookeeperError), "a multi is not refused")
            expect(first.exists("/t"), "the ephemeral node is gone")


def keep_alives() -> None:
    """A request waits beyond the session's time-out: the client stays connected, and keeps its ephemeral node."""
    with with_tenants(b'[slow]\nusers = ["ip:127.0.0.0/8"]\nbytes_per_second = 10_000\n', tickTime=500) as (cell, _):
        with kazoo(cell, timeout_s=9) as client:
            states: list[str] = []
            client.add_listener(states.append)
            began = time.monotonic()
            client.create("/mine", bytes(130_000), ephemeral=True)
            expect(client.exists("/mine"), "the ephemeral node is gone")
            waited = time.monotonic() - began
            expect(waited > 9 and not states, f"waited {waited:.1f} s; the connection was {states}")


def above_the_limit() -> None:
    """A follower restarts with a limit below its tree, as in an upgrade from a release without limits."""
    port = free_ports(1)[0]

    def get(path: str) -> tuple[int, str]:
        with contextlib.closing(http.client.HTTPConnection(HOST, port, timeout=DEADLINE_S)) as connection:
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    with Cell() as cell:
        cell.start()
        master = cell.wait_serving()
        small = cell.replicas[cell.followers()[0]]
        expect(Flood(small.client_port).ask(CREATE, ["/a", "/b"], bytes(MIB // 2)) == [OK, OK], "cannot write")
        check = ("server", "--zoo-cfg", small.config, "--check")
        warning = "more than this replica's memory limit"
        expect(warning not in run(*check).stderr, "a warning without a reason")
        with small.config.open("a") as config:
            config.write(f"conclave.memory.tree_bytes_max={MIB // 2}\nadmin.serverPort={port}\n")
        expect(warning in run(*check).stderr, "--check says nothing beside the running server")
        cell.stop(small.number)
        expect(warning in run(*check).stderr, "--check says nothing of the data directory")
        cell.start(small.number)
        cell.wait_serving()
        wait_for(lambda: f"{small.client_port}: the tree takes" in run("status", cell.hosts()).stdout, DEADLINE_S,
                 "a warning in the status")
        expect(get("/ready")[0] == 503 and warning in get("/ready")[1], f"{get('/ready')}")
        expect(warning in get("/v1/cell")[1], f"{get('/v1/cell')}")
        expect(Flood(cell.replicas[master].client_port).ask(DELETE, ["/a", "/b"]) == [OK, OK], "cannot delete")
        wait_for(lambda: get("/ready") == (200, "ready\n"), DEADLINE_S, lambda: f"{get('/ready')}")

        # A full tree is often slightly above the limit, which must not keep a restarted replica out of service.
        expect(Flood(cell.replicas[master].client_port).ask(CREATE, ["/c"], bytes(MIB // 2)) == [OK], "cannot write")
        limit = figure(cell, master, "tree_bytes") * 97 // 100
        cell.stop(small.number)
        small.config.write_text(small.config.read_text().replace(f"max={MIB // 2}", f"max={limit}"))
        cell.start(small.number)
        cell.wait_serving()
        wait_for(lambda: warning in get("/ready")[1], DEADLINE_S, lambda: f"{get('/ready')}")
        expect(get("/ready")[0] == 200, f"{get('/ready')}")


class ContainedCell(Cell):
    """Its server sees the directory `group` in place of the control groups."""

    def command(self, replica: Replica) -> list[str]:
        script = 'mount --bind "$0" /sys/fs/cgroup && exec "$@"'
        return ["unshare", "--map-root-user", "--mount", "sh", "-c", script, str(self.directory / "group"),
                *super().command(replica)]

    def resize(self, size: int) -> None:
        (self.directory / "group" / "memory").mkdir(parents=True, exist_ok=True)
        for name in "memory.max", "memory/memory.limit_in_bytes":  # of versions 2 and 1
            (self.directory / "group" / name).write_text(f"{size}\n")


def resized() -> None:
    """The limit of the tree follows that of the container, up and down, without a restart."""
    with ContainedCell(replicas=1) as cell:
        cell.resize(64 * MIB)
        cell.start()
        wait_for(lambda: cell.mode(1) == "standalone", DEADLINE_S, cell.describe)
        fill(cell.replicas[1].client_port, "n", 500_000)
        client = Flood(cell.replicas[1].client_port)
        for size, code in (128 * MIB, OK), (64 * MIB, QUOTA_EXCEEDED):
            cell.resize(size)
            wait_for(lambda: figure(cell, 1, "memory_bytes") == size, SOON_S, f"a memory of {size}")
            expect(client.ask(CREATE, [f"/with-{size}"], bytes(1_000_000)) == [code], f"a write with {size} bytes")


if __name__ == "__main__":
    sys.exit(run_chosen({"memory": memory, "page": page, "old_client": old_client,
                         "keep_alives": keep_alives, "above_the_limit": above_the_limit, "resized": resized}, __doc__))
