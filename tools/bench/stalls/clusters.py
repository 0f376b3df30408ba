"""The clusters of three that the benchmark compares: a cell, etcd 3.5 and ZooKeeper 3.9."""
import contextlib
import os
import re
import shutil
import urllib.request
from typing import Any

from harness.bulk import etcd, zookeeper
from harness.bulk.protobuf import fields, message
from harness.cases import expect
from harness.cell import HOST, Replica, four_letter_word, free_ports, wait_for
from harness.relayed_cell import RelayedCell
from harness.zk_ensemble import JARS, ZooKeeperEnsemble, release
from systems import EtcdEnsemble, etcd_program, zookeeper_jars

WAIT_S = 120
MIB = 1 << 20
# The bulk clients send no pings, and a check for expired nodes should not take a minute to come.
SESSION_TIMEOUT = {"maxSessionTimeout": 6 * 3600 * 1000}
REAPER_INTERVAL_MS = 1000


def http_get(port: int, path: str) -> str:
    with urllib.request.urlopen(f"http://{HOST}:{port}{path}", timeout=WAIT_S) as response:
        return str(response.read().decode())


class Cluster:
    """Replicas are numbered from 1. Subclasses set `servers`, an Ensemble of tests/harness."""

    title: str
    servers: Any

    def start(self) -> None:
        self.servers.start()
        self.servers.wait_serving()

    def master(self) -> int:
        return int(wait_for(self.servers.master, WAIT_S, "a master"))

    def follower(self) -> int:
        return self.master() % len(self.servers.replicas) + 1

    def port(self, protocol: str, number: int) -> int:
        return int(self.servers.replicas[number].client_port)

    def word(self, number: int, word: str) -> str:
        return four_letter_word(self.port("zookeeper", number), word, WAIT_S) or ""

    def metric(self, number: int, name: str) -> float:
        """Returns a value of `mntr`."""
        return float(wait_for(lambda: self.servers.mntr(number).get(f"zk_{name}"), WAIT_S, f"the metric {name}"))

    def epoch(self) -> int:
        """Returns a number that each election increases by one."""
        found = wait_for(lambda: re.search(r"Zxid: 0x(\w+)", self.word(self.master(), "srvr")), WAIT_S, "a zxid")
        return int(found[1], 16) >> 32

    def leave_behind(self, number: int) -> None:
        """Kills a follower, and makes sure that it needs a snapshot when it returns."""
        raise NotImplementedError

    def snapshots_sent(self) -> float:
        return sum(float(self.servers.mntr(number).get("zk_snap_count", 0)) for number in self.servers.replicas)


class ObservedCell(RelayedCell):
    def __init__(self, replicas: int = 3, tenants: str = "# no tenants\n",
                 settings: dict[str, Any] | None = None) -> None:
        self.http_ports, self.tenants = dict(enumerate(free_ports(replicas), 1)), tenants
        super().__init__(replicas, relayed=False, settings=SESSION_TIMEOUT | (settings or {}) | {
            "conclave.tree.container_check_interval_ms": REAPER_INTERVAL_MS,
            # Like etcd, the cell keeps the history until a client compacts it.
            "conclave.etcd.history_ms": 0, "conclave.etcd.history_bytes": 8192 * MIB})

    def configure(self, replica: Replica) -> None:
        super().configure(replica)
        tenants = self.directory / "tenants.toml"
        tenants.write_text(self.tenants)
        with replica.config.open("a") as config:
            config.write(f"admin.serverPort={self.http_ports[replica.number]}\nconclave.tenants.file={tenants}\n")


