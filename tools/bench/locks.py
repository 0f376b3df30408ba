#!/usr/bin/python3
"""Compares `conclave lock` with `etcdctl lock`: how soon the next job takes over, and how long two jobs overlap.

It needs root. tools/bench/README.md describes the method.
"""
import argparse
import contextlib
import itertools
import os
import pathlib
import random
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from etcd_sides import ask, note, print_table
from harness.beats import PAUSE_S, Beats, build_job, overlaps
from harness.cell import Cell, Ensemble, EnsembleError, wait_for
from harness.debian_packages import PEER_SUITE, etcd_program, unpack
from harness.network import Unavailable, isolate, run
from systems import EtcdEnsemble, InvalidRun

BEAT_MS = 5
QUEUE_S = 1.5  # A waiter gets this long to join the queue.
WATCH_S = 10  # Trials are watched for the TTL and this long after the last fault.
NUMBERS = itertools.count(50_000)


class Service(NamedTuple):
    title: str
    servers: Ensemble
    command: list[str]  # The addresses of the replicas follow these words.
    addresses: list[str]
    leader: Callable[[], int]


class Contender:
    """A wrapper and its job. Their processes and connections are recognized by a group ID of their own."""

    def __init__(self, command: list[str], log: pathlib.Path) -> None:
        self.group = next(NUMBERS)
        run("nft", f"insert rule faults out meta skgid {self.group} ct mark set {self.group}")
        with log.open("ab") as file:
            self.wrapper = subprocess.Popen(command, group=self.group, process_group=0, stdin=subprocess.DEVNULL,
                                            stdout=file, stderr=file)

    def cut_off(self) -> None:
        run("nft", f"add rule faults out ct mark {self.group} drop")

    def kill(self) -> None:
        """Kills all its processes. They are stopped first, so that none can react to the death of another."""
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for process in pathlib.Path("/proc").glob("[0-9]*"):
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                    if process.stat().st_gid == self.group:
                        os.kill(int(process.name), number)
        self.wrapper.wait()


class Trial:
    """One lock with its holder and its waiters."""

    def __init__(self, service: Service, job: pathlib.Path) -> None:
        self.service, self.job, self.leader = service, job, service.leader()
        self.beats = Beats(job.with_name(f"lock-{next(NUMBERS)}"))
        self.log = self.beats.path.with_suffix(".log")
        self.contenders: list[Contender] = []
        self.fault_at = 0.0

    @property
    def holder(self) -> Contender:
        return self.contenders[0]

    def join(self, cleanup_ms: int = 0) -> None:
        """The holder is given only the leader's address, and waiters are given all addresses."""
        addresses = self.service.addresses if self.contenders else [self.service.addresses[self.leader - 1]]
        job = [self.job, self.beats.path, len(self.contenders), BEAT_MS, cleanup_ms]
        self.contenders.append(Contender(
            [*self.service.command, ",".join(addresses), f"/{self.beats.path.name}", "--", *map(str, job)], self.log))

    def check_ready(self) -> None:
        if len(self.beats.tenures()) != 1 or any(one.wrapper.poll() is not None for one in self.contenders):
            raise InvalidRun(f"{self.service.title}: a holder or waiter failed before the fault\n"
                             f"{self.log.read_text()}")

    def finish_job(self) -> None:
        for waiter in self.contenders[2:]:
            waiter.kill()
        os.kill(self.beats.tenures()[0].number, signal.SIGTERM)


class Case(NamedTuple):
    title: str
    fault: Callable[[Trial], object]
    from_last_beat: bool = False
    waiters: int = 1
    cleanup_ms: int = 0


CASES = [
    Case("clean exit", Trial.finish_job, from_last_beat=True),
    Case("clean exit, two dead waiters behind the first", Trial.finish_job, from_last_beat=True, waiters=3),
    Case("holder cut off", lambda trial: trial.holder.cut_off()),
    Case("SIGKILL of wrapper and job", lambda trial: trial.holder.kill()),
    Case("SIGKILL of the wrapper", lambda trial: trial.holder.wrapper.kill()),
    Case("SIGSTOP of the wrapper", lambda trial: trial.holder.wrapper.send_signal(signal.SIGSTOP)),
    Case("SIGTERM of the wrapper, 2 s of clean-up", lambda trial: trial.holder.wrapper.terminate(), cleanup_ms=2000),
    # This case is the last, because the replica stays down.
    Case("the holder's only replica killed", lambda trial: trial.service.servers.kill(trial.leader)),
]


def spread(trials: list[Trial], seconds: float) -> Iterator[Trial]:
    """Yields the trials in random order, each at a random moment of its share of the time."""
    start = time.monotonic()
    for place, trial in enumerate(random.sample(trials, len(trials))):
        time.sleep(max(0.0, start + (place + random.random()) * seconds / len(trials) - time.monotonic()))
        yield trial


