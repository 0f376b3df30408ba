"""Reads, writes and watches of a tree with N children of one node, over ZooKeeper's protocol."""
import functools
import json
import os
import re
from typing import Any

import replica_operations
from clusters import http_get
from harness.bulk import zookeeper as zk
from harness.bulk.duplex import sized
from harness.cases import expect
from trial import Group, Operation, Trial, names, together

TREE, DATA = b"/tree", b"d" * 100
MULTI_READS_MAX = 25_000  # as many as fit in one request
WATCHES_PER_CONNECTION = 1000


def filled(trial: Trial) -> list[bytes]:
    paths, session = names(TREE + b"/", trial.size), trial.zookeeper()
    session.call(zk.create(TREE))
    session.write_all(zk.create(path, DATA) for path in paths)
    return paths


def watching(trial: Trial) -> tuple[int, Any]:
    """Returns a replica and a session there that watches every node."""
    paths, master = trial.need(filled), trial.cluster.master()
    session = trial.zookeeper(master)
    for _ in session.calls(zk.exists(path, watch=True) for path in paths):
        pass
    return master, session


def read(trial: Trial, request: Any) -> bytes:
    session = trial.zookeeper()
    with trial.measured():
        reply: bytes = session.call(request)
    return reply


def node_fill(trial: Trial) -> None:
    """N children of one node are created, with 100 bytes each and 200 in a multi."""
    with trial.measured():
        trial.need(filled)
    expect(trial.zookeeper().stat(TREE).children == trial.size, "nodes are missing")


def children(trial: Trial) -> None:
    """getChildren lists N children."""
    trial.need(filled)
    reply = read(trial, zk.get_children(TREE))
    expect(zk.leading_int(reply) == trial.size and len(reply) == 4 + 13 * trial.size, "children are missing")


def count_descendants(trial: Trial) -> None:
    """getAllChildrenNumber counts N nodes."""
    trial.need(filled)
    count = zk.leading_int(read(trial, (zk.COUNT_DESCENDANTS, sized(TREE))))
    expect(count == trial.size, f"it counted {count} nodes")


def multi_read(trial: Trial) -> None:
    """One multi-read lists N children twice and reads 25,000 nodes."""
    paths = trial.need(filled)[:MULTI_READS_MAX]
    reply = read(trial, zk.multi([zk.get_children(TREE)] * 2 + [*map(zk.get_data, paths)], zk.MULTI_READ))
    expect(reply.count(sized(DATA)) == len(paths) and reply.count(sized(b"%09d" % (trial.size - 1))) == 2,
           "results are missing")


def pipelined_requests(trial: Trial) -> None:
    """One connection sends N requests, every tenth a write, with 100,000 in flight."""
    paths = trial.need(filled)
    requests = [zk.get_data(path) if index % 10 else zk.set_data(path, DATA) for index, path in enumerate(paths)]
    session = trial.zookeeper()
    with trial.measured():
        reads = sum(DATA in reply for reply in session.calls(requests, window=100_000))
    expect(reads == len(paths) - len(paths[::10]), f"{reads} reads have the right data")


def console_children(trial: Trial) -> None:
    """The console shows the first page of N children."""
    trial.need(filled)
    port = trial.master_port("http")
    with trial.measured():
        page = json.loads(http_get(port, f"/v1/nodes?path={TREE.decode()}"))
    expect(page["children"][0]["name"] == "0" * 9, "the page does not begin with the first child")


def node_monitoring(trial: Trial) -> None:
    """/metrics, the commands and the console's routes are read with N nodes."""
    trial.need(filled)
    replica_operations.monitor(trial, "znode_count", trial.size)


def node_snapshot(trial: Trial) -> None:
    """All replicas write a snapshot of N nodes."""
    trial.need(filled)
    replica_operations.take_snapshot(trial)


def node_snapshot_load(trial: Trial) -> None:
    """A follower replaces its N nodes with a snapshot from the master. ZooKeeper's follower starts empty."""
    trial.need(filled)
    session = trial.zookeeper(replica_operations.load_snapshot(trial))
    expect(session.stat(TREE).children == trial.size, "the follower lacks nodes")


