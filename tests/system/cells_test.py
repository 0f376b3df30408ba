#!/usr/bin/python3
"""Four cells on three machines, which are namespaces of this one (CH-92): ranks, a spread directory, a killed
machine, one backup of all. Needs root.

    cells_test.py [--only NAME] [--power-cut]

With --power-cut the killed machine resets no connection, so clients have to notice its silence; that takes ten seconds.
Prints the cases and `N passed, M failed`.
"""
import functools
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

from harness.cases import expect, options, run_cases
from harness.cell import ROOT, conclave_binary, wait_for
from harness.hosts import Host, connect
from harness.timing import election_toml

CELLS = "abcd"
DEADLINE_S = 60
# By cell, of machines 1 to 3.
RANKS = {"a": (3, 2, 1), "b": (1, 3, 2), "c": (2, 1, 3), "d": (3, 1, 2)}
SPREAD = {"10.0.0.1": ["a", "d"], "10.0.0.2": ["b"], "10.0.0.3": ["c"]}
WITHOUT_FIRST: dict[str, list[str]] = {"10.0.0.1": [], "10.0.0.2": ["a", "b"], "10.0.0.3": ["c", "d"]}


def servers(cell: str) -> str:
    return ",".join(f"10.0.0.{machine}:{2190 + CELLS.index(cell)}" for machine in (1, 2, 3))


def cell_list(cells: str = CELLS) -> str:
    return ";".join(f"{cell}={servers(cell)}" for cell in cells)


