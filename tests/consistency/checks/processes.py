"""No replica or gateway ends by itself, except a replica whose disk is full, with the exit codes for that."""
from collections.abc import Iterator

from history import Op, Violation

DISK_FULL_CODES = (1, 3)  # at the start, and while it runs


def check(ops: list[Op]) -> Iterator[Violation]:
    for op in ops:
        if op.kind == "exit" and not (op.value["disk_full"] and op.value["code"] in DISK_FULL_CODES):
            yield Violation(f"{op.key} ended by itself with code {op.value['code']}", [op])
