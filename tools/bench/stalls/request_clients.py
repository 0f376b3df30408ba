"""One interface to all protocols, for budgets.py: send requests at once, and yield for each why it failed, or ""."""
import contextlib
import functools
import gzip
import json
import re
import socket
import urllib.request
from collections.abc import Iterator

import hpack

from harness.bulk import channel, etcd, locks, zookeeper
from harness.bulk.duplex import connect, sized
from harness.bulk.protobuf import fields, message
from harness.cell import HOST, wait_for
from harness.superuser import SUPER
from request_samples import LOGIN, ROOT, Step
from request_types import ETCD_METHODS, LOCK_METHODS, OPCODES

WAIT_S = 60


class Client(contextlib.ExitStack):
    def __init__(self, port: int) -> None:
        super().__init__()
        self.port = port

    def send(self, requests: list[Step]) -> Iterator[str]:
        raise NotImplementedError


class ZooKeeperClient(Client):
    def __init__(self, port: int) -> None:
        super().__init__(port)
        self.session = self.enter_context(contextlib.closing(zookeeper.Session(port)))
        self.session.call((OPCODES["auth"], bytes(4) + sized(b"digest") + sized(SUPER.encode())))

    def send(self, requests: list[Step]) -> Iterator[str]:
        for error, _ in self.session.attempts((OPCODES[kind], body) for kind, body in requests):
            yield f"error {error}" if error else ""


class EtcdChannel(etcd.Client):
    token = b""

    def frame(self, kind: int, flags: int, number: int, payload: bytes | bytearray = b"") -> None:
        super().frame(kind, flags, number, payload + self.token if kind == channel.HEADERS else payload)


def failure_of(connection: EtcdChannel, kind: str, stream: channel.Stream) -> str:
    while not stream.status and not (kind in ("Watch", "Observe") and stream.received):
        connection.pump()
    stream.received.clear()
    return str(stream.status) if stream.status and stream.status[0] else ""


class EtcdClient(Client):
    def __init__(self, port: int) -> None:
        super().__init__(port)
        self.channel = self.enter_context(contextlib.closing(EtcdChannel(port)))
        code, response = next(self.channel.attempts(ETCD_METHODS["Authenticate"], [ROOT]))
        if code == channel.OK:
            self.channel.token = hpack.Encoder().encode([("token", fields(response)[2], True)])
        self.revision = etcd.revision_of(self.channel.call(etcd.PUT, message(key_1=b"/revision")))

    def send(self, requests: list[Step]) -> Iterator[str]:
        streams = []
        for kind, body in requests:
            streams.append((kind, self.channel.open(ETCD_METHODS[kind])))
            request = message(revision_1=self.revision) if kind == "Compact" else body
            self.channel.send(streams[-1][1], request, last=True)
        for kind, stream in streams:
            yield failure_of(self.channel, kind, stream)


class AnonymousEtcdClient(EtcdClient):
    """It enables authentication, and then sends no token."""

    def __init__(self, port: int) -> None:
        super().__init__(port)
        list(self.send([("AuthEnable", b"")]))
        self.channel.token = b""


class GzipEtcdClient(EtcdClient):
    """It sends on many connections before it reads, so that the server receives their small packets together."""

    CONNECTIONS = 64
    compress = staticmethod(functools.lru_cache(64)(gzip.compress))

    def __init__(self, port: int) -> None:
        super().__init__(port)
        self.channels = [self.enter_context(contextlib.closing(EtcdChannel(port))) for _ in range(self.CONNECTIONS)]
        for one in self.channels:
            one.token = self.channel.token + hpack.Encoder().encode([("grpc-encoding", "gzip", True)])

    def send(self, requests: list[Step]) -> Iterator[str]:
        streams = []
        for index, (kind, body) in enumerate(requests):
            one = self.channels[index % self.CONNECTIONS]
            streams.append((one, kind, one.open(ETCD_METHODS[kind])))
            one.send(streams[-1][2], self.compress(body), last=True, is_compressed=True)
        for one in self.channels:
            one.flush()
        for one, kind, stream in streams:
            yield failure_of(one, kind, stream)