class Conclave(Cluster):
    title = "Conclave"

    def __init__(self, servers: ObservedCell | None = None) -> None:
        self.servers = servers or ObservedCell()

    def start(self) -> None:
        self.servers.begin()
        self.servers.wait_serving()

    def port(self, protocol: str, number: int) -> int:
        replica = self.servers.replicas[number]
        return int({"zookeeper": replica.client_port, "locks": replica.chubby_port,
                    "etcd": self.servers.grpc_ports[number], "http": self.servers.http_ports[number]}[protocol])

    def metric(self, number: int, name: str) -> float:
        def read() -> Any:
            values = self.servers.mntr(number)
            return values.get(f"zk_{name}") or values.get(name)  # The word `cell` has no prefix.

        return float(wait_for(read, WAIT_S, f"the metric {name}"))

    def epoch(self) -> int:
        """Counts the masters in the logs, because the epochs of a cell are not consecutive."""
        self.master()
        logs = "".join(replica.log.read_text(errors="replace") for replica in self.servers.replicas.values())
        ballots = set(re.findall(r"role=master ballot=(\S+)", logs))
        expect(ballots, "the logs name no master")
        return len(ballots)

    def write_log(self, size: float) -> None:
        """Adds this many bytes to the log while the state keeps its size."""
        with contextlib.closing(zookeeper.Session(self.port("zookeeper", self.master()), WAIT_S)) as session:
            data = os.urandom(32 << 10)
            list(session.attempts([zookeeper.create(b"/padding")]))
            list(session.calls([zookeeper.set_data(b"/padding", data)] * int(size / len(data) + 1), window=4))
            session.end()

    def leave_behind(self, number: int) -> None:
        # The master keeps five times storage.log_bytes_in_memory and the size of the state for an absent peer.
        self.servers.kill(number)
        self.write_log(192 * MIB + 2 * self.metric(self.master(), "conclave_tree_bytes"))


class ZooKeeper(Cluster):
    title = "ZooKeeper 3.9"

    def __init__(self) -> None:
        jars = JARS if "ZOOKEEPER_JARS" in os.environ else zookeeper_jars()
        self.title = "ZooKeeper " + ".".join(map(str, release(jars)))
        # With the default jute.maxbuffer, followers reject the transaction that ends a session with many nodes.
        self.servers = ZooKeeperEnsemble(jars=jars, settings=SESSION_TIMEOUT, java_options=[
            f"-Djute.maxbuffer={256 * MIB}", f"-Dznode.container.checkIntervalMs={REAPER_INTERVAL_MS}",
            "-Dznode.container.maxPerMinute=600000"])

    def leave_behind(self, number: int) -> None:
        self.servers.kill(number)
        shutil.rmtree(self.servers.replicas[number].data_dir / "version-2")


class Etcd(Cluster):
    title = "etcd 3.5"
    SNAPSHOT_COUNT, CATCH_UP_ENTRIES = 2000, 5000

    def __init__(self) -> None:
        program = os.environ.get("ETCD") or etcd_program()
        self.servers = EtcdEnsemble(str(program), ["--snapshot-count", str(self.SNAPSHOT_COUNT),
                                                   "--experimental-watch-progress-notify-interval", "5s"])

    def start(self) -> None:
        super().start()
        self.title = f"etcd {self.status(1)[2].decode()}"

    def status(self, number: int) -> Any:
        with contextlib.closing(etcd.Client(self.port("etcd", number), WAIT_S)) as client:
            return fields(client.call(etcd.STATUS))

    def running(self) -> list[int]:
        return [number for number, replica in self.servers.replicas.items() if replica.running()]

    def master(self) -> int:
        def leads(number: int) -> bool:
            status = self.status(number)
            return bool(status.get(4) == fields(status[1])[2])

        return int(wait_for(lambda: next(filter(leads, self.running()), None), WAIT_S, "a leader"))

    def epoch(self) -> int:
        return int(self.status(self.master())[6])

    def metric(self, number: int, name: str) -> float:
        """Returns the sum over all labels of a Prometheus metric."""
        values = re.findall(rf"^{name}(?:{{.*}})? (\S+)$", http_get(self.port("http", number), "/metrics"), re.M)
        expect(values or name.endswith("_success"), f"etcd has no metric {name}")
        return sum(map(float, values))

    def leave_behind(self, number: int) -> None:
        self.servers.kill(number)
        puts = [message(key_1=b"/padding")] * (2 * self.SNAPSHOT_COUNT + self.CATCH_UP_ENTRIES)
        with contextlib.closing(etcd.Client(self.port("etcd", self.master()), WAIT_S)) as client:
            list(client.calls(etcd.PUT, puts))

    def snapshots_sent(self) -> float:
        return sum(self.metric(number, "etcd_network_snapshot_send_success") for number in self.running())


CLUSTERS: dict[str, type[Cluster]] = {"conclave": Conclave, "etcd": Etcd, "zookeeper": ZooKeeper}
