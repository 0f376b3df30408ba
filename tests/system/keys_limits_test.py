#!/usr/bin/python3
"""Tenants of the etcd v3 API, lease checkpoints, and snapshots that reuse keys, in real cells.

    keys_limits_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import random
import re
import sys
import time

from harness.cases import expect, run_chosen
from harness.cell import wait_for
from harness.documents import metric
from harness.keys_cell import DEADLINE_S, KeysCell
from harness.released import unpack

TENANTS = """
[small]
key_prefixes = ["/small/"]
bytes = 1000

[slow]
users = ["etcd:ann"]
operations_per_second = 20
"""


def tenants():
    with KeysCell() as cell:
        file = cell.directory / "tenants.toml"
        file.write_text(TENANTS)
        for replica in cell.replicas.values():
            with replica.config.open("a") as config:
                config.write(f"conclave.tenants.file={file}\n")
        cell.start()
        cell.wait_open()
        api, master = cell.api(cell.followers()[0]), cell.api(cell.master())
        api.put(b"/small/a", bytes(800))
        refused = api.attempt("kv/put", key=b"/small/b")
        expect("database space exceeded" in refused.get("message", ""), f"beyond the limit: {refused}")
        api.put(b"/smaller", bytes(2000))
        expect(not api.call("maintenance/alarm").get("alarms"), "a tenant's limit raises the alarm of the cell")
        expect(metric(api, 'conclave_tenant_key_bytes{tenant="small"}') == 908, "the stored bytes")
        expect(metric(master, 'conclave_tenant_refused{tenant="small"}') == 1, "the refusal is not counted")
        file.write_text(TENANTS.replace("1000", "2000"))
        wait_for(lambda: "code" not in api.attempt("kv/put", key=b"/small/b"), DEADLINE_S, "the new limit")

        api.add_user("ann", "hers", "all", {"permType": "READWRITE", "key": b"\0", "range_end": b"\0"})
        api.enable_authentication("secret")
        api.log_in("ann", "hers")
        began = time.monotonic()
        for _ in range(61):
            api.get(b"/any")
        expect(time.monotonic() - began > 1.9, "61 reads at 20 per second, with a burst of 20, were too fast")


def checkpoints():
    """The time of a lease survives the loss of all processes, unless it was renewed."""
    with KeysCell(settings={"conclave.etcd.lease_checkpoint_ms": 500}) as cell:
        cell.start()
        cell.wait_open()
        api = cell.api()

        def left(lease):
            return int(api.call("lease/timetolive", ID=lease)["TTL"])

        for lease in (1, 2):
            api.call("lease/grant", ID=lease, TTL=600)
        wait_for(lambda: left(2) <= 595, DEADLINE_S, "four seconds", 0.2)
        expect(api.call("lease/keepalive", ID=2)["result"]["TTL"] == "600", "the renewal has the wrong TTL")
        renewed = time.monotonic()
        cell.kill()
        cell.start()
        cell.wait_open()
        first, second = left(1), left(2)
        expect(first <= 597, f"the lease has {first} s left again")
        expect(second >= 599 - (time.monotonic() - renewed), f"the renewed lease has only {second} s left")


def older_member():
    """No checkpoint is written while a member runs a release that cannot read it."""
    with KeysCell() as cell:
        for number in (1, 2):
            with cell.replicas[number].config.open("a") as config:
                config.write("conclave.etcd.lease_checkpoint_ms=500\n")
        cell.start(1, 2)
        new, cell.binary = cell.binary, unpack("e81863dc", cell.directory / "conclave")
        cell.start(3)
        cell.wait_open()
        if cell.master() == 3:
            cell.stop(3)
            cell.wait_serving(1, 2)
            cell.start(3)
            cell.wait_open()
        cell.binary = new
        api = cell.api(3)
        api.call("lease/grant", ID=1, TTL=600)
        wait_for(lambda: int(api.call("lease/timetolive", ID=1)["TTL"]) <= 595, DEADLINE_S, "four seconds", 0.2)
        api.put(b"key")
        expect(cell.master() != 3 and cell.replicas[3].running(), cell.describe)


def reused_snapshots():
    """The format is unchanged, so the last release reads them."""
    settings = {"snapCount": 20, "conclave.storage.snapshot_share_percent": 0}
    with KeysCell(replicas=1, settings=settings) as cell:
        new, old = cell.binary, unpack("e81863dc", cell.directory / "conclave")
        for cell.binary in (old, new):  # a cell that the new release bootstraps is finalized
            cell.stop()
            cell.start()
            cell.wait_open()
        api, draw = cell.api(), random.Random(1)
        api.put_many({b"/key/%04d" % number: draw.randbytes(2000) for number in range(2000)})

        def is_mostly_reused():
            api.put(b"/key/0007", draw.randbytes(10))
            found = re.findall(r"snapshot taken.* bytes=(\d+) taken_over=(\d+)", cell.replicas[1].log_tail(5))
            return any(int(reused) > 0.8 * int(size) > 3_000_000 for size, reused in found)

        wait_for(is_mostly_reused, DEADLINE_S, cell.describe)
        keys = api.keys()
        cell.kill()
        cell.binary = old
        cell.start()
        expect(api.keys() == keys, "the keys differ after a restart")
        expect(not list(cell.replicas[1].data_dir.glob("snapshots/*.corrupt")), "a snapshot was put aside")


if __name__ == "__main__":
    sys.exit(run_chosen({case.__name__: case for case in (tenants, checkpoints, older_member, reused_snapshots)},
                        __doc__))