class LockClient(Client):
    """Each request has the session of its position, since a session may have only a few hundred calls in flight."""

    SESSIONS = 20

    def __init__(self, port: int) -> None:
        super().__init__(port)
        self.sessions = [self.enter_context(contextlib.closing(locks.Session(port))) for _ in range(self.SESSIONS)]

    def send(self, requests: list[Step]) -> Iterator[str]:
        calls = [message(**{f"call_{LOCK_METHODS[kind]}": body}) for kind, body in requests]
        for index, session in enumerate(self.sessions[:len(calls)]):
            session.submit(calls[index::self.SESSIONS])
        for index in range(len(calls)):
            reply = self.sessions[index % self.SESSIONS].next_reply()
            yield f"code {reply[2]} {reply.get(3)}" if locks.code_of(reply) else ""


class WordClient(Client):
    """Each request has a connection of its own."""

    def encode(self, kind: str, body: bytes) -> bytes:
        return kind.encode() + body

    def failure(self, answer: bytes) -> str:
        return "refused" if not answer or b"is not executed" in answer[:100] else ""

    def send(self, requests: list[Step]) -> Iterator[str]:
        sockets: list[socket.socket] = []
        for request in requests:
            sockets.append(self.enter_context(connect(self.port, WAIT_S)))
            sockets[-1].sendall(self.encode(*request))
        for one in sockets:
            with one, one.makefile("rb") as answer:
                yield self.failure(answer.read())


class ConnectClient(WordClient):
    """It sends ZooKeeper's connect request, and leaves after the response."""

    def send(self, requests: list[Step]) -> Iterator[str]:
        sockets = [self.enter_context(connect(self.port, WAIT_S)) for _ in requests]
        for one, (_, body) in zip(sockets, requests):
            one.sendall(sized(body))
        for one in sockets:
            yield self.failure(one.recv(100))


class HttpClient(WordClient):
    token = ""

    def encode(self, kind: str, body: bytes) -> bytes:
        if kind.startswith("GET") and body:
            kind, body = f"{kind}?{body.decode()}", b""
        return (f"{kind} HTTP/1.1\r\nHost: {HOST}\r\nConnection: close\r\nContent-Type: application/json\r\n"
                f"X-Conclave-Token: {self.token}\r\nContent-Length: {len(body)}\r\n\r\n").encode() + body

    def failure(self, answer: bytes) -> str:
        return "" if answer.startswith(b"HTTP/1.1 20") else repr(answer[:12] + answer[-100:])


class ConsoleClient(HttpClient):
    last_trace = b""

    def __init__(self, port: int) -> None:
        super().__init__(port)
        login = urllib.request.Request(f"http://{HOST}:{port}/v1/login", LOGIN, {"Content-Type": "application/json"})

        def log_in() -> str:
            """Abandoned requests of the previous burst may still take all connections that one address may have."""
            with contextlib.suppress(OSError), urllib.request.urlopen(login, timeout=WAIT_S) as answer:
                return str(json.load(answer)["token"])
            return ""

        self.token = wait_for(log_in, WAIT_S, "a login to the console", 0.2)
        self.callback(self.log_out)

    def encode(self, kind: str, body: bytes) -> bytes:
        return super().encode(kind, body.replace(b"follow=LAST", b"follow=" + self.last_trace))

    def failure(self, answer: bytes) -> str:
        if started := re.search(rb'{"follow":(\d+)}', answer):
            self.last_trace = started[1]
        return super().failure(answer)

    def log_out(self) -> None:
        with contextlib.suppress(OSError), connect(self.port, WAIT_S) as connection:
            connection.sendall(self.encode("POST /v1/logout", b"{}"))
            connection.recv(1)


# By protocol: the client, and the name of its port.
CLIENTS: dict[str, tuple[type[Client], str]] = {
    "zookeeper": (ZooKeeperClient, "zookeeper"), "etcd": (EtcdClient, "etcd"), "locks": (LockClient, "locks"),
    "word": (WordClient, "zookeeper"), "http": (ConsoleClient, "http"), "etcd-http": (HttpClient, "etcd"),
    "etcd-gzip": (GzipEtcdClient, "etcd"), "etcd-anonymous": (AnonymousEtcdClient, "etcd"),
    "http-anonymous": (HttpClient, "http"), "zookeeper-connect": (ConnectClient, "zookeeper")}
CLIENTS |= {f"{protocol}-truncated": client for protocol, client in CLIENTS.items()}
