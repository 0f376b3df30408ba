"""Order within a session, also across its connections; and ephemeral nodes, which last exactly as long as it does."""
import math
from collections.abc import Iterator

from history import ETCD, OK, UNKNOWN, ZOOKEEPER, Op, Violation, grouped


def check(ops: list[Op]) -> Iterator[Violation]:
    sessions = grouped((op for op in ops if op.session), lambda op: op.session)
    # Released programs are known to do a write in doubt after its session has gone on (docs/internals/consistency.md).
    judged_from: float = 0
    for op in ops:
        if op.kind == "release":
            judged_from = op.end if op.outcome == OK else math.inf
    done = {op.value: op for op in ops if op.kind == "read" and op.outcome == OK and op.mzxid is not None}
    added = {value: op for op in ops if op.kind == "list" and op.outcome == OK for value in op.value}
    for session in sessions.values():
        yield from (Violation(f"the server broke the protocol: {op.value}", [op])
                    for op in session if op.kind == "protocol")
        yield from check_monotonic(session)
        if session[0].front == ZOOKEEPER:
            yield from check_writes_in_doubt([op for op in session if op.start >= judged_from], done, added)
    yield from check_ephemerals(ops, sessions)


def check_monotonic(session: list[Op]) -> Iterator[Violation]:
    """No answer shows an older state than an answer to an earlier request, and writes are done in the order sent."""
    latest: dict[str, Op] = {}
    newest: Op | None = None  # with the highest mzxid
    for op in session:
        # etcd has no sessions, so a serializable read at another replica may show an older state.
        if op.outcome != OK or (op.front == ETCD and op.kind == "read" and not op.synced):
            continue
        if op.kind in ("read", "write"):
            before = latest.get(op.key)
            if before and (op.mzxid or 0) < (before.mzxid or 0) + (op.kind == "write"):
                yield Violation("a session went back to an older state of a node", [before, op])
            latest[op.key] = op
        reached = op.mzxid if op.kind == "write" else op.zxid
        if newest and reached is not None and reached < (newest.mzxid or 0) + (op.kind == "write"):
            yield Violation("a request was answered from an older state than its session had seen", [newest, op])
        if op.mzxid is not None and (newest is None or op.mzxid > (newest.mzxid or 0)):
            newest = op


def check_writes_in_doubt(session: list[Op], done: dict[str, Op], added: dict[str, Op]) -> Iterator[Violation]:
    """A write whose answer was lost is done before the session's next write or synced read, or never."""
    writes: list[Op] = []
    adds: list[Op] = []
    for op in session:
        if op.outcome == UNKNOWN and op.kind == "write" and op.value in done:
            writes.append(op)
        elif op.outcome == UNKNOWN and op.kind == "add" and op.value in added:
            adds.append(op)
        elif op.outcome == OK and op.zxid is not None and (op.synced or op.kind == "write"):
            late = [(write, done[write.value]) for write in writes if (done[write.value].mzxid or 0) > op.zxid]
            writes.clear()
            if op.kind == "list":
                late += [(add, added[add.value]) for add in adds if add.key == op.key and add.value not in op.value]
                adds = [add for add in adds if add.key != op.key]
            for lost, proof in late:
                yield Violation("a write took effect after its session had gone on without it", [lost, op, proof])


def check_ephemerals(ops: list[Op], sessions: dict[str, list[Op]]) -> Iterator[Violation]:
    """Each session makes one ephemeral node with its name ("appear"); a "census" is a synced list of them."""
    censuses = [(op, set(op.value)) for op in ops if op.kind == "census" and op.outcome == OK]
    for name, session in sessions.items():
        answered = [op for op in session if op.outcome == OK]
        appeared = next((op for op in answered if op.kind == "appear"), None)
        if appeared is None:
            continue
        # The master takes writes of open sessions only.
        alive = next((op for op in reversed(answered) if op.kind == "write"), appeared)
        closed = next((op for op in answered if op.kind == "close"), None)
        for census, names in censuses:
            if name not in names and appeared.end < census.start and census.end < alive.start:
                yield Violation("the ephemeral node of an open session was missing", [appeared, census, alive])
                break
            if name in names and closed and closed.end < census.start:
                yield Violation("the ephemeral node of a closed session was still there", [closed, census])
                break
