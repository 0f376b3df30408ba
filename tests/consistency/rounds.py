"""One round: a new cell, clients and faults for a while, then time to recover and the last reads."""
import copy
import dataclasses
import pathlib
import random
import subprocess
import threading
import time
import traceback
from collections.abc import Callable
from functools import partial

from checks import judge
from cluster import CLIENTS, ETCD_PORT, Cluster
from direct_client import DirectClient
from etcd_client import EtcdClient, EtcdWatcher
from faults import SLOW_LINK, UPGRADE, Nemesis, Stuck
from harness.drivers import DIRECT
from harness.network import Network
from history import History, Op
from lock_client import LockClient
from report import Found
from workload import SET_SIZE, Workload
from zookeeper_client import ZooKeeperClient

ZOOKEEPER_CLIENTS, LOCK_CLIENTS, ETCD_CLIENTS, ETCD_WATCHERS = 6, 6, 4, 2


@dataclasses.dataclass
class Plan:
    seed: int
    engine: str
    seconds: float
    rate: float
    faults: list[str]
    at_once: int  # sources of faults
    program: pathlib.Path
    gateway: pathlib.Path
    old: pathlib.Path | None  # the cell begins with this program
    plant: str


class Round:
    """`stuck` says afterwards what the cell failed to do in time, if anything."""

    def __init__(self, plan: Plan, network: Network, directory: pathlib.Path, stop: threading.Event) -> None:
        self.plan = plan
        self.network = network
        self.stop = stop
        self.rng = random.Random(plan.seed)
        self.replicas = self.rng.choice([3, 3, 5])
        settings = {"consensus.engine": f'"{plan.engine}"',
                    "consensus.leases": self.rng.choice(["true", "true", "false"]),
                    "storage.snapshot_every": self.rng.choice(["100", "1000"]),
                    "storage.entries_kept_in_memory": self.rng.choice(["10", "1000"])}
        self.has_etcd = not plan.old or b"etcd.port" in subprocess.run([plan.old, "server", "--settings"],
                                                                       capture_output=True).stdout
        if self.has_etcd:
            settings |= {"etcd.port": str(ETCD_PORT), "etcd.address": '""'}
        about = {name: str(value) if isinstance(value, pathlib.Path) else value for name, value in vars(plan).items()}
        self.history = History(about | {"replicas": self.replicas, "settings": settings})
        sets = max(1, round(plan.seconds * plan.rate / 10 / SET_SIZE))
        clients = ZOOKEEPER_CLIENTS + LOCK_CLIENTS + len(DIRECT) + ETCD_CLIENTS
        self.workload = Workload(self.history, sets, clients, plan.rate)
        self.cluster = Cluster(network, self.history, directory, plan.program, settings, plan.plant,
                               fake_clocks="clock" in plan.faults, hung_disks="hung-disk" in plan.faults)
        self.stuck = ""

    def run(self) -> tuple[History, Found]:
        """Leaves the history and the logs in the directory; after a failure, the data of the replicas too."""
        self.play()
        self.cluster.stop()
        self.history.about["stuck"] = self.stuck
        history = History(self.history.about)
        history.ops = self.recorded()
        history.save(self.cluster.directory / "history.jsonl.gz")
        found = judge(history.ops)
        self.cluster.close(keep_disks=bool(found or self.stuck))
        return history, found

    def recorded(self) -> list[Op]:
        """A copy, since clients may still be at work."""
        return [copy.copy(op) for op in self.history.ops[:]]

    def play(self) -> None:
        try:
            self.found()
            clients = self.start_clients()
            nemeses = self.start_faults()
            end = time.monotonic() + self.plan.seconds
            while time.monotonic() < end and not self.stop.is_set():
                time.sleep(0.05)  # The signal handler's set() would deadlock if it interrupted stop.wait().
            self.workload.faults_over.set()
            if self.plan.plant and judge(self.recorded()):
                self.cluster.failed = True
            for thread in nemeses:
                thread.join()
            self.history.note("healed", "")
            self.until(self.cluster.serves, "not every member serves")
            self.workload.ending.set()
            self.until(lambda: not any(thread.is_alive() for thread in clients), "a client gets no answer")
            last = ZooKeeperClient("last", self.workload, self.fork())
            for machine in self.cluster.members:
                self.until(partial(last.read_everything, machine), f"machine {machine} does not answer reads")
        except Stuck as error:
            self.stuck = self.stuck or str(error)
        finally:
            self.workload.faults_over.set()
            self.workload.ending.set()
            self.workload.abandoned.set()

    def fork(self) -> random.Random:
        return random.Random(self.rng.getrandbits(64))

    def until(self, condition: Callable[[], bool], what: str) -> None:
        began = time.monotonic()
        while not condition():
            waited_s = time.monotonic() - began
            if waited_s > (10 if self.stuck else self.cluster.recovery_s()):
                raise Stuck(f"{what}, after {waited_s:.0f} s without faults")
            time.sleep(0.2)

    def thread(self, work: Callable[[], None], machine: int | None = None) -> threading.Thread:
        def guarded() -> None:
            try:
                if machine:
                    self.network.enter(machine)
                work()
            except Stuck as error:
                self.stuck = str(error)
            except Exception:  # the round fails, and the run goes on
                self.history.about["error"] = traceback.format_exc()

        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        return thread

    def found(self) -> None:
        cluster = self.cluster
        cluster.members = {machine: machine for machine in range(1, self.replicas + 1)}
        for machine in cluster.members:
            cluster.add_replica(machine, cluster.members, self.plan.old)
        for machine in CLIENTS:
            cluster.add_gateway(machine, self.plan.gateway)
        self.until(cluster.serves, "the new cell does not serve")
        first = ZooKeeperClient("first", self.workload, self.fork(), appears=False)
        self.until(partial(first.prepare, 1), "the nodes cannot be made")
        first.close()
        self.until(LockClient("first", CLIENTS[0], self.workload, self.fork(), []).prepare, "the files cannot be made")
        if self.has_etcd:
            self.until(EtcdClient("first", self.workload, self.fork(), False, []).prepare, "the keys cannot be made")

    def start_clients(self) -> list[threading.Thread]:
        sequencers: list[tuple[str, int, str]] = []
        threads = [self.thread(ZooKeeperClient(f"z{n}", self.workload, self.fork()).work, CLIENTS[n % len(CLIENTS)])
                   for n in range(ZOOKEEPER_CLIENTS)]
        lock_keys: list[tuple[int, str]] = []
        for n in range(ETCD_CLIENTS if self.has_etcd else 0):
            client = EtcdClient(f"e{n}", self.workload, self.fork(), n % 2 == 1, lock_keys)
            threads.append(self.thread(client.work, CLIENTS[n % len(CLIENTS)]))
        for n in range(ETCD_WATCHERS if self.has_etcd else 0):
            watcher = EtcdWatcher(f"w{n}", self.workload, self.fork(), n % 2 == 1)
            threads.append(self.thread(watcher.work, CLIENTS[n % len(CLIENTS)]))
        for kind, machine in zip(DIRECT, CLIENTS):
            threads.append(self.thread(DirectClient(kind, self.network.on(machine), self.cluster.members, self.workload,
                                                    self.fork(), sequencers).work))
        return threads + [
            self.thread(LockClient(f"l{n}", CLIENTS[n % len(CLIENTS)], self.workload, self.fork(), sequencers).work)
            for n in range(LOCK_CLIENTS)]

    def start_faults(self) -> list[threading.Thread]:
        changing = threading.Lock()

        def nemesis() -> Nemesis:
            return Nemesis(self.cluster, self.fork(), self.workload.faults_over, changing)

        def upgrade(upgrader: Nemesis, release: Op) -> None:
            upgrader.upgrade(self.plan.program, self.plan.seconds * 0.6)
            self.history.finish(release)
            changing.release()

        threads = []
        if self.plan.old:
            changing.acquire()  # members stay until the upgrade is complete
            release = self.history.begin(Op("release", self.plan.old.name))
            threads.append(self.thread(partial(upgrade, nemesis(), release)))
        kinds = [kind for kind in self.plan.faults if kind != UPGRADE]
        # These kinds have many shapes, so they are drawn more often.
        kinds += [kind for kind in ("partition", "partition", "gateway", SLOW_LINK) if kind in kinds]
        return threads + [self.thread(partial(nemesis().work, kinds)) for _ in range(self.plan.at_once)]
