"""What the keyspace costs ZooKeeper's protocol and the lock service: the part `cost` of `./dev bench etcd`."""
import contextlib
import re
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator

from etcd_sides import Side, Sizes, figures_of, note, print_table
from harness.cell import HOST, Cell
from harness.relayed_cell import RelayedCell
from systems import InvalidRun, resident_kib

LOCK_CLIENTS = 64
LOCK_WRITES_A_SECOND, LOCK_READS_A_SECOND = 8_000, 30_000  # about: they size runs that count operations
VALUE_BYTES = 1024
HISTORY_RATE = 20_000


def tree_load(cell: Cell, sizes: Sizes, figure: str, *options: object) -> float:
    return figures_of([cell.binary, "bench", "--json", "--servers", cell.hosts(), "--warmup", 0.3,
                       "--seconds", 0.75 * sizes.seconds, *options])[figure]


def lock_rate(cell: Cell, operations: float, write_every: int) -> float:
    """Operations a second of clients without caches, on ten files."""
    master = f"{HOST}:{cell.replicas[cell.wait_serving()].chubby_port}"
    command = [cell.binary.parent / "chubby_measure", master, str(LOCK_CLIENTS), str(LOCK_CLIENTS), "no-cache"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as crowd:
        assert crowd.stdin is not None and crowd.stdout is not None
        if (line := crowd.stdout.readline()).startswith("opened"):
            print(f"mix {int(operations)} {write_every}", file=crowd.stdin, flush=True)
            line = crowd.stdout.readline()
    found = re.match(r"mixed: (\d+) reads, \d+ from the cache, (\d+) writes, \d+ messages, (\d+) ms", line)
    if not found:
        raise InvalidRun(f"chubby_measure: {line}")
    return 1000 * (int(found[1]) + int(found[2])) / max(int(found[3]), 1)


MEASURES: dict[str, Callable[[Cell, Sizes], float]] = {
    "ZooKeeper's protocol: writes of 1 KiB a second": lambda cell, sizes: tree_load(cell, sizes, "ops_per_s"),
    "ZooKeeper's protocol: reads a second":
        lambda cell, sizes: tree_load(cell, sizes, "ops_per_s", "--workload", "read"),
    "ZooKeeper's protocol: one write at a time, p99, µs":
        lambda cell, sizes: tree_load(cell, sizes, "p99_us", "--connections", 1, "--outstanding", 1, "--keys", 10),
    "lock service: writes a second": lambda cell, sizes: lock_rate(cell, LOCK_WRITES_A_SECOND * sizes.seconds, 1),
    "lock service: reads a second, without caches":
        lambda cell, sizes: lock_rate(cell, LOCK_READS_A_SECOND * sizes.seconds, 10**9),
}


def figure_of(cell: Cell, suffix: str) -> int:
    return int(next(value for name, value in cell.mntr(1).items() if name.endswith(suffix)))


def history_mib(cell: Cell) -> float:
    return figure_of(cell, "etcd_history_bytes") / 2**20


def fill_history(side: Side, cell: Cell, mib: int) -> None:
    while (missing := mib - history_mib(cell)) > 1:
        millis = max(1, int(800 * missing * 2**20 / VALUE_BYTES / HISTORY_RATE))  # a version takes more than its value
        side.load("--connections", 16, "--outstanding", 4, "--keys", 64, "--size", VALUE_BYTES, "--rate", HISTORY_RATE,
                  "--warmup-ms", 0, "--measured-ms", max(millis, 50))


@contextlib.contextmanager
def steady_puts(side: Side, rate: int) -> Iterator[None]:
    command = side.command("--connections", 16, "--outstanding", 4, "--keys", 64, "--rate", rate,
                           "--measured-ms", 3_600_000)
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as writer:
        try:
            yield
            if writer.poll() is not None:
                raise InvalidRun(f"the stream of puts has ended: {writer.communicate()[1]}")
        finally:
            writer.kill()


def cost(sizes: Sizes) -> None:
    with Cell() as off, RelayedCell(relayed=False) as idle, RelayedCell(relayed=False) as full:
        off.start()
        idle.begin()
        full.begin()
        off.wait_serving()
        side = Side("Conclave", full)
        side.fill(sizes.keys)
        fill_history(side, full, sizes.history_mib)
        cells = (off, idle, full)
        resident = [statistics.median(map(resident_kib, cell.pids())) / 1024 for cell in cells]
        history = [history_mib(full)]
        rows, rates = [], []
        for name, measure in MEASURES.items():
            runs = []
            for _ in range(sizes.rounds):
                at_rest = [measure(cell, sizes) for cell in cells]
                began, first = time.monotonic(), figure_of(full, "etcd_revision")
                with steady_puts(side, sizes.rate):
                    runs.append([*at_rest, measure(full, sizes)])
                rates.append((figure_of(full, "etcd_revision") - first) / (time.monotonic() - began))
                history.append(history_mib(full))
                note(f"{name}: {runs[-1]}")
            medians = [statistics.median(column) for column in zip(*runs)]
            rows.append([name, f"{medians[0]:,.0f}", *(f"{one:,.0f} ({one / medians[0]:.2f})" for one in medians[1:])])
    rows.append(["memory of a replica before these loads, MiB", *(f"{one:,.0f}" for one in resident), ""])
    print_table(f"The other front ends beside the keyspace. Full: {sizes.keys:,} keys, and {min(history):.0f} to "
                f"{max(history):.0f} MiB of history. The puts have 256 B; {min(rates):,.0f} to {max(rates):,.0f} a "
                "second were done", ["", "API off", "on, idle", "full, at rest", f"full, {sizes.rate:,} puts a second"],
                rows)
