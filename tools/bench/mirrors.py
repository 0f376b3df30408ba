#!/usr/bin/python3
"""`conclave mirror` beside `etcdctl make-mirror`: two clusters of three on this machine, and 1,000 keys of 100 bytes.

    ./dev bench mirrors [--changes 1000] [--systems conclave]

    one at a time  from the answer to a write at the source to the event at the target; CPU of the mirror's process
    burst          ten times as many changes, in transactions of 100: until the target has the last
    outage         the mirror is killed; for 10 s keys are changed, created and deleted; it starts again. Keys that
                   differ when the target has got a write that came after that
"""
import argparse
import base64
import contextlib
import http.client
import json
import pathlib
import queue
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from kazoo.client import KazooClient

from harness.cell import Cell, Ensemble, conclave_binary, wait_for
from systems import EtcdEnsemble

KEYS = 1000
TOGETHER = 100  # etcd takes 128 operations in a transaction
OUTAGE_S = 10
DEADLINE_S = 300
Changes = dict[str, bytes | None]  # None deletes


class ConclaveKeys:
    title = "Conclave"

    def __init__(self) -> None:
        self.servers: Ensemble = Cell()
        self.known: set[str] = set()

    def connect(self) -> None:
        self.zk = KazooClient(hosts=self.servers.hosts())
        self.zk.start()

    def write(self, changes: Changes) -> None:
        transaction = self.zk.transaction()
        if not self.known:
            transaction.create("/global")
        for key, value in changes.items():
            if value is None:
                transaction.delete(f"/global/{key}")
            else:
                (transaction.set_data if key in self.known else transaction.create)(f"/global/{key}", value)
        if any(isinstance(result, Exception) for result in transaction.commit()):
            raise RuntimeError("a transaction was refused")
        self.known |= changes.keys()

    def read(self) -> dict[str, bytes]:
        keys = self.zk.get_children("/global") if self.zk.exists("/global") else []
        return {key: self.zk.get(f"/global/{key}")[0] for key in keys}

    def has(self, key: str) -> bool:
        return self.zk.exists(f"/global/{key}") is not None

    def watch(self, key: str, tell: Callable[[], None]) -> None:
        def on_event(_: object) -> None:
            tell()
            self.zk.exists_async(f"/global/{key}", watch=on_event)

        self.zk.exists(f"/global/{key}", watch=on_event)

    def mirror_to(self, target: "Keys") -> list[str]:
        return [str(conclave_binary()), "mirror", "--from", self.servers.hosts(), "--path", "/global",
                "--servers", target.servers.hosts()]


class EtcdKeys:
    """By its gateway for JSON."""
    title = "etcd"

    def __init__(self) -> None:
        self.servers: Ensemble = EtcdEnsemble()

    def connect(self) -> None:
        self.http = http.client.HTTPConnection(self.servers.hosts(1))

    @staticmethod
    def text(data: bytes | str) -> str:
        return base64.b64encode(f"/global/{data}".encode() if isinstance(data, str) else data).decode()

    def call(self, what: str, request: object) -> Any:
        self.http.request("POST", f"/v3/kv/{what}", json.dumps(request).encode())
        answer = json.load(self.http.getresponse())
        if "error" in answer:
            raise RuntimeError(answer["error"])
        return answer

    def write(self, changes: Changes) -> None:
        self.call("txn", {"success": [{"request_delete_range": {"key": self.text(key)}} if value is None else
                                      {"request_put": {"key": self.text(key), "value": self.text(value)}}
                                      for key, value in changes.items()]})

    def read(self) -> dict[str, bytes]:
        pairs = self.call("range", {"key": self.text(""), "range_end": self.text("~")}).get("kvs", [])
        return {base64.b64decode(pair["key"]).decode().rpartition("/")[2]: base64.b64decode(pair["value"])
                for pair in pairs}

    def has(self, key: str) -> bool:
        return "kvs" in self.call("range", {"key": self.text(key)})

    def watch(self, key: str, tell: Callable[[], None]) -> None:
        stream = http.client.HTTPConnection(self.servers.hosts(1))
        stream.request("POST", "/v3/watch", json.dumps({"create_request": {"key": self.text(key)}}).encode())
        lines = stream.getresponse()
        lines.readline()

        def listen() -> None:
            with contextlib.suppress(OSError, http.client.HTTPException):
                for line in lines:
                    if b'"events"' in line:
                        tell()

        threading.Thread(target=listen, daemon=True).start()

    def mirror_to(self, target: "Keys") -> list[str]:
        return ["etcdctl", "make-mirror", "--endpoints", self.servers.hosts(), "--prefix", "/global/",
                target.servers.hosts(1)]


