#!/usr/bin/python3
"""A process group at a real cell: the replicated map of examples/group, while its processes and the replicas of the
cell are killed and stopped at random. No answered write is missing, and all have equal states at equal positions.

    group_test.py [--only NAME] [--seed N] [--kills 5]      # 100 take about four minutes

Prints the cases and `N passed, M failed`.
"""
import argparse
import contextlib
import functools
import os
import pathlib
import random
import signal
import statistics
import sys
import threading
import time
from collections import Counter

from harness.cases import expect, options, run_cases
from harness.cell import ROOT, Cell, free_ports, wait_for
from harness.lock_commands import Commands
from harness.program import Program

MEMBERS = 3
PATIENCE_S = 60  # until a process takes part, on a busy machine


def map_program() -> pathlib.Path:
    return pathlib.Path(os.environ.get("BUILD", ROOT / "build" / "release")) / "group_map"


class Member:
    """One process of the map, at an address that it keeps; and a client, which writes to it all the time."""

    def __init__(self, number: int, commands: Commands, port: int) -> None:
        self.number = number
        self.commands = commands
        self.address = f"127.0.0.1:{port}"
        self.program: Program | None = None
        self.ready = False  # it has taken part since it was started or stopped last
        self.lock = threading.Lock()  # whoever talks to the program
        self.written = 0
        self.answered: list[int] = []
        self.waits: list[float] = []
        self.unknown: Counter[str] = Counter()

    def start(self) -> None:
        program = Program([map_program(), self.commands.cell.chubby_hosts(), self.address], self.commands.environment)
        program.until("^ready$", PATIENCE_S)
        self.program = program
        self.ready = True

    def strike(self, how: signal.Signals) -> None:
        assert self.program is not None
        self.ready = False
        self.program.process.send_signal(how)
        if how == signal.SIGKILL:
            self.program.code()

    def resume(self) -> None:
        """After SIGSTOP. It may have been left out: an answer shows that it takes part again."""
        assert self.program is not None
        self.program.process.send_signal(signal.SIGCONT)
        self.read("state")
        self.ready = True

    def read(self, command: str) -> str:
        """Waits until the member takes part and answers. The group expels a member that a busy machine holds up."""
        def answer() -> str | None:
            said = self.ask(command)
            return None if said is None or said.startswith("not") else said

        return wait_for(answer, PATIENCE_S, f"an answer of {self.address}")

    def ask(self, command: str) -> str | None:
        """Its answer; None if it ended before."""
        with self.lock:
            program = self.program
            if program is None or program.process.poll() is not None:
                return None
            try:
                program.say(command)
            except OSError:
                return None
            return program.line(PATIENCE_S)

    def write(self, stop: threading.Event, go_on: threading.Event) -> None:
        """The client. Every write has a key of its own, so that each can be looked for."""
        while not stop.wait(0.001):
            if not go_on.wait(0.1):
                continue
            began = time.monotonic()
            answer = self.ask(f"set {self.number}-{self.written} {self.written}")
            if answer == "ok":
                self.answered.append(self.written)
                self.waits.append(time.monotonic() - began)
            elif answer is None:
                time.sleep(0.01)
            else:
                self.unknown[answer] += 1
            self.written += 1


class Group:
    def __init__(self, commands: Commands, dice: random.Random) -> None:
        self.commands = commands
        self.dice = dice
        self.members = [Member(number, commands, port) for number, port in enumerate(free_ports(MEMBERS))]
        self.go_on = threading.Event()
        self.struck: Counter[str] = Counter()

    def strike_a_member(self) -> None:
        """Kills or stops one or two, but never all that have the state."""
        ready = [member for member in self.members if member.ready]
        lines = self.commands.good("cat", "/groups/map").splitlines()
        listed = [line.split()[2] for line in lines if line.startswith("member ")]
        ready = [member for member in ready if member.address in listed]
        victims = self.dice.sample(ready, self.dice.randint(1, max(1, len(ready) - 1))) if len(ready) > 1 else []
        for victim in victims:
            how = self.dice.choice([signal.SIGKILL, signal.SIGKILL, signal.SIGSTOP])
            victim.strike(how)
            self.struck["killed" if how == signal.SIGKILL else "stopped"] += 1
        time.sleep(self.dice.choice([0, 0.05, 1]))
        for victim in victims:
            assert victim.program is not None
            if victim.program.process.poll() is None:
                victim.resume()
            else:
                victim.start()

    def strike_a_replica(self) -> None:
        cell = self.commands.cell
        number = self.dice.choice(list(cell.replicas))
        cell.kill(number)
        self.struck["replicas killed"] += 1
        time.sleep(self.dice.uniform(0, 0.3))
        cell.start(number)

    def compare(self) -> None:
        """Once nobody writes all are at one position."""
        self.go_on.clear()

        def states() -> set[str | None]:
            return {member.ask("state") for member in self.members}

        wait_for(lambda: len(states()) == 1, PATIENCE_S, lambda: f"equal states: {states()}")
        self.go_on.set()


