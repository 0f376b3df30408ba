#!/usr/bin/python3
"""A cell takes its own backups (CH-83), and they restore to what clients saw.

Prints the cases and `N passed, M failed`. `./dev test --long backups` runs `under_faults` for ten minutes.
"""
import base64
import contextlib
import datetime
import fcntl
import functools
import itertools
import os
import random
import re
import shutil
import subprocess
import sys
import threading
import time

from kazoo.exceptions import BadVersionError, KazooException

from harness.cases import expect, options, run_cases
from harness.cell import wait_for
from harness.commands import incarnation_in, run
from harness.kazoo_clients import Kazoo, started
from harness.keys_cell import DEADLINE_S, KeysCell
from harness.slow_disk import preload_slow_disk
from harness.superuser import AS_SUPER, SUPER_DIGEST
from harness.timing import expect_within

SHORT_LOG = {"snapCount": 100, "conclave.storage.snapshot_share_percent": 0, "commitLogCount": 10,
             "conclave.storage.log_bytes_in_memory": 1 << 20}
NAMES = 40
BY_SNAPSHOT = "state replaced by a snapshot"


class BackedUpCell(KeysCell):
    """All replicas share one directory."""

    def __init__(self, replicas=3, interval_s=2, keep=2):
        super().__init__(replicas, client_addresses=True, settings=SHORT_LOG | {
            "reconfigEnabled": "true", "DigestAuthenticationProvider.superDigest": SUPER_DIGEST,
            "conclave.backup.interval_ms": interval_s * 1000, "conclave.backup.keep": keep,
            "conclave.backup.archive_interval_ms": 500})

    def configure(self, replica):
        (self.directory / "backups").mkdir(exist_ok=True)
        self.settings["conclave.backup.directory"] = self.directory / "backups"
        super().configure(replica)

    def stored(self, kind):
        return sorted(self.directory.glob(f"backups/*/*.{kind}"))

    def wait_for_backup(self):
        known = set(self.stored("backup"))
        return wait_for(lambda: set(self.stored("backup")) - known, DEADLINE_S, self.describe).pop()


def restored(backup):
    """Starts a cell from the backup, and returns the children of /t and the keys, both as {name: value}."""
    with KeysCell(replicas=1) as cell:
        cell.replicas[1].data_dir = cell.directory / "restored"
        said = cell.conclave("backup", "restore", backup, "--data", cell.replicas[1].data_dir)
        cell.settings["conclave.cell.incarnation"] = incarnation_in(said)
        cell.configure(cell.replicas[1])
        cell.start()
        keys = {base64.b64decode(one["key"]).decode(): base64.b64decode(one.get("value", ""))
                for one in cell.api().keys()}
        client = Kazoo(cell.hosts())
        client.start()
        tree = {name: client.get(f"/t/{name}")[0] for name in client.get_children("/t")}
        client.stop()
        return tree, keys


def retention():
    began = time.time()
    with BackedUpCell() as cell:
        cell.start()
        cell.wait_open()
        run("shell", cell.hosts(), "create", "/t")
        first = cell.wait_for_backup()
        foreign = first.with_name("mine.backup.unfinished")
        foreign.write_text("not the cell's")
        cell.api().put(b"key", b"value")
        wait_for(lambda: not first.exists(), DEADLINE_S, "the first backup expires")
        wait_for(lambda: "last verified backup: " in run("status", cell.hosts(1)).stdout, DEADLINE_S, "the status", 0.2)
        age_s = int(cell.mntr(1)["zk_conclave_backup_age_seconds"])
        expect(0 <= age_s <= time.time() - began + 1, f"the backup is {age_s} s old, which is older than the cell")
        expect_within(age_s, 30, "taking the next backup")
        cell.wait_for_backup()
        wait_for(lambda: len(cell.stored("backup")) == len(cell.stored("archive")) == 2, DEADLINE_S, "two of each")
        cell.stop()
        expect(foreign.exists(), "a file of the operator was deleted")
        expect(restored(cell.stored("backup")[-1]) == ({}, {"key": b"value"}), "the backup has other data")

        # A restored cell has another identity, and deletes nothing of the former one.
        former = set(cell.stored("backup"))
        cell.replicas[1].data_dir = cell.directory / "restored"
        said = cell.conclave("backup", "restore", max(former), "--data", cell.replicas[1].data_dir)
        cell.settings["conclave.cell.incarnation"] = incarnation_in(said)
        cell.configure(cell.replicas[1])
        cell.start(1)
        for _ in range(3):
            cell.wait_for_backup()
        expect(former < set(cell.stored("backup")), "the former cell's backups were deleted")


