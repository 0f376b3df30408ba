#!/usr/bin/python3
"""The cost of an operation in two builds of Conclave.

    ./dev bench builds                       # the release archive's build, relative to the ordinary one
    ./dev bench builds --baseline PROGRAM    # the ordinary build, relative to another `conclave`

Each build runs a cell of three. Both cells are loaded at the same time, so a busy machine slows them equally. CPU times
include the kernel's work. With the same program on both sides, the ratios show the error of the method.
"""
import argparse
import concurrent.futures
import contextlib
import math
import pathlib
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Sequence

from harness.cell import EnsembleError
from harness.relayed_cell import RelayedCell
from loads import ALLOCATIONS, COPIED, LOADS, Figures, Load

ERROR_MAX = 0.04
ROUNDS_FACTOR_MAX = 8


def error_of(figure: str, rounds: list[list[Figures]]) -> float:
    """Returns twice the standard error of the ratio."""
    return 2 * statistics.stdev(first[figure] / second[figure] for first, second in rounds) / math.sqrt(len(rounds))


def measure(load: Load, figures: Sequence[str], arguments: argparse.Namespace,
            variables: dict[str, str]) -> list[list[Figures]]:
    """Returns the measurements of both builds for each round after the warm-up. A noisy load gets more rounds."""
    settings = {"conclave.network.threads": load.network_threads}
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as pool:
        cells = [stack.enter_context(RelayedCell(relayed=False, binary=program, settings=settings, variables=variables))
                 for program in (arguments.program, arguments.baseline)]
        for cell in cells:
            cell.begin()
        runs = [stack.enter_context(contextlib.closing(load.run(cell, arguments.seconds))) for cell in cells]
        rounds = []
        for count in range(1 + ROUNDS_FACTOR_MAX * arguments.rounds):
            rounds.append(list(pool.map(lambda run: run.send(None), runs)))
            if count >= arguments.rounds and all(error_of(figure, rounds[1:]) <= ERROR_MAX for figure in figures):
                break
    return rounds[1:]


def row(load: Load, figure: str, rounds: list[list[Figures]]) -> str:
    """Means are used because snapshots make some rounds more expensive."""
    own, baseline = (statistics.mean(both[side][figure] for both in rounds) for side in (0, 1))
    error = error_of(figure, rounds)
    return f"| {load.title} | {figure} | {own:,.1f} | {baseline:,.1f} | {own / baseline:.2f} ± {error:.2f} |"


def counting_variables(directory: str) -> dict[str, str]:
    library, source = f"{directory}/counters.so", pathlib.Path(__file__).with_name("counters.c")
    subprocess.run(["cc", "-O2", "-fno-builtin", "-shared", "-fPIC", "-o", library, source], check=True)
    return {"LD_PRELOAD": library}


def program(name: str) -> pathlib.Path:
    if not (path := pathlib.Path(name).resolve()).is_file():
        raise argparse.ArgumentTypeError(f"{name} is not a file")
    return path


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench builds", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=program, help=argparse.SUPPRESS)
    parser.add_argument("--baseline", type=program, required=True, metavar="PROGRAM", help="the build to compare with")
    parser.add_argument("--counts", action="store_true", help="count copied bytes and allocations instead of time")
    parser.add_argument("--loads", type=lambda text: text.split(","), default=list(LOADS), help=",".join(LOADS))
    parser.add_argument("--rounds", type=int, default=20, help="the least number of rounds (%(default)s)")
    parser.add_argument("--seconds", type=float, default=1.5, help="length of one round (%(default)s)")
    arguments = parser.parse_args()
    if unknown := set(arguments.loads) - set(LOADS):
        parser.error(f"--loads: unknown load {min(unknown)}; choose from {', '.join(LOADS)}")
    if arguments.rounds < 2 or arguments.seconds <= 0:
        parser.error("--rounds must be at least 2, and --seconds positive")
    return arguments


def main() -> None:
    arguments = parse()
    print("| Operation | Figure | This build | Baseline | Ratio |\n| --- | --- | ---: | ---: | ---: |")
    with tempfile.TemporaryDirectory() as directory:
        variables = counting_variables(directory) if arguments.counts else {}
        for load in (LOADS[name] for name in arguments.loads):
            figures = (COPIED, ALLOCATIONS) if arguments.counts else load.times
            rounds = measure(load, figures, arguments, variables)
            for figure in figures:
                print(row(load, figure, rounds), flush=True)


if __name__ == "__main__":
    try:
        main()
    except (EnsembleError, subprocess.CalledProcessError) as error:
        sys.exit(f"./dev bench builds: {error}")
