"""Registers are linearizable, whichever front end reads and writes them; so are reads from a cache.

Every written value is unique and every answer has the mzxid of its state, so the order of the states is known and no
search is needed. What remains is to find a moment for each state: not before its write was sent or a synced read of an
older state began, and not after any answer showed it or a later one.
"""
import dataclasses
import math
from collections.abc import Iterator

from history import CACHED, FAILED, LOCKS, MISMATCH, OK, UNKNOWN, Op, Violation, grouped

INITIAL = ""


@dataclasses.dataclass
class State:
    """What a register held for a while, as far as answers showed it."""

    mzxid: int
    shown_by: list[Op]
    write: Op | None     # None: the initial state
    version: int | None  # only ZooKeeper's protocol tells it
    deadline: Op         # the state, or a later one, was reached when this operation ended
    kept: Op | None = None  # the next state was not reached yet when this operation began


def by_register(ops: list[Op]) -> dict[str, list[Op]]:
    return grouped((op for op in ops if op.kind in ("read", "write")), lambda op: op.key)


def from_cache(op: Op) -> bool:
    return op.kind == "read" and op.front == LOCKS and op.key.startswith(CACHED)


def check(ops: list[Op]) -> Iterator[Violation]:
    for register in by_register(ops).values():
        yield from check_register(register, trust_cache=False)


def check_cache(ops: list[Op]) -> Iterator[Violation]:
    """A register that is linearizable only if cached reads may be stale shows a fault of the cache."""
    for key, register in by_register(ops).items():
        if key.startswith(CACHED) and not any(check_register(register, trust_cache=False)):
            yield from check_register(register, trust_cache=True)


def check_register(ops: list[Op], trust_cache: bool) -> Iterator[Violation]:
    writes = {op.value: op for op in ops if op.kind == "write"}
    shown = grouped((op for op in ops if op.outcome == OK), lambda op: op.mzxid or 0)
    states = [State(mzxid, group, writes.get(group[0].value),
                    next((op.version for op in group if op.version is not None), None), group[0])
              for mzxid, group in sorted(shown.items())]
    if wrong := list(check_values(states)):
        yield from wrong
        return
    yield from check_times(states, trust_cache)
    seen = {state.shown_by[0].value for state in states}
    unseen = [op for op in writes.values() if op.outcome == UNKNOWN and op.value not in seen]
    yield from check_versions(states, unseen)
    yield from check_refusals(states, [op for op in writes.values() if op.outcome == MISMATCH], unseen)


def check_values(states: list[State]) -> Iterator[Violation]:
    """States and values are one to one, and each value comes from a write that may have been done there."""
    first_with: dict[str, Op] = {}
    before: State | None = None
    for state in states:
        op, write = state.shown_by[0], state.write
        if other := next((other for other in state.shown_by
                          if other.value != op.value or other.version not in (None, state.version)), None):
            yield Violation("one transaction has two results: a write was lost, or replicas differ", [op, other])
        elif first_with.setdefault(op.value, op) is not op:
            yield Violation("one value has two transactions: a write was done twice", [first_with[op.value], op])
        elif write is None:
            if op.value != INITIAL or before:
                yield Violation("a value that no client wrote", [op])
        elif write.outcome in (MISMATCH, FAILED):
            yield Violation("a refused write was done", [write, op])
        elif write.expected is not None and (before is None or before.mzxid != write.expected):
            yield Violation("a conditional write replaced another state than it required",
                            [*(before.shown_by[:1] if before else []), write])
        before = state


def check_times(states: list[State], trust_cache: bool) -> Iterator[Violation]:
    """Sets `deadline` and `kept` too."""
    later: list[Op] = []
    for state in reversed(states):
        state.deadline = min(state.shown_by + later, key=lambda op: op.end)
        later = [state.deadline]
    latest: Op | None = None  # the operation with the latest start that cannot come after this state
    reported = None
    for state in states:
        if state.write and (latest is None or state.write.start > latest.start):
            latest = state.write
        if latest and latest is not reported and state.deadline.end < latest.start:
            reported = latest
            what = "a read returned a value that had been replaced before it began" if latest.kind == "read" else \
                "a write took effect before it was sent, or before one that had ended by then"
            yield Violation(what, [state.deadline, latest])
        reads = [op for op in state.shown_by if op.synced and (trust_cache or not from_cache(op))]
        reads += [latest] if latest else []
        if reads:
            latest = state.kept = max(reads, key=lambda op: op.start)


def check_versions(states: list[State], unseen: list[Op]) -> Iterator[Violation]:
    """A version counts the writes. Each that no answer showed needs a write in doubt of its own, sent in time."""
    free = sorted(unseen, key=lambda op: -op.start)
    version = 0
    counted: list[Op] = []  # the last answer that had a version
    for state in states:
        version += state.write is not None
        if state.version is None:
            continue
        while version < state.version and free and free[-1].start <= state.deadline.end:
            version += 1
            free.pop()
        if version != state.version:
            what = "a write was lost" if version > state.version else "a write was done twice"
            yield Violation(f"version {state.version} after {version} writes: {what}", [*counted, state.shown_by[0]])
        version, counted = state.version, state.shown_by[:1]


def check_refusals(states: list[State], refused: list[Op], unseen: list[Op]) -> Iterator[Violation]:
    """A conditional write is refused only if the register may have had another state at some moment of it."""
    place = {state.mzxid: number for number, state in enumerate(states)}
    for op in refused:
        if op.expected is None:
            yield Violation("a write without a condition was refused for its version", [op])
        elif op.expected in place:
            state, *following = states[place[op.expected]:place[op.expected] + 2]
            successors = [other.write for other in following if other.write]
            if not (following and state.version is not None and following[0].version == state.version + 1):
                successors += [other for other in unseen if other.expected in (None, op.expected)]
            replaced_from = max(state.kept.start if state.kept else 0,
                                min((other.start for other in successors), default=math.inf))
            if state.deadline.end < op.start and op.end < replaced_from:
                yield Violation("a conditional write was refused while the register had the state that it required",
                                [state.deadline, op])