def newest_state():
    with BackedUpCell(replicas=1, interval_s=3600) as cell:
        cell.start()
        cell.wait_open()
        run("shell", cell.hosts(), "create", "/t")
        archive = wait_for(lambda: cell.stored("backup"), DEADLINE_S, cell.describe)[-1].with_suffix(".archive")

        def write_and_archive(value):
            cell.api().put(b"key", value)
            index, end = int(cell.mntr(1)["zk_conclave_applied"]), archive / "END"
            wait_for(lambda: end.exists() and int(end.read_text()) >= index, DEADLINE_S, "the write is archived")

        write_and_archive(b"older")
        earlier = {path: path.read_bytes() for path in archive.glob("journal/segment-*")}
        write_and_archive(b"newest")
        cell.stop()
        expect(restored(cell.directory / "backups") == ({}, {"key": b"newest"}), "the archived write is missing")
        expect(archive.name in cell.conclave("backup", "verify", cell.directory / "backups"), "another one is verified")
        stray = shutil.copy(archive.with_suffix(".backup"), cell.directory / "backups")
        cell.conclave("backup", "restore", cell.directory / "backups", "--data", cell.directory / "new", code=1)
        os.unlink(stray)
        moved = archive.rename(cell.directory / "moved")
        expect("is missing" in cell.conclave("backup", "verify", archive.parent, code=1), "the loss is not named")
        moved.rename(archive)
        for path in archive.glob("journal/segment-*"):
            path.unlink()
        for path, contents in earlier.items():
            path.write_bytes(contents)
        expect("cut off" in cell.conclave("backup", "verify", archive, code=1), "a shortened archive is called whole")
        restore = ("backup", "restore", archive.parent, "--data", cell.directory / "new")
        expect("--force" in cell.conclave(*restore, code=1), "the refusal does not say how to continue")
        expect("all writes up to 20" in cell.conclave(*restore, "--force"), "the time is not shown")


def without_file_locks():
    """Another machine uses the directory, and its flock() is not visible here."""
    with BackedUpCell(replicas=1) as cell:
        cell.start()
        claim = cell.wait_for_backup().with_name("CLAIM")
        wait_for(lambda: claim.write_text(f"2 1 {time.time_ns()}\n") and "file locks" in cell.logs(), DEADLINE_S,
                 cell.describe)
        cell.wait_for_backup()


def damaged_archive():
    """It is reported and replaced, and does not prevent the next backup."""
    with BackedUpCell(replicas=1, interval_s=5, keep=1) as cell:
        cell.start()
        cell.wait_open()
        for number in range(300):
            cell.api().put(b"%d" % number)
        good = cell.wait_for_backup()
        wait_for(lambda: cell.stored("archive") == [good.with_suffix(".archive")], DEADLINE_S, "its archive")
        cell.stop()
        snapshot, = good.with_suffix(".archive").glob("snapshots/*")
        snapshot.write_bytes(snapshot.read_bytes()[:200] + b"damage" + snapshot.read_bytes()[206:])
        cell.start()

        def fails():
            had_backups = cell.stored("backup")
            return "the scheduled backup failed" in run("status", cell.hosts(), code=None).stdout and had_backups

        def newest_is_verified():
            """With keep=1, the next backup can replace the listed one before the command opens it."""
            newest = cell.stored("backup")[-1]
            done = run("backup", "verify", newest, code=None)
            expect(done.returncode == 0 or not newest.exists(), f"the newest backup is damaged: {done}")
            return done.returncode == 0

        wait_for(fails, DEADLINE_S, cell.describe, 0.1)
        wait_for(newest_is_verified, DEADLINE_S, cell.describe)
        expect("a new archive was started" in cell.logs(), cell.describe)
        expect((good.parent / "GAP").exists(), "the lost times are not reported as a gap")
        run("backup", "verify", cell.wait_for_backup())
        wait_for(lambda: not fails() and not good.exists(), DEADLINE_S, cell.describe, 0.1)


