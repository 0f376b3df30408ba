"""What is done to a cell. Each fault is a function that returns when it is over."""
import contextlib
import itertools
import json
import pathlib
import random
import signal
import threading
import time
from collections.abc import Callable, Iterator

from cluster import CLIENT_PORT, CLIENTS, LEASE_MS, PEER_PORT, SERVERS, Cluster, Service
from harness.links import Link
from harness.network import address, between, run

Pairs = list[tuple[int, int]]

SLOW_LINK = "slow-link"  # This fault needs a LinkNetwork.
LINK_FAULTS = {"mbit_per_s": [0.1, 0.5, 2, 20], "round_trip_ms": [20, 100, 400, 1500], "loss_percent": [1, 5, 20],
               "packet_bytes_max": [200, 576, 1400]}


class Stuck(Exception):
    """The faults are over, and the cell does not do what it should."""


class Nemesis:
    """One source of faults; several work at once. `over` ends the present fault early."""

    def __init__(self, cluster: Cluster, rng: random.Random, over: threading.Event, changing: threading.Lock) -> None:
        self.cluster = cluster
        self.rng = rng
        self.over = over
        self.changing = changing  # held while members change: the cell takes one change at a time

    def work(self, kinds: list[str]) -> None:
        """All kinds in a random order, again and again, with rests between them."""
        while kinds and not self.over.is_set():
            for kind in self.rng.sample(kinds, len(kinds)):
                if self.over.wait(self.rng.uniform(0.5, 3)):
                    return
                FAULTS[kind](self)

    def note(self, kind: str, details: str) -> None:
        self.cluster.history.note("fault", kind, details)

    def last(self) -> None:
        """Around an election time-out, around a lease, or beyond a session's time-out."""
        self.over.wait(self.rng.uniform(*self.rng.choice([(0.05, 0.6), (0.6, 3), (0.6, 3), (3, 7)])))

    def machines(self) -> list[int]:
        """Those of the replicas in a random order; every other time the master is the first."""
        machines = sorted(self.cluster.replicas)
        self.rng.shuffle(machines)
        if self.rng.random() < 0.5:
            master = self.cluster.master()
            machines.sort(key=lambda machine: machine != master)
        return machines

    def victims(self) -> list[Service]:
        machines = self.machines()
        count = self.rng.choice([1, 1, 1, len(machines) // 2, len(machines) // 2 + 1, len(machines)])
        return [service for machine in machines[:count] if (service := self.cluster.replicas.get(machine))]

    # ---- the network

    def partition(self) -> None:
        shape = self.rng.choice(sorted(SHAPES))
        machines = self.machines()
        with self.cluster.network.dropping(SHAPES[shape](machines, self.rng)):
            self.note("partition", f"{shape} of {machines}")
            self.last()

    def loss(self) -> None:
        everything = [*SERVERS, *CLIENTS]
        some = self.rng.choice([self.machines()[:1], [self.rng.choice(CLIENTS)], everything])
        percent = self.rng.choice([2, 10, 25, 50])
        with self.cluster.network.dropping(between(some, everything), percent):
            self.note("loss", f"{percent} % at {some}")
            self.last()

    def slow_link(self) -> None:
        machines = self.rng.choice([self.machines()[:1]] * 2 + [[self.rng.choice(CLIENTS)], list(SERVERS)])
        link = bad_link(self.rng)
        with self.cluster.network.impaired(machines, link):
            self.note(SLOW_LINK, f"{link} at {machines}")
            self.over.wait(self.rng.uniform(1, 10))

    def reset(self) -> None:
        machine = self.machines()[0]
        self.note("reset", f"all connections of {machine}")
        for _ in range(self.rng.randint(1, 4)):
            run(*self.cluster.network.on(machine), "ss", "--kill", "--tcp", "state", "established")
            self.over.wait(self.rng.uniform(0, 0.3))

    # ---- processes

    def pause(self) -> None:
        services = self.victims()
        with self.cluster.paused(services):
            self.note("pause", " ".join(service.name for service in services))
            self.last()

    def kill(self) -> None:
        services = self.victims()
        how = self.rng.choice([signal.SIGKILL] * 3 + [signal.SIGTERM])
        self.note("kill", " ".join([how.name, *(service.name for service in services)]))
        with self.cluster.down(services, how):
            self.last()

    def laggard(self) -> None:
        with self.master_fails_ahead():
            pass

    @contextlib.contextmanager
    def master_fails_ahead(self) -> Iterator[list[int]]:
        """Some followers miss what the master acknowledges, and stand for election when it fails. Yields the other
        followers at that moment."""
        master = self.cluster.master()
        others = [machine for machine in self.machines() if machine != master]
        if master is None or (service := self.cluster.replicas.get(master)) is None:
            yield []
            return
        behind = others[:max(1, len(others) // 2)]
        with self.cluster.network.dropping(between([master], behind)):
            self.note("laggard", f"{behind} behind {master}")
            self.over.wait(self.rng.uniform(0.2, 1.5))
            with self.cluster.down([service]) if self.rng.random() < 0.5 else self.cluster.paused([service]):
                yield others[len(behind):]
                self.over.wait(self.rng.uniform(0.5, 3))

    def gateway(self) -> None:
        """Its clients cannot give up what they have cached or locked, so writes of all others wait for their leases."""
        machine = self.rng.choice(CLIENTS)
        service = self.cluster.gateways[machine]
        how = self.rng.choice(["paused", "killed", "cut off"])
        with (self.cluster.paused([service]) if how == "paused" else
              self.cluster.down([service]) if how == "killed" else
              self.cluster.network.dropping(between([machine], SERVERS))):
            self.note("gateway", f"{machine} {how}")
            self.over.wait(self.rng.uniform(0.3, 2 * LEASE_MS / 1000))

    def clock(self) -> None:
        """The clock stays wrong until it jumps again."""
        for machine in self.machines()[:self.rng.randint(1, 3)]:
            offset_s = self.rng.choice([-1, 1]) * self.rng.choice([0, 2, 60, 3600, 86400 * 400])
            self.note("clock", f"{offset_s:+d} s at {machine}")
            self.cluster.set_clock(machine, offset_s)

    # ---- disks and members

    def hung_disk(self) -> None:
        machines = [service.machine for service in self.victims()]
        self.note("hung-disk", " ".join(map(str, machines)))
        with contextlib.ExitStack() as stack:
            for machine in machines:
                hang = self.cluster.disk(machine) / "hang"
                hang.touch()
                stack.callback(hang.unlink, missing_ok=True)
            self.over.wait(self.rng.uniform(0.5, 8))

    def full_disk(self) -> None:
        machine = self.machines()[0]
        if (self.cluster.disk(machine) / "filler").exists():
            return
        self.note("full-disk", str(machine))
        with self.cluster.disk_full(machine):
            for _ in range(self.rng.randint(10, 40)):  # what the replica frees is taken too
                if self.over.wait(0.2):
                    break
                self.cluster.fill(machine)

    def lost_disk(self) -> None:
        """As docs/operate/membership.md says: the replica starts empty, is removed, and is added again."""
        if not self.changing.acquire(blocking=False):
            return
        try:
            members = dict(self.cluster.members)
            with contextlib.ExitStack() as stack:
                # Every other time at the worst moment: then only the failed master has the last writes.
                in_step = stack.enter_context(self.master_fails_ahead()) if self.rng.random() < 0.5 else []
                machine = (in_step or self.machines())[0]
                self.note("lost-disk", str(machine))
                self.cluster.remove_replica(machine)
                self.cluster.add_replica(machine, members)
            self.last()
            self.change({at: number for at, number in members.items() if at != machine}, "remove",
                        str(members[machine]))
            self.change(members, "add", member(machine, members[machine]))
        finally:
            self.changing.release()

    def members(self) -> None:
        """Replaces a member; or, in two steps, grows a cell of three or four or shrinks one of five."""
        if not self.changing.acquire(blocking=False):
            return
        try:
            members = dict(self.cluster.members)
            old = self.machines()[0]
            new = self.rng.choice([machine for machine in SERVERS if machine not in members])
            number = next(self.cluster.numbers)
            how = self.rng.choice(["replace", "replace", *["add"] * (len(members) < 5),
                                   *["remove"] * (len(members) > 3)])
            self.note("members", {"replace": f"{new} replaces {old}", "add": f"{new} joins",
                                  "remove": f"{old} leaves"}[how])
            arguments = [] if how == "add" else [str(members[old])]
            if how != "remove":
                members[new] = number
                self.cluster.add_replica(new, members)
                arguments.append(member(new, number))
            if how != "add":
                del members[old]
            self.change(members, how, *arguments)
            if how != "add":
                self.last()  # the former member is still there, and clients still reach it
                self.cluster.remove_replica(old)
        finally:
            self.changing.release()

    def change(self, wanted: dict[int, int], *arguments: str) -> None:
        """Repeats `conclave member` until these are the voters of the cell. Other faults go on meanwhile."""
        calm_since = None
        while True:
            done = self.cluster.command("member", *arguments, "--timeout", "5")
            listed = self.cluster.command("member", "list", "--json", "--timeout", "5", machines=wanted)
            members = json.loads(listed.stdout)["members"] if listed.returncode == 0 else []
            roles = {one["id"]: one["role"] for one in members}
            if roles == dict.fromkeys(wanted.values(), "voter"):
                self.cluster.members = wanted
                return
            # A change that was interrupted leaves the newcomer as an observer: docs/operate/membership.md.
            if roles.keys() >= set(wanted.values()):
                for number, role in roles.items():
                    if number not in wanted.values() and all(roles[kept] == "voter" for kept in wanted.values()):
                        self.cluster.command("member", "remove", str(number), "--timeout", "5")
                    elif number in wanted.values() and role == "observer":
                        self.cluster.command("member", "promote", str(number), "--timeout", "5")
            if self.over.is_set():
                calm_since = calm_since or time.monotonic()
                if time.monotonic() - calm_since > self.cluster.recovery_s():
                    raise Stuck(f"conclave member {' '.join(arguments)}: {done.stderr.strip()}")
            time.sleep(0.5)

    def upgrade(self, program: pathlib.Path, within_s: float) -> None:
        """One replica after the other goes on with `program`, whatever else happens to the cell."""
        services = list(self.cluster.replicas.values())
        for service in self.rng.sample(services, len(services)):
            self.over.wait(within_s / len(services))
            self.note("upgrade", f"{service.name} from {service.program.name}")
            with self.cluster.down([service], signal.SIGTERM):
                service.program = program


def member(machine: int, number: int) -> str:
    return f"{number}={address(machine)}:{PEER_PORT};{address(machine)}:{CLIENT_PORT}"


def bad_link(rng: random.Random) -> Link:
    """Returns a link with one or more of the faults, and with a short or a long queue."""
    names = rng.sample(list(LINK_FAULTS), rng.choice([1, 1, 2, 3, 4]))
    return Link(queue_ms=rng.choice([100, 2000]), **{name: rng.choice(LINK_FAULTS[name]) for name in names})


def split(machines: list[int], count: int, rng: random.Random) -> Pairs:
    """Each client machine is on one side, or reaches both."""
    sides: list[list[int]] = [machines[:count], machines[count:], []]
    for client in CLIENTS:
        rng.choice(sides).append(client)
    return between(sides[0], sides[1])


def ring(machines: list[int], _: random.Random) -> Pairs:
    """Each replica reaches its two neighbours: in a cell of five each sees a majority, and no two the same one."""
    return [(a, b) for (i, a), (j, b) in itertools.permutations(enumerate(machines), 2)
            if (i - j) % len(machines) not in (1, len(machines) - 1)] or between(machines[:1], machines[1:2])


# The packets to drop, given the machines of the replicas.
SHAPES: dict[str, Callable[[list[int], random.Random], Pairs]] = {
    "one alone": lambda machines, rng: split(machines, 1, rng),
    "halves": lambda machines, rng: split(machines, len(machines) // 2, rng),
    "each alone": lambda machines, _: between(machines, machines),
    "bridge": lambda machines, _: between(machines[:len(machines) // 2], machines[len(machines) // 2 + 1:]),
    "star": lambda machines, _: between(machines[:-1], machines[:-1]),
    "ring": ring,
    "one deaf": lambda machines, _: [(other, machines[0]) for other in machines[1:]],
    "one mute": lambda machines, _: [(machines[0], other) for other in machines[1:]],
    "random links": lambda machines, rng: [(a, b) for a, b in itertools.permutations([*machines, *CLIENTS], 2)
                                           if rng.random() < 0.25],
}

FAULTS: dict[str, Callable[[Nemesis], None]] = {
    "partition": Nemesis.partition,
    "loss": Nemesis.loss,
    SLOW_LINK: Nemesis.slow_link,
    "reset": Nemesis.reset,
    "pause": Nemesis.pause,
    "kill": Nemesis.kill,
    "laggard": Nemesis.laggard,
    "gateway": Nemesis.gateway,
    "clock": Nemesis.clock,
    "hung-disk": Nemesis.hung_disk,
    "full-disk": Nemesis.full_disk,
    "lost-disk": Nemesis.lost_disk,
    "members": Nemesis.members,
}
UPGRADE = "upgrade"  # not among those: it needs a cell that begins with a released program
