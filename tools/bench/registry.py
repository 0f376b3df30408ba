#!/usr/bin/python3
"""Agents of the registry beside as many of Serf, on this machine, one system after the other.

    registry.py [--members 100] [--conclave PROGRAM] [--serf PROGRAM] [--systems conclave,serf] [--seconds 60]

Shows for each system:
    idle      CPU, memory and datagrams of a member, while nothing happens
    killed    how long until the first, and the last, of the others holds a killed member for dead
    starved   while every tenth member gets a tenth of the CPU time that it needs: who lives and is held for dead

Datagrams are those of the whole network namespace: `unshare -n sh -c 'ip link set lo up && registry.py'` counts no
others. `./dev setup bench` provides Serf.
"""
import argparse
import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request

import harness  # noqa: F401 (it puts the unpacked serf on the PATH)

HOST = "127.0.0.1"
KILLED = 3
STARVED_PART = 0.1  # of the members, and of the time that each needs
PERIOD_S = 5.0      # in which a starved one gets its part, all at once
TICKS = os.sysconf("SC_CLK_TCK")

Verdicts = dict[tuple[str, str], float]  # (who, about whom): when it was first held for dead


def free_ports(count: int) -> list[int]:
    """For UDP and TCP both."""
    held: list[socket.socket] = []
    ports: list[int] = []
    while len(ports) < count:
        stream, datagrams = socket.socket(), socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        held += [stream, datagrams]
        stream.bind((HOST, 0))
        with contextlib.suppress(OSError):
            datagrams.bind((HOST, stream.getsockname()[1]))
            ports.append(stream.getsockname()[1])
    for one in held:
        one.close()
    return ports


class Member:
    def __init__(self, name: str, command: list[str], log: pathlib.Path) -> None:
        self.name = name
        self.log = log
        with log.open("w") as file:
            self.process = subprocess.Popen(command, stdout=file, stderr=subprocess.STDOUT)

    def cpu_s(self) -> float:
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / TICKS

    def run_ns(self) -> int:
        """Of all threads."""
        tasks = pathlib.Path(f"/proc/{self.process.pid}/task").iterdir()
        return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks)

    def memory_kib(self) -> int:
        text = pathlib.Path(f"/proc/{self.process.pid}/smaps_rollup").read_text()
        found = re.search(r"^Pss: +(\d+) kB", text, re.M)
        return int(found[1]) if found else 0


class Group:
    """Members of one system, each knowing of the first."""

    def __init__(self, program: str, count: int, directory: pathlib.Path) -> None:
        self.program = program
        self.ports = free_ports(2 * count)
        self.members: list[Member] = []
        for i in range(count):
            name = f"m{i}"
            self.members.append(Member(name, self.command(i, name), directory / f"{name}.log"))
            time.sleep(0.05)

    def command(self, i: int, name: str) -> list[str]:
        raise NotImplementedError

    def complete(self) -> bool:
        """Whether every member knows all."""
        raise NotImplementedError

    def look(self) -> None:
        """To be called often: notes when verdicts came, where the system does not tell."""

    def verdicts(self) -> Verdicts:
        raise NotImplementedError

    def wait(self, seconds: float) -> None:
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            self.look()
            time.sleep(0.1)

    def close(self) -> None:
        for member in self.members:
            member.process.kill()
        for member in self.members:
            member.process.wait()


class Conclave(Group):
    def command(self, i: int, name: str) -> list[str]:
        return [self.program, "agent", "--name", name, "--listen", f"{HOST}:{self.ports[2 * i]}",
                "--http", f"{HOST}:{self.ports[2 * i + 1]}", "--join", f"{HOST}:{self.ports[0]}"]

    def ask(self, i: int, what: str) -> list[dict[str, str | int]]:
        with urllib.request.urlopen(f"http://{HOST}:{self.ports[2 * i + 1]}/v1/{what}", timeout=10) as answer:
            rows = json.load(answer)[what]
            assert isinstance(rows, list)
            return rows

    def complete(self) -> bool:
        return all(len(self.ask(i, "members")) == len(self.members) for i in range(len(self.members)))

    def verdicts(self) -> Verdicts:
        out: Verdicts = {}
        for i, member in enumerate(self.members):
            if member.process.poll() is not None:
                continue
            for event in self.ask(i, "events"):
                if event["what"] == "dead":
                    out.setdefault((member.name, str(event["member"])), time.monotonic() - int(event["age_ms"]) / 1000)
        return out


class Serf(Group):
    FAILED = re.compile(r"EventMemberFailed: (\w+)")

    def __init__(self, program: str, count: int, directory: pathlib.Path) -> None:
        self.seen: Verdicts = {}
        self.read_to: dict[str, int] = {}
        super().__init__(program, count, directory)

    def command(self, i: int, name: str) -> list[str]:
        return [self.program, "agent", f"-node={name}", f"-bind={HOST}:{self.ports[2 * i]}",
                f"-rpc-addr={HOST}:{self.ports[2 * i + 1]}", *([f"-join={HOST}:{self.ports[0]}"] if i else [])]

    def complete(self) -> bool:
        def joined(member: Member) -> int:
            return len(set(re.findall(r"EventMemberJoin: (\w+)", member.log.read_text())))

        return all(joined(member) == len(self.members) for member in self.members)

    def look(self) -> None:
        for member in self.members:
            with member.log.open() as file:
                file.seek(self.read_to.get(member.name, 0))
                for name in self.FAILED.findall(file.read()):
                    self.seen.setdefault((member.name, name), time.monotonic())
                self.read_to[member.name] = file.tell()

    def verdicts(self) -> Verdicts:
        self.look()
        return dict(self.seen)