def cut_backup_and_lower_keep():
    """Damaged backups do not count, and a lower backup.keep takes effect at once if the storage is full."""
    with BackedUpCell(replicas=1, interval_s=1, keep=5) as cell:
        cell.start()
        cell.wait_open()
        wait_for(lambda: len(cell.stored("backup")) >= 4, DEADLINE_S, cell.describe)
        cell.stop()
        *_, good, damaged, newest = before = cell.stored("backup")
        damaged.write_bytes(damaged.read_bytes()[:200] + b"damage" + damaged.read_bytes()[206:])
        expect(newest.name in run("backup", "list", cell.directory / "backups").stdout, "list omits it")
        newest.write_bytes(b"")
        cell.settings |= {"conclave.backup.interval_ms": 3_600_000, "conclave.backup.keep": 1}
        cell.configure(cell.replicas[1])
        cell.start()
        taken = datetime.datetime.strptime(damaged.stem[7:], "%Y%m%dT%H%M%S%z").timestamp()
        wait_for(lambda: cell.mntr(1).get("zk_conclave_backup_time_seconds") == f"{taken:.0f}", DEADLINE_S, "its time")
        expect(cell.stored("backup") == before, "backups were deleted although there is space")
        (good.parent / "full").symlink_to("/dev/full")
        (good.parent / "full").rename(good.parent / "ARCHIVED")
        wait_for(lambda: "deleted an expired" in cell.logs() and cell.stored("backup") == [good, damaged, newest],
                 DEADLINE_S, lambda: str(cell.stored("backup")))


def long_log():
    """A long archive is followed by a new one, and a gap is reported."""
    with BackedUpCell(replicas=1, interval_s=3600) as cell:
        cell.settings |= {"snapSizeLimitInKb": 1024, "preAllocSize": 1024}
        cell.configure(cell.replicas[1])
        cell.start()
        cell.wait_open()
        api, draw = cell.api(), random.Random(1)
        backup, = wait_for(lambda: cell.stored("backup"), DEADLINE_S, cell.describe)
        with contextlib.closing(Kazoo(cell.hosts())) as client:
            client.start()
            wait_for(lambda: client.set("/", draw.randbytes(200_000)) and cell.stored("archive")[1:], DEADLINE_S,
                     cell.describe, 0.05)
            client.stop()
        expect(cell.stored("backup") == [backup], "a backup has started the archive")
        with (backup.parent / "LOCK").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            for _ in range(2):
                newest = max(cell.replicas[1].data_dir.glob("journal/segment-*"))
                wait_for(lambda: api.put(b"key", draw.randbytes(100_000)) and not newest.exists(), DEADLINE_S,
                         "the replica deletes its log")
        wait_for(lambda: "has missed log entries" in run("status", cell.hosts()).stdout, DEADLINE_S, cell.describe, 0.2)
        with (backup.parent / "LOCK").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            (backup.parent / "GAP").unlink()
            for archive in cell.stored("archive"):
                shutil.rmtree(archive)
        wait_for((backup.parent / "GAP").exists, DEADLINE_S, "the deleted archives are reported as a gap")


def snapshot_fails():
    """A replica that cannot write snapshots is backed up from its log, and a missing archive is started later."""
    with BackedUpCell(replicas=1, interval_s=3600) as cell:
        cell.start()
        cell.wait_open()
        run("shell", cell.hosts(), "create", "/t")
        cell.api().put(b"key", b"value")
        archive = wait_for(lambda: cell.stored("backup"), DEADLINE_S, cell.describe)[0].with_suffix(".archive")
        wait_for(archive.exists, DEADLINE_S, cell.describe)
        with (archive.parent / "LOCK").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            shutil.rmtree(archive)
        wait_for(archive.exists, DEADLINE_S, "the backup gets its archive")
        cell.stop()
        cell.settings["conclave.backup.interval_ms"] = 1000
        cell.configure(cell.replicas[1])
        preload_slow_disk(cell)
        (cell.replicas[1].directory / "no-snapshots").touch()
        cell.start()
        backup = shutil.copy(cell.wait_for_backup(), cell.directory)
        expect("snapshot failed" in cell.logs(), "the replica could take the snapshot")
        expect(restored(backup) == ({}, {"key": b"value"}), "the backup has other data")


