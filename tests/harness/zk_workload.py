"""A seeded workload of every kind of ZooKeeper write, with a model that predicts each result.

The generator of the differential test is not used here: it does not know which of its requests succeed, and it cannot
omit the nodes that switch digests off. One session writes at a time, so the seed alone determines the requests.
"""
import collections
import contextlib
import copy
import random
import socket
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

from harness.cases import expect
from harness.cell import wait_for
from harness.superuser import SUPER, SUPER_DIGEST
from harness.timing import hang_guard
from harness.zk_wire import protocol
from harness.zk_wire.connection import Closed, Connection

Acl = list[tuple[int, str, str]]
Request = tuple[str, dict[str, Any]]
Reply = dict[str, Any]
Tree = dict[str, dict[str, Any]]

DEADLINE_S = 30
SESSION_MS = 3_600_000
SILENCE_S = 1
SESSIONS = 3
BATCH_MAX = 40
NODES_MAX = 400
PERSISTENT, EPHEMERAL, SEQUENTIAL, EPHEMERAL_SEQUENTIAL, CONTAINER, TTL, TTL_SEQUENTIAL = range(7)

# The workload logs in as SUPER, which is an ordinary user here. Each of these ACLs grants it all permissions.
OPEN = [(31, "world", "anyone")]
ACLS = [OPEN, [(31, "digest", SUPER_DIGEST)], [(31, "ip", "127.0.0.1")], [(31, "auth", "")],
        [(1, "world", "anyone"), (31, "auth", "")], [(31, "ip", "127.0.0.0/8"), (5, "digest", "bob:aGFzaA==")],
        [(0, "ip", "10.1.2.3/16"), (3, "world", "anyone"), (31, "digest", SUPER_DIGEST)]]
READ_ONLY = [(17, "world", "anyone")]
TOPS = ["/a", "/b", "/c"]
NAMES = ["x", "y", "z", "x-1", "x.y", "with space", "n" * 200]
NON_ASCII_NAMES = ["caf\u00e9", "\u65e5\u672c"]


def connect(port: int, **options: Any) -> Connection:
    """Retries until the server accepts the session."""
    def attempt() -> Connection | None:
        with contextlib.suppress(Closed):
            return Connection(port, **({"timeout_ms": SESSION_MS, "deadline_s": 5 * SILENCE_S} | options))
        return None

    return wait_for(attempt, DEADLINE_S, f"the server on port {port} accepts a session")


class Session:
    """A client that pipelines its requests. A new one sees all earlier writes, because its creation is a write."""

    def __init__(self, port: int, timeout_ms: int = SESSION_MS) -> None:
        self.attach(port, timeout_ms=timeout_ms)

    def attach(self, port: int, **options: Any) -> None:
        self.port = port
        self.connection = connect(port, **options)
        if self.connection.hello["timeout_ms"] <= 0:
            raise Closed("the session has expired")
        self.call(("auth", {"type": 0, "scheme": "digest", "auth": SUPER.encode()}))

    def move(self, port: int) -> None:
        old = self.connection
        old.close()
        self.attach(port, session=old.hello["session"], password=old.hello["password"])
        self.connection.xid = old.xid  # A lagging follower would answer a reused xid with an earlier transaction.

    def receive(self, operation: str) -> Reply:
        """ZooKeeper 3.8.0 can overlook a commit until the next one arrives, so silence is met with a new session."""
        def attempt() -> tuple[int, int, int, bytes] | None:
            try:
                return self.connection.receive()
            except Closed as error:
                if not isinstance(error.__cause__, socket.timeout):
                    raise
            with contextlib.suppress(Closed):
                Connection(self.port, SESSION_MS, deadline_s=SILENCE_S).close()
            return None

        self.connection.socket.settimeout(SILENCE_S)
        _, zxid, error, body = wait_for(attempt, DEADLINE_S, f"the server on port {self.port} answers {operation}")
        return {"error": protocol.error_name(error), "zxid": zxid} | protocol.decode(operation, error, body)

    def pipeline(self, requests: list[Request], in_flight: Callable[[], object] = lambda: None) -> list[Reply]:
        self.connection.socket.settimeout(hang_guard(DEADLINE_S))
        for operation, values in requests:
            self.connection.send(protocol.OPCODES[operation], protocol.encode(operation, values),
                                 protocol.XIDS.get(operation))
        in_flight()
        return [self.receive(operation) for operation, _ in requests]

    def call(self, request: Request) -> Reply:
        reply, = self.pipeline([request])
        expect(reply["error"] == "ok", lambda: f"{brief(request)} failed: {reply}")
        return reply

    def close(self) -> None:
        self.call(("closeSession", {}))
        self.connection.close()


