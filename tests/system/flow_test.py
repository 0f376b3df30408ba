#!/usr/bin/python3
"""Flows at a real cell of three: the example, four processes that count the words of a book while one of them is killed
each second, for each way to keep; and what people are told who start a process twice.

    flow_test.py [--only NAME] [--seconds 3] [--long]

Prints the cases and `N passed, M failed`.
"""
import contextlib
import functools
import os
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Mapping

from harness.cases import expect, options, run_cases
from harness.cell import Cell, build_folder, conclave_binary, wait_for
from harness.hosts import Host, connect
from harness.lock_commands import Commands
from harness.program import DEADLINE_S, Program

KEEPS = ("log", "line", "own")
BOOK = "one two three\nfour five\nsix\n"


def killed(cell: Cell, seconds: int, keep: str) -> str:
    """CK-01, ML-01: the result is that of a run in which nobody is killed."""
    with Program([build_folder() / "flow_words", cell.chubby_hosts(), seconds, keep], os.environ) as program:
        found = program.until("the sum is", seconds * 10 + 30)[-1]
        expect(found.endswith("the sum is right") and program.code() == 0, f"{found} {program.error_text()}")
        return found


class Flow:
    """A flow in a folder of its own, whose processes the test starts one by one."""

    def __init__(self, cell: Cell, folder: pathlib.Path, keep: str) -> None:
        self.cell, self.folder, self.keep = cell, folder, keep
        folder.mkdir(parents=True)
        (folder / "book").write_text(BOOK)

    def start(self, name: str, variables: Mapping[str, str] | None = None) -> Program:
        command = [build_folder() / "flow_words", "process", name, self.cell.chubby_hosts(), self.folder, 1, self.keep]
        return Program(command, {**os.environ, **(variables or {})})

    def run(self) -> None:
        """Until the words are counted."""
        with contextlib.ExitStack() as stack:
            programs = [stack.enter_context(self.start(name)) for name in ("split", "left", "right", "sum")]
            wait_for((self.folder / "result").exists, DEADLINE_S, "the result")
            for program in programs:
                program.process.terminate()
                expect(program.code() == 0, f"the end of a process: {program.error_text()}")


def fails(program: Program, why: str) -> None:
    with program:
        expect(program.code() == 1 and why in program.error_text(), f"{why}: {program.error_text()}")


def people(cell: Cell) -> None:
    """L5: a name has one process. And the commands: where a flow goes back to, and a replay."""
    commands = Commands(cell)
    with tempfile.TemporaryDirectory(prefix="conclave-flow-") as folder:
        flow = Flow(cell, pathlib.Path(folder, "words"), "log")
        copy = Flow(cell, pathlib.Path(folder, "other", "words"), "log")
        with flow.start("split"):
            wait_for(lambda: "process split" in commands.run("cat", "/flows/words")[1], DEADLINE_S, "the record")
            fails(flow.start("split"), "in use by another process")
            fails(copy.start("split"), "with another data directory")
        flow.run()
        expect("no other process rolls back" in commands.good("flow", "line", "words"), "the line of a flow by log")
        split = flow.folder / "split"
        said = commands.good("flow", "replay", split, "--until", "4")
        expect("message 3 from outside" in said and "six" in said and "gdb" in said, said)
        with flow.start("split", {"CONCLAVE_FLOW_REPLAY": f"{split}:4"}) as again:
            expect(again.code() == 0 and "replayed inputs 1 to 4" in again.error_text(), again.error_text())
        loop = pathlib.Path(folder, "loop")
        loop.symlink_to(loop)
        refused = commands.run("flow", "replay", loop)
        expect(refused[0] == 2 and "symbolic links" in refused[2], f"a path that cannot be resolved: {refused}")

        lines = Flow(cell, pathlib.Path(folder, "lines"), "line")
        lines.run()
        expect("all roll back to the recovery line" in commands.good("flow", "line", "lines"), "the line")


def two_machines() -> None:
    """The example listens on the default address, 127.0.0.1. Messages for a second machine are an error."""
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="conclave-flow-")), "words")
        folder.mkdir()
        (folder / "book").write_text(BOOK)
        first, second = hosts = [stack.enter_context(contextlib.closing(Host(number))) for number in (1, 2)]
        connect(hosts)
        servers = f"{first.address}:2190"
        (folder / "cell.toml").write_text(
            f'[[cell.members]]\nid = 1\npeer = "{first.address}:2888"\nclient = "{first.address}:2181"\n'
            f'chubby = "{servers}"\n[replica]\nid = 1\ndata_directory = "{folder}/cell"\n')
        server = first.command(conclave_binary(), "server", "--config", folder / "cell.toml")
        stack.enter_context(Program(server, os.environ))

        def start(host: Host, name: str) -> Program:
            command = host.command(build_folder() / "flow_words", "process", name, servers, folder, 1, "log")
            return stack.enter_context(Program(command, os.environ))

        def record() -> bytes:
            command = first.command(conclave_binary(), "cat", "/flows/words", "--servers", servers)
            return subprocess.run(command, capture_output=True, timeout=60, check=False).stdout

        split = start(first, "split")
        wait_for(lambda: b"process split" in record(), DEADLINE_S, "the record")
        start(second, "left")
        expect(split.code(2 * DEADLINE_S) == 1 and "`split` listens on 127.0.0.1" in split.error_text(),
               split.error_text)


CASES = {f"killed, {keep}": keep for keep in KEEPS}


def main() -> int:
    parser = options([*CASES, "people", "two_machines"], __doc__, long=["two_machines"])
    parser.add_argument("--seconds", type=int, default=3, help="that each book lasts")
    parser.add_argument("--long", action="store_true", help="also on two machines, which needs root and 20 s")
    arguments = parser.parse_args()
    with Cell() as cell:
        cell.start()
        cell.wait_serving()
        cases = {name: functools.partial(killed, cell, arguments.seconds, keep) for name, keep in CASES.items()}
        more = {"people": functools.partial(people, cell)} | ({"two_machines": two_machines} if arguments.long else {})
        return run_cases(cases | more, arguments.only, cell.evidence)


if __name__ == "__main__":
    sys.exit(main())
