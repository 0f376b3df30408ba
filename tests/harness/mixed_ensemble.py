"""An ensemble of Apache ZooKeeper some of whose servers are Conclave's (`conclave migrate join`), behind the interface
of cell.py. A server may be of another kind at each start: `ensemble.conclave` has the numbers of ours.
"""
from typing import Any

from harness.cell import HOST, Replica, conclave_binary, four_letter_word
from harness.zk_ensemble import ZooKeeperEnsemble

DIGEST_EVERY = 128  # transactions


class MixedEnsemble(ZooKeeperEnsemble):
    """`observers`: numbers of servers that do not vote. `newcomers`: of those that will. The others list neither."""

    name = "mixed"
    lists_clients = False  # the lines server.N have the client addresses, too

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
            if other.number in self.observers | self.newcomers and other is not replica:
                continue
            role = ":observer" if other.number in self.observers else ""
            settings[f"server.{other.number}"] = f"{HOST}:{other.peer_ports[0]}:{other.peer_ports[1]}{role}"
            if self.lists_clients:
                settings[f"server.{other.number}"] += f";{other.address}"
        if replica.number in self.observers:
            settings["peerType"] = "observer"
        replica.config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        (replica.data_dir / "myid").write_text(f"{replica.number}\n")

    def digests(self, number: int) -> dict[int, int]:
        """Of the tree of this server, by zxid: behind those that are multiples of DIGEST_EVERY, if it has seen them."""
        answer = four_letter_word(self.replicas[number].client_port, "hash") or ""
        lines = [line.split(": ") for line in answer.splitlines() if ": " in line]
        return {int(zxid, 16): int(digest) for zxid, digest in lines}

    def command(self, replica: Replica) -> list[str]:
        if replica.number not in self.conclave:
            return super().command(replica)
        # What is only ZooKeeper's own.
        return [str(conclave_binary()), "migrate", "join", "--zoo-cfg", str(replica.config)]
