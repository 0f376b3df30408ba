#!/usr/bin/python3
"""`conclave mirror` between real cells, and from Apache ZooKeeper.

    mirror_test.py [--only NAME]

Nothing is lost when the source answers with nothing, was restored, or when the mirror is started twice; a subtree that
never rests is shown in states that it had; secrets stay secret; a copy that is changed or cannot be
written does not count as following; mistakes are refused by name.

Prints the cases and `N passed, M failed`.
"""
import base64
import contextlib
import hashlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from typing import Any

from kazoo.exceptions import EXCEPTIONS, NoAuthError, NoNodeError, SystemZookeeperError
from kazoo.security import make_digest_acl

from harness.cases import Failed, expect, run_chosen
from harness.cell import Cell, Ensemble, conclave_binary, wait_for
from harness.commands import conclave
from harness.kazoo_clients import Kazoo
from harness.program import Program
from harness.timing import hang_guard
from harness.zk_ensemble import ZooKeeperEnsemble

DEADLINE_S = hang_guard(40)


class Site:
    """A cell, or an ensemble of ZooKeeper, and a client of it."""

    def __init__(self, servers: Ensemble) -> None:
        self.servers = servers
        self.hosts = servers.hosts()
        self.zk: Any = None

    def lock_hosts(self) -> str:
        assert isinstance(self.servers, Cell)
        return str(self.servers.chubby_hosts())

    def connect(self) -> None:
        self.disconnect()
        wait_for(lambda: all(self.servers.mode(n) for n in self.servers.replicas), DEADLINE_S, self.servers.describe)
        self.zk = Kazoo(self.hosts, auth_data=[("digest", "ann:secret")])
        self.zk.start()

    def disconnect(self) -> None:
        if self.zk:
            self.zk.stop()
            self.zk.close()

    def tree(self, top: str = "/global") -> dict[str, bytes]:
        """Without ephemeral nodes, by the path below the top."""
        nodes, paths = {}, [top]
        while paths:
            path = paths.pop()
            with contextlib.suppress(NoNodeError):
                data, stat = self.zk.get(path)
                if not stat.ephemeralOwner:
                    nodes[path[len(top):]] = data or b""
                    paths += [f"{path}/{name}" for name in self.zk.get_children(path)] if stat.numChildren else []
        return nodes

    def fill(self, nodes: int = 30) -> None:
        self.zk.create("/global", b"top")
        for n in range(nodes):
            self.zk.create(f"/global/n{n}", b"%d" % n)

    def await_state(self, state: str, reason: str = "") -> dict[str, Any]:
        """What `conclave mirror status` says of its one mirror, when that is this."""
        last: list[Any] = [None]

        def reached() -> Any:
            done = subprocess.run([conclave_binary(), "mirror", "status", "--json", "--servers", self.hosts],
                                  capture_output=True, timeout=DEADLINE_S, check=False)
            last[0] = json.loads(done.stdout)["mirrors"][0] if done.stdout else done.stderr
            if not done.stdout or last[0]["state"] != state or reason not in last[0]["reason"]:
                return None
            expect(done.returncode == (state != "following"), f"{state}, and the exit code is {done.returncode}")
            return last[0]

        found: dict[str, Any] = wait_for(reached, DEADLINE_S, lambda: f"{state} {reason}: {last[0]}", 0.1)
        return found


@contextlib.contextmanager
def sites(*all_servers: Ensemble) -> Iterator[list[Site]]:
    with contextlib.ExitStack() as stack:
        made = [Site(stack.enter_context(servers)) for servers in all_servers]
        for site in made:
            site.servers.start()
        for site in made:
            site.connect()
            stack.callback(site.disconnect)
        yield made