def read_tree(port: int) -> Tree:
    """Returns the data, ACL and stat of every node but /zookeeper/config, which each server writes itself."""
    session = Session(port)
    tree: Tree = {}
    paths = ["/"]
    while paths:
        batch, paths = paths[:100], paths[100:]
        replies = iter(session.pipeline([(operation, {"path": path, "watch": False}) for path in batch
                                         for operation in ("getData", "getACL", "getChildren")]))
        for path, data, acl, children in zip(batch, replies, replies, replies):
            errors = [reply["error"] for reply in (data, acl, children)]
            expect(set(errors) == {"ok"}, f"the server on port {port} cannot read {path}: {errors}")
            tree[path] = {"data": data["data"], "acl": acl["acl"], **data["stat"]}
            paths += {f"{path.rstrip('/')}/{name}" for name in children["children"]} - {"/zookeeper/config"}
    session.close()
    return tree


def brief(value: object) -> str:
    text = repr(value)
    return text if len(text) <= 600 else f"{text[:400]} ... {text[-200:]}"


def expect_same(expected: Tree, found: Tree, what: str) -> None:
    """Compares the fields that `expected` has."""
    lines = [f"{path} is missing" for path in expected.keys() - found.keys()]
    lines += [f"{path} is unexpected" for path in found.keys() - expected.keys()]
    lines += [f"{path}: {field} is {brief(found[path][field])}, not {brief(value)}"
              for path in expected.keys() & found.keys()
              for field, value in expected[path].items() if found[path][field] != value]
    expect(not lines, f"{what} has {len(lines)} differences:\n  " + "\n  ".join(sorted(lines)[:10]))


def create(path: str, flags: int = PERSISTENT, data: bytes | None = b"", acl: Acl = OPEN, ttl_ms: int = 0) -> Request:
    operation = {CONTAINER: "createContainer", TTL: "createTTL", TTL_SEQUENTIAL: "createTTL"}.get(flags, "create")
    return operation, {"path": path, "data": data, "acl": acl, "flags": flags, "ttl": ttl_ms}


def delete(path: str, version: int = -1) -> Request:
    return "delete", {"path": path, "version": version}


def parent_of(path: str) -> str:
    return path.rpartition("/")[0] or "/"


def stored(acl: Acl) -> Acl:
    return [(entry[0], "digest", SUPER_DIGEST) if entry[1] == "auth" else entry for entry in acl]


def outcome(reply: Reply) -> str | list[str]:
    if "results" not in reply:
        return reply["error"]
    return [protocol.error_name(part.get("error", 0)) for part in reply["results"]]


class Node(NamedTuple):
    data: bytes | None = b""
    acl: Acl = OPEN
    flags: int = PERSISTENT
    owner: int | None = None  # This is the index of the session that owns an ephemeral node.
    version: int = 0
    aversion: int = 0
    children: int = 0
    creates: int = 0


