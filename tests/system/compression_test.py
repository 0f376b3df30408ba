#!/usr/bin/python3
"""A cell holds several times its memory limit in compressible etcd values.

    compression_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import base64
import json
import os
import re
import shutil
import subprocess
import sys

from harness.cases import expect, run_chosen
from harness.cell import conclave_binary, wait_for
from harness.commands import incarnation_in
from harness.documents import check_documents, document, metric, write_documents
from harness.etcd_members import CONCLAVE, ETCD_35, Cluster
from harness.keys_cell import DEADLINE_S, EVERYTHING, KeysCell
from harness.step_killer import build_killer
from harness.superuser import AS_SUPER, SUPER_DIGEST
from memory_limit.cgroup import MemoryGroup

LIMIT = 4 << 20
COUNT = 2000
SETTINGS = {"conclave.memory.tree_bytes_max": LIMIT, "reconfigEnabled": "true", "snapCount": 20, "preAllocSize": 1024,
            "conclave.storage.log_bytes_in_memory": 1 << 20, "conclave.etcd.history_min_ms": 3_600_000,
            "DigestAuthenticationProvider.superDigest": SUPER_DIGEST}


def fill(cell):
    """Writes two versions of each document, and returns the revision between them."""
    cell.start()
    cell.wait_open()
    refusal = write_documents(cell.api(), range(COUNT))
    between = cell.api().revision()
    refusal += write_documents(cell.api(), range(COUNT), version=2)
    expect(not refusal, refusal)
    return between


def check(api, between):
    check_documents(api, COUNT)
    check_documents(api, COUNT, between)
    sizes = metric(api, "conclave_etcd_bytes"), metric(api, "conclave_etcd_uncompressed_bytes")
    expect(sizes[0] < LIMIT and sizes[1] > 4 * LIMIT, f"the sizes at {api.url} are {sizes}")


def reads_and_status():
    with KeysCell(1, settings=SETTINGS) as cell:
        between, api = fill(cell), cell.api()
        check(api, between)
        seen = 0
        with api.post("watch", {"create_request": EVERYTHING | {"start_revision": 1, "prev_kv": True}}) as response:
            while seen < 2 * COUNT:
                for event in json.loads(response.readline())["result"].get("events", []):
                    seen += 1
                    versions = [event["kv"]] + ([event["prev_kv"]] if seen > COUNT else [])
                    for kv in versions:
                        expected = document(base64.b64decode(kv["key"]), int(kv["version"]))
                        expect(base64.b64decode(kv["value"]) == expected, f"event {seen} has a wrong value")
        said = cell.conclave("status", cell.hosts())
        sizes = re.search(r"etcd keys and history: ([\d.]+) MiB in memory, ([\d.]+) MiB uncompressed\n", said)
        expect(sizes and float(sizes[1]) < 4 < 16 < float(sizes[2]), said)


def restart_and_catch_up():
    with KeysCell(settings=SETTINGS) as cell:
        between = fill(cell)
        cell.kill()
        cell.start()
        cell.wait_open()
        check(cell.api(1), between)
        servers = ("--servers", cell.hosts(1, 2), *AS_SUPER)
        cell.conclave("member", "remove", 3, *servers)
        cell.kill(3)
        shutil.rmtree(cell.replicas[3].data_dir)
        cell.replicas[3].data_dir.mkdir()
        cell.configure(cell.replicas[3])
        cell.start(3)
        cell.conclave("member", "add", cell.spec(3), *servers)
        expect("state replaced by a snapshot" in cell.replicas[3].log.read_text(), "it has caught up from the log")
        check(cell.api(3), between)


def backup_and_restore():
    with KeysCell(1, settings=SETTINGS) as cell:
        fill(cell)
        backup, replica = cell.directory / "backup", cell.replicas[1]
        cell.conclave("backup", "save", backup, "--servers", cell.hosts(), *AS_SUPER)
        cell.kill()
        said = cell.conclave("backup", "verify", backup)
        expect(f"{COUNT} keys" in said.replace(",", ""), said)
        replica.data_dir = cell.directory / "restored"
        said = cell.conclave("backup", "restore", backup, "--data", replica.data_dir)
        cell.settings["conclave.cell.incarnation"] = incarnation_in(said)
        cell.configure(replica)
        cell.start()
        check_documents(cell.api(), COUNT)


def data_that_stops_compressing_is_refused():
    with KeysCell(settings=SETTINGS) as cell:
        between, api = fill(cell), cell.api()
        count = 0
        while not (refusal := api.answer("kv/put", key=b"/random/%d" % count, value=os.urandom(20_000)).get("message")):
            count += 1
            expect(count * 20_000 < LIMIT, "random values exceed the limit")
        expect(refusal == "etcdserver: mvcc: database space exceeded", refusal)
        sizes = [metric(cell.api(number), "conclave_etcd_bytes") for number in cell.replicas]
        expect(LIMIT * 0.9 < max(sizes) < LIMIT * 1.05, f"the replicas have {sizes} bytes at the limit")
        check_documents(cell.api(2), COUNT, between)

        api.call("kv/deleterange", key=b"/random/", range_end=b"/random0")
        api.call("kv/deleterange", key=b"/documents/000000")
        api.call("kv/compaction", revision=api.revision())
        wait_for(lambda: not write_documents(api, range(1)), DEADLINE_S, "writes resume")


def compaction_returns_memory(steps=1):
    """With this much memory, the allocator normally keeps free pages."""
    with KeysCell(1, settings={"conclave.memory.bytes": 2 << 30}) as cell:
        cell.start()
        cell.wait_open()
        api, value = cell.api(), os.urandom(8000)
        for first in range(0, 24_000, 120):
            api.call("kv/txn", success=[{"request_put": {"key": b"%05d" % number, "value": value}}
                                        for number in range(first, first + 120)])
        wait_for(lambda: metric(api, "conclave_etcd_bytes") > 24_000 * len(value), DEADLINE_S, "current metrics")
        before = metric(api, "conclave_memory_resident_bytes")
        for step in range(1, steps + 1):
            kept = metric(api, "conclave_etcd_bytes") - (150 << 20) // steps
            api.call("kv/deleterange", key=b"00000", range_end=b"%05d" % (23_000 * step // steps))
            api.call("kv/compaction", revision=api.put(b"last"))
            wait_for(lambda kept=kept: metric(api, "conclave_etcd_bytes") < kept, DEADLINE_S, "the sweep")
        returned = 130 if steps == 1 else 90  # The allocator may keep what the first step frees.
        wait_for(lambda: metric(api, "conclave_memory_resident_bytes") < before - (returned << 20), DEADLINE_S,
                 "the memory of 175 MiB of values returns")


def small_compactions_return_memory():
    compaction_returns_memory(steps=5)


def etcds_files_exceed_the_memory():
    """The files are in /var/tmp, because those in a tmpfs would count as memory."""
    with Cluster(1, settings={"quota-backend-bytes": 1 << 30}, directory="/var/tmp") as cluster:
        member, = cluster.members
        group = MemoryGroup("rollback", 128 << 20)
        try:
            member.prefix = group.command([])
            cluster.begin(CONCLAVE)
            for number in range(130):
                member.api.put(b"%03d" % number, bytes(1 << 20))
            member.roll_back()
            cluster.stop()
            command = [conclave_binary(), "etcd", "snapshot", "keys.db", "--data-dir", member.data_dir]
            code = subprocess.run(group.command(command), cwd=cluster.directory, check=False).returncode
            expect(code == 0, f"the snapshot command has ended with {code}")
        finally:
            cluster.kill()
            group.remove()


def restart_before_the_first_snapshot():
    """Such a member loads etcd's database again, which must heed the memory limit as it did the first time."""
    with Cluster(1) as cluster:
        member, = cluster.members
        cluster.begin(ETCD_35)
        for number in range(14):
            member.api.put(b"%02d" % number, os.urandom(1 << 20) if number < 2 else bytes(1 << 20))
        cluster.stop()
        member.prefix = ["env", f"LD_PRELOAD={build_killer(cluster.directory, 'snapshot-')}"]
        (member.directory / "kill-at").write_text("1")
        cluster.start(CONCLAVE)
        member.expect_exit(None, "killed at step 1")
        member.settings["quota-backend-bytes"] = 2 << 20
        cluster.start(CONCLAVE)
        member.expect_exit(1, "more than the limit of 2 MiB")
        member.settings["quota-backend-bytes"] = 8 << 20
        cluster.begin(CONCLAVE)
        expect(member.api.call("kv/range", **EVERYTHING, count_only=True)["count"] == "14", "keys are missing")


CASES = {case.__name__: case for case in (reads_and_status, restart_and_catch_up, backup_and_restore,
                                          data_that_stops_compressing_is_refused, etcds_files_exceed_the_memory,
                                          restart_before_the_first_snapshot, compaction_returns_memory,
                                          small_compactions_return_memory)}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
