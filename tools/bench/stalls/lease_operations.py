"""Leases of the etcd v3 API."""
import math
import time

import replica_operations
from harness.bulk import etcd
from harness.bulk.protobuf import fields, message, repeated
from harness.cases import expect
from trial import Group, Operation, Trial, common_deadline, names

LONG_TTL = message(ttl_1=24 * 3600)
ETCD_EXPIRIES_MAX = 10_000  # etcd revokes at most 1,000 leases a second


def granted(trial: Trial) -> None:
    for _ in trial.etcd().calls(etcd.GRANT, [LONG_TTL] * trial.size):
        pass


def lease_count(trial: Trial) -> float:
    if trial.is_conclave:
        return trial.metric("conclave_etcd_leases")
    return trial.metric("etcd_debugging_lease_granted_total") - trial.metric("etcd_debugging_lease_revoked_total")


def lease_fill(trial: Trial) -> None:
    """N leases are granted on one connection."""
    with trial.measured():
        trial.need(granted)
    expect(lease_count(trial) == trial.size, "leases are missing")


def lease_list(trial: Trial) -> None:
    """N leases are listed."""
    trial.need(granted)
    client = trial.etcd()
    with trial.measured():
        response = client.call(etcd.LEASES)
    expect(len(set(repeated(response, 2))) == trial.size, "leases are missing")


def lease_new_master(trial: Trial) -> None:
    """The mastership is transferred with N leases. That election is not counted."""
    trial.need(granted)
    client, successor = trial.etcd(), trial.etcd(trial.cluster.follower())
    member = fields(fields(successor.call(etcd.STATUS))[1])[2]
    epoch = trial.cluster.epoch()
    with trial.measured(planned_elections=1):
        client.call(etcd.MOVE_LEADER, message(target_1=member))
        successor.call(etcd.PUT, message(key_1=b"/new-master"))
    expect(trial.cluster.epoch() > epoch, "the master has not changed")


def lease_scrub(trial: Trial) -> None:
    """The replicas scrub a state with N leases."""
    trial.need(granted)
    replica_operations.scrub(trial)


def lease_snapshot(trial: Trial) -> None:
    """All replicas write a snapshot of N leases."""
    trial.need(granted)
    replica_operations.take_snapshot(trial)


def lease_end(trial: Trial) -> None:
    """A lease with N keys is revoked."""
    client, keys = trial.etcd(), etcd.prefix(b"/leased/")
    lease = fields(client.call(etcd.GRANT, LONG_TTL))[2]
    client.put_all(names(b"/leased/", trial.size), bytes(100), lease)
    expect(client.count(keys) == trial.size, "keys are missing")
    client = trial.etcd()
    with trial.measured():
        client.call(etcd.REVOKE, message(id_1=lease))
    expect(client.count(keys) == 0, "keys of the lease are left")


def lease_expiry(trial: Trial) -> None:
    """N leases expire within the same second. etcd is measured until 10,000 are gone."""
    client = trial.etcd()
    deadline = common_deadline(lambda count: list(client.calls(etcd.GRANT, [LONG_TTL] * count)), trial.size)
    before = lease_count(trial)
    requests = (message(ttl_1=max(1, math.ceil(deadline - time.monotonic()))) for _ in range(trial.size))
    for _ in client.calls(etcd.GRANT, requests):
        pass
    time.sleep(max(0, deadline - 4 - time.monotonic()))
    left = before if trial.is_conclave else before + max(0, trial.size - ETCD_EXPIRIES_MAX)
    with trial.measured():
        expect(lease_count(trial) == before + trial.size, "leases expired before the measurement began")
        trial.wait(lambda: lease_count(trial) <= left, "the leases expire")


GROUPS = [
    Group("etcd", [*map(Operation, (lease_fill, lease_list, lease_new_master)), Operation(lease_scrub, has_peer=False),
                   Operation(lease_snapshot, has_peer=False)]),
    Group("etcd", [Operation(lease_end), Operation(lease_expiry)]),
]
