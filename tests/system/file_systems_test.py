#!/usr/bin/python3
"""A replica on real ext4, XFS and btrfs file systems that fill up, have a quota, or fail. Needs root and loop devices.

Prints the cases and `N passed, M failed`.
"""
import base64
import contextlib
import fcntl
import functools
import os
import shutil
import sys

from harness.cases import expect, run_chosen
from harness.cell import wait_for
from harness.keys_cell import DEADLINE_S
from harness.probed_cell import ProbedCell, enter_namespaces, output

MIB = 1 << 20


@contextlib.contextmanager
def replica_on(kind, size="320M", settings=None):
    with ProbedCell(1, settings=settings) as cell:
        replica, image, disk = cell.replicas[1], cell.directory / "image", cell.directory / "disk"
        disk.mkdir()
        output("truncate", "-s", size, image)
        output(f"mkfs.{kind}", "-q", image)
        output("mount", "-o", "loop,commit=600" if kind == "btrfs" else "loop", image, disk)
        try:
            replica.data_dir = disk / "data"
            output(*(("btrfs", "subvolume", "create") if kind == "btrfs" else ("mkdir",)), replica.data_dir)
            cell.configure(replica)
            yield cell, disk
        finally:
            cell.kill()
            output("umount", disk)


def fill(path):
    with open(path, "ab", buffering=0) as file:
        for step in (8 * MIB, 256 << 10, 4096):
            with contextlib.suppress(OSError):
                while True:
                    os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, step)


def put(cell, written):
    """Returns whether the write was acknowledged."""
    key = os.urandom(8)
    is_done = "code" not in cell.api().attempt("kv/put", key=key, value=os.urandom(100_000))
    written.update([key] * is_done)
    return is_done


def expect_after_restart(cell, written):
    cell.kill(1)
    cell.begin()
    expect(written <= {base64.b64decode(one["key"]) for one in cell.api().keys()}, "acknowledged writes are lost")


def filled_by_another_program(kind):
    with replica_on(kind, settings={"preAllocSize": 1024}) as (cell, disk):
        cell.begin()
        written = set()
        for _ in range(3):
            for _ in range(15):
                wait_for(lambda: put(cell, written), DEADLINE_S, cell.describe)
            wait_for(lambda: fill(disk / "other") or not put(cell, written), DEADLINE_S, "a refused write")
            wait_for(lambda: fill(disk / "other") or {(1, "disk_full"), (1, "disk_low")} & cell.causes(), DEADLINE_S,
                     cell.describe)
            (disk / "other").unlink()
        wait_for(lambda: put(cell, written), DEADLINE_S, cell.describe)
        expect_after_restart(cell, written)


def freed_space_is_reported(kind):
    """A journal that lacks space waits for the reported free space, which btrfs updates only when it commits."""
    with replica_on(kind, settings={"preAllocSize": 1024}) as (cell, disk):
        cell.begin()
        cell.wait_green()
        output("fallocate", "--length", "128M", disk / "other")
        output("sync", "--file-system", disk)
        before = shutil.disk_usage(disk).free
        (disk / "other").unlink()
        wait_for(lambda: shutil.disk_usage(disk).free > before + 100 * MIB, DEADLINE_S, "the space is free")


def under_a_quota(kind):
    """On btrfs the replica has to discover a real quota. On the others, it is given a budget."""
    settings = {} if kind == "btrfs" else {"conclave.storage.disk_bytes": 160 * MIB}
    with replica_on(kind, "20G", settings) as (cell, disk):
        if kind == "btrfs":
            output("btrfs", "quota", "enable", disk)
            output("btrfs", "qgroup", "limit", "160M", disk / "data")
        cell.begin()
        cell.wait_open()
        written = set()
        while put(cell, written):
            expect(len(written) < 1600, "the data has outgrown the quota")
        expect(len(written) > 200, f"only {len(written)} writes were accepted")
        cell.api().call("kv/deleterange", key=written.pop())
        expect(int(output("du", "-sm", disk / "data").split()[0]) <= 160, "the files exceed the budget")
        expect_after_restart(cell, written)
        cell.api().call("kv/deleterange", key=written.pop())


def shut_down(kind):
    """The file system fails every call, as it does after an error of its device."""
    with replica_on(kind) as (cell, disk):
        cell.begin()
        cell.wait_green()
        output("xfs_io", "-x", "-c", "shutdown", disk)
        wait_for(lambda: cell.replicas[1].process.poll() == 3 or (1, "disk_error") in cell.causes(), DEADLINE_S,
                 cell.describe)
        wait_for(lambda: not cell.green_probes(1), DEADLINE_S, lambda: f"{cell.green_probes(1)} fail")


def frozen_during_a_backup(kind):
    """The round blocks on the data disk while it has the lock of the backup directory, which other replicas need."""
    settings = {"dataLogDir": lambda replica: replica.directory / "journal", "conclave.backup.interval_ms": 5000,
                "conclave.backup.directory": lambda replica: replica.directory / "backups"}

    def can_lock(path):
        with path.open() as file, contextlib.suppress(BlockingIOError):
            return fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB) is None

    with replica_on(kind, settings=settings) as (cell, disk):
        backups = cell.replicas[1].directory / "backups"
        backups.mkdir()
        cell.begin()
        lock = wait_for(lambda: list(backups.glob("*/*.backup")), DEADLINE_S, cell.describe)[0].with_name("LOCK")
        output("fsfreeze", "--freeze", disk)
        try:
            cell.wait_cause(1, "disk_stalled")
            expect(not can_lock(lock), "no round is blocked")
            wait_for(lambda: can_lock(lock), DEADLINE_S, "the lock is released", 0.5)
        finally:
            output("fsfreeze", "--unfreeze", disk)


CASES = {f"{case.__name__} on {kind}": functools.partial(case, kind)
         for case, kinds in ((filled_by_another_program, "ext4 xfs btrfs"), (under_a_quota, "ext4 xfs btrfs"),
                             (shut_down, "ext4 xfs"), (frozen_during_a_backup, "ext4"),
                             (freed_space_is_reported, "btrfs")) for kind in kinds.split()}

if __name__ == "__main__":
    enter_namespaces()
    sys.exit(run_chosen(CASES, __doc__))