def progress(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def datagrams() -> int:
    lines = pathlib.Path("/proc/net/snmp").read_text().splitlines()
    names, values = [line.split() for line in lines if line.startswith("Udp:")]
    return int(values[names.index("OutDatagrams")])


def idle(group: Group, seconds: float) -> dict[str, float]:
    """Also what a member needs when it gets all that it wants."""
    cpu, sent, began = [member.cpu_s() for member in group.members], datagrams(), time.monotonic()
    time.sleep(seconds)
    took = time.monotonic() - began
    count = len(group.members)
    used = sum(member.cpu_s() for member in group.members) - sum(cpu)
    return {"cpu_ms_per_s": used / took / count * 1000,
            "memory_kib": sorted(member.memory_kib() for member in group.members)[count // 2],
            "datagrams_per_s": (datagrams() - sent) / took / count}


def killed(group: Group) -> dict[str, float]:
    first, last = [], []
    for victim in group.members[1:1 + KILLED]:
        victim.process.kill()
        victim.process.wait()
        began = time.monotonic()
        alive = sum(member.process.poll() is None for member in group.members)
        times: list[float] = []
        while len(times) < alive and time.monotonic() < began + 120:
            group.wait(1)
            times = sorted(at - began for (_, about), at in group.verdicts().items() if about == victim.name)
        first.append(times[0] if times else float("inf"))
        last.append(times[-1] if len(times) == alive else float("inf"))
    return {"first_s": sorted(first)[KILLED // 2], "last_s": sorted(last)[KILLED // 2]}


def starve(group: Group, needs_ms_per_s: float, seconds: float) -> dict[str, float]:
    alive = [member for member in group.members if member.process.poll() is None]
    starved = alive[1:1 + int(len(group.members) * STARVED_PART)]
    part_ns = int(needs_ms_per_s * 1e6 * PERIOD_S * STARVED_PART)
    before = set(group.verdicts())
    until = time.monotonic() + seconds
    try:
        while time.monotonic() < until:
            period_ends = time.monotonic() + PERIOD_S
            limits = {member.name: member.run_ns() + part_ns for member in starved}
            running = list(starved)
            for member in running:
                member.process.send_signal(signal.SIGCONT)
            while time.monotonic() < period_ends:
                for member in [one for one in running if one.run_ns() > limits[one.name]]:
                    member.process.send_signal(signal.SIGSTOP)
                    running.remove(member)
                group.look()
                time.sleep(0.002 if running else 0.1)
    finally:
        for member in starved:
            member.process.send_signal(signal.SIGCONT)
    group.wait(20)
    names = {member.name for member in starved}
    false = {pair for pair in set(group.verdicts()) - before if pair[1] in {member.name for member in alive}}
    return {"verdicts": len(false), "about_starved": sum(about in names for _, about in false),
            "about_healthy": sum(about not in names for _, about in false),
            "healthy_accused": len({about for _, about in false if about not in names})}


def measure(kind: type[Group], program: str, args: argparse.Namespace) -> dict[str, dict[str, float]]:
    with tempfile.TemporaryDirectory(prefix="registry-bench-") as directory:
        group = kind(program, args.members, pathlib.Path(directory))
        try:
            began = time.monotonic()
            progress(f"{program}: {args.members} members meet")
            while not group.complete():
                if time.monotonic() > began + 120:
                    sys.exit(f"{program}: the members have not met")
                group.wait(1)
            group.wait(10)
            progress(f"{program}: idle")
            at_rest = idle(group, args.seconds / 2)
            progress(f"{program}: {KILLED} are killed")
            noticed = killed(group)
            progress(f"{program}: some are starved")
            return {"idle": at_rest, "killed": noticed,
                    "starved": starve(group, at_rest["cpu_ms_per_s"], args.seconds)}
        finally:
            group.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--members", type=int, default=100)
    parser.add_argument("--seconds", type=float, default=60)
    parser.add_argument("--conclave", default="build/release/conclave")
    parser.add_argument("--serf", default="serf")
    parser.add_argument("--systems", default="conclave,serf")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # the members end, too
    kinds: dict[str, tuple[type[Group], str]] = {"conclave": (Conclave, args.conclave), "serf": (Serf, args.serf)}
    for name in args.systems.split(","):
        figures = measure(*kinds[name], args)
        for measured, values in figures.items():
            shown = "  ".join(f"{key} {value:.1f}" for key, value in values.items())
            print(f"{name:<9} {measured:<8} {shown}", flush=True)


if __name__ == "__main__":
    main()
