"""A watch of the etcd v3 API gets every change once and in order, however often it is resumed at another replica.

Each watch starts at the first revision, and the watched keys are never deleted. So the versions of a key must arrive as
1, 2, 3 and so on. A watcher ends only when it has the last versions, so a missing last event is found too.
"""
from collections.abc import Iterator

from history import ETCD, FAILED, MISMATCH, OK, Op, Violation, grouped


def check(ops: list[Op]) -> Iterator[Violation]:
    own = [op for op in ops if op.front == ETCD]
    writes = {op.value: op for op in own if op.kind == "write"}
    shown = {(op.key, op.mzxid): op for op in own if op.kind in ("read", "write") and op.outcome == OK}
    for events in grouped((op for op in own if op.kind == "event"), lambda op: op.session).values():
        last: dict[str, Op] = {}
        before: Op | None = None
        for event in events:
            previous, write = last.get(event.key), writes.get(event.value)
            other = shown.setdefault((event.key, event.mzxid), event)
            if before and (event.mzxid or 0) <= (before.mzxid or 0):
                yield Violation("an event came twice, or out of order", [before, event])
            elif event.version != ((previous.version or 0) if previous else 0) + 1:
                yield Violation("a watch missed a change", [*([previous] if previous else []), event])
            elif write is None or write.outcome in (MISMATCH, FAILED):
                yield Violation("an event of a write that was refused, or never sent", [event])
            elif other.value != event.value or write.mzxid not in (None, event.mzxid):
                yield Violation("an event differs from what a client was told of that revision", [other, event])
            before = last[event.key] = event
