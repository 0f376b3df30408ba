"""Locks and their sequencers: holders exclude each other, generations grow, and the cell knows which one is valid.

A "hold" lasts from the answer to an acquisition until the client releases the lock or its own lease ends, whichever is
first. Its value is the mode, its version the generation. A "verify" asks the cell about the sequencer of a generation,
as a server would that the lock guards.
"""
from collections.abc import Iterator

from history import OK, Op, Violation, grouped

EXCLUSIVE, SHARED = "exclusive", "shared"


def check(ops: list[Op]) -> Iterator[Violation]:
    answered = (op for op in ops if op.kind in ("hold", "verify") and op.outcome == OK)
    for lock in grouped(answered, lambda op: op.key).values():
        holds = sorted((op for op in lock if op.kind == "hold"), key=lambda op: op.start)
        yield from check_holds(holds)
        yield from check_sequencers(holds, [op for op in lock if op.kind == "verify"])


def check_holds(holds: list[Op]) -> Iterator[Violation]:
    current: list[Op] = []
    newest: Op | None = None
    for hold in holds:
        current = [other for other in current if other.end >= hold.start]
        if other := next((other for other in current if EXCLUSIVE in (other.value, hold.value)), None):
            yield Violation("two clients were sure of conflicting locks at the same time", [other, hold])
        elif newest and (hold.version or 0) < (newest.version or 0) + (EXCLUSIVE in (newest.value, hold.value)):
            yield Violation("the generation of a lock did not grow from one holder to the next", [newest, hold])
        current.append(hold)
        if newest is None or (hold.version or 0) >= (newest.version or 0):
            newest = hold


def check_sequencers(holds: list[Op], verifications: list[Op]) -> Iterator[Violation]:
    of_generation = grouped(holds, lambda op: op.version)
    begun = 0
    newest: Op | None = None  # of the holds that began before the question
    for op in sorted(verifications, key=lambda op: op.start):
        while begun < len(holds) and holds[begun].start < op.start:
            if newest is None or (holds[begun].version or 0) > (newest.version or 0):
                newest = holds[begun]
            begun += 1
        if op.value and newest and (newest.version or 0) > (op.version or 0):
            yield Violation("a sequencer was valid after the lock had a newer holder", [newest, op])
        for hold in of_generation.get(op.version, []):
            if not op.value and hold.start < op.start and op.end < hold.end:
                yield Violation("a sequencer was refused while its lock was held", [hold, op])
