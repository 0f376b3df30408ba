"""Watches of the etcd v3 API."""
import functools
import time
from typing import Any

from harness.bulk import etcd
from harness.bulk.protobuf import fields, message
from harness.cases import expect
from trial import Group, Operation, Trial, names, together

WATCHED, BURST = b"/watched", b"/burst/"
BURST_STREAMS, BURST_WATCHES_PER_STREAM = 10, 100


def watching(trial: Trial) -> tuple[Any, Any]:
    """Returns a client and its stream, which has N watches of one key."""
    client = trial.etcd()
    return client, client.watch(message(key_1=WATCHED), trial.size)


def watch_count(trial: Trial) -> float:
    name = "conclave_etcd_watches" if trial.is_conclave else "etcd_debugging_mvcc_watcher_total"
    return sum(trial.cluster.metric(number, name) for number in trial.cluster.servers.replicas)


def read_events(client: Any, stream: Any, key_prefix: bytes, count: int) -> None:
    """Counts the keys in the responses, because decoding millions of events would take longer than sending them."""
    seen = 0
    while seen < count:
        response = client.receive(stream)
        events = response.count(key_prefix)
        expect(events or 4 not in fields(response), lambda: f"a watch was canceled after {seen} events")
        seen += events
    expect(seen == count, f"{seen} events arrived instead of {count}")


def watch_fill(trial: Trial) -> None:
    """One stream creates N watches of one key."""
    with trial.measured():
        trial.need(watching)
    expect(watch_count(trial) == trial.size, "watches are missing")


def watch_put(trial: Trial) -> None:
    """One put fires those N watches."""
    (client, stream), writer = trial.need(watching), trial.etcd()
    with trial.measured():
        writer.call(etcd.PUT, message(key_1=WATCHED))
        read_events(client, stream, WATCHED, trial.size)


def watch_progress(trial: Trial) -> None:
    """The stream with N watches requests a progress notification."""
    client, stream = trial.need(watching)
    revision = etcd.revision_of(client.call(etcd.PUT, message(key_1=b"/other")))
    with trial.measured():
        client.send(stream, message(progress_request_3=b""))
        response = client.receive(stream)
    expect(etcd.revision_of(response) >= revision and 11 not in fields(response), "the response reports no progress")


def watch_unread(trial: Trial) -> None:
    """The stream with N watches is not read during three puts, and then catches up."""
    (client, stream), writer = trial.need(watching), trial.etcd()
    with trial.measured():
        for _ in range(3):
            writer.call(etcd.PUT, message(key_1=WATCHED, value_2=bytes(100)))
            time.sleep(0.5)
        read_events(client, stream, WATCHED, 3 * trial.size)


def watch_close(trial: Trial) -> None:
    """The stream with N watches is closed."""
    client, stream = trial.need(watching)
    expect(watch_count(trial) == trial.size, "watches are missing")
    with trial.measured():
        client.cancel(stream)
        trial.wait(lambda: watch_count(trial) == 0, "the watches are removed")


def watch_burst(trial: Trial) -> None:
    """N/50 puts fire 1,000 watches of their prefix on ten connections: 20 N events."""
    keys, writer = names(BURST, max(1, trial.size // 50)), trial.etcd()
    clients = [trial.etcd() for _ in range(BURST_STREAMS)]
    streams = [client.watch(etcd.prefix(BURST), BURST_WATCHES_PER_STREAM) for client in clients]
    readers = [functools.partial(read_events, client, stream, BURST, BURST_WATCHES_PER_STREAM * len(keys))
               for client, stream in zip(clients, streams)]
    with trial.measured():
        together([*readers, functools.partial(writer.put_all, keys, b"v")])
    for client in clients:
        client.close()
    trial.wait(lambda: watch_count(trial) == 0, "the watches are removed")


def watch_notify(trial: Trial) -> None:
    """N idle watches get N periodic progress notifications. etcd drops most, and is measured until the first."""
    client = trial.etcd()
    stream = client.watch(message(key_1=WATCHED, progress_notify_4=1), trial.size)
    with trial.measured():
        # Notifications that were sent before the measurement have an older revision.
        revision = etcd.revision_of(trial.etcd().call(etcd.PUT, message(key_1=b"/other")))
        # A watch is skipped while its stream has much unread data, so some may be counted twice.
        notifications = 0
        while notifications < (trial.size if trial.is_conclave else 1):
            notifications += fields(fields(client.receive(stream))[1])[3] >= revision


GROUPS = [Group("etcd", [*map(Operation, (watch_fill, watch_put, watch_progress, watch_unread, watch_close, watch_burst,
                                          watch_notify))])]
