"""Sets: the children of a node, which clients only add to. No element is lost, invented, or seen out of order."""
from collections.abc import Iterator

from history import FAILED, MISMATCH, OK, Op, Violation, grouped


def check(ops: list[Op]) -> Iterator[Violation]:
    for group in grouped((op for op in ops if op.kind in ("add", "list")), lambda op: op.key).values():
        yield from check_set(group)


def check_set(ops: list[Op]) -> Iterator[Violation]:
    adds = {op.value: op for op in ops if op.kind == "add"}
    lists = [op for op in ops if op.kind == "list" and op.outcome == OK]
    for add in adds.values():
        if add.outcome == MISMATCH:
            yield Violation("a new element existed already: its request was done twice", [add])

    known = {value: add for value, add in adds.items() if add.outcome == OK}  # the first answer that proves each
    for op in lists:
        for value in op.value:
            source = adds.get(value)
            if source is None or source.start > op.end:
                yield Violation(f"{value} was listed, and no client had added it", [op])
            elif source.outcome == FAILED:
                yield Violation(f"{value} was listed, and adding it was refused", [source, op])
            if value not in known or op.end < known[value].end:
                known[value] = op

    for op in lists:
        if op.synced:
            missing = known.keys() - set(op.value)
            if lost := sorted(value for value in missing if known[value].end < op.start):
                yield Violation(f"a synced list lacks {len(lost)} that the set had before, such as {lost[0]}",
                                [known[lost[0]], op])

    by_size = sorted(lists, key=lambda op: len(op.value))
    for smaller, larger in zip(by_size, by_size[1:]):
        if not set(smaller.value) <= set(larger.value):
            yield Violation("two lists each have an element that the other lacks", [smaller, larger])
