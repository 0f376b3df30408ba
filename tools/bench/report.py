"""The table of a comparison: as text with the verdict, as Markdown for docs/reference/benchmarks.md, as JSON."""
import dataclasses
import datetime
import json
import statistics

from systems import SYSTEMS
from targets import TARGETS, judge


@dataclasses.dataclass
class Spread:
    """A median and the range around it."""
    median: float
    low: float
    high: float
    count: int

    @classmethod
    def of(cls, values):
        return cls(statistics.median(values), min(values), max(values), len(values)) if values else None

    def text(self, digits=0, unit=""):
        middle = f"{self.median:,.{digits}f}{unit}"
        return middle if self.count < 2 else f"{middle} [{self.low:,.{digits}f}-{self.high:,.{digits}f}]"


def figures(rounds, system, figure, scale=1.0):
    return Spread.of([one[system][figure] / scale for one in rounds if system in one and figure in one[system]])


def ratios(rounds, ours, theirs, figure):
    """Ours over theirs, within each round."""
    pairs = [(one[ours][figure], one[theirs][figure]) for one in rounds
             if figure in one.get(ours, {}) and figure in one.get(theirs, {})]
    return Spread.of([o / t for o, t in pairs if t])


def digits_of(spread):
    return 0 if spread.median >= 100 else 1


TARGETS_HEADER = ["Targets", "target", "reached", "met"]


def aligned(table):
    """Lines of text; the first column is flush left."""
    widths = [max(map(len, column)) for column in zip(*table)]
    return ["  ".join([row[0].ljust(widths[0]), *(cell.rjust(width) for cell, width in zip(row[1:], widths[1:]))])
            for row in table]


def markdown_table(table):
    """The first row is the header. Titles of details are indented."""
    lines = ["| " + " | ".join(row) + " |" for row in table]
    lines = [line.replace("|   ", "| &nbsp;&nbsp;", 1) for line in lines]
    return [lines[0], "| --- |" + " ---: |" * (len(table[0]) - 1), *lines[1:]]


class Report:
    def __init__(self, settings, measures, results, discarded=(), notes=(), invalid=()):
        self.settings = settings
        self.measures = measures
        self.results = results
        self.discarded = discarded
        self.notes = list(notes)
        self.invalid = list(invalid)
        kinds = []
        for kind in settings.systems:
            kinds.append(kind if kind not in kinds else f"{kind} again")
        self.systems, self.ours = kinds, kinds[0]

    def title_of(self, system):
        return SYSTEMS[system.split()[0]].title + ("" if " " not in system else " again")

    def title_of_measure(self, measure):
        return measure.title.format_map(vars(self.settings))

    def header(self):
        return ["", *map(self.title_of, self.systems), *(f"/ {self.title_of(other)}" for other in self.systems[1:])]

    def rows(self):
        """Rows of cells: each measure, then its details with the title indented."""
        for name, rounds in self.results.items():
            measure = self.measures[name]
            title = self.title_of_measure(measure)
            if measure.smaller_is_better:
                title += " (less is better)"
            yield self.row(rounds, title, measure.figure, measure.unit, measure.scale)
            for detail in measure.details:
                if any(detail.figure in run for one in rounds for run in one.values()):
                    yield self.row(rounds, "  " + detail.title, detail.figure, detail.unit, 1.0, detail.digits)

    def row(self, rounds, title, figure, unit, scale, digits=None):
        cells = [title]
        for system in self.systems:
            spread = figures(rounds, system, figure, scale)
            cells.append(spread.text(digits_of(spread) if digits is None else digits, unit) if spread else "-")
        for other in self.systems[1:]:
            spread = ratios(rounds, self.ours, other, figure)
            cells.append(spread.text(2) if spread else "-")
        return cells

    def judged(self):
        """Every target of what was measured, if that was Conclave."""
        for target in TARGETS:
            if target.measure not in self.results or self.ours != "conclave":
                continue
            measure, rounds = self.measures[target.measure], self.results[target.measure]
            figure = target.figure or measure.figure
            if target.versus:
                spread = ratios(rounds, self.ours, target.versus, figure)
            else:
                spread = figures(rounds, self.ours, figure, measure.scale if figure == measure.figure else 1.0)
            yield judge(target, measure, self.title_of_measure(measure), spread)

    def verdict(self):
        """(exit code, sentences): whether a target was missed or a run invalid, and what cannot be told."""
        code, sentences = 0, [f"INVALID RUN: {text}" for text in self.invalid]
        for name, rounds in self.results.items():
            measure = self.measures[name]
            wanted = measure.rounds or self.settings.rounds
            if len(rounds) < wanted:
                sentences.append(f"{name}: only {len(rounds)} of {wanted} rounds were quiet")
            if not any(rounds) or (self.ours in measure.systems and not any(self.ours in one for one in rounds)):
                sentences.append(f"{name}: no run of {self.ours} counts")
                code = 2
        if self.invalid or any(one.met is False for one in self.judged()):
            code = 1
        return code, sentences

    def closing(self):
        foreign = max((run["foreign_cores"] for rounds in self.results.values() for one in rounds for run in one.values()),
                      default=0.0)
        lines = [f"others used at most {foreign:.2f} cores in a round; {len(self.discarded)} rounds were discarded because they "
                 f"used more than {self.settings.max_foreign}"]
        return lines + self.notes + self.verdict()[1]

    def text(self):
        return "\n".join(["", *aligned([self.header(), *self.rows()]), "", *aligned([TARGETS_HEADER, *self.targets()]), "",
                          *self.closing()])

    def targets(self):
        return [one.cells() for one in self.judged()]

    def markdown(self, commit):
        """A page of its own part: when, what, the tables, what was discarded."""
        lines = [f"Measured on {datetime.date.today().isoformat()} at commit {commit}: {self.settings.rounds} rounds of "
                 f"{self.settings.seconds:g} s, medians and [ranges]; the last columns are {self.title_of(self.ours)} divided by "
                 "each of the others, within a round.", "",
                 *markdown_table([self.header(), *self.rows()]), "", *markdown_table([TARGETS_HEADER, *self.targets()]), ""]
        return "\n".join([*lines, *(f"- {line}" for line in self.closing())]) + "\n"

    def json(self):
        return json.dumps({"rounds": self.results, "discarded": self.discarded, "notes": self.notes, "invalid": self.invalid}, indent=1)