@contextlib.contextmanager
def mirror(source: Site, target: Site, *more: str, disturbed: bool = False) -> Iterator["subprocess.Popen[bytes]"]:
    """Runs meanwhile, and ends by SIGTERM with 0 unless the case has ended it."""
    command = [str(conclave_binary()), "mirror", "--from", source.hosts, "--path", "/global", "--servers", target.hosts]
    with tempfile.NamedTemporaryFile() as log, subprocess.Popen([*command, *more], stderr=log) as process:
        try:
            yield process
            if process.returncode is None:
                process.terminate()
                expect(process.wait(DEADLINE_S) == 0, f"the mirror ends with {process.returncode}")
            blames = b"another client has changed" in pathlib.Path(log.name).read_bytes()
            expect(blames == disturbed, f"the mirror reports a change of the copy: {blames}")
        except Exception:
            print(f"--- mirror {process.pid}\n{pathlib.Path(log.name).read_text(errors='replace')}")
            raise
        finally:
            process.kill()


def await_equal(source: Site, target: Site) -> None:
    wait_for(lambda: source.tree() == target.tree(), DEADLINE_S, lambda: f"{source.tree()} in {target.tree()}", 0.1)


def changes_arrive(source: Site, target: Site) -> None:
    source.fill()
    source.zk.create("/global/lives", ephemeral=True)
    with mirror(source, target):
        await_equal(source, target)
        source.zk.create("/global/a b/ä", bytes(range(256)), makepath=True)
        source.zk.set("/global/n1", b"new")
        source.zk.delete("/global/n2")
        await_equal(source, target)
        expect(not target.zk.exists("/global/lives"), "an ephemeral node was copied")
        with contextlib.suppress(NoAuthError):
            target.zk.set("/global/n1", b"by mistake")
            raise Failed("a client has written to the copy")
    target.await_state("stopped")
    source.zk.delete("/global/n3")
    source.zk.set("/global/n4", b"meanwhile")
    with mirror(source, target):
        await_equal(source, target)
        target.await_state("following")


def from_zookeeper() -> None:
    with sites(ZooKeeperEnsemble(1), Cell(1)) as (source, target):
        changes_arrive(source, target)


def never_rests() -> str:
    """Two nodes change together all the time, also while the masters of both cells are killed."""
    with sites(Cell(), Cell()) as (source, target):
        changes_arrive(source, target)
        stop = threading.Event()

        def set_both(number: int) -> None:
            both = source.zk.transaction()
            both.set_data("/global/n0", b"%d" % number)
            both.set_data("/global/n1", b"%d" % number)
            both.commit()

        def write() -> None:
            for n in range(2, sys.maxsize):
                if stop.wait(0.001):
                    return
                with contextlib.suppress(Exception):  # while its server is away
                    set_both(n)

        seen = [0]

        def sees_states(count: int) -> bool:
            (first, one), (second, other) = (target.zk.retry(target.zk.get, f"/global/n{n}") for n in range(2))
            expect(int(first) >= seen[-1], f"the copy goes back from {seen[-1]} to {first}")
            expect(int(second) >= int(first) and (first == second) == (one.mzxid == other.mzxid),
                   f"half a transaction: {first}, {second}")
            seen.extend([int(first)] * (int(first) != seen[-1]))
            return len(seen) > count

        set_both(1)
        with mirror(source, target):
            await_equal(source, target)
            writer = threading.Thread(target=write)
            writer.start()
            try:
                for site in (None, source, target):
                    if site:
                        site.servers.kill(site.servers.master())
                    wanted = len(seen) + 50
                    wait_for(lambda: sees_states(wanted), DEADLINE_S, "the copy moves on", 0)
            finally:
                stop.set()
                writer.join()
            await_equal(source, target)
        return f"{len(seen)} states seen, of {seen[-1]}"


def empty_source() -> None:
    """Another cell at the source's place: without the subtree, then with little of it."""
    with sites(Cell(1), Cell(1), Cell(1)) as (source, empty, target):
        source.fill()
        with mirror(source, target):
            await_equal(source, target)
        with mirror(empty, target):
            target.await_state("waiting", "does not exist or is ephemeral")
            empty.fill(1)
            target.await_state("held", "would delete 29 of 31 nodes")
        expect(target.tree() == source.tree(), "nodes are lost")
        for n in range(20):
            source.zk.delete(f"/global/n{n}")
        with mirror(source, target):
            target.await_state("held", "more than 10 %")
            expect(len(target.tree()) == 31, "nodes are lost")
            expect("would delete 20" in conclave("mirror", "accept", "/global", "--servers", target.hosts), "accept")
            await_equal(source, target)
            expect("is not waiting for" in conclave("mirror", "accept", "/global", "--servers", target.hosts, code=1),
                   "again")