class Model:
    """Generates requests for the subtrees in TOPS, and applies those that will succeed."""

    def __init__(self, seed: str, extended: bool) -> None:
        self.random = random.Random(seed)
        self.extended = extended
        self.nodes = {top: Node() for top in TOPS}
        self.quotas: set[str] = set()
        self.session = 0

    def update(self, path: str, **fields: Any) -> None:
        self.nodes[path] = self.nodes[path]._replace(**fields)

    def some(self, fits: Callable[[str, Node], object] = lambda *_: True) -> str:
        return self.random.choice([path for path, node in self.nodes.items() if fits(path, node)] or [""])

    def data(self, large: bool) -> bytes | None:
        sizes = [None, 0, self.random.randrange(1, 60), 5000, self.random.randrange(60_000, 140_000), 1_000_000]
        size, = self.random.choices(sizes, [20, 20, 55, 4, 2 * large, 0.3 * large])
        return None if size is None else self.random.randbytes(size)

    def create(self, large: bool) -> Request:
        flags, = self.random.choices(range(7), [45, 15, 10, 10, 8, 6 * self.extended, 6 * self.extended])
        ephemeral = flags in (EPHEMERAL, EPHEMERAL_SEQUENTIAL)
        # A server deletes an emptied container at a time that the model cannot predict, so none is emptied here.
        parent = self.some(lambda path, node: node.owner is None and path.count("/") < 4
                           and not (ephemeral and node.flags == CONTAINER))
        path = name = f"{parent}/{self.random.choice(NAMES + NON_ASCII_NAMES * self.extended)}"
        if flags in (SEQUENTIAL, EPHEMERAL_SEQUENTIAL, TTL_SEQUENTIAL):
            path += f"{self.nodes[parent].creates:010}"
        if path in self.nodes or len(self.nodes) >= NODES_MAX:
            return self.delete(large)
        data, acl = self.data(large), self.random.choice([OPEN, self.random.choice(ACLS)])
        self.nodes[path] = Node(data, acl, flags, self.session if ephemeral else None)
        self.update(parent, children=self.nodes[parent].children + 1, creates=self.nodes[parent].creates + 1)
        operation, values = create(name, flags, data, acl, self.random.choice([36_000_000, 2**40 - 1]))
        return self.random.choice(["create", "create2"]) if operation == "create" else operation, values

    def remove(self, path: str) -> None:
        del self.nodes[path]
        self.update(parent_of(path), children=self.nodes[parent_of(path)].children - 1)

    def delete(self, large: bool) -> Request:
        def is_removable(path: str, node: Node) -> bool:
            parent = self.nodes.get(parent_of(path))
            return parent is not None and not node.children and (parent.flags != CONTAINER or parent.children > 1)

        if not (path := self.some(is_removable)):
            return self.set_data(large)
        request = delete(path, self.random.choice([-1, self.nodes[path].version]))
        self.remove(path)
        return request

    def set_data(self, large: bool) -> Request:
        path, data = self.some(), self.data(large)
        version = self.nodes[path].version
        self.update(path, data=data, version=version + 1)
        return "setData", {"path": path, "data": data, "version": self.random.choice([-1, version])}

    def set_acl(self, _: bool) -> Request:
        path, acl = self.some(), self.random.choice(ACLS)
        version = self.nodes[path].aversion
        self.update(path, acl=acl, aversion=version + 1)
        return "setACL", {"path": path, "acl": acl, "version": self.random.choice([-1, version])}

    def check(self, _: bool) -> Request:
        path = self.some()
        return "check", {"path": path, "version": self.random.choice([-1, self.nodes[path].version])}

    def failure(self, in_multi: bool) -> tuple[Request, str]:
        path = self.some()
        wrong = {"path": path, "data": None, "acl": OPEN, "version": 1_000_000}
        choices = [(create(path), "NodeExists"), (create("/absent/x"), "NoNode"), (delete("/absent"), "NoNode"),
                   (create("/read-only/x"), "NoAuth"), (delete("/acls"), "NotEmpty"),
                   (create("/invalid", acl=[(31, "ip", "nonsense")]), "InvalidACL"),
                   (("setData", wrong), "BadVersion"), (("delete", wrong), "BadVersion"),
                   (("check" if in_multi else "setACL", wrong), "BadVersion")]
        if ephemeral := self.some(lambda _, node: node.owner is not None):
            choices.append((create(f"{ephemeral}/x"), "NoChildrenForEphemerals"))
        return self.random.choice(choices)

    def parts(self, count: int) -> list[Request]:
        makers = self.random.choices([self.create, self.delete, self.set_data, self.check], [4, 2, 3, 2], k=count)
        return [make(False) for make in makers]

    def failing_multi(self) -> tuple[Request, list[str]]:
        before = dict(self.nodes)
        size = self.random.randint(1, 5)
        parts = self.parts(position := self.random.randrange(size))
        failure, error = self.failure(in_multi=True)
        rest = self.parts(size - position - 1)
        self.nodes = before
        return (("multi", {"ops": [*parts, failure, *rest]}),
                ["ok"] * position + [error] + ["RuntimeInconsistency"] * len(rest))

    def toggle_quota(self) -> list[Request]:
        top = self.random.choice(TOPS)
        base = f"/zookeeper/quota{top}"
        self.quotas ^= {top}
        if top not in self.quotas:
            return [delete(f"{base}/zookeeper_limits"), delete(f"{base}/zookeeper_stats"), delete(base)]
        return [create(base, data=None), create(f"{base}/zookeeper_limits", data=b"count=100000,bytes=-1"),
                create(f"{base}/zookeeper_stats", data=b"count=0,bytes=0")]

    def step(self) -> list[tuple[Request, str | list[str]]]:
        """Returns one or more requests, each with its outcome."""
        kind, = self.random.choices(["single", "failure", "multi", "failing multi", "quota"], [62, 7, 15, 15, 1])
        if kind == "single":
            make, = self.random.choices([self.create, self.delete, self.set_data, self.set_acl], [5, 2, 3, 1])
            return [(make(True), "ok")]
        if kind == "multi":
            parts = self.parts(self.random.choice([1, 2, 2, 3, 5, 12]))
            return [(("multi", {"ops": parts}), ["ok"] * len(parts))]
        if kind == "quota":
            return [(request, "ok") for request in self.toggle_quota()]
        if kind == "failure":
            return [self.failure(in_multi=False)]
        return [self.failing_multi()]

    def end_session(self, session: int) -> None:
        for path in [path for path, node in self.nodes.items() if node.owner == session]:
            self.remove(path)


