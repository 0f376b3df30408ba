"""Writes and reads through each of the three front ends, behind one interface."""
import contextlib
import random
from collections.abc import Iterator
from typing import Any

from harness.bulk import etcd, locks
from harness.bulk import zookeeper as zk
from harness.bulk.channel import OK
from harness.bulk.protobuf import fields, message

from .contained_cell import ContainedCell
from .ledger import ACKNOWLEDGED, MISSING, REFUSED, Ledger, Write

TIMEOUT_S = 15
SESSION_MS = 10_000
CREATE, UPDATE, DELETE = "create", "update", "delete"


class Store:
    """`write` yields an outcome for each write, or None if it is unknown. Both generators may raise OSError."""

    name: str
    root: bytes
    value_bytes_max = 1_000_000

    def __init__(self, cell: ContainedCell) -> None:
        self.cell, self.ledger = cell, Ledger()
        self.generations: list[list[bytes]] = []  # the names that each round has created

    def any_replica(self) -> int:
        return random.choice(list(self.cell.replicas))

    def connect(self) -> Any:
        raise NotImplementedError

    def set_up(self) -> None:
        pass

    def write(self, client: Any, kind: str, writes: list[Write]) -> Iterator[str | None]:
        raise NotImplementedError

    def free_deleted(self) -> None:
        pass

    def read(self, number: int, names: list[bytes]) -> Iterator[bytes | None]:
        """Reads from that replica. Files of the lock service are nodes too, and only this way reaches a follower."""
        with contextlib.closing(zk.Session(self.cell.replicas[number].client_port, TIMEOUT_S, SESSION_MS)) as session:
            session.sync()
            for error, reply in session.attempts(map(zk.get_data, names), window=200):
                if error not in (zk.OK, zk.NO_NODE):
                    raise ConnectionError(f"a read failed with the error {error}")
                yield zk.data_of(reply) if error == zk.OK else None


class Nodes(Store):
    name, root = "ZooKeeper", b"/nodes"

    def connect(self) -> Any:
        return zk.Session(self.cell.replicas[self.any_replica()].client_port, TIMEOUT_S, SESSION_MS)

    def set_up(self) -> None:
        with contextlib.closing(self.connect()) as session:
            session.call(zk.create(self.root))

    def write(self, client: Any, kind: str, writes: list[Write]) -> Iterator[str | None]:
        put = zk.create if kind == CREATE else zk.set_data
        requests = (put(name, version.value()) if version else zk.delete(name) for name, version in writes)
        for error, _ in client.attempts(requests):
            yield {zk.OK: ACKNOWLEDGED, zk.QUOTA_EXCEEDED: REFUSED, zk.NO_NODE: MISSING}.get(error)


class Files(Store):
    name, root = "lock service", b"/files"
    value_bytes_max = 256 << 10

    def connect(self, reading: bool = True) -> Any:
        if not (master := self.cell.master()):
            raise ConnectionError("there is no master")
        return locks.Session(self.cell.replicas[master].chubby_port, TIMEOUT_S, reading)

    def set_up(self) -> None:
        with contextlib.closing(self.connect()) as session:
            session.calls([locks.open_node(1, self.root, locks.IF_MISSING, directory=True), locks.END_SESSION])

    @staticmethod
    def outcome(reply: locks.Reply) -> str | None:
        if b"no room" in reply.get(3, b""):
            return REFUSED
        return {locks.OK: ACKNOWLEDGED, locks.NO_NODE: MISSING}.get(locks.code_of(reply))

    def write(self, client: Any, kind: str, writes: list[Write]) -> Iterator[str | None]:
        files = {next(client.handles): write for write in writes}
        opens = (locks.open_node(handle, name, locks.IF_MISSING, version.value()) if version and kind == CREATE
                 else locks.open_node(handle, name) for handle, (name, version) in files.items())
        outcomes = dict(zip(files, map(self.outcome, client.attempts(opens))))
        opened = {handle: files[handle][1] for handle in files if outcomes[handle] == ACKNOWLEDGED}
        if kind != CREATE:
            changes = (locks.set_contents(handle, version.value()) if version else locks.delete(handle)
                       for handle, version in opened.items())
            outcomes |= zip(opened, map(self.outcome, client.attempts(changes)))
        yield from outcomes.values()
        list(client.attempts(map(locks.close, opened)))


class Keys(Store):
    name, root = "etcd", b"/keys"

    def connect(self, number: int = 0) -> Any:
        return etcd.Client(self.cell.grpc_ports[number or self.any_replica()], TIMEOUT_S)

    def write(self, client: Any, kind: str, writes: list[Write]) -> Iterator[str | None]:
        requests = (message(key_1=name, value_2=version.value()) if version else message(key_1=name)
                    for name, version in writes)
        for code, response in client.attempts(etcd.DELETE if kind == DELETE else etcd.PUT, requests):
            if code != OK:
                yield REFUSED if b"space exceeded" in response else None
            else:
                yield MISSING if kind == DELETE and not fields(response).get(2) else ACKNOWLEDGED

    def free_deleted(self) -> None:
        """Compacts, as Kubernetes does. The cell itself would keep the history for a minute."""
        with contextlib.closing(self.connect()) as client:
            (code, response), = client.attempts(etcd.RANGE, [message(key_1=self.root)])
            if code == OK:
                list(client.attempts(etcd.COMPACT, [message(revision_1=etcd.revision_of(response))]))

    def read(self, number: int, names: list[bytes]) -> Iterator[bytes | None]:
        with contextlib.closing(self.connect(number)) as client:
            for code, response in client.attempts(etcd.RANGE, (message(key_1=name) for name in names), window=200):
                if code != OK:
                    raise ConnectionError(f"a read failed: {response.decode()}")
                key = fields(response).get(2)
                yield key and fields(key)[5]