class Machines:
    """Three with a replica of each cell, and one for programs, which has the switch."""

    def __init__(self, directory: pathlib.Path, power_cut: bool) -> None:
        self.directory = directory
        self.power_cut = power_cut
        self.outside = Host(9)
        self.hosts = {number: Host(number) for number in (1, 2, 3)}
        connect([self.outside, *self.hosts.values()])
        for number in self.hosts:
            (directory / str(number)).mkdir()
            for offset, cell in enumerate(CELLS):
                members = "".join(f'[[cell.members]]\nid = {n}\npeer = "10.0.0.{n}:{2888 + offset}"\n'
                                  f'client = "10.0.0.{n}:{2181 + offset}"\nchubby = "10.0.0.{n}:{2190 + offset}"\n'
                                  for n in self.hosts)
                (directory / str(number) / f"{cell}.toml").write_text(
                    f'[cell]\nname = "{cell}"\n{members}[replica]\nid = {number}\nrank = {RANKS[cell][number - 1]}\n'
                    f'rank_wait_ms = 300\ndata_directory = "{directory}/data/{number}{cell}"\n'
                    f'[storage]\nsegment_bytes = 4194304\n'
                    f'[consensus]\nengine = "{os.environ.get("CONCLAVE_ENGINE", "paxos")}"\n{election_toml()}')
            self.start(number)

    def start(self, number: int) -> None:
        self.hosts[number].run("ip link set card up")
        for cell in CELLS:
            with open(self.directory / f"{number}{cell}.log", "a") as log:
                self.hosts[number].start(str(conclave_binary()), "server", "--config",
                                         f"{self.directory}/{number}/{cell}.toml", stdout=log, stderr=log)

    def kill(self, number: int) -> None:
        host = self.hosts[number]
        if self.power_cut:
            host.run("ip link set card down")
        for process in host.processes:
            process.kill()
        for process in host.processes:
            process.wait()

    def conclave(self, *words: str, code: int | None = 0, at: str = cell_list()) -> str:
        done = subprocess.run(self.hosts[3].command(str(conclave_binary()), *words), text=True, timeout=DEADLINE_S,
                              env={**os.environ, "CONCLAVE_SERVERS": at}, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        expect(code in (None, done.returncode), f"conclave {' '.join(words)}: exit {done.returncode}: {done.stdout}")
        return done.stdout

    def status(self, *words: str, code: int | None = 0) -> str:
        return self.conclave("cells", "status", "--config", f"{self.directory}/3", "--timeout", "2000", *words,
                             code=code)

    def wait_for_masters(self, masters: dict[str, list[str]]) -> None:
        wait_for(lambda: json.loads(self.status("--json", code=None))["masters"] == masters, DEADLINE_S,
                 lambda: f"the masters are {masters}:\n{self.status(code=None)}", 0.1)

    def program(self, *words: str) -> subprocess.Popen[str]:
        process = self.outside.start(str(conclave_binary().with_name("chubby_spread")), *words, stdin=subprocess.PIPE,
                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert process.stdout
        first = process.stdout.readline()
        expect(first == "ready\n", first)
        return process

    def logs(self) -> str:
        return "".join(f"--- {log.name}\n" + "".join(log.read_text().splitlines(True)[-8:])
                       for log in sorted(self.directory.glob("*.log")))

    def close(self) -> None:
        for host in (self.outside, *self.hosts.values()):
            host.close()


def finish(program: subprocess.Popen[str]) -> str:
    said = program.communicate(timeout=DEADLINE_S)[0]
    expect(program.returncode == 0, said)
    return said


def commands(machines: Machines) -> None:
    run = machines.conclave
    machines.wait_for_masters(SPREAD)
    expect(run("cells", "spread", "/app/files") == "/app/files is spread over a, b, c, d\n", "not spread")
    expect("already" in run("cells", "spread", "/app/files"), "spread twice")
    for name in "12345":
        run("put", "-p", f"/app/files/{name}/state", name)
    expect(run("ls", "/app/files", at=cell_list("dcba")).replace("/", "").split() == list("12345"), "listing")
    place = run("cells", "where", "/app/files/4/state").strip()
    expect(run("cat", place, at=servers(place.split("/")[2])) == "4", place)
    held = run("lock", "/app/files/1/state", "/x", "/ls/b/x", "--", "sh", "-c", 'echo "$CONCLAVE_SEQUENCER"')
    expect([line.split()[-1] for line in held.splitlines()] == ["/app/files/1/state", "/x", "/ls/b/x"], held)
    elect = ("elect", "/app/files/2/leader")
    primary = run(*elect, "--id", "me", "--", str(conclave_binary()), *elect)
    announcement, _, answer = primary.partition("\n")
    expect("me is primary" in announcement and answer == "me\n", primary)
    run("put", "-p", "/acl/web", "sasl:web")
    for words, at, code, why in (
            (("acl", "/app/files", "set", "--read", "web"), cell_list(), 1, "/ls/b/acl/web is missing"),
            (("cells", "spread", "/more"), cell_list("a"), 2, "only one cell"),
            (("put", "-p", "/app/files/6", "x"), cell_list("bca"), 1, "list of cells does not include d"),
            (("put", "-p", "/app/files/6", "x"), servers("b"), 1, "not a directory"),
            (("put", "/ls/e/x", "x"), cell_list(), 1, "has no cell e"),
            (("cat", "/ls/b/x"), f"a={servers('a')};b={servers('c')}", 3, "cell"),
            (("cells", "spread", "/app"), cell_list(), 1, "only a new directory"),
            (("cells", "spread", "/more"), servers("a"), 2, "a list of cells is required"),
            (("rm", "/app/files"), cell_list(), 1, "has children"),
            (("locks",), cell_list(), 2, "--cell NAME"),
            (("export", "/app"), cell_list(), 2, "works on one cell")):
        said = run(*words, at=at, code=code)
        expect(why in said, f"{words}: {said}")
    run("locks", "--cell", "b")
    run("cells", "spread", "/closed")
    run("acl", "/closed", "set", "--write", "web", "--force")
    for name in "1234":  # in three cells
        expect("permission denied" in run("put", f"/closed/{name}", "x", code=1), "a part is open")
    run("cells", "spread", "/hidden")
    run("put", "/hidden/1", "x")
    run("put", "-d", "/plain")
    for path in ("/hidden", "/plain"):
        run("acl", path, "set", "--read", "web", "--force")
    expect("permission denied" in run("cat", "/hidden/1", code=1), "a child of an unreadable directory seems absent")
    expect("no such node" in run("cat", "/plain/1", code=1), "an ordinary directory is taken for a spread one")
    expect("hidden" in run("ls", "/"), "an unreadable spread directory spoils the listing")
    run("rm", "-r", "/app/files")
    expect(run("ls", "/ls/c/app") == "", "the marker is left")


def killed_machine(machines: Machines) -> str:
    machines.wait_for_masters(SPREAD)
    machines.conclave("cells", "spread", "/jobs")
    program = machines.program("work", cell_list(), "/jobs")

    def works() -> None:
        before = len(machines.conclave("ls", "/jobs").split())
        wait_for(lambda: program.poll() is not None or len(machines.conclave("ls", "/jobs").split()) >= before + 20,
                 DEADLINE_S, "the program goes on", 0.1)

    works()
    began = time.monotonic()
    machines.kill(1)
    machines.wait_for_masters(WITHOUT_FIRST)
    moved_s = time.monotonic() - began
    wait_for(lambda: machines.status(code=None).count("2 of 3") == len(CELLS), DEADLINE_S, machines.status)
    works()
    began = time.monotonic()
    machines.start(1)
    machines.wait_for_masters(SPREAD)
    back_s = time.monotonic() - began
    works()
    children, pause_ms = map(int, finish(program).split())
    expect(len(machines.conclave("ls", "/jobs").split()) == children, "children are missing")
    return (f"masters 2+2 after {moved_s:.1f} s, and 2+1+1 again {back_s:.1f} s after the restart; "
            f"{children} children, no call failed, longest pause {pause_ms} ms")


def backup(machines: Machines) -> str:
    machines.wait_for_masters(SPREAD)
    program = machines.program("commit", cell_list())
    wait_for(lambda: len(machines.conclave("ls", "/done").split()) >= 10, DEADLINE_S, "transactions are committed", 0.1)
    before = set(machines.conclave("ls", "/ls/d/done").split())
    saved = machines.directory / "saved"
    command = ("cells", "backup", str(saved), "--config", f"{machines.directory}/3")
    report = json.loads(machines.conclave(*command, "--json"))
    finish(program)
    expect("already exists" in machines.conclave(*command, code=1), "a backup was replaced")
    expect(sorted(os.listdir(saved)) == [f"{cell}.backup" for cell in CELLS], lambda: str(os.listdir(saved)))
    for offset, cell in enumerate(CELLS):
        said = machines.conclave("backup", "restore", f"{saved}/{cell}.backup", "--data", f"{saved}/{cell}")
        incarnation = said.split("[cell] ")[1].splitlines()[0]
        (saved / f"{cell}.toml").write_text(
            f'[cell]\nname = "{cell}"\n{incarnation}\n[replica]\ndata_directory = "{saved}/{cell}"\n'
            f'[clients]\nport = {3181 + offset}\n[chubby]\nport = {3190 + offset}\n')
        machines.hosts[3].start(str(conclave_binary()), "server", "--config", f"{saved}/{cell}.toml",
                                stderr=subprocess.DEVNULL)
    restored = ";".join(f"{cell}=127.0.0.1:{3190 + offset}" for offset, cell in enumerate(CELLS))
    done = [set(machines.conclave("ls", f"/ls/{cell}/done", at=restored).split()) for cell in CELLS]
    expect(all(one == done[0] for one in done), f"the cells have {[len(one) for one in done]} transactions")
    expect(before <= done[0], "a transaction from before the backup is missing")
    for cell in CELLS:
        expect(machines.conclave("ls", f"/ls/{cell}/txn/held", at=restored) == "", f"{cell} has a promise")
    return (f"{len(done[0])} transactions in all four; promises: {sum(one['applied'] for one in report)} applied, "
            f"{sum(one['dropped'] for one in report)} dropped")


def unit(_: Machines) -> None:
    """The template confines a server as conclave.service does."""
    def lines(name: str) -> set[str]:
        return {line for line in (ROOT / "packaging" / "debian" / name).read_text().splitlines()
                if not line.startswith("#")}

    other = {line.partition("=")[0] for line in lines("conclave.service") ^ lines("conclave@.service")}
    expect(other == {"Description", "Documentation", "ExecStart", "StateDirectory"}, str(other))


CASES = {"commands": commands, "killed_machine": killed_machine, "backup": backup, "unit": unit}


def main() -> int:
    parser = options(CASES, __doc__)
    parser.add_argument("--power-cut", action="store_true", help="the killed machine falls silent")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="conclave-cells-") as directory:
        machines = Machines(pathlib.Path(directory), arguments.power_cut)
        try:
            return run_cases({name: functools.partial(case, machines) for name, case in CASES.items()},
                             arguments.only, machines.logs)
        finally:
            machines.close()


if __name__ == "__main__":
    sys.exit(main())
