"""The measures of links.py. Each takes a cluster that serves, and returns the cells of a table row by column."""
import contextlib
import dataclasses
import os
import statistics
import threading
import time
from collections.abc import Callable, Iterator

from harness.bulk import etcd
from harness.bulk.protobuf import fields, message
from harness.cases import expect
from harness.cell import wait_for
from harness.links import Link
from link_clusters import FAR, MACHINES, WAIT_S, Cluster, ask, connect

MB = 1_000_000
VALUE_BYTES = 10_000
STATE_PER_MISSED = 4
LAG_S = 1  # A replica has caught up when it is at most this far behind the acknowledged writes.
DATA = b"/data/"

Row = dict[str, str]


@dataclasses.dataclass
class Plan:
    link: Link
    writes: int
    empty_bytes: int
    missed_bytes: int
    away_s: float
    limit_s: float


def put_values(cluster: Cluster, prefix: str, size: int) -> int:
    """Writes new keys with random values, and returns their number."""
    count = size // VALUE_BYTES
    puts = (message(key_1=DATA + f"{prefix}/{n}".encode(), value_2=os.urandom(VALUE_BYTES)) for n in range(count))
    with connect(cluster.current_master()) as client:
        return sum(1 for _ in client.calls(etcd.PUT, puts, window=32))


def read_at_far(keys: bytes, timeout_s: float) -> tuple[int, int]:
    """Returns the far replica's own revision and its number of such keys, or zeros if it does not serve."""
    response = ask(FAR, etcd.RANGE, keys + message(serializable_7=1, count_only_9=1), timeout_s)
    return (fields(response[1])[3], response.get(4, 0)) if response else (0, 0)


class SmallWriter(threading.Thread):
    """Writes 100 bytes every 100 ms at one of the near replicas. The latency of a write includes its retries."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(daemon=True)
        self.replica = 2 if cluster.current_master() == 2 else 1
        self.stopped = threading.Event()
        self.latencies: list[float] = []
        self.acknowledged: list[tuple[float, int]] = []  # Each entry has the time and the revision.

    def run(self) -> None:
        while not self.stopped.wait(0.1):
            began = time.monotonic()
            while not (response := ask(self.replica, etcd.PUT, message(key_1=b"/small", value_2=os.urandom(100)), 10)):
                if self.stopped.wait(0.02):
                    break
            self.latencies.append(time.monotonic() - began)
            if response:
                self.acknowledged.append((time.monotonic(), fields(response[1])[3]))

    def revision_before(self, moment: float) -> int:
        """Returns the newest revision that was acknowledged by then, and at least that of the first write."""
        return max((revision for at, revision in self.acknowledged if at <= moment), default=self.acknowledged[0][1])


@contextlib.contextmanager
def small_writes(cluster: Cluster) -> Iterator[SmallWriter]:
    writer = SmallWriter(cluster)
    writer.start()
    try:
        wait_for(lambda: writer.acknowledged, WAIT_S, "the first small write")
        yield writer
    finally:
        writer.stopped.set()
        writer.join()


def median_and_maximum(values: list[float], factor: float, digits: int) -> str:
    if not values:
        return "-"
    return f"{factor * statistics.median(values):.{digits}f} / {factor * max(values):.{digits}f}"


def large_writes(cluster: Cluster, plan: Plan) -> Row:
    latencies = []
    before = cluster.elections()
    with cluster.network.impaired(MACHINES, plan.link):
        time.sleep(2)
        for number in range(plan.writes):
            master = cluster.current_master()
            request = message(key_1=b"/large/%d" % number, value_2=os.urandom(MB))
            began = time.monotonic()
            if ask(master, etcd.PUT, request, plan.limit_s):
                latencies.append(time.monotonic() - began)
        time.sleep(2)  # An election that the last write has caused counts too.
        cluster.current_master()
    return {"Elections": str(cluster.elections() - before), "Acknowledged": f"{len(latencies)} of {plan.writes}",
            "Latency, median / max (s)": median_and_maximum(latencies, 1, 2)}


def catch_up(cluster: Cluster, plan: Plan, missed_keys: int, all_keys: int) -> Row:
    """Starts the far replica behind the link, and waits until it serves current data."""
    network, has_caught_up, data_s = cluster.network, False, 0.0
    with network.impaired([FAR], plan.link), small_writes(cluster) as writer:
        elections, before, began = cluster.elections(), network.traffic_to(FAR), time.monotonic()
        cluster.start(FAR)
        while not has_caught_up and time.monotonic() < began + plan.limit_s:
            time.sleep(0.05)
            expect(cluster.replicas[FAR].running(), "the replica exited")
            revision, _ = read_at_far(message(key_1=b"/small"), 1)
            if not data_s and revision >= writer.revision_before(0) - 1:  # That revision precedes the small writes.
                data_s = time.monotonic() - began
            has_caught_up = revision >= writer.revision_before(time.monotonic() - LAG_S)
        seconds = time.monotonic() - began
        sent, delivered = (now - then for now, then in zip(network.traffic_to(FAR), before))
        elections = cluster.elections() - elections
    missed = missed_keys * VALUE_BYTES
    transfer = {"Caught up (s)": f"{seconds:.1f}", "Sent (MB)": f"{sent / MB:.1f}",
                "Sent / missed": f"{sent / missed:.2f}",
                "Link used": f"{8 * delivered / (plan.link.mbit_per_s * MB * seconds):.0%}"}
    if has_caught_up:
        wait_for(lambda: read_at_far(etcd.prefix(DATA), WAIT_S)[1] == all_keys, 5, "the replica has every key")
    else:
        transfer = dict.fromkeys(transfer, "-") | {
            "Caught up (s)": f"**not caught up** after {plan.limit_s:g} s and {sent / MB:.1f} MB"}
    return {"State (MB)": f"{all_keys * VALUE_BYTES / MB:.1f}", "Missed (MB)": f"{missed / MB:.1f}",
            "Has the data (s)": f"{data_s:.1f}" if data_s else "-", **transfer,
            "Small writes, median / max (ms)": median_and_maximum(writer.latencies, 1000, 0),
            "Elections": str(elections)}


def empty_replica(cluster: Cluster, plan: Plan) -> Row:
    keys = put_values(cluster, "state", plan.empty_bytes)
    cluster.replace_disk()
    return catch_up(cluster, plan, keys, keys)


def absent_replica(cluster: Cluster, plan: Plan) -> Row:
    keys = put_values(cluster, "state", STATE_PER_MISSED * plan.missed_bytes)
    wait_for(lambda: read_at_far(etcd.prefix(DATA), WAIT_S)[1] == keys, WAIT_S, "the replica has the state", 0.2)
    time.sleep(1)  # It may have applied entries that it has not synced yet.
    began = cluster.kill(FAR)
    missed = put_values(cluster, "missed", plan.missed_bytes)  # Early writes are the first to leave the memory.
    time.sleep(max(0, began + plan.away_s - time.monotonic()))
    return catch_up(cluster, plan, missed, keys + missed)


MEASURES: dict[str, tuple[str, Callable[[Cluster, Plan], Row]]] = {
    "writes": ("Writes of 1 MB", large_writes),
    "empty": ("An empty replica", empty_replica),
    "away": ("A replica that was down", absent_replica),
}
