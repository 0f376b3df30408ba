"""Clients that leak what they open, or stop reading. The server may refuse or disconnect them, but must survive."""
import collections
import contextlib
import itertools
import socket
import time
from collections.abc import Callable
from typing import Any

from harness.bulk import channel, etcd, locks
from harness.bulk import zookeeper as zk
from harness.bulk.duplex import connect, sized
from harness.bulk.protobuf import message
from harness.cases import Failed

from .contained_cell import ContainedCell
from .stores import Files, Keys, Nodes

TIMEOUT_S = 5
LARGE_REQUEST = 1_000_000
HELD_VALUE = bytes(250_000)


class CarelessClients:
    """Each method opens one client and leaves it connected. `counts` has what the server has accepted."""

    KINDS = {"leak": ["sessions", "watches", "handles", "leases", "etcd watches", "connections with half a request",
                      "etcd streams", "writes that wait for a cache"],
             "stop-reading": [f"{kind} that stopped reading"
                              for kind in ("ZooKeeper clients", "lock clients", "etcd clients", "etcd watchers")]}

    def __init__(self, cell: ContainedCell, mib: int, nodes: Nodes, files: Files, keys: Keys) -> None:
        self.cell, self.mib, self.nodes, self.files, self.keys = cell, mib, nodes, files, keys
        self.counts: collections.Counter[str] = collections.Counter()
        self.connected: list[Any] = []
        self.serials = itertools.count()

    def leak(self, seconds: float) -> None:
        self.repeat(seconds, {self.sessions: self.mib // 8, self.watches: self.mib // 8, self.handles: self.mib // 16,
                              self.leases: self.mib // 8, self.key_watches: self.mib // 8,
                              self.half_sent_requests: self.mib, self.streams: self.mib // 8,
                              self.held_writes: self.mib // 8})

    def stop_reading(self, seconds: float) -> None:
        """It opens enough readers to exceed the limit if each held a megabyte, and keeps them for the whole time."""
        end = time.monotonic() + seconds
        readers = (self.unread_nodes, self.unread_files, self.unread_keys, self.unread_events)
        self.repeat(seconds, dict.fromkeys(readers, self.mib // 2))
        time.sleep(max(0, end - time.monotonic()))

    def repeat(self, seconds: float, times: dict[Callable[[], None], int]) -> None:
        """Opens the kinds of clients in turn, each at least once, until it has enough of them or the time is up."""
        end = time.monotonic() + seconds
        for turn in range(max(times.values())):
            for open_client in (kind for kind, count in times.items() if turn < count):
                with contextlib.suppress(OSError, Failed):
                    open_client()
            if time.monotonic() > end:
                return

    def keep(self, client: Any) -> Any:
        client.timeout_s = TIMEOUT_S
        self.connected.append(client)
        return client

    def disconnect(self) -> None:
        while self.connected:
            self.connected.pop().close()

    def fresh_names(self, count: int) -> list[bytes]:
        return [b"/leaked-%d" % serial for serial in itertools.islice(self.serials, count)]

    def sessions(self) -> None:
        port = self.cell.replicas[self.nodes.any_replica()].client_port
        for session in [self.keep(zk.Session(port, TIMEOUT_S, wait=False)) for _ in range(50)]:
            session.wait_open()
            session.unsent += b"".join(zk.framed(zk.create(name, flags=zk.EPHEMERAL)) for name in self.fresh_names(2))
            session.flush()
            self.counts["sessions"] += 1

    def watches(self) -> None:
        session = self.keep(zk.Session(self.cell.replicas[self.nodes.any_replica()].client_port))
        for error, _ in session.attempts(zk.exists(name + b"x" * 200, watch=True) for name in self.fresh_names(5000)):
            self.counts["watches"] += error == zk.NO_NODE

    def handles(self) -> None:
        session = self.keep(self.files.connect())
        # The master remembers each handle, and each name whose absence the client may cache.
        absent = [self.files.root + name + b"x" * 20_000 for name in self.fresh_names(500)]
        opens = itertools.starmap(locks.open_node, enumerate(absent + [self.files.root] * 20_000, 1))
        for reply in session.attempts(opens):
            self.counts["handles"] += locks.code_of(reply) == locks.OK

    def leases(self) -> None:
        for code, _ in self.keep(self.keys.connect()).attempts(etcd.GRANT, [message(ttl_1=30)] * 2000):
            self.counts["leases"] += code == channel.OK

    def key_watches(self) -> None:
        self.keep(self.keys.connect()).watch(message(key_1=b"/leaked" + b"x" * 200), 5000)
        self.counts["etcd watches"] += 5000

    def streams(self) -> None:
        client = self.keep(self.keys.connect())
        for _ in range(15_000):
            client.open(etcd.WATCH)
        client.call(etcd.RANGE, message(key_1=b"/leaked"))
        self.counts["etcd streams"] += len(client.streams)

    def held_writes(self) -> None:
        """The clients write a file that one of them has cached, and never acknowledge its invalidation."""
        for _ in range(8):
            session = self.keep(self.files.connect(reading=False))
            session.submit([locks.open_node(1, b"/held", locks.IF_MISSING)])
            session.receive()
            self.counts["writes that wait for a cache"] += len(session.submit([locks.set_contents(1, HELD_VALUE)] * 16))

    def half_sent_requests(self) -> None:
        """Sends all but the last byte of a large request to each front end."""
        almost_all = sized(bytes(LARGE_REQUEST))[:-1]
        http = connect(self.cell.json_ports[self.keys.any_replica()], TIMEOUT_S)
        self.connected.append(http)
        head = b"POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n" % LARGE_REQUEST
        self.send_what_fits(http, head + b" " * (LARGE_REQUEST - 1))
        self.send_what_fits(self.keep(self.nodes.connect()).socket, almost_all)
        self.send_what_fits(self.keep(self.files.connect(reading=False)).socket, almost_all)
        self.counts["connections with half a request"] += 3

    @staticmethod
    def send_what_fits(connection: socket.socket, data: bytes) -> None:
        """It does not wait for a server that applies back-pressure."""
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 2 * len(data))
        connection.settimeout(0.02)
        with contextlib.suppress(TimeoutError):
            connection.sendall(data)

    def deaf(self, client: Any) -> Any:
        """A small receive buffer leaves the responses with the server instead of the kernel."""
        client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        return self.keep(client)

    def recent(self, store: Nodes | Files, count: int) -> list[bytes]:
        """Each reader gets other names, because the server shares the memory of equal responses."""
        names = store.generations[-1] or [store.root]
        return [names[serial % len(names)] for serial in itertools.islice(self.serials, count)]

    def unread_nodes(self) -> None:
        session = self.deaf(self.nodes.connect())
        reads = [*map(zk.get_data, self.recent(self.nodes, 1000))]
        requests = [zk.multi(reads[:20], zk.MULTI_READ), zk.get_children(self.nodes.root), *reads]
        self.send_what_fits(session.socket, b"".join(map(zk.framed, requests)))
        self.counts["ZooKeeper clients that stopped reading"] += 1

    def unread_files(self) -> None:
        session = self.deaf(self.files.connect(reading=False))
        for handle, name in enumerate((self.files.root, *self.recent(self.files, 1)), 1):
            session.submit([locks.open_node(handle, name)])
            session.receive()
        session.submit([locks.read_directory(1), *[locks.get_contents(2)] * 200])
        self.counts["lock clients that stopped reading"] += 1

    def unread_keys(self) -> None:
        client = self.deaf(self.keys.connect())
        for _ in range(4):
            client.send(client.open(etcd.RANGE), etcd.prefix(self.keys.root), last=True)
        client.flush()
        self.counts["etcd clients that stopped reading"] += 1

    def unread_events(self) -> None:
        self.deaf(self.keys.connect()).watch(etcd.prefix(self.keys.root) + message(prev_kv_6=1))
        self.counts["etcd watchers that stopped reading"] += 1
