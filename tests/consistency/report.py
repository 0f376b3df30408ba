"""The lines that a run prints: one for each round, its violations below it, and the sums."""
import pathlib
from collections import Counter

from history import REQUESTS, UNKNOWN, History, Op, Violation

Found = dict[str, list[Violation]]
SHOWN = 2  # violations of a checker in a round; one fault often causes hundreds
CHANGES = ("write", "add", "transfer")


def requests(history: History) -> list[Op]:
    return [op for op in history.ops if op.kind in REQUESTS]


def in_doubt(ops: list[Op]) -> int:
    return sum(op.kind in CHANGES and op.outcome == UNKNOWN for op in ops)


def describe(name: str, history: History, found: Found) -> str:
    about, ops = history.about, requests(history)
    old = f" from {pathlib.Path(about['old']).name}" if about.get("old") else ""
    faults = sum(op.kind == "fault" for op in history.ops)
    verdict = "VIOLATED" if found else "STUCK" if about.get("stuck") else "ERROR" if "error" in about else "ok"
    lines = [f"{name}  seed {about.get('seed')}, {about.get('replicas')} of {about.get('engine')}{old}: "
             f"{len(ops):,} operations, {in_doubt(ops):,} writes in doubt, {faults} faults "
             f"({about.get('at_once')} at once): {verdict}"]
    if about.get("stuck"):
        lines.append(f"  {about['stuck']}")
    if "error" in about:
        lines.append(f"  the test itself failed: {about['error']}")
    for checker, violations in found.items():
        for violation in violations[:SHOWN]:
            lines += [f"  {checker}: {violation.what}", *(f"    {op}" for op in violation.ops)]
        if len(violations) > SHOWN:
            lines.append(f"  {checker}: and {len(violations) - SHOWN} more")
    return "\n".join(lines)


def listed(counts: Counter[str]) -> str:
    parts = ", ".join(f"{name} {count:,}" for name, count in sorted(counts.items()))
    return f"{counts.total():,}" + (f" ({parts})" if parts else "")


class Totals:
    def __init__(self) -> None:
        self.engines: Counter[str] = Counter()
        self.fronts: Counter[str] = Counter()
        self.outcomes: Counter[str] = Counter()
        self.faults: Counter[str] = Counter()
        self.violations: Counter[str] = Counter()
        self.in_doubt = self.events = self.stuck = self.errors = 0
        self.seconds = 0.0  # 0: the histories were read from files

    @property
    def rounds(self) -> int:
        return self.engines.total()

    @property
    def cell_failed(self) -> bool:
        return bool(self.violations or self.stuck)

    @property
    def failed(self) -> bool:
        return self.cell_failed or self.errors > 0

    def add(self, history: History, found: Found) -> None:
        ops = requests(history)
        self.engines[str(history.about.get("engine"))] += 1
        self.fronts.update(op.front for op in ops)
        self.outcomes.update(op.outcome for op in ops)
        self.faults.update(op.key for op in history.ops if op.kind == "fault")
        self.violations.update({checker: len(violations) for checker, violations in found.items()})
        self.in_doubt += in_doubt(ops)
        self.events += sum(op.kind == "event" for op in history.ops)
        self.stuck += bool(history.about.get("stuck"))
        self.errors += "error" in history.about

    def __str__(self) -> str:
        duration = f" in {self.seconds / 60:.1f} minutes" if self.seconds else ""
        errors = f"; in {self.errors} the test itself failed" if self.errors else ""
        return (f"rounds:     {listed(self.engines)}{duration}; {self.stuck} did not recover{errors}\n"
                f"operations: {listed(self.fronts)}; {self.events:,} watch events\n"
                f"outcomes:   {listed(self.outcomes)}; {self.in_doubt:,} writes in doubt\n"
                f"faults:     {listed(self.faults)}\n"
                f"violations: {listed(self.violations)}")