def large_state():
    """The data compresses well, and takes more than half of the memory."""
    with BackedUpCell(replicas=1, interval_s=3600) as cell:
        backups = cell.directory / "backups"
        cell.settings |= {"conclave.memory.bytes": 256 << 20, "conclave.memory.tree_bytes_max": 180 << 20,
                          "snapCount": None, "conclave.storage.snapshot_share_percent": None, "snapSizeLimitInKb": 1024}
        cell.configure(cell.replicas[1])
        cell.start()
        cell.wait_open()
        first, = wait_for(lambda: cell.stored("backup"), DEADLINE_S, cell.describe)
        with started(Kazoo(cell.hosts())) as client:
            for number in range(330):
                client.create(f"/t/{number}", os.urandom(10_000).ljust(500_000), makepath=True)
            cell.api().put(b"key", b"value")
            wanted = {name: client.get(f"/t/{name}")[0] for name in client.get_children("/t")}, {"key": b"value"}

        def idle_rounds(count):
            for _ in range(count):
                before = first.with_name("ARCHIVED").stat().st_mtime_ns
                wait_for(lambda: first.with_name("ARCHIVED").stat().st_mtime_ns != before, DEADLINE_S, cell.describe)
            return cell.stored("archive")

        expect(idle_rounds(4) == idle_rounds(4), "an idle cell begins new archives")
        for command in (("save", cell.directory / "own.backup", "--from", cell.replicas[1].data_dir),
                        ("verify", cell.directory / "own.backup"), ("verify", backups)):
            with subprocess.Popen([cell.binary, "backup", *command], stdout=subprocess.DEVNULL) as process:
                peak_kib = 0
                while process.poll() is None:
                    with contextlib.suppress(OSError, TypeError), open(f"/proc/{process.pid}/status") as status:
                        peak_kib = int(re.search(r"VmHWM:\s*(\d+)", status.read())[1])
                expect(process.returncode == 0, f"{command} failed")
                expect(peak_kib < 150 << 10, f"{command} took {peak_kib} KiB")  # The state alone would take more.
        cell.stop()
        cell.settings["conclave.backup.interval_ms"] = 1000
        cell.configure(cell.replicas[1])
        cell.start()
        cell.wait_for_backup()
        cell.stop()
        expect(restored(cell.stored("backup")[-1]) == restored(cell.directory / "own.backup") == wanted, "other data")


class Client(threading.Thread):
    """Changes the tree and the keys in turns, and notes a time at which each state held. A step that is sent again is
    conditional on the step before it, so it takes effect once."""

    def __init__(self, cell, seed):
        super().__init__(daemon=True)
        self.cell, self.draw, self.stopped = cell, random.Random(seed), False
        self.replicas = itertools.cycle(cell.replicas)
        self.tree, self.keys, self.states = {}, {"step": b"0"}, []
        self.zookeeper = Kazoo(cell.hosts())
        self.zookeeper.start()
        self.zookeeper.create("/t")
        cell.api().put(b"step", b"0")

    def change_tree(self, step, name, value):
        change = self.zookeeper.transaction()
        change.set_data("/t", b"", version=step)
        if value is None:
            change.delete(f"/t/{name}")
        else:
            (change.set_data if name in self.tree else change.create)(f"/t/{name}", value)
        with contextlib.suppress(KazooException):
            first = change.commit()[0]
            return isinstance(first, BadVersionError) or not isinstance(first, Exception)

    def change_keys(self, step, name, value):
        change = ({"request_delete_range": {"key": name.encode()}} if value is None
                  else {"request_put": {"key": name.encode(), "value": value}})
        self.keys["step"] = b"%d" % (step + 1)
        return "code" not in self.cell.api(next(self.replicas)).attempt(
            "kv/txn", compare=[{"key": b"step", "target": "VALUE", "value": b"%d" % step}],
            success=[{"request_put": {"key": b"step", "value": self.keys["step"]}}, change])

    def run(self):
        step = 0
        while not self.stopped:
            for model, change in ((self.tree, self.change_tree), (self.keys, self.change_keys)):
                name = str(self.draw.randrange(NAMES))
                value = None if name in model and self.draw.random() < 0.3 else self.draw.randbytes(1000)
                wait_for(functools.partial(change, step, name, value), DEADLINE_S, "a write")
                if value is None:
                    del model[name]
                else:
                    model[name] = value
                time.sleep(0.002)
                self.states.append((time.time(), dict(self.tree), dict(self.keys)))
                time.sleep(0.002)
            step += 1


