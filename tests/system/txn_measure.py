#!/usr/bin/python3
"""Transfers between databases whose outcome is decided by a cell, by a log on the disk of the machine that makes them,
or by nobody: each database commits by itself. What they cost, and what stays locked when that machine is lost.

    txn_measure.py [--only costs|lost|releases] [--rounds 5] [--seconds 4]

`releases` runs only on request, after ./dev test --long releases. It compares rate and memory with release 0.3.0.
Prints a table in Markdown for each. Databases and cell write to disk as they do in earnest.
"""
import argparse
import contextlib
import pathlib
import random
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass, field

from harness.cell import Cell, EnsembleError, wait_for
from harness.databases import DatabaseServer, Mariadb, Postgres
from harness.lock_commands import Commands
from txn.beside_release import releases
from txn.transfers import Program, Transfer, command, create_tables

CELL, LOG, NOBODY = "a cell", "a log on the machine's disk", "nobody: two single commits"
PROGRAMS = 8
WARM_UP_S = 0.5
AWAY_S = 5  # that a machine is away which comes back
ACCOUNTS = 1_000  # few transfers wait for another one's
ACCOUNTS_OF_LOST = 100


class Machine:
    """On which programs make transfers, and which may be lost with them."""

    def __init__(self, cell: Cell, servers: list[DatabaseServer], directory: pathlib.Path) -> None:
        self.cell = cell
        self.servers = servers
        self.directory = directory
        self.transfers: list[Transfer] = []
        self.programs: list[Program] = []
        directory.mkdir(exist_ok=True)

    def start(self, decided_by: str, programs: int, *arguments: object) -> None:
        for number in range(programs):
            by: list[object] = []
            if decided_by == CELL:
                by = ["--cell", self.cell.chubby_hosts()]
            if decided_by == LOG:
                by = ["--log", self.directory / f"log-{number}"]
            line = command(self.servers, *by, "--seed", random.randrange(2**32), *arguments)
            self.programs.append(Program(line, self.transfers.append, lambda *_: None))

    def wait(self) -> None:
        for program in self.programs:
            if program.wait() != 0:
                raise OSError("a program has failed")
        self.programs.clear()

    def kill(self) -> None:
        for program in self.programs:
            program.kill()
        for program in self.programs:
            program.wait()
        self.programs.clear()

    def lose_disk(self) -> None:
        for path in self.directory.iterdir():
            path.unlink()


def rate(transfers: list[Transfer], begin: float, end: float) -> float:
    ends = [transfer.end for transfer in transfers if transfer.outcome == "committed"]
    return sum(begin <= at < end for at in ends) / (end - begin)


def ms(seconds: float) -> str:
    return f"{seconds * 1e3:.1f} ms"


# ---- costs


def costs(cell: Cell, servers: list[DatabaseServer], directory: pathlib.Path, rounds: int, seconds: float) -> None:
    """Rounds take turns, so that a machine whose speed changes changes all alike."""
    two = servers[:2]
    for server in two:
        create_tables(server, ACCOUNTS)
    latencies: dict[tuple[str, int], list[float]] = {}
    rates: dict[tuple[str, int], list[float]] = {}
    for _ in range(rounds):
        for programs in (1, PROGRAMS):
            for by in (NOBODY, LOG, CELL):
                machine = Machine(cell, two, directory / "costs")
                begin = time.monotonic()
                machine.start(by, programs, "--accounts", ACCOUNTS, "--seconds", WARM_UP_S + seconds)
                machine.wait()
                begin += WARM_UP_S
                counted = [one.total for one in machine.transfers if begin <= one.end < begin + seconds]
                latencies.setdefault((by, programs), []).extend(counted)
                rates.setdefault((by, programs), []).append(rate(machine.transfers, begin, begin + seconds))
    print(f"| decided by | one program: median | 99th percentile | transfers/s | {PROGRAMS} programs: median "
          "| 99th percentile | transfers/s |\n| --- | ---: | ---: | ---: | ---: | ---: | ---: |")
    for by in (NOBODY, LOG, CELL):
        cells = []
        for programs in (1, PROGRAMS):
            percentiles = statistics.quantiles(latencies[by, programs], n=100)
            cells += [ms(percentiles[49]), ms(percentiles[98]), f"{statistics.median(rates[by, programs]):.0f}"]
        print(f"| {by} | {' | '.join(cells)} |", flush=True)


