"""An ensemble of Apache ZooKeeper some of whose servers are Conclave's (`conclave migrate join`), behind the interface
of cell.py. A server may be of another kind at each start: `ensemble.conclave` has the numbers of ours.
"""
import shutil
from typing import Any

from harness.cases import expect
from harness.cell import HOST, Cell, Replica, conclave_binary, four_letter_word, wait_for
from harness.commands import conclave
from harness.zk_ensemble import ZooKeeperEnsemble, release

DIGEST_EVERY = 128  # transactions


class MixedEnsemble(ZooKeeperEnsemble):
    """`observers`: numbers of servers that do not vote. `newcomers`: of those that will. The others list neither."""

    name = "mixed"
    lists_clients = False  # the lines server.N have the client addresses, too
    lists_observers = False
    finishes = False  # Conclave's servers run with --finish.

    def __init__(self, *args: Any, observers: tuple[int, ...] = (), newcomers: tuple[int, ...] = (),
                 conclave: tuple[int, ...] = (), **kwargs: Any) -> None:
        self.observers = set(observers)
        self.newcomers = set(newcomers)
        self.conclave = set(conclave)
        super().__init__(*args, **kwargs)

    def default_settings(self) -> dict[str, Any]:
        return super().default_settings() | {"tickTime": 1000}

    def configure(self, replica: Replica) -> None:
        settings = self.default_settings() | self.settings
        settings |= {"dataDir": replica.data_dir, "clientPort": replica.client_port, "clientPortAddress": HOST}
        for other in self.replicas.values():
            unlisted = self.newcomers | (set() if self.lists_observers else self.observers)
            if len(self.replicas) == 1 or other.number in unlisted and other is not replica:
                continue
            role = ":observer" if other.number in self.observers else ""
            settings[f"server.{other.number}"] = f"{HOST}:{other.peer_ports[0]}:{other.peer_ports[1]}{role}"
            if self.lists_clients:
                settings[f"server.{other.number}"] += f";{other.address}"
        if replica.number in self.observers:
            settings["peerType"] = "observer"
        replica.config.write_text("".join(f"{key}={value(replica) if callable(value) else value}\n"
                                          for key, value in settings.items()))
        (replica.data_dir / "myid").write_text(f"{replica.number}\n")

    def configure_all(self) -> None:
        for replica in self.replicas.values():
            self.configure(replica)

    def name_release(self) -> None:
        """Adds the line that `migrate join --finish --check` asks for."""
        self.settings["conclave.clients.zookeeper_release"] = ".".join(map(str, release(self.jars)))
        self.configure_all()

    def begin_without_zookeeper(self) -> None:
        """Gives every voter the files of an empty ensemble, which is quicker than running ZooKeeper first."""
        empty = self.directory / "empty"
        with Cell(replicas=1) as cell:
            cell.begin()
            conclave("backup", "save", f"{empty}.backup", "--from", cell.replicas[1].data_dir)
        conclave("migrate", "export", f"{empty}.backup", "--zookeeper-data", empty)
        for number in self.replicas.keys() - self.observers:
            shutil.copytree(empty / "version-2", self.replicas[number].data_dir / "version-2")
        self.begin()

    def finish(self, *options: str, code: int = 0) -> str:
        return conclave("migrate", "finish", "--servers", self.hosts(), *options, code=code)

    def is_cell(self, number: int) -> bool:
        return self.figure(number, "engine") not in ("", "zookeeper")

    def figure(self, number: int, name: str) -> str:
        figures = self.mntr(number)
        return figures.get(f"conclave_{name}", figures.get(f"zk_conclave_{name}", ""))

    def wait_for_cell(self) -> None:
        wait_for(lambda: all(map(self.is_cell, self.replicas)), self.start_deadline_s, self.describe)
        self.wait_serving()

    def expect_equal_replicas(self) -> None:
        """The replicas of the cell compare their digests, and none has needed a repair."""
        def figures(name: str) -> list[int]:
            return [int(self.figure(number, name), 0) for number in self.replicas]
        wait_for(lambda: all(figures("digest_confirmed")), self.start_deadline_s, "the replicas confirm a digest")
        expect(not any(figures("heals")), "a replica began with another state than the others")

    def roll_back(self, number: int, code: int = 0) -> str:
        said = conclave("migrate", "rollback", "--zoo-cfg", self.replicas[number].config, code=code)
        if code == 0:
            self.conclave.discard(number)
        return said

    def zookeeper_command(self, replica: Replica) -> list[str]:
        return super().command(replica)

    def digests(self, number: int) -> dict[int, int]:
        """Of the tree of this server, by zxid: behind those that are multiples of DIGEST_EVERY, if it has seen them."""
        answer = four_letter_word(self.replicas[number].client_port, "hash") or ""
        lines = [line.split(": ") for line in answer.splitlines() if ": " in line]
        return {int(zxid, 16): int(digest) for zxid, digest in lines}

    def command(self, replica: Replica) -> list[str]:
        if replica.number not in self.conclave:
            return self.zookeeper_command(replica)
        return [str(conclave_binary()), "migrate", "join", "--zoo-cfg", str(replica.config),
                *["--finish"] * self.finishes]