def under_faults(seconds, points, seed):
    draw = random.Random(seed)
    with BackedUpCell(interval_s=max(10, seconds // 10), keep=100) as cell:
        cell.start()
        cell.wait_open()
        run("repair", "enable", "--stable-for", "1s", "--servers", cell.hosts(), *AS_SUPER)
        cell.wait_for_backup()
        client = Client(cell, seed)
        client.start()

        def is_whole():
            answers = [cell.mntr(number) for number in cell.replicas]
            return all(one.get("zk_server_state") in ("leader", "follower") and one.get("zk_quorum_size") == "3"
                       and one.get("zk_waits_for") == "nothing" for one in answers)

        faults = {"kills": 0, "replaced disks": 0, "long absences": 0}
        until = time.monotonic() + seconds
        while time.monotonic() < until or not all(faults.values()) or BY_SNAPSHOT not in cell.logs():
            fault, number = min(faults, key=faults.get), draw.choice((1, 2, 3))
            faults[fault] += 1
            cell.kill(number)
            if fault == "replaced disks":
                shutil.rmtree(cell.replicas[number].data_dir)
                cell.replicas[number].data_dir.mkdir()
                cell.configure(cell.replicas[number])
            steps = len(client.states) + (1500 if fault == "long absences" else draw.randrange(100))
            wait_for(lambda: len(client.states) > steps, 2 * DEADLINE_S, cell.describe)
            cell.start(number)
            wait_for(is_whole, DEADLINE_S, cell.describe, 0.2)
            time.sleep(draw.uniform(0, 2))
        client.stopped = True
        client.join()
        client.zookeeper.stop()  # the end of its session is later than all noted times
        written = time.time() + 2  # a replica records within a second what is committed
        wait_for(lambda: int(cell.mntr(1)["zk_conclave_backup_archive_time_seconds"]) > written, DEADLINE_S,
                 cell.describe, 0.2)
        cell.stop()
        by_snapshot = cell.logs().count(BY_SNAPSHOT)

        for at, *state in draw.sample(client.states, points):
            moment = datetime.datetime.fromtimestamp(at, datetime.UTC).isoformat(timespec="milliseconds")[:-6] + "Z"
            backup = cell.directory / f"{moment}.backup"
            expect(any(run("backup", "save", backup, "--from", archive, "--until", moment, code=None).returncode == 0
                       for archive in cell.stored("archive")), f"no archive has {moment}")
            expect(list(restored(backup)) == state, f"the state at {moment} is not what the client saw")
        for stored in cell.stored("backup") + cell.stored("archive"):
            run("backup", "verify", stored)
        return (f"{points} of {points} random times restored exactly; {len(client.states)} writes, "
                + "".join(f"{count} {fault}, " for fault, count in faults.items())
                + f"{by_snapshot} catch-ups by snapshot, {len(cell.stored('backup'))} backups, "
                f"{cell.logs().count('has a gap')} gaps")


def main():
    cases = {case.__name__: case for case in (retention, damaged_archive, cut_backup_and_lower_keep, long_log,
                                              newest_state, without_file_locks, snapshot_fails, large_state)}
    parser = options([*cases, "under_faults"], __doc__)
    parser.add_argument("--seconds", type=int, default=15, help="of faults (%(default)s)")
    parser.add_argument("--points", type=int, default=4, help="random times to restore (%(default)s)")
    parser.add_argument("--seed", type=int, default=1)
    arguments = parser.parse_args()
    cases["under_faults"] = lambda: under_faults(arguments.seconds, arguments.points, arguments.seed)
    return run_cases(cases, arguments.only)


if __name__ == "__main__":
    sys.exit(main())
