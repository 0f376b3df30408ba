"""Judges what the jobs and Curator leaders of one cell have recorded."""
import collections
import itertools
from collections.abc import Iterator

from harness.beats import Tenure, overlaps
from job_faults import FAULTS

SETTLED_S = 2  # A Curator client resigns sooner from a latch that is not its own, which is no result of a fault.

Locks = dict[str, list[Tenure]]
Applied = list[tuple[float, str]]  # Each entry has the start and the name of a fault.


def handovers_by_kind(locks: Locks) -> collections.Counter[str]:
    counts: collections.Counter[str] = collections.Counter()
    for name, tenures in locks.items():
        counts[name.partition("-")[0]] += sum(
            earlier.holder != later.holder and earlier.beats[-1] - earlier.beats[0] >= SETTLED_S
            for earlier, later in itertools.pairwise(tenures))
    return counts


def violations(locks: Locks, applied: Applied) -> Iterator[str]:
    for name, tenures in locks.items():
        reported = set()  # A job that never stops overlaps with every successor.
        for earlier, later, seconds in overlaps(tenures):
            if str(earlier) not in reported:
                reported.add(str(earlier))
                began = later.beats[0]
                latest = max((start for start, _ in applied if start <= began), default=None)
                faults = " and ".join(kind for start, kind in applied if start == latest) or "none"
                yield (f"{name}: {earlier} worked after {later} began at {began:.3f}; "
                       f"both worked for {seconds:.2f} s (last fault: {faults})")
        for earlier, later in itertools.pairwise(tenures):
            if 0 < later.generation <= earlier.generation:
                yield f"{name}: {later} began at {later.beats[0]:.3f} with the stale generation {later.generation}"


def gaps(locks: Locks, applied: Applied, kinds: list[str]) -> Iterator[str]:
    """Yields the reasons why a run with these kinds of faults proved too little."""
    done = {kind for _, kind in applied}
    if missing := [kind for kind in kinds if kind not in done]:
        yield f"too few faults: the run ended before {', '.join(missing)}; raise --minutes or choose fewer --faults"
    counts = handovers_by_kind(locks)
    for name, count in counts.items():
        if count < (needed := sum(name in FAULTS[kind].deposes for kind in done)):
            yield f"too few handovers: {name} had {count}, and the faults must cause at least {needed}"
    if not counts.total():
        yield "too few handovers: no holder ever changed"
