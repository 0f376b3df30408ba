#!/usr/bin/python3
"""An upgrade from an earlier release can be rolled back until it is finalized.

Prints the cases and `N passed, M failed`.
"""
import base64
import contextlib
import functools
import itertools
import shutil
import subprocess
import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.retry import KazooRetry

from harness.cases import expect, run_chosen
from harness.cell import HOST, conclave_binary, wait_for
from harness.commands import run
from harness.documents import check_documents, metric, write_documents
from harness.keys_cell import BCRYPT_OF_SECRET, DEADLINE_S, KeysCell
from harness.released import PREVIOUS, unpack
from harness.superuser import AS_SUPER, SUPER_DIGEST
from harness.timing import hang_guard

FORMAT_1, FORMAT_2 = "e81863dc", "6f3f721e"  # the last releases with these data formats
SETTINGS = {"reconfigEnabled": "true", "DigestAuthenticationProvider.superDigest": SUPER_DIGEST, "snapCount": 100,
            "conclave.storage.snapshot_share_percent": 0}


class MixedCell(KeysCell):
    """The new release has lease checkpoints and backups enabled, which e81863dc does not know."""

    def __init__(self, release):
        super().__init__(settings=SETTINGS, client_addresses=True)
        self.old, self.new = unpack(release, self.directory / "old"), conclave_binary()

    def launch(self, number, program):
        self.stop(number)
        self.configure(self.replicas[number])
        if program == self.new:
            with self.replicas[number].config.open("a") as config:
                config.write(f"conclave.etcd.lease_checkpoint_ms=200\nconclave.backup.directory={self.directory}\n")
        self.binary = program
        self.start(number)

    def roll(self, program, numbers=(1, 2, 3)):
        for number in numbers:
            self.launch(number, program)
            self.wait_serving()
            time.sleep(0.5)

    def status(self):
        return run("status", self.hosts()).stdout

    def finalize(self, *more, code=0, at=(1, 2)):
        return run("upgrade", "finalize", "--servers", self.hosts(*at), *AS_SUPER, *more, code=code).stderr

    def add_imported_user(self):
        return self.api(1).answer("auth/user/add", name="imported", hashedPassword=BCRYPT_OF_SECRET)


class Writer(threading.Thread):
    """Calls `write` with one number after the other, which tells whether the write was acknowledged."""

    def __init__(self, write):
        super().__init__(daemon=True)
        self.write, self.written, self.longest_pause, self.stopped = write, set(), 0.0, False

    def run(self):
        last = time.monotonic()
        for number in itertools.takewhile(lambda _: not self.stopped, itertools.count()):
            if self.write(number):
                self.written.add(number)
                self.longest_pause, last = max(self.longest_pause, time.monotonic() - last), time.monotonic()
            time.sleep(0.005)


@contextlib.contextmanager
def old_cell_under_writes(cell):
    """Starts the earlier release, and yields the writers. No acknowledged write may be lost at the end."""
    with contextlib.ExitStack() as cleanup:
        for number in cell.replicas:
            cell.launch(number, cell.old)
        cell.wait_open()
        client = KazooClient(cell.hosts(), timeout=30,
                             connection_retry=KazooRetry(max_tries=-1, delay=0.01, max_delay=0.05))
        client.start(hang_guard(DEADLINE_S))
        cleanup.callback(client.stop)
        client.create("/w")
        client.create("/session", ephemeral=True)
        cell.api().call("lease/grant", ID=1, TTL=600)

        def create(number):
            with contextlib.suppress(KazooException):
                return client.create(f"/w/{number}")

        writers = [Writer(create),
                   Writer(lambda n: "code" not in cell.api(n % 3 + 1).attempt("kv/put", key=b"%d" % n, lease=1))]
        for writer in writers:
            writer.start()
            cleanup.callback(setattr, writer, "stopped", True)

        yield writers

        for writer in writers:
            writer.stopped = True
            writer.join()

        client.sync("/w")
        expect(writers[0].written <= set(map(int, client.get_children("/w"))), "nodes are lost")
        expect(client.exists("/session"), "the session has ended")
        numbered = cell.api().call("kv/range", key=b"0", range_end=b":")["kvs"]
        expect(writers[1].written <= {int(base64.b64decode(one["key"])) for one in numbered}, "keys are lost")


def summary(writers):
    return ", ".join(f"{len(writer.written)} {what} with pauses of up to {writer.longest_pause * 1000:.0f} ms"
                     for writer, what in zip(writers, ("ZooKeeper writes", "etcd writes"))) + "; none lost"


def previous_release_rolls_back():
    with MixedCell(PREVIOUS) as cell, old_cell_under_writes(cell) as writers:
        for program in cell.new, cell.old, cell.new:
            cell.roll(program)
    return summary(writers)


def compressed_values_roll_back_until_finalized():
    """Both releases send snapshots to each other, and the limit counts uncompressed sizes until the end."""
    with MixedCell(PREVIOUS) as cell:
        cell.settings |= {"conclave.memory.tree_bytes_max": 16 << 20, "conclave.storage.log_bytes_in_memory": 1 << 20,
                          "conclave.etcd.history_min_ms": 3_600_000, "conclave.clients.quota_error": "false"}
        with old_cell_under_writes(cell) as writers:
            api = cell.api()
            expect(not write_documents(api, range(500)), "the old release refuses documents")
            first = api.revision()
            cell.roll(cell.new)
            expect(not write_documents(api, range(500), version=2), "the new release refuses updates")
            expect("space exceeded" in write_documents(api, range(500, 4000)), "it holds more than a rollback could")
            expect(metric(api, "conclave_etcd_bytes") < 8 << 20, "nothing is compressed")
            expect("counts them as uncompressed" in cell.status(), cell.status)
            count = int(api.call("kv/range", key=b"/documents/", range_end=b"/documents0", count_only=True)["count"])
            for program in cell.old, cell.new:
                cell.roll(program)
                for number in cell.replicas:
                    check_documents(cell.api(number), count)
                    check_documents(cell.api(number), 500, first)
            cell.finalize("--yes")
            expect(not write_documents(api, range(count, 6000)), "the finalized cell refuses documents")
            cell.roll(cell.new)
            check_documents(cell.api(3), 6000)
            check_documents(cell.api(3), 500, first)
        cell.launch(3, cell.old)
        third = cell.replicas[3]
        expect(third.process.wait(hang_guard(DEADLINE_S)) == 1 and "format version" in third.log_tail(), third.log_tail)
        return summary(writers)


