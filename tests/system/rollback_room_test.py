#!/usr/bin/python3
"""A rollback to etcd begins only if etcd will have room on every member.

    rollback_room_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import contextlib
import sys

from harness.cases import expect, run_chosen
from harness.cell import wait_for
from harness.commands import run
from harness.debian_packages import etcd_program
from harness.etcd_members import CONCLAVE, ETCD_35, Cluster
from harness.keys_cell import DEADLINE_S, EVERYTHING
from harness.probed_cell import enter_namespaces, output


def rollback_fits_into_etcds_quota():
    """These values take a little over two pages each, and 16 MiB hold about 1,750 of them."""
    with Cluster(1, settings={"quota-backend-bytes": 16 << 20}) as cluster:
        member, = cluster.members

        def write(numbers):
            for first in numbers[::50]:
                member.api.call("kv/txn", success=[{"request_put": {"key": b"%04d" % number, "value": bytes(8300)}}
                                                   for number in range(first, first + 50)])

        cluster.begin(CONCLAVE)
        write(range(1900))
        said = member.roll_back(code=1)
        expect("raise --quota-backend-bytes" in said, said)
        member.api.call("kv/deleterange", key=b"1600", range_end=b"9")
        write(range(1600))
        member.roll_back()
        cluster.stop()
        cluster.begin(ETCD_35)
        revision = member.api.put(b"new")
        expect(member.api.call("kv/range", **EVERYTHING, count_only=True, revision=revision - 2)["count"] == "1600",
               "etcd lacks keys")


def rollback_heeds_the_smallest_quota():
    with Cluster(3, tls=True) as cluster:
        first, _, small = cluster.members
        small.settings["quota-backend-bytes"] = 4 << 20
        cluster.begin(CONCLAVE)
        for number in range(50):
            first.api.put(b"%02d" % number, bytes(100_000))
        said = first.roll_back(code=1)
        expect(f"quota of 4 MiB on the member {small.name}" in said, said)
        first.api.call("kv/deleterange", key=b"20", range_end=b"9")
        first.roll_back()
        cluster.stop()
        cluster.begin(ETCD_35)
        small.api.put(b"new")  # A member checks its quota when it receives a write.
        expect(small.api.call("kv/range", **EVERYTHING, count_only=True)["count"] == "21", "etcd lacks keys")


def rollback_heeds_the_disk_of_a_wal():
    with Cluster(3) as cluster, contextlib.ExitStack() as mounts:
        first, _, small = cluster.members
        disk = small.directory / "disk"
        disk.mkdir()
        output("mount", "-t", "tmpfs", "-o", "size=150m", "tmpfs", disk)
        mounts.callback(output, "umount", "--lazy", disk)
        small.settings["wal-dir"] = str(disk / "wal")
        cluster.begin(CONCLAVE)
        said = first.roll_back(code=1)
        expect(f"WAL needs 160 MiB, but its disk on the member {small.name}" in said, said)
        first.api.put(b"served")
        output("mount", "-o", "remount,size=400m", disk)
        wait_for(lambda: run(*first.rollback_arguments(), code=None).returncode == 0, DEADLINE_S, "the rollback")


CASES = {case.__name__: case for case in (rollback_fits_into_etcds_quota, rollback_heeds_the_smallest_quota,
                                          rollback_heeds_the_disk_of_a_wal)}

if __name__ == "__main__":
    if "--list" not in sys.argv:
        etcd_program()  # It cannot be downloaded from inside.
    enter_namespaces("--map-root-user")
    sys.exit(run_chosen(CASES, __doc__))