# ---- lost


def locked(servers: list[DatabaseServer]) -> int:
    """Accounts that nobody can change; no program runs."""
    free = sum(len(server.sql("SELECT id FROM accounts FOR UPDATE SKIP LOCKED").split()) for server in servers)
    return len(servers) * ACCOUNTS_OF_LOST - free


@dataclass
class Loss:
    """What several losses of a machine with its programs, one after the other, have done."""

    rows: list[int] = field(default_factory=list)  # locked by the transfers of each
    longest: float = 0.0  # until they were free
    left: int = 0  # locked in the end
    rates: list[float] = field(default_factory=list)  # before each loss


def lose(cell: Cell, servers: list[DatabaseServer], directory: pathlib.Path, by: str, comes_back: bool, rounds: int,
         seconds: float) -> Loss:
    for server in servers:
        create_tables(server, ACCOUNTS_OF_LOST)
    loss = Loss()
    before = 0
    first = 0.0
    for _ in range(rounds):
        machine = Machine(cell, servers, directory / "lost")
        begin = time.monotonic()
        machine.start(by, PROGRAMS, "--accounts", ACCOUNTS_OF_LOST, "--seconds", 3_600)
        time.sleep(seconds)
        machine.kill()
        lost = time.monotonic()
        first = first or lost
        loss.rates.append(rate(machine.transfers, begin, lost))
        loss.rows.append(locked(servers) - before)
        if comes_back:
            time.sleep(AWAY_S)
            machine.start(by, PROGRAMS, "--transfers", 0)  # ends what its log has
            machine.wait()
        machine.lose_disk()
        with contextlib.suppress(EnsembleError):  # they are not
            wait_for(lambda: locked(servers) == 0, AWAY_S, "free")
        before = locked(servers)
        loss.longest = max(loss.longest, time.monotonic() - (first if before else lost))
    loss.left = before
    for server in servers:
        server.roll_back_prepared()
    return loss


def lost(cell: Cell, servers: list[DatabaseServer], directory: pathlib.Path, rounds: int, seconds: float) -> None:
    print("| decided by | accounts locked by each loss | for how long | locked in the end "
          "| transfers/s before the first loss | before the last |\n| --- | --- | ---: | ---: | ---: | ---: |")
    for by, comes_back in ((LOG, False), (LOG, True), (CELL, False)):
        loss = lose(cell, servers, directory, by, comes_back, rounds, seconds)
        what = f"{by}; it is back after {AWAY_S} s" if comes_back else by
        long = f"{loss.longest:.1f} s" + (", until the end" if loss.left else "")
        print(f"| {what} | {', '.join(map(str, loss.rows))} | {long} | {loss.left} | {loss.rates[0]:.0f} "
              f"| {loss.rates[-1]:.0f} |", flush=True)


MEASURES = {"costs": costs, "lost": lost}


@contextlib.contextmanager
def databases(directory: pathlib.Path) -> Iterator[list[DatabaseServer]]:
    servers: list[DatabaseServer] = []
    try:
        servers += [Postgres(directory / "alice", fsync="on"), Postgres(directory / "bob", fsync="on"),
                    Mariadb(directory / "carol")]
        yield servers
    finally:
        for server in servers:
            server.close()


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--only", choices=[*MEASURES, "releases"])
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=4, help="of load in each round")
    arguments = parser.parse_args()
    if arguments.only == "releases":
        with tempfile.TemporaryDirectory(prefix="conclave-txn-") as name, databases(pathlib.Path(name)) as servers:
            releases(servers[1:], pathlib.Path(name), arguments.rounds, arguments.seconds)
        return 0
    with tempfile.TemporaryDirectory(prefix="conclave-txn-") as name, Cell() as cell:
        directory = pathlib.Path(name)
        cell.start()
        with databases(directory) as servers:
            cell.wait_serving()
            recover = ["txn", "recover", "--every", "200"]
            recover += [word for server in servers for word in server.recovery_options()]
            with Commands(cell).start(*recover):
                for measure, run in MEASURES.items():
                    if arguments.only in (None, measure):
                        run(cell, servers, directory, arguments.rounds, arguments.seconds)
    return 0


if __name__ == "__main__":
    sys.exit(main())
