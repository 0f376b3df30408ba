#!/usr/bin/python3
"""Transactions over several databases and cells: transfers between two PostgreSQL databases, a MariaDB and files of a
cell, decided by that cell or by another one, while programs, databases and replicas of both cells are killed at random.
No money appears or vanishes, each transfer is whole, and ends as its program was told. Then what the commands say, and
what stands around databases (txn/surroundings.py).

    txn_test.py [--only NAME] [--seed N] [--seconds 20]
    txn_test.py --only transfers --transfers 10000 --kills 100      # for so long as that takes

Prints the cases and `N passed, M failed`.
"""
import argparse
import functools
import json
import pathlib
import random
import re
import statistics
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable

from harness.cases import expect, options, run_cases
from harness.cell import Cell, wait_for
from harness.databases import DatabaseServer, Mariadb, Postgres
from harness.lock_commands import Commands
from harness.timing import expect_within, hang_guard, is_latency_run
from txn import surroundings
from txn.cell_bank import CellBank
from txn.prepared import Watch
from txn.surroundings import options_of
from txn.transfers import STEPS, Bank, Crowd, Transfer, create_tables, judge

ACCOUNTS = 50  # at each bank: a lost program locks one until its transfer is ended
PROGRAMS = 3
LIFE = 50  # transfers, at most, before a program is struck
RECOVERED_S = 5  # nothing stays prepared for longer, beyond the outage of its own database
LEASE_S = 1  # of clients of the cell with accounts: one that is lost keeps what it has in its cache from changing
EVERY_STEP_S = 60  # within which a program is struck at every step
COMMITS_PER_S = 5  # at least; a busy machine gets more time for as many commits
LONGEST_RUN_S = 3_600
REPORT_S = 30


# ---- transfers


class Killer:
    """Kills databases and replicas, one at a time, and starts them again."""

    def __init__(self, cells: list[Cell], servers: list[DatabaseServer], dice: random.Random) -> None:
        self.cells = cells
        self.servers = servers
        self.dice = dice
        self.kills: Counter[str] = Counter()

    def kill(self) -> None:
        if self.dice.random() < 0.4:
            cell = self.dice.choice(self.cells)
            master = cell.wait_serving()
            number = self.dice.choice(list(cell.replicas))
            cell.kill(number)
            time.sleep(self.dice.uniform(0, 0.3))
            cell.start(number)
            self.kills["master" if number == master else "other replica"] += 1
        else:
            server = self.dice.choice(self.servers)
            server.kill()
            time.sleep(self.dice.uniform(0, 0.3))
            server.start()
            self.kills[server.kind] += 1


def times(transfers: list[Transfer]) -> str:
    """Where the time of all transfers went."""
    total = sum(transfer.total for transfer in transfers)
    parts = {"databases that are down": "connecting", "statements and locks": "statements", "preparing": "preparing",
             "ending": "ending", "the cell": "rest"}
    shares = {name: sum(getattr(transfer, part) for transfer in transfers) / total for name, part in parts.items()}
    median = statistics.median(transfer.total for transfer in transfers)
    return (f"median {median * 1e3:.1f} ms, mean {total / len(transfers) * 1e3:.0f} ms: "
            + ", ".join(f"{name} {100 * share:.0f} %" for name, share in shares.items()))


def reasons(transfers: list[Transfer]) -> str:
    """Why transfers were aborted, without numbers and names."""
    why = Counter(re.sub(r"postgres [\d/a-z]+|mariadb \S+?:|cell [\da-f]+|/[\da-f]{24}|\d+", "#", transfer.why)
                  for transfer in transfers if transfer.outcome == "aborted")
    return "; ".join(f"{count} {reason}" for reason, count in why.most_common(8))


def counted(counter: Counter[str]) -> str:
    return ", ".join(f"{name} {count}" for name, count in sorted(counter.items()))


def transfers(cell: Cell, commands: Commands, servers: list[DatabaseServer], arguments: argparse.Namespace) -> None:
    with Cell(settings={"conclave.chubby.lease_ms": LEASE_S * 1000}) as second:
        second.start()
        second.wait_serving()
        move_money(cell, commands, servers, CellBank(second), arguments)