def equal_source() -> None:
    """Another cell at the source's place is not adopted, even if its data are equal."""
    with sites(Cell(1), Cell(1), Cell(1)) as (source, other, target):
        source.fill(1)
        other.fill(1)
        with mirror(source, target):
            target.await_state("following")
        with mirror(other, target):
            target.await_state("held", "another cell")
            conclave("mirror", "accept", "/global", "--servers", target.hosts)
            other.zk.delete("/global/n0")
            await_equal(other, target)


def restored_source() -> None:
    with sites(Cell(1), Cell(1)) as (source, target):
        cell, replica = source.servers, source.servers.replicas[1]
        source.fill(3)
        conclave("backup", "save", cell.directory / "backup", "--from", replica.data_dir)
        with mirror(source, target):
            source.zk.create("/global/after the backup")
            await_equal(source, target)
            before = target.tree()
            source.disconnect()
            cell.kill()
            replica.data_dir = cell.directory / "restored"
            printed = conclave("backup", "restore", cell.directory / "backup", "--data", replica.data_dir)
            cell.settings["conclave.cell.incarnation"] = re.findall(r"incarnation=(\w+)", printed)[0]
            cell.configure(replica)
            cell.start()
            source.connect()
            source.zk.create("/global/after the restore")
            target.await_state("held", "create 1; the source cell was restored")
            expect(target.tree() == before, "the copy has gone back")
            conclave("mirror", "accept", "/global", "--servers", target.hosts)
            await_equal(source, target)


def started_twice() -> None:
    """The first one is stopped with a change in its socket, loses its lock, and goes on when the second is further."""
    with sites(Cell(1), Cell(1)) as (source, target):
        source.fill(1)
        with mirror(source, target) as first:
            await_equal(source, target)
            with mirror(source, target) as second:
                os.kill(first.pid, signal.SIGSTOP)
                source.zk.set("/global/n0", b"earlier")
                conclave("shell", "--auth", "digest:mirror:mirror", target.hosts, "delete", "/mirrors/global/writer")
                await_equal(source, target)
                source.zk.set("/global/n0", b"later")
                await_equal(source, target)
                expect(target.await_state("following")["writer"].endswith(f"pid {second.pid}"), "another writer")
                written = target.zk.exists("/global/n0").mzxid
                os.kill(first.pid, signal.SIGCONT)
            wait_for(lambda: target.await_state("following")["writer"].endswith(f"pid {first.pid}"), DEADLINE_S,
                     "the standby takes over")
            expect(target.zk.exists("/global/n0").mzxid == written, "the former writer has written")


def secrets() -> None:
    with sites(Cell(1), Cell(1)) as (source, target):
        source.fill(1)
        source.zk.create("/global/secret", b"for ann", acl=[make_digest_acl("ann", "secret", all=True)])
        with mirror(source, target):
            target.await_state("waiting", "no permission to read /global/secret")
        with mirror(source, target, "--from-auth", "digest:ann:secret"):
            target.await_state("waiting", "/global/secret has a restricted ACL")
        expect(target.tree() == {} and not target.zk.get_children("/mirrors"), "a mirror that never began left nodes")
        with mirror(source, target, "--except", "/global/secret", "--auth", "digest:own:password"):
            target.await_state("following")
            expect(sorted(target.tree()) == ["", "/n0"], f"{target.tree()}")
        said = conclave("mirror", "--from", source.hosts, "--path", "/global", "--servers", target.hosts, code=2)
        expect("use --auth with the identity" in said, said)
        with mirror(source, target, "--from-auth", "digest:ann:secret", "--auth", "digest:own:password"):
            target.await_state("held", "create 1")
            conclave("mirror", "accept", "/global", "--servers", target.hosts, "--auth", "digest:own:password")
            await_equal(source, target)
        conclave("shell", target.hosts, "get", "/global/secret", code=1)


