#!/usr/bin/python3
"""Back from the loss of disks, as docs/operate/backup.md tells it.

    backup_test.py [--engine paxos|raft|zab] [--only NAME]

recover: all three replicas are killed while clients write, two disks are lost, and the third one makes a new cell.
Every acknowledged write is there, the clients are told that their sessions are over, and the others join empty.
restore: the same with a backup that was saved while clients wrote, and no disk left. What is there are the writes up to
one moment, and every one that was acknowledged before the backup began. An archive of the log has every other moment.
network: the same with a backup that a server gave, for which nobody looked at a disk. Only the super user gets one; a
server that does not answer is passed over; a command that is interrupted leaves nothing.
archive: a running archiver outlives the replacement of its replica's disk, and what `verify` names is restored.
stale: the directory of a removed member, or one that a recovered cell has left behind, is neither saved nor archived.
refuse: what is no backup, or damaged, is refused by name, and nothing is made. Before that nobody writes but one write
after the other, each of which must be in a backup that begins right behind it.

Prints the cases and `N passed, M failed`.
"""
import functools
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import threading
import time

from kazoo.client import KazooState
from kazoo.exceptions import KazooException

from harness.cases import Failed, expect, options, run_cases
from harness.cell import HOST, Cell, Replica, wait_for
from harness.commands import incarnation_in
from harness.kazoo_clients import Kazoo, end
from harness.superuser import SUPER, SUPER_DIGEST
from harness.timing import hang_guard

DEADLINE_S = hang_guard(30)
WRITERS = 3


class Writer(threading.Thread):
    """Makes /wN/00000000, 1, 2 ... one after the other, and remembers which were acknowledged."""

    def __init__(self, number: int, hosts: str) -> None:
        super().__init__(daemon=True)
        self.base = f"/w{number}"
        self.client = Kazoo(hosts)
        self.states: list[str] = []
        self.client.add_listener(self.states.append)
        self.client.start()
        self.client.create(self.base)
        self.client.create(f"{self.base}-lives", ephemeral=True)
        self.acknowledged = 0
        self.start()

    def run(self) -> None:
        try:
            while True:
                self.client.create(f"{self.base}/{self.acknowledged:08}")
                self.acknowledged += 1
                time.sleep(0.005)
        except KazooException:
            pass  # the cell is gone


