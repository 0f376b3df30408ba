"""A measure of txn_measure.py: the rate of transfers and the memory of the cell, beside the previous release."""
import contextlib
import statistics
import time
from collections import defaultdict

from harness.cell import Cell, build_folder, wait_for
from harness.lock_commands import Commands
from harness.program import Program
from harness.python_client import PACKAGE, conclave
from harness.released import PREVIOUS, unpack
from txn.surroundings import options_of
from txn.tellers import ACCOUNTS, OLD_PROGRAMS, Teller, killing, previous_client
from txn.transfers import create_tables

LOADS = (("C++", 1), ("C++", 8), ("Python", 4))


def make_history(cell, commits):
    """Creates all files of the history, each with this many earlier commits."""
    with conclave.Client(cell.chubby_hosts()) as client:
        client.mkdir("/txn/outcomes")
        for file in range(4_096):
            names = "".join(f" {file:03x}{number:09x}{int(time.time()) - 600:08x}0000" for number in range(commits))
            client.write(f"/txn/outcomes/{file:03x}{0:021}",
                         f"conclave transaction outcomes 1\ncommitted 0{names}\naborted 0\n".encode())


def rate(tellers, seconds):
    with killing(tellers):
        wait_for(lambda: all(teller.count() for teller in tellers), 30, "the first transfers")
        before = sum(teller.count() for teller in tellers)
        time.sleep(seconds)
        return (sum(teller.count() for teller in tellers) - before) / seconds


def releases(banks, directory, rounds, seconds):
    """The releases take turns in each round. Each has its own cell, recovery process and programs."""
    sides = {"0.3.0": (unpack(PREVIOUS, directory / "conclave"), OLD_PROGRAMS, previous_client(directory), None),
             "now, a new cell": (None, build_folder(), PACKAGE.name, None),
             "now, a full history": (None, build_folder(), PACKAGE.name, 256)}
    rates, memory = defaultdict(list), defaultdict(list)
    for bank in banks:
        create_tables(bank, ACCOUNTS)
    for _ in range(rounds):
        for side, (server, programs, package, commits) in sides.items():
            with Cell(binary=server) as cell, contextlib.ExitStack() as running:
                cell.start()
                master = cell.wait_serving()
                if commits:
                    make_history(cell, commits)
                recover = [programs / "conclave-txn", "txn", "recover", *options_of(banks)]
                running.enter_context(Program([*recover, "--every", "500"], Commands(cell).environment))
                for language, count in LOADS:
                    way = programs / "txn_transfers" if language == "C++" else "drivers"
                    tellers = [Teller(way, cell, banks, package) for _ in range(count)]
                    rates[side, language, count].append(rate(tellers, seconds))
                    wait_for(lambda: all(bank.prepared() == [] for bank in banks), 30, "recovery")
                memory[side].append(cell.memory_kib(master) / 1024)
    print(f"| | {' | '.join(f'{count} in {language}' for language, count in LOADS)} | master's memory |")
    print("| --- " + "| ---: " * (len(LOADS) + 1) + "|")
    for side in sides:
        cells = [f"{statistics.median(rates[side, language, count]):.0f}/s" for language, count in LOADS]
        print(f"| {side} | {' | '.join(cells)} | {statistics.median(memory[side]):.0f} MiB |")
