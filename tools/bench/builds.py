#!/usr/bin/python3
"""CPU time per write and per read of two builds of Conclave, in one run.

    ./dev bench builds [--rounds 7] [--seconds 3]      # the release archive's build beside the ordinary one

Each build runs a cell of three. The same generator loads the cells in turn, and only runs of the same round are
compared. The CPU time is that of all three servers, in the kernel too.
"""
import argparse
import contextlib
import pathlib
import statistics
import sys

from systems import EnsembleSystem, ensemble

LOADS = {"write of 1 KiB, 64 x 16 requests": "--workload write",
         "write of 100 B, 64 x 16 requests": "--workload write --size 100",
         "read of 1 KiB, 64 x 16 requests": "--workload read",
         "read of 1 KiB, 1,000 x 1 request": "--workload read --connections 1000 --outstanding 1"}


def measure(cells: list[EnsembleSystem], load: str, rounds: int, seconds: float) -> list[list[float]]:
    """Microseconds for each cell in each round. The cell that goes first changes from round to round."""
    costs: list[list[float]] = [[] for _ in cells]
    for number in range(rounds):
        for index in (0, 1) if number % 2 else (1, 0):
            costs[index].append(cells[index].load(load.split(), seconds, 0.5)["servers_cpu_us_per_op"])
    return costs


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=lambda name: pathlib.Path(name).resolve(), nargs=2,
                        help="the first is divided by the second")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--seconds", type=float, default=3)
    arguments = parser.parse_args()
    with contextlib.ExitStack() as stack:
        cells = [EnsembleSystem(stack.enter_context(ensemble("conclave", binary=one))) for one in arguments.programs]
        for cell in cells:
            cell.start()
            cell.wait_serving()
        names = " | ".join(program.parent.name for program in arguments.programs)
        print(f"| CPU time of a | {names} | ratio [range] |\n| --- | ---: | ---: | ---: |")
        for name, load in LOADS.items():
            first, second = measure(cells, load, arguments.rounds, arguments.seconds)
            ratios = [one / other for one, other in zip(first, second)]
            print(f"| {name} | {statistics.median(first):.2f} µs | {statistics.median(second):.2f} µs | "
                  f"{statistics.median(ratios):.2f} [{min(ratios):.2f}-{max(ratios):.2f}] |", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
