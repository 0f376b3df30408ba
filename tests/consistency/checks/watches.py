"""Watches of ZooKeeper's protocol: one event for a watch, only after a change, and before any reply shows the change.

Every session reads its watched nodes once more when the faults are over, so an event that never comes is found too.
"""
from collections.abc import Iterator

from history import OK, ZOOKEEPER, Op, Violation, grouped


def check(ops: list[Op]) -> Iterator[Violation]:
    received = [op for op in ops if op.front == ZOOKEEPER and op.outcome == OK]
    for group in grouped((op for op in received if op.kind in ("read", "write", "event")),
                         lambda op: (op.session, op.key)).values():
        watch: Op | None = None
        fired: tuple[Op, Op] | None = None  # a watch and its event, until the next reply about the node
        for op in sorted(group, key=lambda op: op.end):
            if op.kind == "event":
                if watch is None:
                    yield Violation("an event without a watch", [op])
                fired, watch = (watch, op) if watch else None, None
                continue
            if watch and (op.mzxid or 0) > (watch.mzxid or 0):
                yield Violation("a reply showed a change before the event of the watch came", [watch, op])
                watch = None
            if fired and op.start > fired[1].end:
                if op.mzxid == fired[0].mzxid:
                    yield Violation("an event came, and the node had not changed", [*fired, op])
                fired = None
            if op.watch and watch is None:
                watch = op