def kills(commands: Commands, arguments: argparse.Namespace) -> str:
    dice = random.Random(arguments.seed)
    group = Group(commands, dice)
    stop = threading.Event()
    clients = [threading.Thread(target=member.write, args=(stop, group.go_on)) for member in group.members]
    with contextlib.ExitStack() as stack:
        for member in group.members:
            member.start()
            stack.callback(lambda m=member: m.program.__exit__())
        stack.callback(stop.set)
        for client in clients:
            client.start()
        group.go_on.set()
        wait_for(lambda: all(member.answered for member in group.members), PATIENCE_S, "every client writes")
        while group.struck.total() < arguments.kills:
            time.sleep(dice.uniform(0.1, 0.5))
            if dice.random() < 0.3:
                group.strike_a_replica()
            else:
                group.strike_a_member()
            if group.struck.total() % 5 == 0:
                group.compare()
        group.compare()
        stop.set()
        for client in clients:
            client.join()
        answered = 0
        for member in group.members:
            reader = dice.choice(group.members)
            for number in member.answered:
                key = f"{member.number}-{number}"
                value = reader.read(f"get {key}")
                expect(value == str(number), f"{key} was answered, and is {value} now (seed {arguments.seed})")
            answered += len(member.answered)
    expect(answered > 0, "some writes were answered")
    waits = [wait for member in group.members for wait in member.waits]
    unknown = sum(member.unknown.total() for member in group.members)
    struck = ", ".join(f"{count} {what}" for what, count in group.struck.items())
    return (f"{struck}; {answered} writes answered, {unknown} not known; an answer took "
            f"{statistics.median(waits) * 1e3:.2f} ms, at most {max(waits):.1f} s")


def one_command(commands: Commands, _: argparse.Namespace) -> None:
    """The last one to leave takes the state along; while one stays, whoever comes has it."""
    def run(*words: str) -> str | None:
        port, = free_ports(1)
        command = [map_program(), commands.cell.chubby_hosts(), f"127.0.0.1:{port}", *words]
        with Program(command, commands.environment) as program:
            answer = program.line(PATIENCE_S)
            expect(program.code() == 0, program.error_text())
            return answer

    expect(run("set", "apples", "3") == "ok", "a group of one")
    expect(run("get", "apples") == "(none)", "all had left")
    port, = free_ports(1)
    with Program([map_program(), commands.cell.chubby_hosts(), f"127.0.0.1:{port}"], commands.environment) as stays:
        stays.until("^ready$", PATIENCE_S)
        expect(run("set", "apples", "3") == "ok", "two")
        expect(run("get", "apples") == "3", "the state comes from who stayed")
        stays.finish()
        expect(stays.code() == 0, stays.error_text())


CASES = {"one_command": one_command, "kills": kills}


def main() -> int:
    parser = options(CASES, __doc__)
    parser.add_argument("--seed", type=int, default=random.randrange(10**9))
    parser.add_argument("--kills", type=int, default=5)
    arguments = parser.parse_args()
    with Cell() as cell:
        cell.start()
        cell.wait_serving()
        commands = Commands(cell)
        cases = {name: functools.partial(case, commands, arguments) for name, case in CASES.items()}
        return run_cases(cases, arguments.only, cell.evidence)


if __name__ == "__main__":
    sys.exit(main())