def there_and_back(release):
    with MixedCell(release) as cell, contextlib.ExitStack() as writing:
        writers = writing.enter_context(old_cell_under_writes(cell))
        cell.roll(cell.new, (1, 2))
        if release == FORMAT_2:
            run("member", "can-stop", 3, "--servers", cell.hosts(), "--timeout", DEADLINE_S)
            wait_for(lambda: "failures tolerated: 1" in cell.status(), DEADLINE_S, cell.status, 0.2)
        expect(subprocess.run([cell.old, "status", cell.hosts()], capture_output=True).returncode == 0, "old status")
        for asked in (1, 3):
            said = cell.finalize("--yes", code=1, at=[asked])
            expect(f"{cell.hosts(3)} runs an older release" in said, said)
        expect("rollback: possible" in cell.status(), cell.status)
        cell.roll(cell.new, (3,))
        expect("rollback: possible" in cell.status(), cell.status)
        lacks_repair = release == FORMAT_1
        said = run("repair", "enable", "--servers", cell.hosts(), *AS_SUPER, code=int(lacks_repair)).stderr
        expect(("upgrade finalize" in said) == lacks_repair, said)
        expect("upgrade finalize" in cell.add_imported_user().get("message", ""), "a bcrypt hash is stored too early")
        cell.stop(3)
        expect("not reachable" in cell.finalize("--yes", code=1), "it is finalized while a member is down")
        cell.roll(cell.new, (3,))
        time.sleep(2)  # a checkpoint is due
        cell.roll(cell.old)
        cell.roll(cell.new)
        expect("nothing was changed" in cell.finalize(code=1) and "rollback: possible" in cell.status(), "not asked")
        cell.finalize("--yes")
        cell.finalize("--yes", at=[1])
        expect("rollback: not possible" in cell.status(), cell.status)
        expect("code" not in cell.add_imported_user(), "the finalized cell refuses a bcrypt hash")
        writing.close()

        def left():
            return int(cell.api().call("lease/timetolive", ID=1)["TTL"])

        wait_for(lambda: left() <= 595, DEADLINE_S, "four seconds", 0.2)
        cell.kill()
        cell.start()
        cell.wait_open()
        expect(left() <= 597, "the finalized cell writes no checkpoints")
        return summary(writers)


def new_cell_refuses_the_old_release(release):
    with MixedCell(release) as cell:
        for number in cell.replicas:
            cell.launch(number, cell.new)
        cell.wait_open()
        expect("rollback: not possible" in cell.status(), cell.status)
        third = cell.replicas[3]
        cell.launch(3, cell.old)
        expect(third.process.wait(hang_guard(DEADLINE_S)) == 1 and "format version" in third.log_tail(),
               third.log_tail)
        cell.roll(cell.new, (3,))

        servers = ("--servers", cell.hosts(1, 2), *AS_SUPER)
        run("member", "remove", 3, *servers)
        cell.stop(3)
        shutil.rmtree(third.data_dir)
        third.data_dir.mkdir()
        cell.launch(3, cell.old)
        wait_for(lambda: "finalized cell: upgrade the replica" in third.log_tail(), DEADLINE_S, third.log_tail)
        add = ("member", "add", f"3={HOST}:{third.peer_ports[0]};{third.address}", *servers)
        for role in ((), ("--observer",)):
            expect("replica 3 runs an older release" in run(*add, *role, code=1).stderr, "it is refused for no reason")
        expect(third.running(), "the old release was sent data that it cannot read")
        cell.launch(3, cell.new)
        wait_for(lambda: run(*add, code=None).returncode == 0, DEADLINE_S, "it is added after its upgrade", 0.5)


def import_warns_until_finalized():
    with MixedCell(FORMAT_2) as cell, KeysCell(1) as source:
        source.start()
        source.wait_open()
        source.api().call("auth/user/add", name="imported", hashedPassword=BCRYPT_OF_SECRET)
        file = source.directory / "snapshot"
        subprocess.run(["etcdctl", "--endpoints", source.api().url, "snapshot", "save", file], check=True)
        for number in cell.replicas:
            cell.launch(number, cell.old)
        cell.wait_open()
        cell.roll(cell.new)
        command = ("etcd", "import", "--from-file", file, "--to", cell.api(1).url)
        expect("no password is copied" in run(*command, "--dry-run").stderr, "the dry run does not warn")
        cell.finalize("--yes", at=[1])
        done = run(*command)
        expect("passwords of 1 of the 1 users" in done.stdout + done.stderr, done)


CASES = {f"{case.__name__}_{release}": functools.partial(case, release)
         for case in (there_and_back, new_cell_refuses_the_old_release) for release in (FORMAT_1, FORMAT_2)}
CASES |= {case.__name__: case for case in (previous_release_rolls_back, compressed_values_roll_back_until_finalized,
                                           import_warns_until_finalized)}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
