"""Sessions of ZooKeeper's protocol, and nodes that the server deletes by itself."""
import json
import time
from typing import Any

import replica_operations
from clusters import http_get
from harness.bulk import zookeeper as zk
from harness.bulk.duplex import sized
from harness.cases import expect
from trial import Group, Operation, Trial, common_deadline, names

OPENED_AT_ONCE = 40  # ZooKeeper's listen backlog is 50.
REAPED_MAX = 30_000  # Conclave deletes 10,000 nodes per check.


def owner(trial: Trial) -> Any:
    """Returns a session with N ephemeral nodes. It is connected to a follower, so that it outlives a master."""
    session = trial.zookeeper(trial.cluster.follower())
    session.call(zk.create(b"/ephemeral"))
    session.write_all(zk.create(path, flags=zk.EPHEMERAL) for path in names(b"/ephemeral/", trial.size))
    return session


def sessions_opened(trial: Trial) -> int:
    """Opens sessions and drops their connections. Returns how many there are."""
    port, count = trial.master_port("zookeeper"), max(1, trial.size // 10)
    for first in range(0, count, OPENED_AT_ONCE):
        for session in [zk.Session(port, wait=False) for _ in range(min(OPENED_AT_ONCE, count - first))]:
            session.wait_open()
            session.close()
    return count


def ephemeral_list(trial: Trial) -> None:
    """getEphemerals and dump list the N ephemeral nodes of a session."""
    session, master = trial.need(owner), trial.cluster.master()
    with trial.measured():
        reply = session.call((zk.GET_EPHEMERALS, sized(b"/")))
        dump = trial.cluster.word(master, "dump")
    expect(zk.leading_int(reply) == dump.count("/ephemeral/") == trial.size, "nodes are missing")


def ephemeral_monitoring(trial: Trial) -> None:
    """/metrics, the commands and the console's routes are read with those N ephemeral nodes."""
    trial.need(owner)
    replica_operations.monitor(trial, "ephemerals_count", trial.size)


def session_end(trial: Trial) -> None:
    """The session with N ephemeral nodes is closed."""
    session, reader = trial.need(owner), trial.zookeeper()
    expect(reader.stat(b"/ephemeral").children == trial.size, "nodes are missing")
    with trial.measured():
        session.end()
        trial.wait(lambda: reader.stat(b"/ephemeral").children == 0, "the nodes are deleted")


def session_list(trial: Trial) -> None:
    """dump lists N/10 sessions, and the console searches them."""
    count, master = trial.need(sessions_opened), trial.cluster.master()
    with trial.measured():
        dump = trial.cluster.word(master, "dump")
        if trial.is_conclave:
            found = json.loads(http_get(trial.cluster.port("http", master), "/v1/sessions?find=no-such-client"))
            expect(found["sessions"] == [], "the search found a session")
    expect(dump.count("0x") >= count, "sessions are missing")


def session_snapshot(trial: Trial) -> None:
    """All replicas write a snapshot of N/10 sessions."""
    trial.need(sessions_opened)
    replica_operations.take_snapshot(trial)


def node_expiry(trial: Trial) -> None:
    """N/2 TTL nodes expire at once beside N/2 containers. It is measured until 30,000 are gone."""
    session, half = trial.zookeeper(), max(1, trial.size // 2)
    session.write_all(map(zk.create, (b"/containers", b"/sample", b"/ttl")))
    session.write_all(zk.create(path, flags=zk.CONTAINER) for path in names(b"/containers/", half))
    deadline = common_deadline(lambda count: session.write_all(map(zk.create, names(b"/sample/", count))), half)
    session.write_all(zk.create_with_ttl(path, max(1, int(1000 * (deadline - time.monotonic()))))
                      for path in names(b"/ttl/", half))
    time.sleep(max(0, deadline - 5 - time.monotonic()))
    session = trial.zookeeper(trial.cluster.follower())
    with trial.measured():
        expect(session.stat(b"/ttl").children == half, "nodes expired before the measurement began")
        trial.wait(lambda: session.stat(b"/ttl").children <= max(0, half - REAPED_MAX), "the nodes expire")
    expect(session.stat(b"/containers").children == half, "containers that never had a child were deleted")


GROUPS = [Group("zookeeper", [Operation(ephemeral_list), Operation(ephemeral_monitoring, has_peer=False),
                              Operation(session_end), Operation(session_list),
                              Operation(session_snapshot, has_peer=False), Operation(node_expiry)])]
