"""Runs the measures: which system is loaded when, and which rounds count.

Most systems are there all the time and are loaded in turn, so that a machine whose speed drifts treats them alike; what
counts are the ratios within a round. Those that are not loaded stand still. A round in which others used too much of the
machine is broken off, and repeated; so is one with an invalid run, which the report tells.
"""
import contextlib
import os
import signal
import subprocess
import sys
import time

from probes import figures_of, fill, load
from systems import EnsembleError, InvalidRun, cpu_seconds, running
from within_tls import SECURE_SYSTEMS

INVALID = (InvalidRun, EnsembleError, subprocess.TimeoutExpired)
SETTLED_CORES = 0.1  # what all servers may use together when nobody loads them
IDLE_CORES = 0.02    # of each server, if there are so many that this is more
SETTLE_S = 15        # at most so long for each run


def say(text):
    print(time.strftime("%H:%M:%S ") + text, file=sys.stderr, flush=True)


def settle(pids, sleep=time.sleep):
    """Until these servers have done and written what their last load left: snapshots, collections. The next would pay for it."""
    for _ in range(SETTLE_S):
        os.sync()
        before = cpu_seconds(pids)
        sleep(1)
        if cpu_seconds(pids) - before < max(SETTLED_CORES, IDLE_CORES * len(pids)):
            return


def send(pids, number):
    for pid in pids:
        os.kill(pid, number)


@contextlib.contextmanager
def stopped(pids):
    """These processes get no processor meanwhile. Idle JVMs use little of it, but on a small machine 10 ms at a time."""
    send(pids, signal.SIGSTOP)
    try:
        yield
    finally:
        send(pids, signal.SIGCONT)


@contextlib.contextmanager
def alone(system, systems):
    """This one serves, and all others stand still."""
    pids = [pid for other in systems.values() if other is not system for pid in other.pids()]
    settle(pids + system.pids())
    system.wait_serving()  # it may have stood still itself, and elected a master since
    with stopped(pids):
        yield


class Comparison:
    """`settings`: systems, measures (names), rounds, retries, seconds, warmup, max_foreign, jvm_warm_s, budget_s, nodes,
    large_nodes, strikes, plots."""

    def __init__(self, settings, measures, clock=time.monotonic):
        self.settings = settings
        self.measures = measures
        self.clock = clock
        self.deadline = clock() + settings.budget_s
        self.results = {}    # measure -> [{system -> figures}], one dict a round
        self.discarded = []  # (measure, system, foreign cores)
        self.invalid = []    # sentences
        self.notes = []

    def run_all(self):
        shared = {name: m for name, m in self.measures.items() if not m.fresh}
        if plain := {name: m for name, m in shared.items() if m.tls is None}:
            with running(self.settings.systems) as systems:
                self.take(plain, systems)
        for among_servers, kinds in SECURE_SYSTEMS.items():
            secure = {name: m for name, m in shared.items() if m.tls is among_servers}
            names = [name for name in self.settings.systems if any(name in m.systems for m in secure.values())]
            if names:
                with running(names, kinds) as systems:
                    self.take(secure, systems)
        for name, measure in self.measures.items():
            if measure.fresh:
                self.results[name] = self.fresh_rounds_of(name, measure)

    def take(self, measures, systems):
        """All of these share the systems."""
        self.warm(systems)
        for name, measure in measures.items():
            if not measure.large_tree:
                self.results[name] = self.rounds_of(name, measure, systems)
        self.grow(systems, measures)
        for name, measure in measures.items():
            if measure.large_tree:
                self.results[name] = self.rounds_of(name, measure, systems)

    def warm(self, systems):
        for system in systems.values():
            seconds = self.settings.jvm_warm_s if system.jvm else 4
            say(f"warming {system.title}: {seconds} s")
            for way in system.ways():
                for workload in ("write", "read"):
                    system.load((*way, *load(workload)), seconds / 2, 0)

    def grow(self, systems, measures):
        """Gives a large tree to those that some measure asks for one."""
        asked = {kind for measure in measures.values() if measure.large_tree for kind in measure.systems}
        for key, system in systems.items():
            if key.split()[0] in asked:
                say(f"filling {key} with {self.settings.large_nodes:,} nodes")
                with alone(system, systems):
                    fill(system, self.settings.large_nodes)

    def rounds_of(self, name, measure, systems):
        able = {key: system for key, system in systems.items() if key.split()[0] in measure.systems}
        rounds, wanted = [], measure.rounds or self.settings.rounds
        for tried in range(wanted + self.settings.retries):
            if len(rounds) == wanted or (tried and self.out_of_time(name, tried)):
                break
            one = self.one_round(name, measure, able, systems)
            if one is not None:
                rounds.append(one)
        return rounds

    def out_of_time(self, name, tried):
        if self.clock() <= self.deadline:
            return False
        self.notes.append(f"{name}: out of time after {tried} rounds")
        return True

    def one_round(self, name, measure, able, systems):
        """{system: figures}, or None if it does not count."""
        figures = {}
        for key, system in able.items():
            try:
                figures[key] = self.one_run(measure, system, systems)
            except INVALID as e:
                return self.refuse(name, e)
            if not self.quiet(name, key, figures[key]):
                return None
        say(f"{name}: " + "  ".join(f"{key} {run[measure.figure] / measure.scale:,.1f}{measure.unit}"
                                    for key, run in figures.items()))
        return figures

    def one_run(self, measure, system, systems):
        """The figures of one run."""
        with alone(system, systems):
            run = (measure.probe or figures_of)(system, measure, self.settings)
        run["foreign_cores"] = max(0.0, run["foreign_cores"])  # a difference of clocks that tick differently
        return run

    def refuse(self, name, error):
        say(f"{name}: {error}")
        self.invalid.append(f"{name}: {str(error).splitlines()[0]}")

    def quiet(self, name, key, run):
        noise = run["foreign_cores"]
        if noise <= self.settings.max_foreign:
            return True
        self.discarded.append((name, key, noise))
        say(f"{name}: discarded, others used {noise:.2f} cores beside {key}")
        return False

    def fresh_rounds_of(self, name, measure):
        """What was done several times to the same servers counts as so many rounds."""
        rounds = []
        for tried in range(measure.rounds or self.settings.rounds):
            if tried and self.out_of_time(name, tried):
                break
            runs = {kind: self.runs_of_new_servers(name, measure, kind)
                    for kind in dict.fromkeys(self.settings.systems) if kind in measure.systems}
            for number in range(max(map(len, runs.values()), default=0)):
                rounds.append({kind: of_kind[number] for kind, of_kind in runs.items() if number < len(of_kind)})
        return rounds

    def runs_of_new_servers(self, name, measure, kind):
        runs = []
        figures = [(measure.figure, measure.scale, measure.unit), *((d.figure, 1, d.unit) for d in measure.details)]
        try:
            with running([kind]) as systems:
                for run in measure.fresh(systems[kind], measure, self.settings):
                    if self.quiet(name, kind, run):
                        runs.append(run)
                        say(f"{name}: {kind} " + "  ".join(f"{figure} {run[figure] / scale:,.1f}{unit}"
                                                           for figure, scale, unit in figures if figure in run))
        except INVALID as e:
            self.refuse(name, e)
        return runs
