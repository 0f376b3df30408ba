#!/usr/bin/python3
"""Process groups of three members, each on a host of its own: how fast messages go, and how soon the next membership is
known.

    ./dev bench groups [--rounds 3] [--seconds 3] [--systems corosync] [--markdown FILE]

    all send      each member sends as much as the system takes: messages a second, and CPU of all processes for each
    one alone     one member sends, and waits for each message to come back to it
    killed        until both others know that a process is gone, after `kill -9`; each of the three in turn
    host cut off  the same when the cable of a host is pulled
    host stopped  the same after SIGSTOP of all processes of a host
    100 MiB       a member joins and gets that state, while the others send: for how long they hear nothing. The member
                  that gives it is busy with its save() meanwhile

Every member checks what it hears, and the order is compared over all members. The systems take turns. Hosts are
namespaces of this machine (hosts.py), so only root can run it.
"""
import argparse
import contextlib
import json
import os
import pathlib
import queue
import resource
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from harness.cell import ROOT
from harness.hosts import Host, connect, cpu_s

BUILD = ROOT / "build" / "release"
MEMBERS = 3
DEADLINE_S = 60.0
STATE_MIB = 100

Figures = dict[str, float]


class WrongRun(Exception):
    """The system does not start, or did not do what it promises."""


class Member:
    """A load process, which prints a line of JSON for each membership and for each run (src/measure/groups/load.h)."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process
        self.runs: queue.Queue[dict[str, str | float]] = queue.Queue()
        self.views: list[tuple[int, int]] = []  # members, and when
        self.saves_ms: list[float] = []         # how long it took to save the state for a newcomer
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        assert self.process.stdout
        for line in self.process.stdout:
            told = json.loads(line)
            if "members" in told:
                self.views.append((told["members"], told["at_ns"]))
            elif "save_ms" in told:
                self.saves_ms.append(told["save_ms"])
            else:
                self.runs.put(told)

    def tell(self, command: str) -> None:
        assert self.process.stdin
        self.process.stdin.write(f"{command}\n")
        self.process.stdin.flush()

    def send(self, senders: int, window: int, size: int, seconds: float) -> None:
        self.tell(f"{senders} {window} {size} {seconds}")

    def run(self, seconds: float) -> dict[str, str | float]:
        try:
            return self.runs.get(timeout=seconds + DEADLINE_S)
        except queue.Empty:
            raise WrongRun(f"a member has not heard the end of a run; exit code {self.process.poll()}") from None

    def when(self, members: int, since_ns: int) -> int:
        """It has heard of so many members."""
        until = time.monotonic() + DEADLINE_S
        while time.monotonic() < until:
            for count, at_ns in list(self.views):
                if count == members and at_ns >= since_ns:
                    return at_ns
            time.sleep(0.002)
        raise WrongRun(f"{members} members have not met within {DEADLINE_S:g} s; exit code {self.process.poll()}")


class Group:
    """Of one system. Every process belongs to a place: the host of that number."""

    title = ""
    hosts_needed = MEMBERS

    def __init__(self, hosts: list[Host], directory: pathlib.Path) -> None:
        self.hosts = hosts
        self.directory = directory
        self.names = 0
        self.start()
        self.members = [self.join(place) for place in range(MEMBERS)]
        self.settle(0)

    def settle(self, since_ns: int) -> None:
        for member in self.members:
            member.when(MEMBERS, since_ns)

    def join(self, place: int) -> Member:
        self.names += 1
        command = self.load(place, self.names)
        return Member(self.hosts[place].start(*command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))

    def start(self) -> None:
        """What the load processes need."""

    def load(self, place: int, name: int) -> list[str]:
        """The command of a load process."""
        raise NotImplementedError

    def of_host(self, place: int) -> list[subprocess.Popen[str]]:
        return [self.members[place].process]

    def pids(self) -> list[int]:
        """All that work for the group."""
        return [process.pid for place in range(MEMBERS) for process in self.of_host(place)]


class Conclave(Group):
    """The cell has a host of its own: it is not what fails here."""

    title = "Conclave, safe"
    hosts_needed = MEMBERS + 1

    def start(self) -> None:
        host = self.hosts[MEMBERS]
        members = "".join(f'[[cell.members]]\nid = {i}\npeer = "{host.address}:{5100 + i}"\n'
                          f'client = "{host.address}:{5200 + i}"\nchubby = "{host.address}:{5300 + i}"\n'
                          for i in range(1, 4))
        self.servers = ",".join(f"{host.address}:{5300 + i}" for i in range(1, 4))
        self.replicas = []
        for i in range(1, 4):
            settings = self.directory / f"replica{i}.toml"
            settings.write_text(f'[cell]\nname = "bench"\n{members}[replica]\nid = {i}\n'
                                f'data_directory = "{self.directory}/replica{i}"\n')
            with (self.directory / f"replica{i}.log").open("w") as log:
                command = [str(BUILD / "conclave"), "server", "--config", str(settings)]
                self.replicas.append(host.start(*command, stdout=log, stderr=log))

    def load(self, place: int, name: int) -> list[str]:
        return [str(BUILD / "conclave_group_load"), str(name), self.servers, f"{self.hosts[place].address}:7400"]

    def pids(self) -> list[int]:
        return super().pids() + [process.pid for process in self.replicas]


class Corosync(Group):
    title = "Corosync, agreed"

    def start(self) -> None:
        nodes = "".join(f"  node {{\n    ring0_addr: {host.address}\n    nodeid: {i}\n    name: m{i}\n  }}\n"
                        for i, host in enumerate(self.hosts, 1))
        settings = self.directory / "corosync.conf"
        settings.write_text(
            "totem {\n  version: 2\n  cluster_name: bench\n"
            "  transport: knet\n  crypto_cipher: none\n  crypto_hash: none\n}\n"
            "system {\n  sched_rr: no\n  move_to_root_cgroup: no\n}\n"
            "logging {\n  to_stderr: yes\n  to_syslog: no\n  to_logfile: no\n}\n"
            f"nodelist {{\n{nodes}}}\n")
        self.daemons = []
        for place, host in enumerate(self.hosts):
            host.run("mkdir -p /var/lib/corosync")
            with (self.directory / f"corosync{place}.log").open("w") as log:
                self.daemons.append(host.start("corosync", "-f", "-c", str(settings), stdout=log, stderr=log))

    def load(self, place: int, name: int) -> list[str]:
        return [str(BUILD / "conclave_corosync_load"), str(name)]

    def of_host(self, place: int) -> list[subprocess.Popen[str]]:
        return [self.daemons[place], *super().of_host(place)]


SYSTEMS: dict[str, type[Group]] = {"conclave": Conclave, "corosync": Corosync}


def reports(group: Group, seconds: float) -> dict[str, list[float]]:
    """What each member tells of the run under way."""
    told = [member.run(seconds) for member in group.members]
    if len({(one["digest"], one["messages"]) for one in told}) != 1:
        raise WrongRun(f"{group.title}: the members differ on the order: {told}")
    return {key: [float(one[key]) for one in told] for key in told[0] if key != "digest"}


def run(group: Group, senders: list[int], window: int, size: int, seconds: float) -> dict[str, list[float]]:
    """What each member tells of it."""
    for place in senders:
        group.members[place].send(len(senders), window, size, seconds)
    return reports(group, seconds)


def all_send(size: int) -> Callable[[Group, float], Figures]:
    def measure(group: Group, seconds: float) -> Figures:
        before = sum(map(cpu_s, group.pids()))
        told = run(group, list(range(MEMBERS)), 0, size, seconds)
        used = sum(map(cpu_s, group.pids())) - before
        rates = [count / took for count, took in zip(told["steady"], told["steady_s"])]
        return {f"{size} bytes, all send; messages/s": statistics.median(rates),
                f"{size} bytes, all send; µs of CPU for each": used / told["messages"][0] * 1e6}
    return measure


def one_alone(group: Group, seconds: float) -> Figures:
    told = run(group, [1], 1, 100, seconds)
    return {"one alone; median, ms": told["p50_us"][1] / 1000, "one alone; 99 %, ms": told["p99_us"][1] / 1000}


def until_known(group: Group, place: int, strike: Callable[[], None]) -> float:
    """Milliseconds until all others know that the member is gone."""
    began = time.monotonic_ns()
    strike()
    others = [member for other, member in enumerate(group.members) if other != place]
    return max(member.when(MEMBERS - 1, began) - began for member in others) / 1e6


def killed(group: Group, _seconds: float) -> Figures:
    times = []
    for place in range(MEMBERS):
        times.append(until_known(group, place, group.members[place].process.kill))
        again = time.monotonic_ns()
        group.members[place] = group.join(place)
        group.settle(again)
    return {"process killed; next view, ms": statistics.median(times),
            "process killed; the slowest of three, ms": max(times)}


def host_cut_off(group: Group, _seconds: float) -> Figures:
    took = until_known(group, 1, lambda: group.hosts[0].run("ip link set port2 down"))
    again = time.monotonic_ns()
    group.hosts[0].run("ip link set port2 up")
    group.settle(again)
    return {"host cut off; next view, ms": took}


def host_stopped(group: Group, _seconds: float) -> Figures:
    def strike() -> None:
        for process in group.of_host(2):
            process.send_signal(signal.SIGSTOP)

    took = until_known(group, 2, strike)
    again = time.monotonic_ns()
    for process in group.of_host(2):
        process.send_signal(signal.SIGCONT)
    group.settle(again)
    return {"host stopped; next view, ms": took}


def newcomer(group: Group, seconds: float) -> Figures:
    """Only of systems that hand on a state."""
    if not isinstance(group, Conclave):
        return {}
    until_known(group, 2, group.members[2].process.kill)
    for member in group.members[:2]:
        member.tell(f"state {STATE_MIB}")
    senders = group.members[:2]
    saved = [len(member.saves_ms) for member in senders]
    for member in senders:
        member.send(len(senders), 1, 100, seconds + 1)
    time.sleep(0.5)
    began = time.monotonic_ns()
    group.members[2] = group.join(2)
    took = group.members[2].when(MEMBERS, began) - began
    told = reports(group, seconds)
    for member in group.members:
        member.tell("state 0")
    giver = 0 if len(senders[0].saves_ms) > saved[0] else 1
    what = f"{STATE_MIB} MiB to a newcomer"
    return {f"{what}; until it takes part, ms": took / 1e6,
            f"{what}; save() by the member that gives it, ms": senders[giver].saves_ms[-1],
            f"{what}; the longest silence there, ms": told["silence_ms"][giver],
            f"{what}; the longest silence at the other member, ms": told["silence_ms"][1 - giver]}


MEASURES: dict[str, Callable[[Group, float], Figures]] = {
    "send100": all_send(100), "send1024": all_send(1024), "alone": one_alone,
    "killed": killed, "cut": host_cut_off, "stopped": host_stopped, "newcomer": newcomer}


@contextlib.contextmanager
def groups(names: list[str]) -> Iterator[list[Group]]:
    """Each system has hosts of its own. All are gone afterwards."""
    with tempfile.TemporaryDirectory(prefix="groups-bench-") as directory, contextlib.ExitStack() as stack:
        made = []
        for name in names:
            hosts = []
            for number in range(1, SYSTEMS[name].hosts_needed + 1):
                hosts.append(Host(number))
                stack.callback(hosts[-1].close)
            connect(hosts)
            own = pathlib.Path(directory) / name
            own.mkdir()
            made.append(SYSTEMS[name](hosts, own))
        yield made


def table(results: dict[str, dict[str, list[float]]]) -> str:
    """Medians and ranges of all rounds, in Markdown."""
    def cell(values: list[float]) -> str:
        if not values:
            return "-"
        digits = 0 if min(values) >= 100 else 2
        shown = [f"{value:,.{digits}f}" for value in (statistics.median(values), min(values), max(values))]
        return f"{shown[0]} [{shown[1]}-{shown[2]}]"

    titles = list(results)
    lines = ["| | " + " | ".join(titles) + " |", "| --- |" + " ---: |" * len(titles)]
    for what in dict.fromkeys(what for figures in results.values() for what in figures):
        lines.append(f"| {what} | " + " | ".join(cell(results[title].get(what, [])) for title in titles) + " |")
    return "\n".join(lines) + "\n"


def busy_s() -> float:
    """CPU time of this machine, that of nobody left out."""
    user, nice, system, _idle, _iowait, irq, softirq, steal = map(
        int, pathlib.Path("/proc/stat").read_text().splitlines()[0].split()[1:9])
    return (user + nice + system + irq + softirq + steal) / os.sysconf("SC_CLK_TCK")


def own_s() -> float:
    """CPU time of this process and of its children that have ended."""
    used = [resource.getrusage(who) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN)]
    return sum(one.ru_utime + one.ru_stime for one in used)


def names(text: str, known: dict[str, Any]) -> list[str]:
    """For options: some of the known ones."""
    chosen = text.split(",")
    for name in chosen:
        if name not in known:
            raise argparse.ArgumentTypeError(f"{name!r} is none of {', '.join(known)}")
    return chosen


def measure_all(settings: argparse.Namespace) -> dict[str, dict[str, list[float]]]:
    """By system and figure, a value for each round."""
    results: dict[str, dict[str, list[float]]] = {}
    with groups(settings.systems) as made:
        for number in range(settings.rounds):
            for name in settings.measures:
                for group in made:
                    figures = MEASURES[name](group, settings.seconds)
                    shown = "; ".join(f"{what} {value:.2f}" for what, value in figures.items())
                    print(f"round {number + 1}, {group.title}: {shown}", file=sys.stderr, flush=True)
                    for what, value in figures.items():
                        results.setdefault(group.title, {}).setdefault(what, []).append(value)
    return results


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench groups", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3, help="of one run (%(default)s)")
    parser.add_argument("--systems", type=lambda text: names(text, SYSTEMS), default=list(SYSTEMS),
                        help=f"some of {','.join(SYSTEMS)}")
    parser.add_argument("--measures", type=lambda text: names(text, MEASURES), default=list(MEASURES),
                        help=f"some of {','.join(MEASURES)}")
    parser.add_argument("--markdown", type=pathlib.Path, metavar="FILE", help="write the table to this file, too")
    settings = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("only root can make hosts")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends all as Ctrl-C does
    began, busy, own = time.monotonic(), busy_s(), own_s()
    try:
        results = measure_all(settings)
    except WrongRun as error:
        print(f"./dev bench groups: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    others = (busy_s() - busy - (own_s() - own)) / (time.monotonic() - began)
    print(f"Others used {max(0.0, others):.1f} of {os.cpu_count()} cores.", file=sys.stderr)
    print(table(results), end="")
    if settings.markdown:
        settings.markdown.write_text(table(results))
    return 0


if __name__ == "__main__":
    sys.exit(main())
