"""Jobs that record when they work, and the rule that no two of them work under one lock.

A beat is a line `NANOSECONDS HOLDER NUMBER GENERATION` in the lock's file. It proves that the holder ran at that time
of the monotonic clock. The order of the lines proves nothing, because a job can be paused before it writes its line.
"""
import dataclasses
import itertools
import pathlib
import subprocess
from collections.abc import Iterator
from typing import NamedTuple

PAUSE_S = 0.25  # A longer gap between two beats does not count as work.


def build_job(directory: pathlib.Path) -> pathlib.Path:
    """Returns a shell script that runs beat_worker.c as a child process, with the script's arguments."""
    source = pathlib.Path(__file__).with_name("beat_worker.c")
    subprocess.run(["gcc", "-O1", "-Wall", "-Wextra", "-o", directory / "beat_worker", source], check=True)
    script = directory / "job.sh"
    script.write_text('#!/bin/sh\n"${0%/*}/beat_worker" "$@"\necho "the worker exited with code $?"\n')
    script.chmod(0o755)
    return script


@dataclasses.dataclass
class Tenure:
    """One run of a job, or one period of leadership."""

    holder: str
    number: int  # For a job, this is the process ID of its worker.
    generation: int  # It is 0 if the holder was given none.
    beats: list[float] = dataclasses.field(default_factory=list)

    def __str__(self) -> str:
        return f"{self.holder}/{self.number}"

    def spans(self) -> Iterator[tuple[float, float]]:
        """Yields the periods of uninterrupted work."""
        start = self.beats[0]
        for beat, following in itertools.pairwise(self.beats):
            if following - beat > PAUSE_S:
                yield start, beat
                start = following
        yield start, self.beats[-1]


class Beats:
    """The file of one lock, which can be read while jobs append to it."""

    def __init__(self, path: pathlib.Path) -> None:
        path.touch()
        self.path = path
        self._offset = 0
        self._tenures: dict[str, Tenure] = {}

    def tenures(self) -> list[Tenure]:
        """Returns all tenures so far, in the order of their first beats."""
        with self.path.open("rb") as file:
            file.seek(self._offset)
            lines = file.read().decode().split("\n")[:-1]
        for line in lines:
            self._offset += len(line) + 1
            nanoseconds, key = line.split(" ", 1)
            if key not in self._tenures:
                holder, number, generation = key.split()
                self._tenures[key] = Tenure(holder, int(number), int(generation))
            self._tenures[key].beats.append(int(nanoseconds) / 1e9)
        return sorted(self._tenures.values(), key=lambda tenure: tenure.beats[0])


class Overlap(NamedTuple):
    earlier: Tenure
    later: Tenure
    seconds: float  # Both worked for this long. It is 0 if they only took turns, which breaks the rule too.


def overlaps(tenures: list[Tenure]) -> list[Overlap]:
    """Returns the pairs whose beats interleave: the earlier tenure has a beat after the first beat of the later one."""
    return [Overlap(earlier, later, sum(max(0.0, min(a[1], b[1]) - max(a[0], b[0]))
                                        for a, b in itertools.product(earlier.spans(), later.spans())))
            for earlier, later in itertools.combinations(tenures, 2) if earlier.beats[-1] > later.beats[0]]
