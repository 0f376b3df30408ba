#!/usr/bin/python3
"""What earlier releases left behind goes on: today's program opens their data whole, and takes a cell of theirs over, one replica
at a time, under writes. tests/system/releases/README.md says what is kept of a release, and how one is added.

    releases_test.py                  # every release, both engines
    releases_test.py --only opens     # only the cases that need no earlier program
    releases_test.py --make FOLDER    # packs what a cell of $CONCLAVE leaves at a crash, for each engine

Prints the cases and `N passed, M failed`.
"""
import functools
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

from kazoo.retry import KazooRetry

from harness.cases import expect, options, run_cases
from harness.cell import conclave_binary
from harness.released import RELEASES, unpack
from harness.released_data import ENGINES, ReleasedCell, host, opens_whole, pack_data
from harness.timing import hang_guard


def takes_over(program: pathlib.Path, release: pathlib.Path, engine: str) -> list[str]:
    """What goes wrong while the replicas of a cell of the release are exchanged for those of `program`."""
    with tempfile.TemporaryDirectory() as folder, ReleasedCell(program, engine, release / f"{engine}.tar.gz") as cell:
        cell.binary = unpack(release.name, pathlib.Path(folder) / "conclave")
        cell.start()
        cell.wait_serving()
        client = cell.client()
        client.create("/taken-over")
        status = subprocess.run([program, "status", cell.hosts(1)], capture_output=True, text=True, timeout=hang_guard(30),
                                check=False)
        shows_all = all(host(number) in status.stdout for number in (1, 2, 3))
        if shows_all == ("does not list the other members" in status.stderr):
            return [f"status must either show all members or say that it cannot: {status}"]
        cell.binary = program
        retry = KazooRetry(max_tries=-1, max_delay=0.5, deadline=hang_guard(30))  # its server may be the one that stops
        written = 0
        for number in (1, 2, 3):
            cell.stop(number)
            cell.start(number)
            until = time.monotonic() + hang_guard(cell.start_deadline_s)
            while written % 100 or sorted(str(cell.mode(n)) for n in (1, 2, 3)) != ["follower", "follower", "leader"]:
                if time.monotonic() > until:
                    return [f"replica {number} does not join with the new program: {cell.describe()}"]
                retry(client.ensure_path, f"/taken-over/{written}")
                written += 1
        lost = {str(number) for number in range(written)} - set(retry(client.get_children, "/taken-over"))
        client.stop()
        return [f"{len(lost)} of {written} writes are lost"] if lost else []


def case(what: Callable[[pathlib.Path, pathlib.Path, str], list[str]], release: pathlib.Path, engine: str) -> None:
    wrong = what(conclave_binary(), release, engine)
    expect(not wrong, "\n".join(line[:400] for line in wrong[:20]))


def main() -> int:
    cases = {f"{release.name} on {engine}: {what.__name__.replace('_', ' ')}": functools.partial(case, what, release, engine)
             for release in sorted(path for path in RELEASES.iterdir() if path.is_dir())
             for engine in ENGINES for what in (opens_whole, takes_over)}
    parser = options(cases, __doc__)
    parser.add_argument("--make", type=pathlib.Path, metavar="FOLDER", help="pack what a cell of today's program leaves behind")
    arguments = parser.parse_args()
    if arguments.make:
        arguments.make.mkdir(parents=True, exist_ok=True)
        pack_data(conclave_binary(), arguments.make)
        return 0
    return run_cases(cases, arguments.only)


if __name__ == "__main__":
    sys.exit(main())
