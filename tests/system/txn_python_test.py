#!/usr/bin/python3
"""Transactions over several databases in Python, directly and through a gateway, at PostgreSQL and MariaDB: the
example, what `conclave txn recover` makes of a program that was lost, and connections as applications configure them
(txn/drivers.py).

    txn_python_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import functools
import os
import pathlib
import subprocess
import sys
import tempfile

from harness.cases import expect, options, run_cases
from harness.cell import ROOT, Cell
from harness.databases import DatabaseServer, Mariadb, Postgres
from harness.gateway import Gateway
from harness.lock_commands import Commands
from harness.python_client import PACKAGE, conclave
from harness.timing import hang_guard
from txn import drivers

PYTHON = ["/usr/bin/python3", "-u"]
ENVIRONMENT = os.environ | {"PYTHONPATH": PACKAGE.name}

BANK = """alice 1000, bob 1000, together 2000
100 moved
alice 900, bob 1100, together 2000
5000 not moved: new row for relation "account" violates check constraint "account_balance_check"
alice 900, bob 1100, together 2000
"""

# Moves 1 from the first database to the second one, and is killed when both have prepared: before the decision if it is
# told `open`, otherwise after it.
LOST = """
import os, signal, sys, threading
import conclave, psycopg2, pymysql
from conclave import txn

def connect(text):
    kind, words = text.split(":", 1)
    if kind == "postgres":
        return txn.postgres, psycopg2.connect(words)
    words = dict(word.split("=") for word in words.split())
    return txn.mariadb, pymysql.connect(unix_socket=words["socket"], user=words["user"], database="bank")

def die(*_):
    os.kill(os.getpid(), signal.SIGKILL)

way, target, step, *banks = sys.argv[1:]
both = threading.Barrier(2, action=die)
with getattr(conclave, way)(target) as session, session.transaction(timeout_s=5) as transaction:
    for text, amount in zip(banks, (-1, 1)):
        kind, bank = connect(text)
        part = kind(bank)
        part.end = die
        if step == "open":
            part.prepare = lambda prepare=part.prepare: (prepare(), both.wait())
        transaction.enlist(part)
        bank.cursor().execute("UPDATE account SET balance = balance + %s", (amount,))
"""


class Banks:
    """A cell with a gateway, and databases, each with an account that has 1000."""

    def __init__(self, cell: Cell, gateway: Gateway, servers: list[DatabaseServer]) -> None:
        self.gateway = gateway
        self.commands = Commands(cell)
        self.alice, self.bob, self.carol = servers

    def balances(self, *servers: DatabaseServer) -> list[int]:
        return [int(server.sql("SELECT balance FROM account")) for server in servers]

    # ---- cases

    def example(self) -> None:
        connections = [server.connection().split(":", 1)[1] for server in (self.alice, self.bob)]
        done = subprocess.run([*PYTHON, ROOT / "examples/bank/bank.py", self.gateway.target, *connections],
                              capture_output=True, text=True, timeout=hang_guard(30), env=ENVIRONMENT, check=False)
        expect((done.returncode, done.stdout) == (0, BANK), f"{done.stdout}{done.stderr}")

    def settled(self) -> None:
        """Also by a session that was lost with its gateway."""
        name = "e" * 24
        self.commands.good("put", "-p", f"/txn/{name}",
                           "conclave transaction 1\nstate committed\ntimeout_ms 1000\nwaits postgres 1/a\n")
        with Gateway(self.commands.cell) as gateway:
            session = conclave.Session(gateway.target)
        with Gateway(self.commands.cell, port=gateway.port):
            outcome = session.settle(name)
            expect(outcome == conclave.txn.Outcome.COMMITTED, f"{outcome}")
        with conclave.Client(self.commands.cell.chubby_hosts(), timeout_s=hang_guard(10)) as client:
            expect(client.settle(name) == outcome, "the direct client sees another outcome")
        self.commands.good("rm", f"/txn/{name}")

    def lost(self) -> None:
        """What it has left ends as was decided, by the names that a program in C++ would have given it."""
        gateway, direct = ("Session", self.gateway.target), ("Client", self.commands.cell.chubby_hosts())
        for step, moved in (("committed", 1), ("open", 0)):
            for way, server in ((gateway, self.bob), (gateway, self.carol), (direct, self.carol)):
                pair = (self.alice, server)
                before = self.balances(*pair)
                died = subprocess.run([*PYTHON, "-c", LOST, *way, step,
                                       *(bank.connection() for bank in pair)],
                                      capture_output=True, text=True, timeout=hang_guard(30), env=ENVIRONMENT,
                                      check=False)
                expect(died.returncode == -9, f"{step}: {died.returncode} {died.stderr}")
                expect(self.balances(*pair) == before, "nothing has ended")
                databases = [word for bank in pair for word in ("--" + bank.kind, bank.connection().split(":", 1)[1])]
                code, out, errors = self.commands.run("txn", "recover", *databases)
                decision = "committed" if moved else "aborted"
                expect(code == 0 and out.count(f" {decision} at ") == 2, f"{step}: {code} {out}{errors}")
                expect(self.balances(*pair) == [before[0] - moved, before[1] + moved], f"{step}: the sums")


def main() -> int:
    names = ["example", "settled", "lost"]
    only = options([*names, *drivers.CASES], __doc__).parse_args().only
    with tempfile.TemporaryDirectory(prefix="conclave-txn-") as name, Cell() as cell:
        cell.start()
        directory = pathlib.Path(name)
        with Postgres(directory / "alice") as alice, Postgres(directory / "bob") as bob, \
                Mariadb(directory / "carol") as carol:
            for server in (alice, bob, carol):
                server.sql("CREATE TABLE account (balance INT); INSERT INTO account VALUES (1000)")
            cell.wait_serving()
            with Gateway(cell) as gateway, conclave.Client(cell.chubby_hosts(), timeout_s=hang_guard(10)) as client:
                banks = Banks(cell, gateway, [alice, bob, carol])
                pair = drivers.Pair(client, alice, carol)
                cases = {case: getattr(banks, case) for case in names}
                return run_cases(cases | {name: functools.partial(case, pair) for name, case in drivers.CASES.items()},
                                 only)


if __name__ == "__main__":
    sys.exit(main())