class Losing(Cell):
    """A cell whose replicas get other data directories, and which becomes another incarnation."""

    def __init__(self, engine: str) -> None:
        super().__init__(engine=engine, settings={"reconfigEnabled": "true", "skipACL": "yes", "snapCount": 500,
                                                  "DigestAuthenticationProvider.superDigest": SUPER_DIGEST})
        self.writers: list[Writer] = []

    def conclave(self, *arguments: object, answer: str = "", code: int = 0) -> str:
        done = subprocess.run([self.binary, *map(str, arguments)], input=answer, capture_output=True, text=True,
                              timeout=DEADLINE_S, check=False)
        expect(done.returncode == code, f"{arguments}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def write(self) -> None:
        self.start()
        self.wait_serving()
        self.writers = [Writer(n, self.hosts()) for n in range(WRITERS)]
        wait_for(lambda: all(w.acknowledged > 300 for w in self.writers), DEADLINE_S, "the clients write")

    def begin_again(self, replica: Replica, incarnation: str, data: pathlib.Path) -> None:
        self.settings["conclave.cell.incarnation"] = incarnation
        replica.data_dir = data
        data.mkdir(exist_ok=True)
        self.configure(replica)
        self.start(replica.number)

    def check_writes(self, number: int, acknowledged: dict[str, int]) -> None:
        """Of every writer the nodes up to some number are there, and all of those that were acknowledged."""
        client = Kazoo(self.replicas[number].address)
        client.start()
        try:
            client.sync("/")
            for base, count in acknowledged.items():
                names = sorted(client.get_children(base))
                expect(names == [f"{n:08}" for n in range(len(names))], f"{base}: some are missing between others")
                expect(len(names) >= count, f"{base}: {count} writes were acknowledged, {len(names)} are there")
                expect(not client.exists(f"{base}-lives"), f"{base}: its session is over, its ephemeral is there")
        finally:
            end(client)

    def check_clients(self) -> None:
        for writer in self.writers:
            wait_for(lambda w=writer: KazooState.LOST in w.states, DEADLINE_S, "a client hears that its session ended")
            end(writer.client)


def last_transaction(text: str) -> int:
    found = re.search(r"last transaction +(0x[0-9a-f]+)", text)
    if not found:
        raise Failed(f"no transaction is printed:\n{text}")
    return int(found[1], 16)


def recover(engine: str) -> None:
    with Losing(engine) as cell:
        cell.write()
        used = cell.conclave("recover", "--from", cell.replicas[1].data_dir, "--data", cell.directory / "new", code=1)
        expect("a replica is using this directory" in used, used)
        cell.kill()
        acknowledged = {w.base: w.acknowledged for w in cell.writers}

        # Whoever has several disks left takes the one that is furthest.
        made = cell.directory / "new"
        last = {}
        for number, replica in cell.replicas.items():
            said = cell.conclave("recover", "--from", replica.data_dir, "--data", made, answer="n\n", code=1)
            last[number] = last_transaction(said)
        expect(not made.exists(), "something was made though the answer was no")
        survivor = max(last, key=lambda n: last[n])
        others = [n for n in cell.replicas if n != survivor]
        for number in others:
            shutil.rmtree(cell.replicas[number].data_dir)

        old = cell.replicas[survivor].data_dir
        before = {p: p.read_bytes() for p in old.rglob("*") if p.is_file()}
        incarnation = incarnation_in(cell.conclave("recover", "--from", old, "--data", made, "--yes"))
        expect(before == {p: p.read_bytes() for p in old.rglob("*") if p.is_file()}, "the old directory has changed")
        cell.begin_again(cell.replicas[survivor], "", made)  # somebody forgets the incarnation, and then does not
        expect(cell.replicas[survivor].process.wait(DEADLINE_S) == 1, "the new data serves the old cell")
        cell.begin_again(cell.replicas[survivor], incarnation, made)
        wait_for(lambda: cell.mode(survivor) == "standalone", DEADLINE_S, "the third replica serves alone")
        cell.check_writes(survivor, acknowledged)
        cell.check_clients()

        for number in others:
            replica = cell.replicas[number]
            cell.begin_again(replica, incarnation, cell.directory / f"empty-{number}")
            spec = f"{number}={HOST}:{replica.peer_ports[0]}:{replica.peer_ports[1]};{replica.address}"
            cell.conclave("member", "add", "--servers", cell.hosts(survivor), spec)
        cell.wait_serving()
        for number in others:
            cell.check_writes(number, acknowledged)

        # A replica of before is refused, by itself if it is told of the new cell.
        cell.stop(survivor)
        cell.begin_again(cell.replicas[survivor], incarnation, old)
        expect(cell.replicas[survivor].process.wait(DEADLINE_S) == 1, "a replica of the old cell runs in the new one")


def restore(engine: str) -> None:
    with Losing(engine) as cell:
        cell.write()
        source = cell.replicas[cell.followers()[0]].data_dir
        archive = cell.directory / "archive"
        cell.conclave("backup", "archive", archive, "--from", source)
        moment = cell.writers[0].client.create("/moment", include_data=True)[1].czxid
        acknowledged = {w.base: w.acknowledged for w in cell.writers}
        backup = cell.directory / "kept" / "one.backup"
        began = time.monotonic()
        cell.conclave("backup", "save", backup, "--from", source)
        print(f"  saved in {time.monotonic() - began:.1f} s while clients wrote")
        wait_for(lambda: all(w.acknowledged > acknowledged[w.base] + 300 for w in cell.writers), DEADLINE_S,
                 "they go on")
        cell.conclave("backup", "archive", archive, "--from", source)
        cell.kill()
        for replica in cell.replicas.values():
            shutil.rmtree(replica.data_dir)

        said = cell.conclave("backup", "save", cell.directory / "then", "--from", archive, "--until", hex(moment))
        expect(f"transaction {moment:#x} " in said, f"not the state at {moment:#x}: {said}")
        expect("is whole" in cell.conclave("backup", "verify", backup), "it is not whole")
        expect("one.backup" in cell.conclave("backup", "list", backup.parent), "it is not listed")
        made = cell.directory / "new"
        printed = cell.conclave("backup", "restore", backup, "--data", made, "--replicas", "1,2,3", "--engine", engine)
        for number, replica in cell.replicas.items():
            cell.begin_again(replica, incarnation_in(printed), made / str(number))
        cell.wait_serving()
        for number in cell.replicas:
            cell.check_writes(number, acknowledged)
        cell.check_clients()


def archive(engine: str) -> None:
    with Losing(engine) as cell:
        cell.write()
        number = cell.followers()[0]
        replica, kept, then = cell.replicas[number], cell.directory / "archive", cell.directory / "then"

        def spans() -> list[dict]:
            done = subprocess.run([cell.binary, "backup", "verify", "--json", kept], capture_output=True, check=False)
            return json.loads(done.stdout)["restorable"] if done.returncode == 0 else []

        def archived(path: str) -> int:
            client = Kazoo(cell.hosts())
            client.start()
            zxid = client.create(path, include_data=True)[1].czxid
            end(client)
            wait_for(lambda: any(int(span["last_transaction"], 16) >= zxid for span in spans()), DEADLINE_S,
                     f"{path} is archived", 0.3)
            return zxid

        with subprocess.Popen([cell.binary, "backup", "archive", kept, "--from", replica.data_dir, "--every", "1"],
                              stdout=subprocess.DEVNULL) as archiver:
            try:
                wait_for(spans, DEADLINE_S, "the archive begins", 0.1)
                before = archived("/before")
                for writer in cell.writers:
                    end(writer.client)
                cell.kill(number)
                shutil.rmtree(replica.data_dir)
                replica.data_dir.mkdir()
                cell.configure(replica)
                cell.start(number)
                cell.wait_serving()
                after = archived("/after")
                expect(archiver.poll() is None, "the archiver has ended")
            finally:
                archiver.kill()

        named = spans()
        times = [moment for span in named for times in span["times"] for moment in times.values()]
        for moment in [hex(before), hex(after), *times]:
            said = cell.conclave("backup", "save", then, "--from", kept, "--until", moment)
            expect(moment in said, f"not the state at {moment}: {said}")
            then.unlink()
        for moment in [hex(after + 1000), "2999-01-01T00:00:00Z", "2001-01-01T00:00:00Z"]:
            said = cell.conclave("backup", "save", then, "--from", kept, "--until", moment, code=1)
            expect(times[-1] in said and not then.exists(), f"it does not say what can be restored: {said}")
        cell.conclave("backup", "save", then, "--from", kept, "--until", "", code=2)
        cell.stop(number)
        said = cell.conclave("backup", "archive", replica.data_dir, "--from", kept, code=1)
        expect("its own directory" in said, f"a data directory is taken for an archive: {said}")

        segment = min((kept / "journal").glob("segment-*"))
        content = bytearray(segment.read_bytes())
        content[4096 + 10] ^= 1
        segment.write_bytes(content)
        expect(segment.name in cell.conclave("backup", "verify", kept, code=1), "the damaged file is not named")


def stale(engine: str) -> None:
    with Losing(engine) as cell:
        cell.start()
        cell.wait_serving()
        leaver, stayer = cell.followers()
        backup, kept = cell.directory / "kept" / "one.backup", cell.directory / "archive"

        def refused(directory: pathlib.Path, why: str) -> None:
            for command in (["save", backup], ["archive", kept]):
                said = cell.conclave("backup", *command, "--from", directory, code=1)
                expect(why in said and not backup.exists(), f"{command} does not say `{why}`: {said}")

        cell.conclave("member", "remove", "--servers", cell.hosts(leaver), leaver)  # It must know of its removal.
        refused(cell.replicas[leaver].data_dir, "not a member")
        cell.kill()

        old = cell.replicas[stayer].data_dir
        said = cell.conclave("backup", "save", backup.with_name("last.backup"), "--from", old)
        expect("warning: no replica is running" in said, f"a stopped replica is saved without a warning: {said}")
        printed = cell.conclave("recover", "--from", old, "--data", old / "recovered", "--yes")
        cell.begin_again(cell.replicas[stayer], incarnation_in(printed), old / "recovered")
        wait_for(lambda: cell.mode(stayer) == "standalone", DEADLINE_S, "the recovered replica serves")
        refused(old, str(old / "recovered"))
        cell.kill()
        said = cell.conclave("backup", "archive", kept, "--from", old / "recovered", code=1)
        expect("another cell or incarnation" in said, f"one archive has two incarnations: {said}")
        (old / "SUPERSEDED").touch()
        refused(old, "SUPERSEDED")
        cell.conclave("backup", "save", backup, "--from", old, "--force")


def network(engine: str) -> None:
    with Losing(engine) as cell:
        cell.write()
        backup = cell.directory / "one.backup"
        said = cell.conclave("backup", "save", backup, "--servers", cell.hosts(), code=1)
        expect("--auth digest:super:" in said, f"it does not say how to be let in: {said}")
        identity = ("--auth", f"digest:{SUPER}")
        for _ in range(3):  # also while the replica takes a snapshot for itself
            backup.unlink(missing_ok=True)
            master = cell.master()
            acknowledged = {w.base: w.acknowledged for w in cell.writers}
            began = time.monotonic()
            said = cell.conclave("backup", "save", backup, "--servers", cell.hosts(), *identity)
            print(f"  saved over the network in {time.monotonic() - began:.1f} s while clients wrote")
            expect(master is None or cell.replicas[master].address not in said, f"a follower is better: {said}")

        silent = cell.replicas[cell.followers()[0]]
        others = [r.address for r in cell.replicas.values() if r is not silent]
        os.kill(silent.pid, signal.SIGSTOP)
        try:
            command = [cell.binary, "backup", "save", cell.directory / "never", "--servers", silent.address, *identity]
            with subprocess.Popen(command, stderr=subprocess.DEVNULL) as saving:
                wait_for((cell.directory / "never.unfinished").exists, DEADLINE_S, "it begins")
                saving.send_signal(signal.SIGINT)
                expect(saving.wait(DEADLINE_S) == -signal.SIGINT, f"interrupted, it ends with {saving.returncode}")
            said = cell.conclave("backup", "save", cell.directory / "other", "--json", *identity, "--servers",
                                 ",".join([silent.address, *others]))
            expect(json.loads(said)["server"] in others, f"who does not answer gives no backup: {said}")
        finally:
            os.kill(silent.pid, signal.SIGCONT)
        expect(not list(cell.directory.glob("never*")), "an interrupted backup leaves something")

        cell.kill()
        for replica in cell.replicas.values():
            shutil.rmtree(replica.data_dir)
        expect("is whole" in cell.conclave("backup", "verify", backup), "it is not whole")
        made = cell.directory / "new"
        printed = cell.conclave("backup", "restore", backup, "--data", made)
        cell.begin_again(cell.replicas[1], incarnation_in(printed), made)
        wait_for(lambda: cell.mode(1) == "standalone", DEADLINE_S, "the restored replica serves alone")
        cell.check_writes(1, acknowledged)
        cell.check_clients()


def check_newest(cell: Losing) -> None:
    """A write is in what is saved from the disk of any replica right after it was acknowledged, while nothing else is
    written that would take it along."""
    client = Kazoo(cell.hosts())
    client.start()
    try:
        for number in range(3):
            client.create(f"/before-{number}")
            time.sleep(0.2)  # by then they have written down that it is decided; of the next one they do a second later
            zxid = client.create(f"/newest-{number}", include_data=True)[1].czxid
            saving = {cell.directory / f"newest-{name}": replica.data_dir for name, replica in cell.replicas.items()}
            commands = [subprocess.Popen([cell.binary, "backup", "save", file, "--from", source],
                                         stdout=subprocess.PIPE, text=True) for file, source in saving.items()]
            for file, command in zip(saving, commands):
                said = command.communicate(timeout=DEADLINE_S)[0]
                file.unlink()
                found = re.search(r"at transaction (0x[0-9a-f]+)", said)
                expect(found and int(found[1], 16) >= zxid, f"{zxid:#x} was acknowledged before, and then it {said}")
    finally:
        end(client)


def refuse(engine: str) -> None:
    with Losing(engine) as cell:
        cell.start()
        cell.wait_serving()
        check_newest(cell)
        whole = cell.directory / "whole"
        cell.conclave("backup", "save", whole, "--from", cell.replicas[1].data_dir)
        content = whole.read_bytes()
        flipped = bytearray(content)
        flipped[len(content) // 2] ^= 1
        bad = {"cut": content[:-100], "flipped": bytes(flipped), "longer": content + b"x", "empty": b"",
               "other": b"PK\3\4" + bytes(500), "short": b"CONC"}
        for name, text in bad.items():
            (cell.directory / name).write_bytes(text)
        listed = cell.conclave("backup", "list", cell.directory).splitlines()
        shown = [" ".join(line.split()[3:]) for line in listed[1:]]
        expect(shown == ["cut (damaged)", "flipped", "longer (damaged)", "whole"], f"other files are listed: {listed}")
        (cell.directory / "directory").mkdir()
        for name in [*bad, "directory", "absent"]:
            for command in (["verify"], ["restore", "--data", cell.directory / "made"]):
                said = cell.conclave("backup", *command, cell.directory / name, code=1)
                expect(str(cell.directory / name) in said, f"{command} does not name {name}: {said}")
        expect(not (cell.directory / "made").exists(), "something was made of a bad file")
        cell.conclave("backup", "save", whole, "--from", cell.replicas[1].data_dir, code=1)
        said = cell.conclave("backup", "save", cell.directory, "--from", cell.replicas[1].data_dir, code=1)
        expect("give a file name" in said, f"a backup has the name of a directory: {said}")
        expect(whole.read_bytes() == content, "a backup was replaced")
        cell.conclave("backup", "restore", whole, "--data", cell.replicas[1].data_dir, code=1)
        cell.conclave("backup", "save", cell.directory / "new", "--from", cell.directory / "absent", code=1)
        cell.conclave("backup", "save", cell.directory / "new", "--from", cell.directory / "directory", code=1)
        expect(not list(cell.directory.glob("*.unfinished")), "something unfinished is left")


CASES = {"recover": recover, "restore": restore, "archive": archive, "stale": stale, "network": network,
         "refuse": refuse}


def main() -> int:
    parser = options(CASES, __doc__)
    parser.add_argument("--engine", choices=["paxos", "raft", "zab"],
                        default=os.environ.get("CONCLAVE_ENGINE", "paxos"))
    arguments = parser.parse_args()
    return run_cases({name: functools.partial(case, arguments.engine) for name, case in CASES.items()}, arguments.only)


if __name__ == "__main__":
    sys.exit(main())
