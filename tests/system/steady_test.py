#!/usr/bin/python3
"""An idle cell of three keeps its master on a machine that has much to do.

    steady_test.py [--seconds 30] [--loops 2] [--still-ms 400] [--engines paxos,raft] [--verbose]

Runs `--loops` busy loops a core beside the cell, lets all its processes stand still for `--still-ms` every three seconds, as
when a virtual machine is not run for a moment, and counts how often a replica began to lead. With several engines there is a
cell of each, side by side: one more that disturbs the others. CONCLAVE names the server program, CONCLAVE_ENGINE the engine
where none is named. Prints `N passed, M failed`.
"""
import argparse
import os
import re
import signal
import subprocess
import sys
import time
from contextlib import ExitStack

from harness.cell import Cell, EnsembleError
from harness.timing import LATENCY

BEGAN = re.compile(r" role role=master ballot=(\S+)")
STEP_S = 0.01
STILL_EVERY_S = 3


def began_to_lead(cell: Cell) -> list[str]:
    """The lines in which replicas say that they are master now, by time."""
    lines = [line for replica in cell.replicas.values() for line in replica.log.read_text(errors="replace").splitlines()]
    return sorted(line for line in lines if BEGAN.search(line))


def ballots(cell: Cell) -> set[str]:
    """What the replicas that answer take to be the ballot of the master."""
    return {figures["conclave_ballot"] for figures in map(cell.mntr, cell.replicas) if figures}


def stand_still(cells: list[Cell], seconds: float) -> None:
    """All processes of the cells at once."""
    pids = [pid for cell in cells for pid in cell.pids()]
    try:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        time.sleep(seconds)
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


def watch(cells: list[Cell], seconds: float, still_s: float, verbose: bool) -> float:
    """Sleeps in short steps for so long; returns by how much the latest of them was late."""
    end = time.monotonic() + seconds
    still_at = time.monotonic() + STILL_EVERY_S
    latest = 0.0
    while (began := time.monotonic()) < end:
        if still_s and began >= still_at:
            stand_still(cells, still_s)
            still_at = began + STILL_EVERY_S
            continue
        time.sleep(STEP_S)
        late = time.monotonic() - began - STEP_S
        if verbose and late > 0.1:
            print(f"{time.strftime('%H:%M:%S')}: this process stood still for {late * 1000:.0f} ms", flush=True)
        latest = max(latest, late)
    return latest


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seconds", type=float, default=30)
    parser.add_argument("--loops", type=int, default=2, help="busy loops a core")
    parser.add_argument("--still-ms", type=float, default=400, help="0: the cell runs all the time")
    parser.add_argument("--engines", default=os.environ.get("CONCLAVE_ENGINE", "paxos"), help="one, or several: paxos,raft")
    parser.add_argument("--verbose", action="store_true")
    arguments = parser.parse_args()
    os.environ[LATENCY] = "1"  # This program tests the default election timeouts.
    loops: list[subprocess.Popen] = []
    failed = 0
    with ExitStack() as stack:
        cells = [stack.enter_context(Cell(engine=engine)) for engine in arguments.engines.split(",")]
        for cell in cells:
            cell.start()
        for cell in cells:
            cell.wait_serving()
        before = [(began_to_lead(cell), ballots(cell)) for cell in cells]
        try:
            loops += [subprocess.Popen([sys.executable, "-c", "while True: pass"])
                      for _ in range(arguments.loops * (os.cpu_count() or 1))]
            latest = watch(cells, arguments.seconds, arguments.still_ms / 1000, arguments.verbose)
        finally:
            for loop in loops:
                loop.kill()
                loop.wait()
        print(f"{arguments.seconds:g} s beside {len(loops)} busy loops, in which a sleep was late by up to {latest * 1000:.0f} ms")
        for cell, (led, ballot) in zip(cells, before):
            cell.wait_serving()
            changes = began_to_lead(cell)[len(led):]
            print(f"{cell.engine}: {len(changes)} changes of master")
            if changes or ballots(cell) != ballot:
                failed += 1
                cell.keep = True
                print("FAILED: an idle cell changed its master\n" + "\n".join(changes))
    print(f"{len(cells) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except EnsembleError as e:
        print(f"FAILED: {e}\n0 passed, 1 failed")
        sys.exit(1)
