"""A cell and an etcd cluster with default settings, in which each of three replicas has a machine of its own."""
import contextlib
import json
import pathlib
import re
import shutil
from typing import Any

from harness.bulk import etcd
from harness.bulk.protobuf import fields, message
from harness.cases import Failed
from harness.cell import Ensemble, Replica, wait_for
from harness.links import LinkNetwork
from harness.network import address

MACHINES = (1, 2, 3)
FAR = 3  # This replica falls behind. It is a follower when a measure begins.
PORT = 2379
WAIT_S = 60


def connect(number: int, timeout_s: float = WAIT_S) -> Any:
    return contextlib.closing(etcd.Client(PORT, timeout_s, address(number)))


def ask(number: int, method: str, request: bytes = b"", timeout_s: float = 2) -> dict[int, Any] | None:
    """Returns the fields of the response, or None if the call fails."""
    with contextlib.suppress(OSError, Failed), connect(number, timeout_s) as client:
        return dict(fields(client.call(method, request)))
    return None


class Cluster(Ensemble):
    won_election: str  # The group of this pattern identifies a term in the logs.

    def __init__(self, network: LinkNetwork) -> None:
        self.network = network
        super().__init__()

    def mode(self, number: int) -> str | None:
        status = ask(number, etcd.STATUS)
        if not status or not status.get(4):
            return None
        return "leader" if status[4] == fields(status[1])[2] else "follower"

    def begin(self) -> None:
        self.start()
        self.demote_far()

    def demote_far(self) -> None:
        while self.wait_serving() == FAR:
            self.stop(FAR)
            self.wait_serving(1, 2)
            self.start(FAR)

    def current_master(self) -> int:
        return int(wait_for(self.master, WAIT_S, "a master", 0.1))

    def elections(self) -> int:
        """Returns the number of elections that were won so far."""
        return len(set(re.findall(self.won_election, self.logs())))

    def replace_disk(self) -> None:
        """Kills the far replica, and prepares it for a start without data."""
        self.kill(FAR)
        shutil.rmtree(self.replicas[FAR].data_dir)
        self.replicas[FAR].data_dir.mkdir()


class Conclave(Cluster):
    name = "conclave"
    won_election = r"role=master ballot=(\S+)"

    def __init__(self, network: LinkNetwork, engine: str | None, program: pathlib.Path,
                 upgrades: dict[int, pathlib.Path]) -> None:
        """The cell is created with `program`, which decides its data format. Then `upgrades` replace that program."""
        self.engine, self.upgrades, self.programs = engine, upgrades, dict.fromkeys(MACHINES, program)
        super().__init__(network)

    def configure(self, replica: Replica) -> None:
        members = ", ".join(f'{{id = {n}, peer = "{address(n)}:2888", client = "{address(n)}:2181"}}' for n in MACHINES)
        replica.config = replica.directory / "conclave.toml"
        replica.config.write_text(f"cell.members = [{members}]\nreplica.id = {replica.number}\n"
                                  f"replica.data_directory = {json.dumps(str(replica.data_dir))}\n"
                                  f'etcd.port = {PORT}\netcd.address = ""\n'
                                  + (f'consensus.engine = "{self.engine}"\n' if self.engine else ""))

    def command(self, replica: Replica) -> list[object]:
        return [*self.network.on(replica.number), self.programs[replica.number], "server", "--config", replica.config]

    def begin(self) -> None:
        self.start()
        for number, program in self.upgrades.items():
            self.wait_serving()
            self.stop(number)
            self.programs[number] = program
            self.start(number)
        self.demote_far()


class Etcd(Cluster):
    name = "etcd"
    won_election = r"became leader at term (\d+)"

    def __init__(self, network: LinkNetwork, program: str) -> None:
        self.program, self.state = program, "new"
        super().__init__(network)

    def configure(self, replica: Replica) -> None:
        """etcd is configured by its command line."""

    def command(self, replica: Replica) -> list[object]:
        client, peer = f"http://{address(replica.number)}:{PORT}", self.peer_url(replica.number)
        flags = {"name": replica.number, "data-dir": replica.data_dir, "initial-cluster-state": self.state,
                 "listen-client-urls": client, "advertise-client-urls": client,
                 "listen-peer-urls": peer, "initial-advertise-peer-urls": peer,
                 "initial-cluster": ",".join(f"{n}={self.peer_url(n)}" for n in MACHINES)}
        return [*self.network.on(replica.number), self.program, *(f"--{key}={value}" for key, value in flags.items())]

    @staticmethod
    def peer_url(number: int) -> str:
        return f"http://{address(number)}:2380"

    def replace_disk(self) -> None:
        """A member without data must be removed and added again. etcd refuses that in its first five seconds."""
        member = fields(wait_for(lambda: ask(FAR, etcd.STATUS), WAIT_S, "the member's status")[1])[2]
        super().replace_disk()
        for method, request in (("Remove", message(id_1=member)), ("Add", message(urls_1=self.peer_url(FAR).encode()))):
            wait_for(lambda: ask(1, f"/etcdserverpb.Cluster/Member{method}", request, WAIT_S), WAIT_S,
                     f"etcd accepts Member{method}", 0.5)
        self.state = "existing"
