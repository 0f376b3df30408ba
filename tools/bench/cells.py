#!/usr/bin/python3
"""One, two and four cells on the same cores, and what a server in front of all of them would have to do.

    ./dev bench cells [--rounds 3] [--seconds 3] [--nodes 200000]

    direct     64 connections with 16 writes of 1 KiB in flight each, divided among the cells and their three voters
    observers  the same load through one observer of each cell. A front that shows the cells as one tree would do the
               work of all these observers on one event loop, and would hold all of their trees

The numbers of cells take turns; each figure is the median of the rounds. The load generators check every reply.
"""
import argparse
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator

from harness.cell import Cell, EnsembleError, Replica, conclave_binary, four_letter_word, wait_for
from harness.hosts import cpu_s, end_with_parent

CONNECTIONS = 64
COUNTS = (1, 2, 4)
OBSERVER = 4
WARM_UP_S = 1.0

Figures = dict[str, float]


class ObservedCell(Cell):
    """Three voters and an observer."""

    def __init__(self) -> None:
        super().__init__(replicas=OBSERVER)

    def configure(self, replica: Replica) -> None:
        super().configure(replica)
        lines = replica.config.read_text().splitlines()
        replica.config.write_text("".join(
            f"{line}:observer\n" if line.startswith(f"server.{OBSERVER}=") else f"{line}\n" for line in lines))


@contextlib.contextmanager
def running(count: int, observed: bool) -> Iterator[list[Cell]]:
    with contextlib.ExitStack() as stack:
        cells = [stack.enter_context(ObservedCell() if observed else Cell()) for _ in range(count)]
        for cell in cells:
            cell.start()
        for cell in cells:
            cell.wait_serving()
        yield cells


def loop_cpu_s(pid: int) -> float:
    """Of the event loop, which is the first thread."""
    fields = pathlib.Path(f"/proc/{pid}/task/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def zxid(replica: Replica) -> int:
    return int((four_letter_word(replica.client_port, "srvr") or "").split("Zxid: ")[1].split()[0], 16)


def start_load(servers: str, *arguments: object) -> subprocess.Popen[str]:
    return subprocess.Popen([str(conclave_binary()), "bench", "--servers", servers, *map(str, arguments)], text=True,
                            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, preexec_fn=end_with_parent)


def finish(loads: list[subprocess.Popen[str]]) -> None:
    for load in loads:
        complaint = load.communicate(timeout=300)[1]
        if load.returncode != 0:
            raise EnsembleError(f"the load generator exits with {load.returncode}: {complaint}")


def writes(cells: list[Cell], observed: bool, seconds: float) -> Figures:
    masters = [cell.replicas[cell.wait_serving()] for cell in cells]
    observers = [cell.replicas[OBSERVER] for cell in cells] if observed else []

    def sample() -> Figures:
        return {"time": time.monotonic(), "writes": sum(map(zxid, masters)),
                "all": sum(cpu_s(pid) for cell in cells for pid in cell.pids()),
                "masters": sum(loop_cpu_s(master.pid) for master in masters),
                "observers": sum(loop_cpu_s(observer.pid) for observer in observers)}

    loads = [start_load(cell.hosts(OBSERVER) if observed else cell.hosts(), "--connections", CONNECTIONS // len(cells),
                        "--warmup", WARM_UP_S, "--seconds", seconds + 1) for cell in cells]
    time.sleep(WARM_UP_S + 0.5)
    before = sample()
    time.sleep(seconds)
    used = {key: value - before[key] for key, value in sample().items()}
    finish(loads)
    if not 0 < used["writes"] < 1 << 31:
        raise EnsembleError("a master has changed during the run")
    return {"rate": used["writes"] / used["time"],
            **{key: used[key] / used["writes"] * 1e6 for key in ("all", "masters", "observers")}}


def memory(count: int, nodes: int) -> tuple[float, float]:
    """MiB of the observers of so many cells together: empty, and with so many nodes of 100 bytes in each cell."""
    with running(count, observed=True) as cells:
        empty = sum(cell.memory_kib(OBSERVER) for cell in cells) / 1024
        finish([start_load(cell.hosts(1, 2, 3), "--workload", "fill", "--nodes", nodes, "--size", 100)
                for cell in cells])
        wait_for(lambda: all(int(cell.mntr(OBSERVER).get("zk_znode_count", 0)) >= nodes for cell in cells), 60,
                 "the observers have all nodes")
        return empty, sum(cell.memory_kib(OBSERVER) for cell in cells) / 1024


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3, choices=range(1, 100), metavar="N")
    parser.add_argument("--seconds", type=float, default=3, help="measured in each run")
    parser.add_argument("--nodes", type=int, default=200_000, help="in each cell, when memory is measured")
    arguments = parser.parse_args()
    runs: dict[tuple[bool, int], list[Figures]] = {}
    for number in range(arguments.rounds):
        print(f"round {number + 1} of {arguments.rounds}; load average {os.getloadavg()[0]:.1f}", file=sys.stderr)
        for observed in (False, True):
            for count in COUNTS:
                with running(count, observed) as cells:
                    runs.setdefault((observed, count), []).append(writes(cells, observed, arguments.seconds))
    print("| clients at | cells | writes a second (range) | CPU of all replicas a write | of the masters' loops "
          "| of the observers' loops |\n| --- | ---: | ---: | ---: | ---: | ---: |")
    for (observed, count), figures in runs.items():
        median = {key: statistics.median(run[key] for run in figures) for key in figures[0]}
        rates = [run["rate"] for run in figures]
        in_front = f"{median['observers']:.1f} µs" if observed else ""
        print(f"| {'observers' if observed else 'voters'} | {count} | {median['rate']:,.0f} ({min(rates):,.0f} to "
              f"{max(rates):,.0f}) | {median['all']:.1f} µs | {median['masters']:.1f} µs | {in_front} |")
    print(f"\n| cells | memory of one observer of each, empty | with {arguments.nodes:,} nodes of 100 bytes in each |\n"
          "| ---: | ---: | ---: |")
    for count in COUNTS:
        empty, full = memory(count, arguments.nodes)
        print(f"| {count} | {empty:.0f} MiB | {full:.0f} MiB |")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except EnsembleError as error:
        sys.exit(f"cells.py: {error}")