def mistakes() -> None:
    with sites(Cell(1), Cell(1)) as (source, target):
        def refused(words: str, origin: Site, path: str, to: Site, *more: str) -> None:
            said = conclave("mirror", "--from", origin.hosts, "--path", path, "--servers", to.hosts, *more, code=2)
            expect(words in said, f"'{words}' is not in: {said}")

        source.fill(1)
        expect("has no mirror" in conclave("mirror", "status", "--servers", target.hosts, code=1), "status")
        refused("not a valid node path", source, "global", target)
        refused("from or into the root", source, "/", target)
        refused("below /global", source, "/global", target, "--except", "/n0")
        refused("is target node /global,", source, "/global", source, "--into", "/global/below")
        target.zk.create("/global", b"its own")
        with mirror(source, target):
            target.await_state("held", "already has data")
            conclave("mirror", "accept", "/global/", "--servers", target.hosts)
            await_equal(source, target)
            refused("overlaps /global", source, "/global", target, "--into", "/global/n0")
            refused("is a copy of target node /global,", target, "/global", source)
        expect(not source.zk.get_children("/mirrors"), "a mirror that was refused has left its record")


def locks(site: Site, *arguments: str) -> str:
    """A command of the lock service."""
    return conclave(arguments[0], "--servers", site.lock_hosts(), *arguments[1:])


def digest(user: str) -> str:
    return f"digest:{user}:" + base64.b64encode(hashlib.sha1(f"{user}:secret".encode()).digest()).decode()


def groups() -> None:
    """The members of the source's group read the copy, whatever the target's group of that name says."""
    with sites(Cell(1), Cell(1)) as (source, target):
        def await_readers(*wanted: str) -> None:
            def readers() -> list[str]:
                command = [str(conclave_binary()), "cat", "/global/pay", "--servers", target.lock_hosts()]
                return [user for user in ("jane", "bob") if subprocess.run(
                    [*command, "--user", f"{user}:secret"], capture_output=True, timeout=DEADLINE_S).stdout == b"1000"]
            wait_for(lambda: readers() == list(wanted), DEADLINE_S, lambda: f"{readers()} read instead of {wanted}")

        locks(source, "put", "-p", "/acl/payroll", f"{digest('ann')}\n{digest('jane')}")
        locks(target, "put", "-p", "/acl/payroll", digest("bob"))
        locks(source, "put", "-p", "/global/pay", "1000")
        locks(source, "acl", "/global/pay", "set", "--read", "payroll", "--force")
        credentials = ("--from-auth", "digest:ann:secret", "--auth", "digest:own:password")
        with mirror(source, target, *credentials):
            await_readers("jane")
            source.zk.set("/acl/payroll", f"{digest('ann')}\n{digest('bob')}".encode())
            await_readers("bob")
        source.zk.set_acls("/acl/payroll", [make_digest_acl("root", "secret", all=True)])
        with mirror(source, target, *credentials):
            target.await_state("waiting", "no permission to read the ACL group /acl/payroll")

        text = conclave("export", "/global", "--servers", source.hosts, "--auth", "digest:ann:secret", "-o",
                        file := source.servers.directory / "export")
        expect("not exported: the group /acl/payroll" in text, text)
        load = ("import", file, "--servers", target.hosts, "--under")
        expect("group's members in this cell" in conclave(*load, "/one"), "an import does not name the group")
        target.zk.delete("/acl/payroll")
        expect("this cell does not have" in conclave(*load, "/two", code=1), "a missing group")
        expect(not target.zk.exists("/two"), "a refused import has written")
        conclave(*load, "/two", "--yes")


