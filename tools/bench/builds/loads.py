"""The loads of `./dev bench builds`. Each one yields, round after round, what an operation has cost a cell."""
import dataclasses
import functools
import json
import pathlib
import struct
import subprocess
import time
import urllib.request
from collections.abc import Callable, Generator

from harness.cell import EnsembleError, conclave_binary
from harness.children import child
from harness.relayed_cell import RelayedCell

Figures = dict[str, float]
Rounds = Generator[Figures, None, None]
CPU, LOOP, LATENCY = "CPU of the cell, µs", "CPU of the master's loop, µs", "median latency, µs"
COPIED, ALLOCATIONS = "bytes copied in the cell", "allocations in the cell"


class Meter:
    """Measures what a cell uses from now on."""

    def __init__(self, cell: RelayedCell) -> None:
        self.cell, self.master = cell, cell.wait_serving()
        self.before = self.totals()

    def totals(self) -> Figures:
        totals = dict.fromkeys((CPU, LOOP, COPIED, ALLOCATIONS), 0.0)
        for number, replica in self.cell.replicas.items():
            for thread in pathlib.Path(f"/proc/{replica.pid}/task").iterdir():
                microseconds = int((thread / "schedstat").read_text().split()[0]) / 1000
                totals[CPU] += microseconds
                if number == self.master and int(thread.name) == replica.pid:
                    totals[LOOP] = microseconds
            if (counters := replica.directory / "counters").exists():
                for name, count in zip((COPIED, ALLOCATIONS), struct.unpack("QQ", counters.read_bytes())):
                    totals[name] += count
        return totals

    def per(self, operations: int) -> Figures:
        figures = {name: (total - self.before[name]) / operations for name, total in self.totals().items()}
        if self.cell.wait_serving() != self.master:
            raise EnsembleError(f"the master changed during the run\n{self.cell.describe()}")
        return figures


def run(cell: RelayedCell, command: list[str]) -> Rounds:
    while True:
        meter = Meter(cell)
        report = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)
        yield meter.per(report["operations"]) | {LATENCY: report["p50_us"]}


def zookeeper(options: str, cell: RelayedCell, seconds: float, at_master: bool = False) -> Rounds:
    servers = cell.hosts(cell.wait_serving()) if at_master else cell.hosts()
    return run(cell, [str(conclave_binary()), "bench", "--servers", servers, "--seconds", str(seconds),
                      "--warmup", "0", "--json", *options.split()])


def keys_load(cell: RelayedCell, options: str) -> list[str]:
    return [str(conclave_binary().parent / "conclave_keys_load"), "--servers", cell.endpoints(), *options.split()]


def etcd(workload: str, cell: RelayedCell, seconds: float) -> Rounds:
    return run(cell, keys_load(cell, f"--workload {workload} --size 1024 --connections 64 --outstanding 16 "
                                     f"--warmup-ms 0 --measured-ms {round(seconds * 1000)}"))


def revision_of(cell: RelayedCell) -> int:
    with urllib.request.urlopen(f"http://{cell.json_address(1)}/v3/maintenance/status", b"{}", timeout=30) as response:
        return int(json.load(response)["header"]["revision"])


def kubernetes(cell: RelayedCell, seconds: float) -> Rounds:
    """The generator creates the keys, prints a line, and then updates node leases through all rounds."""
    command = keys_load(cell, "--workload kubernetes --nodes 100000 --keys 100000 --size 400 --watchers 60 "
                              "--connections 12 --outstanding 43 --warmup-ms 3600000")
    with subprocess.Popen(child(command), stdout=subprocess.PIPE) as generator:
        assert generator.stdout is not None
        try:
            generator.stdout.readline()
            while True:
                meter, before = Meter(cell), revision_of(cell)
                time.sleep(seconds)
                if not (updates := revision_of(cell) - before) or generator.poll() is not None:
                    raise EnsembleError(f"the Kubernetes updates have stopped\n{cell.describe()}")
                yield meter.per(updates)
        finally:
            generator.kill()


@dataclasses.dataclass(frozen=True)
class Load:
    title: str
    run: Callable[[RelayedCell, float], Rounds]
    times: tuple[str, ...] = (CPU,)
    network_threads: int = 0


LOADS = {
    "write": Load("ZooKeeper write of 1 KiB", functools.partial(zookeeper, "--workload write")),
    "write100": Load("ZooKeeper write of 100 B", functools.partial(zookeeper, "--workload write --size 100")),
    "read": Load("ZooKeeper read of 1 KiB", functools.partial(zookeeper, "--workload read")),
    "latency": Load("ZooKeeper write by one client", functools.partial(
        zookeeper, "--workload write --connections 1 --outstanding 1", at_master=True), (LATENCY,)),
    "put": Load("etcd put of 1 KiB", functools.partial(etcd, "put")),
    "get": Load("etcd read of 1 KiB", functools.partial(etcd, "serializable-read")),
    "update": Load("Kubernetes update of 400 B", kubernetes, (CPU, LOOP), network_threads=1),
}
