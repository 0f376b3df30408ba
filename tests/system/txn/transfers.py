"""Programs that move money between databases and files of cells, and what became of it."""
import contextlib
import os
import random
import re
import signal
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Optional, Union

from harness.cases import expect
from harness.cell import Cell, build_folder
from harness.databases import DatabaseServer
from txn.cell_bank import CellBank

Bank = Union[DatabaseServer, CellBank]

BALANCE = 1_000
LINE = re.compile(r"([0-9a-f]{24}) (committed|aborted|undecided) (\d+) (\d+) (\d+) (\d+) (\d+) (\d+) ?(.*)")
STEPS = ("recorded", "half-prepared", "prepared", "refused", "decided", "half-ended", "ended")  # txn/steps.h


@dataclass(frozen=True)
class Transfer:
    """As its program told of it. Times in seconds."""

    name: str
    outcome: str
    end: float  # by time.monotonic()
    total: float
    connecting: float
    statements: float
    preparing: float
    ending: float
    why: str

    @property
    def rest(self) -> float:
        """For the cell, or the log, and the threads of the program."""
        return self.total - self.connecting - self.statements - self.preparing - self.ending


def parse(line: str) -> Optional[Transfer]:
    found = LINE.fullmatch(line)
    if not found:
        return None
    end, total, connecting, statements, preparing, ending = (int(us) / 1e6 for us in found.groups()[2:8])
    return Transfer(found[1], found[2], end, total, connecting, statements, preparing, ending, found[9])


def create_tables(server: DatabaseServer, accounts: int) -> None:
    rows = ", ".join(f"({number}, {BALANCE})" for number in range(accounts))
    server.sql("DROP TABLE IF EXISTS accounts; DROP TABLE IF EXISTS transfers; "
               "CREATE TABLE accounts (id INT PRIMARY KEY, balance BIGINT NOT NULL); "
               "CREATE TABLE transfers (name VARCHAR(40) PRIMARY KEY, amount BIGINT NOT NULL); "
               f"INSERT INTO accounts VALUES {rows}")


def command(banks: Iterable[Bank], *arguments: object) -> list[str]:
    return [str(build_folder() / "txn_transfers"), *map(str, arguments), *(bank.connection() for bank in banks)]


class Program:
    """One of them, and its transfers as they come."""

    def __init__(self, line: list[str], told: Callable[[Transfer], object],
                 struck: Callable[["Program", str], object]) -> None:
        self.process = subprocess.Popen(line, stdout=subprocess.PIPE, text=True)
        self.told = told
        self.struck = struck
        self.thread = threading.Thread(target=self.read)
        self.thread.start()

    def read(self) -> None:
        assert self.process.stdout is not None
        for line in self.process.stdout:
            transfer = parse(line.rstrip("\n"))
            if transfer:
                self.told(transfer)
            else:
                self.struck(self, line.rstrip("\n"))

    def kill(self) -> None:
        self.process.kill()

    def wait(self) -> int:
        self.thread.join()
        return self.process.wait()


class Crowd:
    """Programs that are struck, each at one step of the protocol after some transfers: they are killed, or stop for a
    while. Then others take their places."""

    def __init__(self, cells: list[Cell], banks: list[Bank], accounts: int, size: int, life: int,
                 dice: random.Random) -> None:
        self.cells = cells  # each program has its transfers decided by one of them
        self.banks = banks
        self.accounts = accounts  # at each bank
        self.life = life  # in transfers, at most
        self.dice = dice
        self.steps: list[str] = []  # that come next
        self.lock = threading.Lock()
        self.transfers: list[Transfer] = []
        self.struck: Counter[str] = Counter()
        self.running: set[Program] = set()
        self.stopping = False
        self.threads = [threading.Thread(target=self.work) for _ in range(size)]
        for thread in self.threads:
            thread.start()

    def committed(self) -> int:
        return sum(transfer.outcome == "committed" for transfer in list(self.transfers))

    def next_life(self) -> list[object]:
        with self.lock:
            if not self.steps:
                self.steps = self.dice.sample(STEPS, len(STEPS))
            how = self.dice.choice(("--kill", "--kill", "--stop"))
            return ["--cell", self.dice.choice(self.cells).chubby_hosts(), "--accounts", self.accounts,
                    "--seed", self.dice.randrange(2**32), "--transfers", self.dice.randrange(self.life),
                    how, self.steps.pop()]

    def strike(self, program: Program, line: str) -> None:
        self.struck[line] += 1
        if line.startswith("stopped"):
            with contextlib.suppress(ChildProcessError):
                os.waitid(os.P_PID, program.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)  # The line comes first.
            time.sleep(self.dice.uniform(0.5, 2.5))
            program.process.send_signal(signal.SIGCONT)

    def work(self) -> None:
        while not self.stopping:
            program = Program(command(self.banks, *self.next_life()), self.transfers.append, self.strike)
            self.running.add(program)
            program.wait()
            self.running.discard(program)

    def stop(self) -> None:
        self.stopping = True
        for thread in self.threads:
            while thread.is_alive():  # it may just be starting a program
                for program in list(self.running):
                    program.kill()
                thread.join(0.1)


def total_of(bank: Bank) -> int:
    return bank.total() if isinstance(bank, CellBank) else int(bank.sql("SELECT sum(balance) FROM accounts"))


def transfers_of(bank: Bank) -> list[tuple[str, int]]:
    """Names and amounts."""
    if isinstance(bank, CellBank):
        return bank.transfers()
    rows = (row.split("\t") for row in bank.sql("SELECT name, amount FROM transfers").splitlines())
    return [(name, int(amount)) for name, amount in rows]


def judge(banks: list[Bank], accounts: int, transfers: Iterable[Transfer]) -> Counter[str]:
    """Holds what the banks have against what programs were told. Returns how many were committed between which."""
    total = sum(map(total_of, banks))
    databases = sum(isinstance(bank, DatabaseServer) for bank in banks)
    expect(total == databases * accounts * BALANCE, f"{total} in all accounts")
    parts: dict[str, list[tuple[str, int]]] = {}
    for bank in banks:
        for name, amount in transfers_of(bank):
            parts.setdefault(name, []).append((bank.kind, amount))
    torn = {name: rows for name, rows in parts.items() if len(rows) != 2 or sum(amount for _, amount in rows) != 0}
    expect(not torn, f"transfers that are not whole: {torn}")
    for transfer in transfers:
        there = transfer.name in parts
        expect(transfer.outcome != "undecided" and there == (transfer.outcome == "committed"),
               f"{transfer}: {parts.get(transfer.name)}")
    return Counter(" and ".join(kind for kind, _ in rows) for rows in parts.values())