def changed_copy() -> None:
    with sites(Cell(1), Cell(1)) as (source, target):
        source.zk.create("/global", b"original")
        with mirror(source, target, disturbed=True):
            target.await_state("following")
            acl = target.zk.get_acls("/global")[0]
            conclave("shell", "--auth", "digest:mirror:mirror", target.hosts, "setAcl", "/global", "world:anyone:cdrwa")
            wait_for(lambda: target.zk.get_acls("/global")[0] == acl, DEADLINE_S, "the access list is repaired")
            target.await_state("following")
            replace = target.zk.transaction()  # the parent is open to all
            replace.delete("/global")
            replace.create("/global", b"forged")
            replace.commit()
            target.await_state("held", "a client wrote to the mirrored copy")
            conclave("mirror", "accept", "/global", "--servers", target.hosts)
            await_equal(source, target)


def full_target() -> None:
    EXCEPTIONS[-125] = SystemZookeeperError  # QuotaExceeded, which Debian's kazoo does not know
    with sites(Cell(1), Cell(1, settings={"conclave.memory.tree_bytes_max": "300000"})) as (source, target):
        source.fill(1)
        with mirror(source, target):
            target.await_state("following")
            size = 100_000
            while size:  # to the last byte
                try:
                    target.zk.set("/", (target.zk.get("/")[0] or b"") + bytes(size))
                except SystemZookeeperError:
                    size //= 2
            source.zk.create("/global/more", bytes(1000))
            target.await_state("waiting", "memory limit")
            target.zk.set("/", b"")
            target.await_state("following")
            await_equal(source, target)


def lock_service_nodes() -> None:
    """Ephemeral files stay out of copies, and a spread directory is not taken for an empty one."""
    with sites(Cell(1), Cell(1)) as (source, target):
        source.fill(1)
        holder = [conclave_binary().with_name("chubby_holder"), source.lock_hosts(), "/global"]
        export = ("export", "/global", "--servers", source.hosts, "-o", file := source.servers.directory / "export")
        with mirror(source, target):
            target.await_state("following")
            with Program(holder, os.environ) as held:
                held.until("ready")
                source.zk.create("/global/last")
                wait_for(lambda: target.zk.exists("/global/last"), DEADLINE_S, "the copy")
                expect(not target.zk.exists("/global/ephemeral"), "an ephemeral file was copied")
                expect("skipping 1 ephemeral" in conclave(*export), "an ephemeral file was exported")
                conclave("import", file, "--delete", "--servers", source.hosts)
                expect(source.zk.exists("/global/ephemeral"), "an import has deleted an ephemeral file")
                stat = source.zk.exists("/global/ephemeral")
                expect(source.zk.get("/global/ephemeral")[1] == stat, "getData and exists differ for other clients")

            marker = b"conclave spread directory 1\nid 0123456789abcdef\ncells a b\n".ljust(1020) + b"\n"
            source.zk.create("/global/jobs", marker)
            source.zk.create("/.spread/0123456789abcdef/1", makepath=True)
            target.await_state("waiting", "/global/jobs: it is a spread directory")
        for path in ("/global", "/global/jobs/1"):
            expect("/.spread/0123456789abcdef" in conclave("export", path, "--servers", source.hosts, code=1), path)
        expect("that are in other cells" in conclave("export", "/", "--servers", source.hosts), "a whole cell")
        expect("not exported: the spread directory" in conclave(*export, "--without-spread"), "--without-spread")
        expect("unreachable" in conclave("import", file, "--delete", "--servers", source.hosts, code=1), "--delete")
        file.write_text(json.dumps({"path": "/jobs", "data": marker.decode()}))
        expect("does not contain its children" in conclave("import", file, "--servers", target.hosts, code=1), "marker")


CASES = {"never_rests": never_rests, "empty_source": empty_source, "restored_source": restored_source,
         "started_twice": started_twice, "secrets": secrets, "mistakes": mistakes, "from_zookeeper": from_zookeeper,
         "groups": groups, "changed_copy": changed_copy, "full_target": full_target,
         "lock_service_nodes": lock_service_nodes, "equal_source": equal_source}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
