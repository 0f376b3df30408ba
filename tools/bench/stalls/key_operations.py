"""Reads and writes of the etcd v3 API, and its history."""
import functools
import os

import replica_operations
from harness.bulk import etcd
from harness.bulk.protobuf import fields, message, repeated
from harness.cases import expect
from trial import Group, Operation, Trial, names, together

PREFIX, HOT, LARGE = b"/keys/", b"/hot", b"/large/"
KEYS = etcd.prefix(PREFIX)
OLD, NEW = b"o" * 100, b"n" * 100
DESCEND, BY_VALUE = 2, 4
PAGE = 500  # the page size of Kubernetes' clients


def filled(trial: Trial) -> int:
    """Returns the revision at which all keys have their first value."""
    return int(trial.etcd().put_all(names(PREFIX, trial.size), OLD))


def rewritten(trial: Trial) -> None:
    trial.need(filled)
    trial.etcd().put_all(names(PREFIX, trial.size), NEW)


def hot_key_written(trial: Trial) -> int:
    """Returns the revision of the key's first version."""
    client = trial.etcd()
    first = etcd.revision_of(client.call(etcd.PUT, message(key_1=HOT, value_2=OLD)))
    for _ in client.calls(etcd.PUT, [message(key_1=HOT, value_2=b"new")] * trial.size):
        pass
    return int(first)