def summarize(case: Case, trials: list[Trial]) -> tuple[str, str]:
    """Returns the table cells for the time to take over and for the overlap."""
    recently = time.monotonic() - PAUSE_S
    takeovers, shared, kept, unfinished = [], [], 0, False
    for trial in trials:
        holder, *successors = tenures = trial.beats.tenures()
        works = holder.beats[-1] > recently
        shared.append(sum(overlap.seconds for overlap in overlaps(tenures)))
        if successors:
            takeovers.append(successors[0].beats[0] - (holder.beats[-1] if case.from_last_beat else trial.fault_at))
            unfinished |= works
        else:
            kept += works
    parts = [f"{statistics.median(takeovers):.3f} / {max(takeovers):.3f}"] if takeovers else []
    for outcome, count in (("holder continues", kept), ("no job runs", len(trials) - len(takeovers) - kept)):
        if count:
            parts.append(f"{outcome} in {count} of {len(trials)}")
    overlap = f"{statistics.median(shared):.2f} / {max(shared):.2f}" if any(shared) else "0"
    return "; ".join(parts), overlap + ", not ended" * unfinished


def measure(case: Case, services: list[Service], job: pathlib.Path, ttl_s: int, count: int) -> list[str]:
    note(case.title)
    run("nft", "flush ruleset; table ip faults { chain out { type filter hook output priority 0; }; }")
    sides = [[Trial(service, job) for _ in range(count)] for service in services]
    trials = list(itertools.chain(*sides))
    for trial in spread(trials, ttl_s):
        trial.join(case.cleanup_ms)
    for trial in trials:
        wait_for(trial.beats.tenures, ttl_s + 30, lambda: f"a job under {trial.service.title}\n{trial.log.read_text()}")
    for _ in range(case.waiters):
        for trial in trials:
            trial.join()
        time.sleep(QUEUE_S)
    for trial in trials:
        trial.check_ready()
    # The death of a replica affects all trials at once. Their phases differ because their holders' starts do.
    for trial in spread(trials, 0 if case is CASES[-1] else ttl_s):
        trial.fault_at = time.monotonic()
        case.fault(trial)
    time.sleep(ttl_s + WATCH_S)
    cells = [summarize(case, side) for side in sides]
    for trial in trials:
        for contender in reversed(trial.contenders):
            contender.kill()
    return [case.title, *itertools.chain(*zip(*cells))]


def etcd_leader(etcd: Ensemble) -> int:
    for number in etcd.replicas:
        status = ask(etcd.hosts(number), "maintenance/status", {})
        if status.get("leader") == status["header"]["member_id"]:
            return int(number)
    raise InvalidRun("etcd has no leader")


def compare(ttl_s: int, count: int) -> None:
    server = etcd_program()
    etcdctl = str(unpack("etcdctl", PEER_SUITE, ["etcd-client"], "etcd-client_*") / "usr/bin/etcdctl")
    version = subprocess.check_output([etcdctl, "version"], text=True).split()[2]
    isolate()
    run("ip", "link", "set", "lo", "up")
    # The beats stay in memory, so that they do not delay the servers' syncs.
    with tempfile.TemporaryDirectory(dir="/dev/shm") as scratch, Cell() as cell, EtcdEnsemble(server) as etcd:
        job = build_job(pathlib.Path(scratch))
        cell.begin()
        etcd.begin()
        services = [Service("Conclave", cell, [str(cell.binary), "lock", "--ttl", f"{ttl_s}s", "--servers"],
                            cell.chubby_hosts().split(","), cell.wait_serving),
                    Service(f"etcd {version}", etcd, [etcdctl, "lock", "--ttl", str(ttl_s), "--endpoints"],
                            etcd.hosts().split(","), lambda: etcd_leader(etcd))]
        rows = [measure(case, services, job, ttl_s, count) for case in CASES]
    print_table(f"Seconds, median / maximum of {count} trials, with a TTL of {ttl_s} s",
                ["event", *(f"{what}, {one.title}" for what in ("takeover", "overlap") for one in services)], rows)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench locks", description=__doc__)
    parser.add_argument("--ttl", type=int, default=3, metavar="SECONDS", help="lease of both systems (%(default)s)")
    parser.add_argument("--trials", type=int, default=9, metavar="N", help="for each event and system (%(default)s)")
    arguments = parser.parse_args()
    if arguments.ttl < 2 or arguments.trials < 1:
        parser.error("--ttl must be at least 2, which is etcd's minimum, and --trials at least 1")
    try:
        compare(arguments.ttl, arguments.trials)
    except (EnsembleError, InvalidRun, Unavailable) as error:
        print(f"bench locks: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
