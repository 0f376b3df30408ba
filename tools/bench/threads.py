#!/usr/bin/python3
"""CPU time per operation of each thread of the master, with and without network threads.

    ./dev bench threads [--threads 4] [--rounds 3] [--loads read,write]

Two cells of three replicas are loaded in turn, and all clients connect to the master. The times include the kernel's
work. The ceiling is computed, not measured: it is the rate at which the busiest thread would use one whole core.
"""
import argparse
import contextlib
import resource
import statistics
import sys

import systems
from thread_loads import LOADS, Cost, Master
from within_tls import SecureCell


class CellWithThreads(SecureCell):
    def __init__(self, threads: int) -> None:
        self.threads = threads
        super().__init__(among_servers=False)

    def default_settings(self) -> dict[str, object]:
        return {**super().default_settings(), "conclave.network.threads": self.threads, "maxSessionTimeout": 600_000}


def row(title: str, threads: int, costs: list[Cost], costs_without: list[Cost]) -> str:
    def median(*names: str) -> float:
        return statistics.median(cost.of(*names) for cost in costs)

    ratio = statistics.median(one.of("") / other.of("") for one, other in zip(costs, costs_without))
    busiest = statistics.median(max(cost.microseconds.values()) for cost in costs)
    others = statistics.median(cost.of("") - cost.of("loop", "network-") for cost in costs)
    return (f"| {title} | {threads} | {median('loop'):.2f} | {median('network-'):.2f} | {others:.2f} | "
            f"{median(''):.2f} | {ratio:.2f} | {statistics.median(cost.per_second for cost in costs):,.0f} | "
            f"{round(1e6 / busiest, -2):,.0f} |")


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench threads", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--threads", type=int, default=4, help="network threads of the second cell (%(default)s)")
    parser.add_argument("--connections", type=int, default=10_000, help="half as many watch a node (%(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="the table shows their medians (%(default)s)")
    parser.add_argument("--seconds", type=float, default=3, help="measured time of one run (%(default)s)")
    parser.add_argument("--loads", type=lambda text: text.split(","), default=list(LOADS), help=",".join(LOADS))
    arguments = parser.parse_args()
    if unknown := set(arguments.loads) - set(LOADS):
        parser.error(f"--loads: unknown load {min(unknown)}; choose from {', '.join(LOADS)}")
    if min(arguments.threads, arguments.connections // 2, arguments.rounds, arguments.seconds) <= 0:
        parser.error("--threads, --rounds and --seconds must be positive, and --connections at least 2")
    return arguments


def main() -> int:
    arguments = parse()
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    with contextlib.ExitStack() as stack:
        cells = [stack.enter_context(CellWithThreads(threads)) for threads in (0, arguments.threads)]
        for cell in cells:
            cell.start()
        print("| Operation | Network threads | Loop, µs | Network, µs | Others, µs | Total, µs | Total, ratio | "
              "Measured per second | Computed ceiling |\n| --- |" + " ---: |" * 8)
        elections = [0, 0]
        for name in arguments.loads:
            title, load = LOADS[name]
            costs: list[list[Cost]] = [[], []]
            for number in range(arguments.rounds):
                for index in (0, 1) if number % 2 else (1, 0):
                    master = Master(cells[index], arguments.connections, arguments.seconds)
                    before = master.elections()
                    costs[index].append(load(master))
                    elections[index] += master.elections() - before
            for cell, own in zip(cells, costs):
                print(row(title, cell.threads, own, costs[0]), flush=True)
    print(f"\nElections during the runs: {elections[0]} without network threads, {elections[1]} with them.")
    return 1 if any(elections) else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (systems.InvalidRun, systems.EnsembleError) as error:
        sys.exit(f"./dev bench threads: {error}")
