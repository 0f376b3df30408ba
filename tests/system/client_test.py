#!/usr/bin/python3
"""The client library for programs with threads, at a real cell of three: threads and processes that want one lock while
the master is killed, and the examples, built outside of the tree against an installed Conclave.

    client_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import contextlib
import functools
import re
import shutil
import signal
import socket
import subprocess
import sys

from harness.cases import expect, options, run_cases
from harness.cell import ROOT, Cell, build_folder, free_ports, wait_for
from harness.databases import Postgres
from harness.installed import EXAMPLES, Installed
from harness.lock_commands import LEASE_S, SHORT_LEASES, Commands
from harness.program import DEADLINE_S, Program

THREADS, ROUNDS, KILLS = 6, 40, 3


# ---- cases


def contention(cell, c, _):
    """CH-35, CH-76: threads of two processes, one lock, and the master killed meanwhile."""
    command = [build_folder() / "chubby_contend", cell.chubby_hosts(), "/contended", THREADS, ROUNDS]
    with Program(command, c.environment) as one, Program(command, c.environment) as two:
        for _ in range(KILLS):
            for _ in range(THREADS * ROUNDS // (KILLS + 1)):
                expect(one.until("round|FAILED|expired|total")[-1] == "round", "a round after the other")
            master = cell.wait_serving()
            cell.kill(master)
            cell.start(master)
        for program in (one, two):
            last = program.until("FAILED|expired|total", 60)[-1]
            expect(last == f"total {THREADS * ROUNDS}", last)
            expect(program.code() == 0, "the end of the program")
    total = c.good("cat", "/contended")
    expect(total == str(2 * THREADS * ROUNDS), f"{total} counted, {2 * THREADS * ROUNDS} rounds")
    cell.wait_serving()


def examples(cell, c, installed):
    folder = installed.build(installed.directory / "examples")
    for name, expected in EXAMPLES.items():
        with Program([folder / name, cell.chubby_hosts()], c.environment) as program:
            lines = []
            while (line := program.line(60)) is not None:
                lines.append(line)
            expect(lines == expected and program.code() == 0, f"{name}: {lines} {program.error_text()}")
    elected(cell, c, folder)


    bank(cell, c, folder, installed.directory)


def bank(cell, c, folder, directory):
    """Money moves between two databases, or does not."""
    with Postgres(directory / "alice") as alice, Postgres(directory / "bob") as bob:
        connections = [server.connection().split(":", 1)[1] for server in (alice, bob)]
        with Program([folder / "bank", cell.chubby_hosts(), *connections], c.environment) as program:
            lines = [program.line(60) for _ in range(5)]
            expect(lines == ["alice 1000, bob 1000, together 2000", "100 moved", "alice 900, bob 1100, together 2000",
                             "5000 not moved: aborted", "alice 900, bob 1100, together 2000"] and program.code() == 0,
                   f"bank: {lines} {program.error_text()}")


def elected(cell, c, folder):
    """CH-53, CH-38: a primary that was stopped for long is refused by the server that its successor works on."""
    port, = free_ports(1)

    def primary(name):
        return Program([folder / "primary", cell.chubby_hosts(), "/example-leader", name, port], c.environment)

    with Program([folder / "resource_server", port, "/example-leader"], c.environment) as server:
        server.until("listening")
        with primary("one") as one, primary("two") as two:
            first, second, name = (one, two, "two")
            if not wait_for(lambda: c.run("cat", "/example-leader")[1], DEADLINE_S, "a primary") == "one":
                first, second, name = (two, one, "one")
            sequencer = first.until("^primary")[-1].removeprefix("primary: ")
            first.until(r"\d: done")
            expect(c.good("elect", "/example-leader") != name + "\n", "the primary, by the command")
            first.process.send_signal(signal.SIGSTOP)  # longer than its lease
            second.until("^primary", LEASE_S + DEADLINE_S)
            second.until(r"\d: done")
            expect(c.good("elect", "/example-leader") == name + "\n", "the next primary, by the command")
            first.process.send_signal(signal.SIGCONT)
            first.until("^(not primary any more|not elected)")
            # A request of the first one that is late arrives now.
            expect(late_request(port, sequencer) == "refused", "a former primary")
            master = cell.wait_serving()
            cell.kill(master)
            cell.start(master)
            seen = second.until(r" (\d+): done")
            expect("not primary any more" not in seen, f"a change of master: {seen}")
            cell.wait_serving()
            second.process.terminate()
            expect(second.code() == 0, f"the end of the primary: {second.error_text()}")
            first.until("^primary")
            first.until(r"\d: done")
            # One that waits, or works, ends when it is told to.
            first.process.terminate()
            expect(first.code() == 0, f"the end of the other: {first.error_text()}")
    expect(c.run("elect", "/example-leader")[0] == 1, "there is no primary")


def late_request(port, sequencer):
    with socket.create_connection(("127.0.0.1", port), timeout=DEADLINE_S) as s:
        s.sendall(f"{sequencer}\nlate\n".encode())
        return s.recv(100).decode().strip()


def partial_build(cell, commands, installed):
    """Nothing is installed if a library has not been built: the install script is run with one that has another name."""
    folder = installed.directory / "partial"
    folder.mkdir()
    check = (build_folder() / "check_built.cmake").read_text()
    (folder / "check_built.cmake").write_text(check.replace("libconclave_client_blocking_flow.a", "not_built.a"))
    script = (build_folder() / "cmake_install.cmake").read_text()
    (folder / "cmake_install.cmake").write_text(re.sub(r'"[^"]*/check_built.cmake"', f'"{folder}/check_built.cmake"', script))
    done = subprocess.run(["cmake", "--install", folder, "--prefix", folder / "prefix"], capture_output=True, text=True, check=False)
    expect(done.returncode and "not_built.a" in done.stderr and not (folder / "prefix").exists(), str(done))


CASES = {"contention": contention, "examples": examples, "partial_build": partial_build}


def main():
    arguments = options(CASES, __doc__).parse_args()
    with contextlib.closing(Installed()) as installed, Cell(settings=SHORT_LEASES) as cell:
        cell.start()
        installed.install()
        shutil.copytree(ROOT / "examples", installed.directory / "examples")
        cell.wait_serving()
        cases = {name: functools.partial(case, cell, Commands(cell), installed) for name, case in CASES.items()}
        return run_cases(cases, arguments.only, cell.evidence)


if __name__ == "__main__":
    sys.exit(main())