def node_watch_fill(trial: Trial) -> None:
    """One connection sets watches on N nodes."""
    trial.need(filled)
    with trial.measured():
        replica, _ = trial.need(watching)
    expect(trial.cluster.metric(replica, "watch_count") == trial.size, "watches are missing")


def node_watch_list(trial: Trial) -> None:
    """wchp and wchc list those N watches."""
    replica, _ = trial.need(watching)
    with trial.measured():
        lists = [trial.cluster.word(replica, word) for word in ("wchp", "wchc")]
    expect(all(text.count("/tree/") == trial.size for text in lists), "watches are missing")


def node_watch_close(trial: Trial) -> None:
    """The connection with N watches is closed."""
    replica, session = trial.need(watching)
    expect(trial.cluster.metric(replica, "watch_count") == trial.size, "watches are missing")
    with trial.measured():
        session.close()
        trial.wait(lambda: trial.cluster.metric(replica, "watch_count") == 0, "the watches are removed")


def node_watch_fire(trial: Trial) -> None:
    """One multi changes 1,000 nodes that N/1,000 connections watch: N events."""
    paths, master = trial.need(filled)[:WATCHES_PER_CONNECTION], trial.cluster.master()
    writer, *watchers = [trial.zookeeper(master) for _ in range(1 + trial.size // len(paths))]
    for watcher in watchers:
        list(watcher.calls(zk.exists(path, watch=True) for path in paths))
    with trial.measured():
        writer.write_all([zk.set_data(path, DATA) for path in paths], per_multi=len(paths))
        for watcher in watchers:
            watcher.stat(TREE)  # The events arrive before this reply.
    expect(all(watcher.events == len(paths) for watcher in watchers), "events are missing")


def quota_set(trial: Trial) -> None:
    """A quota is set on a subtree of N nodes."""
    trial.need(filled)
    session, quota = trial.zookeeper(), b"/zookeeper/quota" + TREE
    with trial.measured():
        session.call(zk.create(quota))
        session.call(zk.create(quota + b"/zookeeper_limits", b"count=%d,bytes=-1" % (2 * trial.size)))
        session.call(zk.create(quota + b"/zookeeper_stats", b"count=0,bytes=0"))
        trial.wait(lambda: b"count=%d," % (trial.size + 1) in session.call(zk.get_data(quota + b"/zookeeper_stats")),
                   "the quota counts all nodes")


def tenant_set(trial: Trial) -> None:
    """A subtree of N nodes becomes that of a tenant."""
    trial.need(filled)
    port, file = trial.master_port("http"), trial.cluster.servers.directory / "tenants.toml"

    def is_counted() -> bool:
        found = re.search(r'conclave_tenant_bytes\{tenant="tree"\} (\d+)', http_get(port, "/metrics"))
        return found is not None and int(found[1]) > trial.size * len(DATA)

    with trial.measured():
        file.with_suffix(".new").write_text(f'[tree]\nsubtrees = ["{TREE.decode()}"]\nbytes = {1 << 36}\n')
        file.with_suffix(".new").replace(file)
        trial.wait(is_counted, "the tenant's bytes are counted")


def large_creates(trial: Trial) -> None:
    """250 connections create a node of 1 MB each at once (fewer if N is below 100,000)."""
    data, master = os.urandom(1_000_000), trial.cluster.master()
    paths = names(b"/large-", max(2, min(250, trial.size // 400)))
    calls = [functools.partial(trial.zookeeper(master).call, zk.create(path, data)) for path in paths]
    with trial.measured():
        together(calls)
    session = trial.zookeeper()
    expect(all(session.stat(path).data_length == len(data) for path in paths), "data is missing")


GROUPS = [Group("zookeeper", [
    *map(Operation, (node_fill, children, count_descendants, multi_read, pipelined_requests)),
    *(Operation(run, has_peer=False) for run in (console_children, node_monitoring, node_snapshot)),
    *map(Operation, (node_snapshot_load, node_watch_fill, node_watch_list, node_watch_close, node_watch_fire)),
    Operation(quota_set), Operation(tenant_set, has_peer=False), Operation(large_creates)])]