def large_count(trial: Trial) -> int:
    return max(2, min(250, trial.size // 400))


def large_values_written(trial: Trial) -> bytes:
    value, master = os.urandom(1_000_000), trial.cluster.master()
    together([functools.partial(trial.etcd(master).call, etcd.PUT, message(key_1=key, value_2=value))
              for key in names(LARGE, large_count(trial))])
    return value


def read_range(trial: Trial, request: bytes, count: int) -> list[dict[int, bytes]]:
    """Measures a range that must return `count` keys, and returns the first and the last of them."""
    client = trial.etcd()
    with trial.measured():
        response = client.call(etcd.RANGE, request)
    found = repeated(response, 2)
    expect(len(found) == count, f"the range has {len(found)} keys, not {count}")
    return [fields(found[0]), fields(found[-1])]


def key_fill(trial: Trial) -> None:
    """N keys of 100 bytes are put, 128 in a transaction."""
    with trial.measured():
        trial.need(filled)
    expect(trial.etcd().count(KEYS) == trial.size, "keys are missing")


def range_all(trial: Trial) -> None:
    """A range without a limit reads N keys."""
    trial.need(filled)
    read_range(trial, KEYS, trial.size)


def range_ten(trial: Trial) -> None:
    """Ten clients read N keys each, without values, at once."""
    trial.need(filled)
    calls = [functools.partial(trial.etcd().call, etcd.RANGE, KEYS + message(keys_only_8=1)) for _ in range(10)]
    with trial.measured():
        responses = together(calls)
    expect(all(response.count(PREFIX) == trial.size for response in responses), "keys are missing")


def range_sorted(trial: Trial) -> None:
    """A range sorts N keys by value."""
    trial.need(filled)
    trial.etcd().put_all([PREFIX + b"%09d" % (trial.size // 2)], b"z" * 100)
    first, _ = read_range(trial, KEYS + message(sort_order_5=DESCEND, sort_target_6=BY_VALUE), trial.size)
    expect(first[5] == b"z" * 100, "the greatest value is not the first")


def range_last(trial: Trial) -> None:
    """A descending range with a limit of 1 finds the last of N keys."""
    trial.need(filled)
    last, _ = read_range(trial, KEYS + message(limit_3=1, sort_order_5=DESCEND), 1)
    expect(last[1] == PREFIX + b"%09d" % (trial.size - 1), f"the last key is {last[1]!r}")


def range_compare(trial: Trial) -> None:
    """A transaction compares the versions of N keys, and then puts a key."""
    trial.need(filled)
    greater_than_0 = message(result_1=1, key_3=PREFIX, version_4=0, range_end_64=fields(KEYS)[2])
    client, put = trial.etcd(), message(put_2=message(key_1=b"c"))
    with trial.measured():
        response = client.call(etcd.TXN, message(compare_1=greater_than_0, success_2=put))
    expect(fields(response).get(2), "the comparison is false")


def key_monitoring(trial: Trial) -> None:
    """/metrics, the commands and the console's routes are read with N keys."""
    trial.need(filled)
    replica_operations.monitor(trial, "conclave_etcd_keys", trial.size)


def key_snapshot(trial: Trial) -> None:
    """All replicas write a snapshot of N keys."""
    trial.need(filled)
    replica_operations.take_snapshot(trial)


def key_snapshot_load(trial: Trial) -> None:
    """A follower replaces its N keys with a snapshot from the master."""
    trial.need(filled)
    follower = replica_operations.load_snapshot(trial)
    expect(trial.etcd(follower).count(KEYS) == trial.size, "the follower lacks keys")


def old_page(trial: Trial) -> None:
    """A page of 500 keys is read at a revision N changes ago."""
    trial.need(rewritten)
    page = read_range(trial, KEYS + message(limit_3=PAGE, revision_4=trial.need(filled)), min(PAGE, trial.size))
    expect(page[0][5] == OLD, "the page has new values")


def watch_resume(trial: Trial) -> None:
    """A watch of one key resumes at a revision N changes of other keys ago."""
    trial.need(rewritten)
    client = trial.etcd()
    client.call(etcd.PUT, message(key_1=b"/resumed", value_2=NEW))
    with trial.measured():
        stream = client.watch(message(key_1=b"/resumed", start_revision_3=trial.need(filled)))
        events = repeated(client.receive(stream), 11)
    expect(len(events) == 1 and NEW in events[0], f"the watch got {len(events)} events")


def compaction_sweep(trial: Trial) -> None:
    """A compaction frees N old versions."""
    trial.need(rewritten)
    client, cluster = trial.etcd(), trial.cluster
    revision = etcd.revision_of(client.call(etcd.PUT, message(key_1=b"c")))
    with trial.measured():
        history = trial.metric("conclave_etcd_history_bytes") if trial.is_conclave else 0
        client.call(etcd.COMPACT, message(revision_1=revision, physical_2=1))
        if trial.is_conclave:  # The small writer adds some history meanwhile.
            trial.wait(lambda: all(cluster.metric(number, "conclave_etcd_history_bytes") < history / 2
                                   for number in cluster.servers.replicas), "the history is freed")
    (_, refusal), = client.attempts(etcd.RANGE, [KEYS + message(limit_3=1, revision_4=trial.need(filled))])
    expect(b"compacted" in refusal, "the old revision can still be read")


def delete_prefix(trial: Trial) -> None:
    """One request deletes N keys."""
    trial.need(filled)
    client = trial.etcd()
    with trial.measured():
        deleted = fields(client.call(etcd.DELETE, KEYS)).get(2)
    expect(deleted == trial.size and client.count(KEYS) == 0, f"{deleted} keys were deleted")


def pipelined_puts(trial: Trial) -> None:
    """One connection puts one key N times, with 1,000 calls in flight."""
    with trial.measured():
        trial.need(hot_key_written)
    version = fields(fields(trial.etcd().call(etcd.RANGE, message(key_1=HOT)))[2])[4]
    expect(version == trial.size + 1, f"the key has the version {version}")


def old_version(trial: Trial) -> None:
    """The first of N versions of a key is read."""
    first, _ = read_range(trial, message(key_1=HOT, revision_4=trial.need(hot_key_written)), 1)
    expect(first[5] == OLD, "the value is not the first one")


def large_puts(trial: Trial) -> None:
    """250 connections put 1 MB each at once (fewer if N is below 100,000)."""
    with trial.measured():
        trial.need(large_values_written)
    expect(trial.etcd().count(etcd.prefix(LARGE)) == large_count(trial), "keys are missing")


def large_range(trial: Trial) -> None:
    """One range reads those values."""
    value = trial.need(large_values_written)
    keys = read_range(trial, etcd.prefix(LARGE), large_count(trial))
    expect(all(key[5] == value for key in keys), "a value is wrong")


GROUPS = [
    Group("etcd", [*map(Operation, (key_fill, range_all, range_ten, range_sorted, range_last, range_compare)),
                   Operation(key_monitoring, has_peer=False), Operation(key_snapshot, has_peer=False),
                   *map(Operation, (key_snapshot_load, old_page, watch_resume, compaction_sweep, delete_prefix))]),
    Group("etcd", [*map(Operation, (pipelined_puts, old_version, large_puts, large_range))]),
]