def move_money(cell: Cell, commands: Commands, servers: list[DatabaseServer], files: CellBank,
               arguments: argparse.Namespace) -> None:
    dice = random.Random(arguments.seed)
    cells = [cell, files.cell]
    banks: list[Bank] = [files, *servers]  # files are read first, so that others may change them meanwhile
    killer = Killer(cells, servers, dice)
    recover = ["txn", "recover", *options_of(banks)]
    recover_second = ["txn", "recover", *options_of(servers)]
    began = time.monotonic()
    with (commands.start(*recover, "--every", "200"), commands.start(*recover, "--every", "200") as other,
          files.commands.start(*recover_second, "--every", "200")):
        crowd = Crowd(cells, banks, ACCOUNTS, PROGRAMS, LIFE, dice)
        watches = [Watch(bank) for bank in banks]

        def missed() -> set[str]:
            return {step for step in STEPS if not any(line.endswith(f" {step}") for line in list(crowd.struck))}

        def over() -> bool:
            if not arguments.transfers and not arguments.kills:
                passed_s = time.monotonic() - began
                complete = not missed() and (is_latency_run() or crowd.committed() > COMMITS_PER_S * arguments.seconds)
                return passed_s > arguments.seconds and (complete or passed_s > hang_guard(EVERY_STEP_S))
            expect(time.monotonic() - began < LONGEST_RUN_S, "it takes too long")
            return crowd.committed() >= arguments.transfers and killer.kills.total() >= arguments.kills

        try:
            reported = began
            while not over():
                time.sleep(dice.uniform(0.2, 1.5))
                killer.kill()
                if time.monotonic() - reported > REPORT_S:
                    reported = time.monotonic()
                    print(f"  {reported - began:.0f} s: {crowd.committed()} transfers, {killer.kills.total()} kills",
                          flush=True)
            for one in cells:
                one.wait_serving()
            enough = crowd.committed() + PROGRAMS
            wait_for(lambda: crowd.committed() >= enough, 4 * RECOVERED_S, "transfers go on after the last kill")
        finally:
            crowd.stop()
            for watch in watches:
                watch.stop()
        other.process.terminate()
        expect(other.code() == 0, f"recovery ended by a signal: {other.error_text()}")
    seconds = time.monotonic() - began
    for code, out, errors in (commands.run(*recover), files.commands.run(*recover_second)):
        expect(code == 0, f"recover: {code} {out}{errors}")
    left = [server.prepared() for server in servers]
    expect(all(names == [] for names in left), f"still prepared after the recovery: {left}")
    between = judge(banks, ACCOUNTS, crowd.transfers)
    outcomes = Counter(transfer.outcome for transfer in crowd.transfers)
    print(f"  transfers         {counted(outcomes)}; {outcomes['committed'] / seconds:.0f} a second\n"
          f"  between           {counted(between)}\n"
          f"  killed            {killer.kills.total()}: {counted(killer.kills)}\n"
          f"  programs          {crowd.struck.total()}: {counted(crowd.struck)}\n"
          f"  longest prepared  " + ", ".join(f"{w.kind} {w.longest:.1f} s" for w in watches) + "\n"
          f"  time              {times(crowd.transfers)}\n"
          f"  aborted           {reasons(crowd.transfers)}", flush=True)
    expect(outcomes["committed"] > COMMITS_PER_S * arguments.seconds, f"{outcomes}")
    expect(not missed(), f"no program was struck when {missed()}")
    for watch in watches:
        expect_within(watch.longest, RECOVERED_S, f"ending the prepared transaction {watch.which} at {watch.kind}")


# ---- what is said