Keys = ConclaveKeys | EtcdKeys


def cpu_s(pid: int) -> float:
    """Of the threads that live, in nanoseconds rather than ticks."""
    return sum(int(file.read_text().split()[0]) for file in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


@contextlib.contextmanager
def running(command: list[str]) -> Iterator[int]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield process.pid
        finally:
            process.kill()


def value(number: int) -> bytes:
    return b"%0100d" % number


def measure(source: Keys, target: Keys, changes: int) -> dict[str, str]:
    for first in range(0, KEYS, TOGETHER):
        source.write({f"k{n}": value(0) for n in range(first, first + TOGETHER)})
    events: queue.Queue[float] = queue.Queue()

    def signal(number: int) -> float:
        """Seconds from the answer of the source until the target has this write."""
        source.write({"k0": value(number)})
        answered = time.monotonic()
        return events.get(timeout=DEADLINE_S) - answered

    figures = {}
    with running(source.mirror_to(target)) as pid:
        wait_for(lambda: len(target.read()) == KEYS, DEADLINE_S, "the first copy", 0.5)
        target.watch("k0", lambda: events.put(time.monotonic()))
        before = cpu_s(pid)
        delays = []
        for number in range(1, changes + 1):
            delays.append(signal(number))
            time.sleep(0.005)  # until the watch is set again
        figures["one at a time: delay"] = f"{statistics.median(delays) * 1e3:.2f} ms"
        figures["&nbsp;&nbsp;p99"] = f"{statistics.quantiles(delays, n=100)[98] * 1e3:.2f} ms"
        figures["&nbsp;&nbsp;CPU of the mirror a change"] = f"{(cpu_s(pid) - before) / changes * 1e6:.0f} µs"

        before, began = cpu_s(pid), time.monotonic()
        for first in range(0, 10 * changes, TOGETHER):
            source.write({f"k{1 + n % (KEYS - 1)}": value(n + 1) for n in range(first, first + TOGETHER)})
        signal(0)
        figures[f"a burst of {10 * changes:,} changes, until the target has all"] = f"{time.monotonic() - began:.2f} s"
        figures["&nbsp;&nbsp;CPU of the mirror for each"] = f"{(cpu_s(pid) - before) / changes * 1e5:.1f} µs"
        status = pathlib.Path(f"/proc/{pid}/status").read_text()
        figures["memory of the mirror"] = f"{int(status.partition('VmRSS:')[2].split()[0]) / 1024:.0f} MiB"

    for n in range(1, 51):
        source.write({f"k{n}": None, f"k{n + 50}": value(0), f"new{n}": value(0)})
        time.sleep(OUTAGE_S / 50)
    with running(source.mirror_to(target)):
        began = time.monotonic()
        for last in ("zy", "zz"):  # the second comes after the mirror has caught up
            source.write({last: value(0)})
            wait_for(lambda: target.has(last), DEADLINE_S, "the mirror catches up")
        seconds = time.monotonic() - began
        ours, theirs = source.read(), target.read()
    wrong = sum(ours.get(key) != theirs.get(key) for key in ours | theirs)
    figures[f"keys wrong after {OUTAGE_S} s without the mirror, of 150 changed"] = str(wrong)
    figures["&nbsp;&nbsp;from its start until it has caught up"] = f"{seconds:.1f} s"
    return figures


def main() -> int:
    kinds: dict[str, Callable[[], Keys]] = {"conclave": ConclaveKeys, "etcd": EtcdKeys}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--changes", type=int, default=1000, help="that are made one at a time")
    parser.add_argument("--systems", nargs="+", choices=list(kinds), default=list(kinds))
    arguments = parser.parse_args()
    columns = {}
    for name in arguments.systems:
        source, target = kinds[name](), kinds[name]()
        print(f"{source.title} ...", file=sys.stderr, flush=True)
        with source.servers, target.servers:
            for keys in (source, target):
                keys.servers.start()
                keys.servers.wait_serving()
                keys.connect()
            columns[source.title] = measure(source, target, max(arguments.changes, TOGETHER))
            for keys in (source, target):
                if isinstance(keys, ConclaveKeys):
                    keys.zk.stop()
    print("| | " + " | ".join(columns) + " |\n| --- |" + " ---: |" * len(columns))
    for row in next(iter(columns.values())):
        print(f"| {row} | " + " | ".join(column[row] for column in columns.values()) + " |")
    return 0


if __name__ == "__main__":
    sys.exit(main())
