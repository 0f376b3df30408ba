#!/usr/bin/python3
"""The commands of `conclave` as a newcomer types them, at a cell of `conclave dev`: addresses left out or those of the
other port, names that are nearly right, what a terminal is shown.

    manners_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import functools
import json
import os
import pathlib
import pty
import re
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from typing import Callable, List, Optional, Tuple

from harness.cases import expect, options, run_cases
from harness.cell import conclave_binary, four_letter_word, free_base_port, free_ports, wait_for
from harness.program import Program
from harness.timing import expect_within, hang_guard

DEADLINE_S = hang_guard(20)
SCREEN_WIDTH = 80


class Cell:
    """`conclave dev`, and commands for it."""

    def __init__(self) -> None:
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="conclave-manners-"))
        self.data = self.directory / "data"
        self.port = free_base_port()
        self.process = self.dev("--base-port", str(self.port))
        assert self.process.stdout
        expect(any("is master" in line for line in self.process.stdout), "conclave dev has not started")
        wait_for(lambda: all(self.modes()), DEADLINE_S, "every replica serves")

    def modes(self) -> List[str]:
        answers = (four_letter_word(self.port + offset, "srvr") or "" for offset in range(3))
        return ["".join(re.findall(r"Mode: (\w+)", answer)) for answer in answers]

    def status(self, *arguments: str, servers: Optional[str] = None) -> str:
        """Waits for a healthy cell. `conclave dev` has the default timeouts, so a busy machine can cause elections."""
        def healthy() -> Optional[str]:
            code, output, _ = self.run("status", *arguments, servers=servers)
            return output if code == 0 else None

        return wait_for(healthy, DEADLINE_S, lambda: str(self.run("status", *arguments, servers=servers)), 0.1)

    def dev(self, *more: str) -> "subprocess.Popen[str]":
        return subprocess.Popen([conclave_binary(), "dev", "--data", self.data, *more], text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def close(self) -> None:
        self.process.send_signal(signal.SIGINT)
        self.process.communicate(timeout=DEADLINE_S)
        shutil.rmtree(self.directory)

    def clients(self, number: int = 1) -> str:
        return f"127.0.0.1:{self.port + number - 1}"

    def locks(self, number: int = 1) -> str:
        return f"127.0.0.1:{self.port + 9 + number - 1}"

    def run(self, *arguments: str, servers: Optional[str] = None, text: str = "") -> Tuple[int, str, str]:
        """Exit code, output, errors. `text`: what it reads."""
        environment = {key: value for key, value in os.environ.items() if key != "CONCLAVE_SERVERS"}
        if servers:
            environment["CONCLAVE_SERVERS"] = servers
        done = subprocess.run([conclave_binary(), *arguments], capture_output=True, text=True, timeout=DEADLINE_S,
                              env=environment, input=text)
        return done.returncode, done.stdout, done.stderr

    def good(self, *arguments: str, servers: Optional[str] = None, text: str = "") -> str:
        code, output, errors = self.run(*arguments, servers=servers, text=text)
        expect(code == 0, f"{arguments}: exit code {code}: {errors}")
        return output


def case_first_words(cell: Cell) -> None:
    """help and version are words; a name that is nearly right is answered with the right one."""
    expect("journal" in cell.good("help"), "help")
    expect("--jeopardy" in cell.good("help", "lock"), "help of a command")
    expect(cell.good("version") == cell.good("--version"), "version")
    for words, answer in ((["statsu"], "did you mean status?"), (["member", "lst"], "did you mean list?"),
                          (["get", "/x"], "conclave shell get"), (["ls", "--sever", "x"], "did you mean --servers?"),
                          (["shell", "gte", "/x"], "did you mean get?")):
        code, _, errors = cell.run(*words)
        expect(code == 2 and answer in errors, f"{words}: {code}: {errors}")
    expect(cell.run()[0] == 2, "no command at all")
    for command in ("lock", "shell", "put", "status", "dns"):
        widest = max(len(line) for line in cell.good("help", command).splitlines() if " " in line.strip())
        expect(widest <= SCREEN_WIDTH, f"help {command}: a line of {widest} characters")


def case_servers(cell: Cell) -> None:
    """The environment names the servers of every command, by the ports of either protocol. Who names the other port for
    one command is told so at once."""
    cell.good("put", "/a", "one", servers=cell.locks())
    for servers in (cell.clients(), cell.locks(), ",".join(map(cell.locks, (2, 3)))):
        expect(cell.good("cat", "/a", servers=servers).strip() == "one", f"cat by {servers}")
        expect("a" in cell.good("shell", "ls", "/", servers=servers).split(), f"shell by {servers}")
        expect("is master" in cell.status(servers=servers), f"status by {servers}")
        expect("version:" in cell.good("member", "list", servers=servers), f"member list by {servers}")
    for command, *arguments in (["cat", "--servers", cell.clients(), "/a"], ["shell", cell.locks(), "ls", "/"],
                                ["status", cell.locks()], ["member list", "--servers", cell.locks()]):
        begun = time.monotonic()
        code, output, errors = cell.run(*command.split(), "--timeout", "10m", *arguments)  # It must not wait for that.
        expect_within(time.monotonic() - begun, 5, f"{command} at the wrong port")
        expect(code in (1, 3) and "port" in output + errors, f"{command}: {code}: {errors}")


def case_lost_output(cell: Cell) -> None:
    """A full disk fails a command that prints its result. A reader that has left does not."""
    for words in (["version"], ["help"], ["shell", cell.clients(), "ls", "/"]):
        reader, writer = os.pipe()
        os.close(reader)
        for target, codes in (("/dev/full", [1]), ("/dev/null", [0]), (writer, [0, -signal.SIGPIPE])):
            with open(target, "wb") as output:
                done = subprocess.run([conclave_binary(), *words], stdout=output, stderr=subprocess.PIPE, check=False)
            expect(done.returncode in codes and (b"output" in done.stderr) == (codes == [1]), f"{target}: {done}")
    for option in ("--json-file", "--ledger"):
        for target, code in (("/dev/full", 2), ("/dev/null", 0)):
            done = subprocess.run([conclave_binary(), "sim", "--seed", "1", "--safety", "1s", option, target],
                                  capture_output=True, check=False)
            expect(done.returncode == code, f"{target}: {done}")


def case_status(cell: Cell) -> None:
    """A follower alone is enough to see that the cell is healthy."""
    def table_of_a_follower() -> Optional[str]:
        if "leader" not in (modes := cell.modes()):
            return None
        master = modes.index("leader") + 1
        table = cell.status(cell.clients(master % 3 + 1))
        return table if f"{cell.clients(master)} is master" in table else None

    table = wait_for(table_of_a_follower, DEADLINE_S, "the status of a follower names the master", 0.1)
    expect(max(map(len, table.splitlines())) <= SCREEN_WIDTH, f"wider than the screen:\n{table}")
    expect(json.loads(cell.status("--output", "json", cell.clients()))["healthy"], "as JSON")


def case_data_in_use(cell: Cell) -> None:
    """A second cell on the same data changes nothing."""
    before = {path.name: path.read_bytes() for path in cell.data.glob("*.toml")}
    second = cell.dev()
    output, _ = second.communicate(timeout=DEADLINE_S)
    expect(second.returncode == 1 and "in use by another process" in output, f"{second.returncode}: {output}")
    after = {path.name: path.read_bytes() for path in cell.data.glob("*.toml")}
    expect(after == before, "the configuration is another")


def case_journal(cell: Cell) -> None:
    """What holds no journal is not clean."""
    for path in (str(cell.directory), str(cell.data / "replica-1.toml")):
        code, output, _ = cell.run("journal", "verify", path)
        expect(code == 2 and "clean" not in output, f"{path}: {code}: {output}")


def case_journal_of_a_running_server(cell: Cell) -> None:
    """A batch that is half written when it is read is no damage."""
    writes = subprocess.Popen(["sh", "-c", 'for n in $(seq 30); do "$0" shell "$1" create /written- -s one; done',
                               str(conclave_binary()), cell.clients()], stdout=subprocess.DEVNULL)
    while writes.poll() is None:
        code, output, _ = cell.run("journal", "verify", str(cell.data / "replica-1"))
        expect(code == 0, f"{code}: {output}")
    expect(writes.returncode == 0, "the writes failed")


def case_json(cell: Cell) -> None:
    """What prints data prints it for programs too."""
    cell.good("put", "/quoted \"\u00e9\"", "one", servers=cell.locks())
    snapshots = sorted((cell.data / "replica-1/snapshots").glob("snapshot-*"))
    for arguments, servers, holds in ((["server", "--settings"], None, "replica.id"),
                                      (["member", "promote", "1"], cell.clients(), "1 is a voter already"),
                                      (["shell", "session"], cell.clients(), cell.clients()),
                                      (["journal", "dump", "--payload", str(cell.data / "replica-1")], None,
                                       'create /quoted "\u00e9"'),
                                      *((["snapshot", "inspect", str(one)], None, "chunk_list") for one in snapshots)):
        head = 1 if arguments[0] == "shell" else len(arguments)  # its options stand before its commands
        output = cell.good(*arguments[:head], "--output", "json", *arguments[head:], servers=servers)
        values = [json.loads(line) for line in output.splitlines()] if "dump" in arguments else json.loads(output)
        expect(holds in json.dumps(values, ensure_ascii=False).replace('\\"', '"'), f"{arguments}: {output[:1000]}")


def case_terminal(cell: Cell) -> None:
    """A terminal is shown text, whatever users have written, and its prompt stands on a line of its own."""
    cell.good("put", "/text", "a\x1b[2Jb", servers=cell.locks())
    for command in (["cat", "--servers", cell.locks(), "/text"], ["shell", cell.clients(), "get", "/text"]):
        ours, theirs = pty.openpty()
        subprocess.run([conclave_binary(), *command], stdin=subprocess.DEVNULL, stdout=theirs, stderr=theirs,
                       check=True)
        os.close(theirs)
        shown = os.read(ours, 1000)
        os.close(ours)
        expect(shown == b"a\\x1b[2Jb\r\n", f"{command}: {shown!r}")
    expect(cell.good("cat", "/text", servers=cell.locks()) == "a\x1b[2Jb", "a pipe gets it as it is")


def case_locks(cell: Cell) -> None:
    """Parents are made when asked for, and holders are shown by their addresses."""
    code, _, errors = cell.run("lock", "/jobs/nightly", "--", "true", servers=cell.locks())
    expect(code == 125 and "use -p to create it" in errors, f"{code}: {errors}")
    shown = cell.good("lock", "-p", "/jobs/nightly", "--", str(conclave_binary()), "locks", servers=cell.locks())
    expect("held by      127.0.0.1:" in shown, shown)


def case_groups(cell: Cell) -> None:
    """A group is forgotten only by who means it, and never tells its key."""
    key = "a2tra2tra2tra2tra2tra2tra2tra2tra2tra2tra2s="
    lost = f"member 0000000000000001 127.0.0.1:{free_ports(1)[0]} 3 0 web-1"
    cell.good("put", "-p", "/groups/prices", f"conclave group 1\nview 7\norder 0\nkey {key}\n{lost}\n",
              servers=cell.locks())
    shown = "".join(cell.good("group", *words, servers=cell.locks()) for words in (["list"], ["show", "prices"]))
    expect("web-1 at 127.0.0.1:" in shown and "since view 3" in shown and key not in shown, shown)
    code, _, errors = cell.run("group", "forget", "prices", servers=cell.locks())
    expect(code == 1 and "has ended" in errors and "--yes" in errors, f"{code}: {errors}")
    # A session that holds the lock of the file may be a member on another machine: the command waits for it to end.
    forget = (conclave_binary(), "group", "forget", "--yes", "prices")
    with Program([conclave_binary(), "lock", "--shared", "/groups/prices", "--", *forget],
                 os.environ | {"CONCLAVE_SERVERS": cell.locks()}) as holder:
        wait_for(lambda: "waiting for the sessions" in "".join(holder.errors), DEADLINE_S, holder.error_text)
        holder.process.terminate()
        holder.code()
    expect("view    7" in cell.good("group", "show", "prices", servers=cell.locks()), "the group was forgotten")
    cell.good("group", "forget", "--yes", "prices", servers=cell.locks())
    left = json.loads(cell.good("group", "show", "--json", "prices", servers=cell.locks()))
    expect(left["view"] == 8 and left["members"] == [], f"{left}")


def case_names_that_begin_alike(cell: Cell) -> None:
    """Who names one of several means that one: the others, whose names begin or end as its does, stay."""
    names = ["jo", "job", "job-2", "jobs", "myjob"]
    others = [name for name in names if name != "job"]

    def nodes(top: str = "/alike") -> List[str]:
        lines = cell.good("shell", cell.clients(), "ls", "-R", top).splitlines()
        return sorted(line[len("/alike/"):] for line in lines if line.startswith("/alike/"))

    whole = sorted(names + [f"{name}/in" for name in names])
    made = "create /alike\n" + "".join(f"create /alike/{name} x\ncreate /alike/{name}/in x\n" for name in names)
    cell.good("shell", cell.clients(), text=made)
    expect(nodes() == whole and nodes("/alike/job") == ["job", "job/in"], f"ls -R: {nodes()}, {nodes('/alike/job')}")
    text = cell.good("export", "/alike/job", servers=cell.clients())
    expect(text.count('"path"') == 2, f"export of one: {text}")
    cell.good("shell", cell.clients(), "create", "/alike/job/more", "x")
    cell.good("import", "--delete", "--yes", "-", servers=cell.clients(), text=text)
    expect(nodes() == whole, f"import --delete of one: {nodes()}")
    cell.good("shell", cell.clients(), "deleteall", "/alike/job")
    expect(nodes() == [path for path in whole if path.split("/")[0] != "job"], f"deleteall of one: {nodes()}")

    locks, program = cell.locks(), str(conclave_binary())
    for name in names:
        cell.good("put", "-p", f"/alike/{name}/file", "-", servers=locks, text=name)
    inner = " && ".join(f"{program} lock --try /alike/{name}/file -- true" for name in others)
    cell.good("lock", "/alike/job/file", "--", "sh", "-c", f"{inner} && ! {program} lock --try /alike/job/file -- true",
              servers=locks)
    cell.good("rm", "-r", "/alike/job", servers=locks)
    left = cell.good("ls", "/alike", servers=locks).split()
    expect([name for name in names if any(name == word.strip("/") for word in left)] == others, f"rm -r of one: {left}")

    file = str(cell.directory / "users")
    for name in names:
        cell.good("user", "add", "--file", file, name, text=f"secret of {name}\n")
    before = pathlib.Path(file).read_text().splitlines()
    cell.good("user", "add", "--file", file, "job", text="another one\n")
    cell.good("user", "remove", "--file", file, "job")
    expect(pathlib.Path(file).read_text().splitlines() == [line for line in before if not line.startswith("job:")],
           "user add and remove of one: others have changed")
    expect(cell.good("user", "list", "--file", file).split() == sorted(others), "user list")


def typed(cell: Cell, shell: List[str], first: str, line: str) -> str:
    """What a shell on a terminal makes of a line when Tab is pressed behind it. `first`: what it is told before."""
    path = f"{conclave_binary().parent}:{os.environ['PATH']}"
    process, terminal = pty.fork()
    if process == 0:
        os.chdir(cell.directory)
        os.execvpe(shell[0], shell, {"PATH": path, "HOME": str(cell.directory), "TERM": "dumb", "PS1": "$ "})
    os.write(terminal, f"{first}; echo @ready\n".encode())
    shown = ""
    try:
        for awaited, then in (("@ready", f"{line}\t\x01echo @\n"), ("@conclave", "")):
            while not (found := [one for one in shown.splitlines()[:-1] if one.startswith(awaited)]):
                expect(select.select([terminal], [], [], DEADLINE_S)[0], f"{shell[0]} does not answer: {shown}")
                shown += os.read(terminal, 4096).decode()
            os.write(terminal, then.encode())
    finally:
        os.kill(process, signal.SIGKILL)
        os.waitpid(process, 0)
        os.close(terminal)
    return found[0].lstrip("@").strip()


def case_completion(cell: Cell) -> None:
    """Shells complete commands, options, words to choose from, files, and the command behind --."""
    (cell.directory / "only.toml").touch()
    in_bash = "source <(conclave completion bash)"
    for line, completed in (("mem", "member"), ("member promote --ser", "member promote --servers"),
                            ("dev --engine=ra", "dev --engine=raft"), ("shell getA", "shell getAcl"),
                            ("server --config on", "server --config only.toml"), ("sim --repl", "sim --replay"),
                            ("lock /a -- conclave-gat", "lock /a -- conclave-gateway")):
        got = typed(cell, ["bash", "--norc", "-i"], in_bash, f"conclave {line}")
        expect(got == f"conclave {completed}", f"bash makes of conclave {line}: {got}")
    in_zsh = "autoload -U compinit; compinit -u; bindkey -e; source <(conclave completion zsh)"
    for line, completed in (("mem", "member"), ("dev --engine=ra", "dev --engine=raft"),
                            ("server --config on", "server --config only.toml")):
        got = typed(cell, ["zsh", "-f", "-i"], in_zsh, f"conclave {line}")
        expect(got == f"conclave {completed}", f"zsh makes of conclave {line}: {got}")
    in_fish = f"set PATH {conclave_binary().parent} $PATH; conclave completion fish | source; complete -C "
    for line, completed in (("mem", "member\t"), ("dev --engine=ra", "--engine=raft"),
                            ("server --config on", "only.toml")):
        done = subprocess.run(["fish", "--no-config", "-c", f"{in_fish}'conclave {line}'"], capture_output=True,
                              text=True, cwd=cell.directory)
        expect(done.stdout.startswith(completed), f"fish makes of conclave {line}: {done.stdout}{done.stderr}")


def case_man_pages(cell: Cell) -> None:
    """Every program writes pages that mandoc finds nothing wrong with."""
    share = cell.directory / "share"
    programs = sorted(one for one in conclave_binary().parent.glob("conclave*")
                      if re.fullmatch(r"conclave(-[a-z]+)?", one.name))
    for program in programs:
        subprocess.run([program, "__manual", share], check=True)
    pages = sorted((share / "man/man1").iterdir())
    expect(len(pages) > 20, f"{len(pages)} pages by {len(programs)} programs")
    lint = subprocess.run(["mandoc", "-Tlint", "-Wwarning", *pages], capture_output=True, text=True)
    faults = [line for line in lint.stdout.splitlines() if "missing date" not in line]  # a build is the same every day
    expect(not faults, "\n".join(faults))


CASES: List[Callable[[Cell], None]] = [case_first_words, case_servers, case_status, case_data_in_use, case_journal,
                                       case_journal_of_a_running_server, case_json, case_terminal, case_locks,
                                       case_groups, case_names_that_begin_alike, case_completion, case_man_pages,
                                       case_lost_output]


def main() -> int:
    cases = {case.__name__[len("case_"):]: case for case in CASES}
    arguments = options(cases, __doc__).parse_args()
    cell = Cell()
    try:
        return run_cases({name: functools.partial(case, cell) for name, case in cases.items()}, arguments.only)
    finally:
        cell.close()


if __name__ == "__main__":
    sys.exit(main())