def told(commands: Commands, servers: list[DatabaseServer]) -> None:
    """What the commands show, and that they leave alone what others have prepared."""
    postgres = next(server for server in servers if server.kind == "postgres")
    mariadb = next(server for server in servers if server.kind == "mariadb")
    postgres.sql("BEGIN; DELETE FROM accounts WHERE id = 0; PREPARE TRANSACTION 'somebody else''s'")
    theirs = "'theirs', X'ff00', 7"
    mariadb.sql(f"XA START {theirs}; DELETE FROM accounts WHERE id = 0; XA END {theirs}; XA PREPARE {theirs}")
    code, out, errors = commands.run("txn", "recover", "--json", *options_of(servers))
    foreign = [json.loads(line) for line in out.splitlines()]
    names = {event["name"] for event in foreign if event["event"] == "foreign"}
    expect(code == 0 and names == {"somebody else's", "X'746865697273',X'ff00',7"}, f"{code} {out}{errors}")
    postgres.sql("ROLLBACK PREPARED 'somebody else''s'")
    mariadb.sql(f"XA ROLLBACK {theirs}")

    name = "a" * 24
    record = "conclave transaction 1\nstate committed\ntimeout_ms 1000\nended postgres 1/a\nwaits postgres 2/b\n"
    commands.good("put", "-p", f"/txn/{name}", record)
    listed = json.loads(commands.good("txn", "list", "--json"))
    states = {one["transaction"]: one["state"] for one in listed}
    expect(states.get(name) == "committed", f"{listed}")
    expect("postgres 2/b" in commands.good("txn", "show", name[:20]), "a transaction by the beginning of its name")
    commands.refused(1, "was not found", "txn", "show", "b" * 24)
    code, out, _ = commands.run("txn", "recover", "--wait", "0", *options_of(servers))
    left = f"{name} committed at postgres 2/b: not ended yet"
    expect(code == 1 and left in out, f"a database that is not given: {code} {out}")
    commands.refused(1, "is not a participant of", "txn", "forget", name[:20], "postgres 3/b")
    commands.good("txn", "forget", name[:20], "postgres 2/b")  # it is gone for good
    commands.good("txn", "recover")
    commands.good("put", f"/txn/{name}", record.replace("committed", "open"))
    commands.refused(1, "is not committed", "txn", "forget", name, "postgres 2/b")
    commands.refused(1, f"timed out recovering transactions: {name}", "txn", "recover", "--wait", "0")
    commands.good("put", f"/txn/{name}", "what is this?")
    code, out, errors = commands.run("txn", "list")
    expect(code == 1 and "TRANSACTION" in out and f"/txn/{name}: line 1 of the transaction" in errors,
           f"{code} {out}{errors}")
    commands.good("rm", f"/txn/{name}")
    commands.refused(2, "--mariadb: unknown connection parameter \"hots\": expected one of host=",
                     "txn", "recover", "--mariadb", "hots=a")


def main() -> int:
    parser = options(["transfers", "told", *surroundings.CASES], __doc__)
    parser.add_argument("--seconds", type=float, default=20, help="of transfers, and on until every step was struck")
    parser.add_argument("--transfers", type=int, default=0, help="until so many are committed, instead")
    parser.add_argument("--kills", type=int, default=0, help="and until so many databases and replicas were killed")
    parser.add_argument("--seed", type=int, default=random.randrange(2**32))
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="conclave-txn-") as name, Cell() as cell:
        directory = pathlib.Path(name)
        cell.start()
        with Postgres(directory / "alice") as alice, Postgres(directory / "bob") as bob, \
                Mariadb(directory / "carol") as carol:
            servers: list[DatabaseServer] = [alice, bob, carol]
            for server in servers:
                create_tables(server, ACCOUNTS)
            cell.wait_serving()
            print(f"  seed {arguments.seed}", flush=True)
            commands = Commands(cell)
            cases: dict[str, Callable[[], None]] = {
                "transfers": lambda: transfers(cell, commands, servers, arguments),
                "told": lambda: told(commands, servers)}
            cases |= {name: functools.partial(case, cell, commands, servers)
                      for name, case in surroundings.CASES.items()}
            return run_cases(cases, arguments.only, cell.evidence)


if __name__ == "__main__":
    sys.exit(main())