class Workload:
    """Sends the model's requests through several sessions, and checks the replies."""

    def __init__(self, seed: str, extended: bool, ports: list[int]) -> None:
        """`extended` adds TTL nodes and non-ASCII paths."""
        self.model = Model(seed, extended)
        self.counts: collections.Counter[str] = collections.Counter()
        self.sessions: list[Session] = []
        self.use(ports)
        for path in [*TOPS, "/acls", "/expiring", "/filler", "/held"]:
            self.sessions[0].call(create(path))
        self.sessions[0].call(create("/read-only", acl=READ_ONLY))
        # ZooKeeper cannot load a fuzzy snapshot during which an ACL came into use (ZOOKEEPER-4846).
        for number, acl in enumerate(ACLS):
            self.sessions[0].call(create(f"/acls/{number}", acl=acl))

    def use(self, ports: list[int]) -> None:
        """Spreads the sessions over these servers, and opens those that are missing."""
        for session, port in zip(self.sessions, ports * SESSIONS):
            session.move(port)
        self.sessions += [Session(port) for port in (ports * SESSIONS)[len(self.sessions):SESSIONS]]

    def fork(self, ports: list[int]) -> "Workload":
        """Returns a workload for a copy of the tree that has lost its sessions. Both share the counts."""
        other = copy.copy(self)
        other.model, other.sessions = copy.deepcopy(self.model), []
        other.model.random.seed(self.model.random.random())
        for session in range(SESSIONS):
            other.model.end_session(session)
        other.use(ports)
        return other

    def run(self, count: int, midway: Callable[[], object] = lambda: None) -> None:
        """Sends at least `count` requests, and calls `midway` while a batch in the middle is in flight."""
        model, sent = self.model, 0
        while sent < count:
            model.session = model.random.randrange(SESSIONS)
            session = self.sessions[model.session]
            steps = [step for _ in range(model.random.randint(1, BATCH_MAX)) for step in model.step()]
            requests = [request for request, _ in steps]
            is_middle = sent <= count // 2 < sent + len(steps)
            replies = session.pipeline(requests, midway) if is_middle else session.pipeline(requests)
            for (request, expected), reply in zip(steps, replies):
                expect(outcome(reply) == expected, lambda: f"{brief(request)} returned {reply}, not {expected}")
            sent += len(steps)
            if model.random.random() < 0.1:
                session.close()
                model.end_session(model.session)
                self.sessions[model.session] = Session(session.port)
        self.counts["requests"] += sent

    def fill(self) -> int:
        """Makes a write that the model and its random numbers do not depend on, and returns the zxid."""
        return self.sessions[0].call(("setData", {"path": "/filler", "data": b"", "version": -1}))["stat"]["mzxid"]

    def start_expiry(self) -> None:
        """Abandons a session that has ephemeral nodes, and leaves an empty container and a TTL node."""
        session = self.sessions[-1]
        session.call(("multi", {"ops": [create("/expiring/container", CONTAINER, None),
                                        create("/expiring/container/x"), delete("/expiring/container/x")]}))
        if self.model.extended:
            session.call(create("/expiring/ttl", TTL, ttl_ms=1))
        with contextlib.suppress(Closed):  # On a busy machine, the session may expire before it has its nodes.
            doomed = Session(session.port, timeout_ms=1000)
            doomed.pipeline([create("/expiring/ephemeral-", EPHEMERAL_SEQUENTIAL, data) for data in (None, b"", b"x")])
            doomed.connection.close()

    def await_expiry(self) -> None:
        def remaining() -> list[str]:
            self.fill()
            return self.sessions[0].call(("getChildren", {"path": "/expiring", "watch": False}))["children"]

        wait_for(lambda: not remaining(), DEADLINE_S, lambda: f"the leader deletes {remaining()}", 0.1)

    def close(self) -> None:
        for number, session in enumerate(self.sessions):
            session.close()
            self.model.end_session(number)
        self.sessions = []

    def expect_modelled(self, tree: Tree, what: str) -> None:
        def modelled(paths: Iterable[str]) -> list[str]:
            return [path for path in paths if "/" + path.split("/")[1] in TOPS]

        expected = {path: {"data": node.data, "acl": stored(node.acl), "version": node.version,
                           "aversion": node.aversion, "cversion": 2 * node.creates - node.children}
                    for path, node in self.model.nodes.items()}
        expect_same(expected, {path: tree[path] for path in modelled(tree)}, f"{what}, compared with the model,")
