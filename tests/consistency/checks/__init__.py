"""The checkers. Each is a function of a history alone, and none has a time limit: load cannot make one fail."""
from collections.abc import Callable, Iterator

from history import Op, Violation

from . import bank, locks, processes, registers, sessions, sets, streams, watches

CHECKERS: dict[str, Callable[[list[Op]], Iterator[Violation]]] = {
    "registers": registers.check,
    "cache": registers.check_cache,
    "sets": sets.check,
    "bank": bank.check,
    "sessions": sessions.check,
    "watches": watches.check,
    "streams": streams.check,
    "locks": locks.check,
    "processes": processes.check,
}


def judge(ops: list[Op]) -> dict[str, list[Violation]]:
    """The violations of each checker that has any."""
    found = {name: list(check(ops)) for name, check in CHECKERS.items()}
    return {name: violations for name, violations in found.items() if violations}
