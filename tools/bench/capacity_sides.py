"""What the parts of `./dev bench capacity` share: cells, loads of pods, metrics and targets."""
import contextlib
import pathlib
import shutil
import time
import urllib.request
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from etcd_sides import Figures, Side, ask, figures_of
from harness.cell import wait_for
from harness.relayed_cell import RelayedCell
from systems import InvalidRun

DISK = "/var/tmp"  # Files in a tmpfs would count as memory.
DEADLINE_S = 3600
METRICS_AGE_S = 0.2  # Metrics can be 100 ms old.


class Target(NamedTuple):
    name: str
    measured: float
    at_most: float


class CapacityCell(RelayedCell):
    def __init__(self, replicas: int = 3, settings: dict[str, Any] | None = None, **options: Any) -> None:
        super().__init__(replicas, relayed=False, settings={"admin.enableServer": "false", **(settings or {})},
                         directory=DISK, **options)

    def close(self) -> None:
        """After a failure, only the logs stay, because the data can fill the disk."""
        self.kill()
        for replica in self.replicas.values():
            shutil.rmtree(replica.data_dir, ignore_errors=True)
        super().close()


@contextlib.contextmanager
def cell_side(title: str, binary: pathlib.Path | None = None, **options: Any) -> Iterator[Side]:
    with CapacityCell(binary=binary, **options) as cell:
        cell.begin()
        yield Side(title, cell)


def pods(side: Side, action: str, count: int, size: int, *options: object, at: Sequence[int] = ()) -> Figures:
    """Writes, lists or watches pods at the given members, or at all. The load program checks every value."""
    connections = {"write": 6, "list": len(at or side.servers.replicas), "watch": 1}[action]
    return figures_of(side.command("--workload", f"{action}-pods", "--keys", count, "--size", size,
                                   "--connections", connections, *options, at=at), DEADLINE_S)


def call(side: Side, path: str, request: dict[str, Any], number: int = 1) -> Any:
    response = ask(side.endpoints(number), path, request)
    if "header" not in response:
        raise InvalidRun(f"{path} failed on {side.title}: {response}")
    return response


def metric(side: Side, name: str, number: int = 1) -> float:
    """Returns conclave_etcd_NAME, or 0 if the server lacks it, as etcd and releases without compression do."""
    with urllib.request.urlopen(f"http://{side.endpoints(number)}/metrics", timeout=30) as response:
        lines = response.read().decode().splitlines()
    return next((float(line.split()[1]) for line in lines if line.startswith(f"conclave_etcd_{name} ")), 0)


def settle(side: Side) -> None:
    for number in side.servers.replicas:
        call(side, "kv/range", {"key": "AA=="}, number)  # After this read, the member has applied every write.
    time.sleep(METRICS_AGE_S)
    wait_for(lambda: not any(metric(side, "compression_backlog_bytes", number) for number in side.servers.replicas),
             DEADLINE_S, "all values are compressed", 0.2)


def compact(side: Side) -> None:
    """Drops all old versions. A compaction keeps what its own revision replaced, so a new revision comes first."""
    call(side, "kv/compaction", {"revision": call(side, "kv/put", {"key": "AQ=="})["header"]["revision"]})
