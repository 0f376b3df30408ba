"""A client of ZooKeeper's protocol that records every frame in the order in which it arrives.

It does what the client libraries do: it pipelines requests, gives up on a silent server, resumes its session at
another one with the last zxid that it saw, and sets its watches again. It never repeats a request.
"""
import dataclasses
import random
import time
from collections.abc import Callable
from typing import Any

from checks.bank import ACCOUNTS, OPENING_BALANCE
from cluster import CLIENT_PORT, SERVERS
from harness.network import address
from harness.zk_wire import protocol
from harness.zk_wire.connection import Closed, Connection
from history import MISMATCH, OK, UNKNOWN, ZOOKEEPER, Op
from workload import PLAIN, PRESENT, REGISTERS, Workload

OPEN = [(31, "world", "anyone")]
EVENT_XID = -1
EPHEMERAL = 1
REFUSALS = ("BadVersion", "NodeExists")
SESSION_TIMEOUT_MS = 5000


@dataclasses.dataclass
class Request:
    operation: str
    values: dict[str, Any]
    op: Op | None = None  # what is recorded of it
    sync: bool = False    # a sync goes first


def create(path: str, data: bytes = b"", flags: int = 0) -> dict[str, Any]:
    return {"path": path, "data": data, "acl": OPEN, "flags": flags}


class ZooKeeperClient:
    def __init__(self, name: str, workload: Workload, rng: random.Random, appears: bool = True) -> None:
        self.name = name
        self.appears = appears  # each session makes an ephemeral node
        self.workload = workload
        self.history = workload.history
        self.rng = rng
        self.connection: Connection | None = None
        self.server = rng.choice(SERVERS)
        self.sessions = 0
        self.seen: dict[str, Op] = {}  # the last answer about each register
        self.accounts: list[list[int]] = []  # of the last audit
        self.forget_session()

    def forget_session(self) -> None:
        self.sessions += 1
        self.session = f"{self.name}.{self.sessions}"
        self.id, self.password, self.zxid = 0, bytes(16), 0
        self.watched: set[str] = set()

    # ---- the connection

    def connect(self, server: int) -> bool:
        self.hang_up()
        self.server = server
        try:
            self.connection = Connection(CLIENT_PORT, SESSION_TIMEOUT_MS, self.id, self.password, self.zxid,
                                         deadline_s=self.patience_s(), host=address(server))
        except Closed:
            return False
        hello, is_new = self.connection.hello, not self.id
        if hello["timeout_ms"] <= 0:
            self.record("expired")
            self.hang_up()
            self.forget_session()
            return False
        self.id, self.password = hello["session"], hello["password"]
        self.record("connected", address(server))
        if is_new and self.appears:
            return self.exchange([Request("create", create(f"{PRESENT}/{self.session}", flags=EPHEMERAL),
                                          self.op("appear", PRESENT))])
        watches = {"zxid": self.zxid, "data": sorted(self.watched), "exists": [], "children": []}
        return not self.watched or self.exchange([Request("setWatches", watches)])

    def patience_s(self) -> float:
        return 10 if self.workload.faults_over.is_set() else self.rng.choice([0.3, 1, 1, 3])

    def hang_up(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection = None

    def ensure_connected(self) -> bool:
        """Tries one server: sometimes the former one, as a client does that knows few."""
        if self.connection or self.connect(self.server if self.rng.random() < 0.4 else self.rng.choice(SERVERS)):
            return True
        time.sleep(0.03)
        return False

    def op(self, kind: str, key: str = "", **fields: Any) -> Op:
        return Op(kind, key, ZOOKEEPER, self.session, **fields)

    def record(self, kind: str, key: str = "", value: Any = None) -> None:
        self.history.finish(self.history.begin(self.op(kind, key, value=value)))

    def exchange(self, requests: list[Request], wait: bool = True) -> bool:
        """Sends all, then takes the replies. False if the connection is lost: what has no reply stays in doubt."""
        assert self.connection
        pending: list[tuple[int, Request]] = []
        try:
            for request in requests:
                if request.op:
                    self.history.begin(request.op)
                for part in [Request("sync", {"path": "/"})] * request.sync + [request]:
                    xid = self.connection.send(protocol.OPCODES[part.operation],
                                               protocol.encode(part.operation, part.values),
                                               protocol.XIDS.get(part.operation))
                    pending.append((xid, part))
            if wait and all(self.take_reply(xid, request) for xid, request in pending):
                return True
        except Closed:
            pass
        self.hang_up()
        return False

    def take_reply(self, expected: int, request: Request) -> bool:
        assert self.connection
        xid, zxid, error, body = self.connection.receive()
        while xid == EVENT_XID:
            path = protocol.decode_event(body)["path"]
            self.watched.discard(path)
            self.record("event", path)
            xid, zxid, error, body = self.connection.receive()
        reply = protocol.decode(request.operation, error, body) if xid == expected else {}
        if xid != expected or "unread" in reply:
            self.record("protocol", value=f"reply {xid} where {expected} was due" if xid != expected else str(reply))
            return False
        self.zxid = max(self.zxid, zxid)
        error = error or next((part["error"] for part in reply.get("results", []) if part.get("error")), 0)
        outcome = OK if not error else MISMATCH if protocol.error_name(error) in REFUSALS else UNKNOWN
        if op := request.op:
            if outcome == OK:
                op.zxid, op.synced = zxid, request.sync
                self.take_result(op, reply)
            self.history.finish(op, outcome)
        return outcome != UNKNOWN

    def take_result(self, op: Op, reply: dict[str, Any]) -> None:
        if op.kind in ("read", "write"):
            op.version, op.mzxid = reply["stat"]["version"], int(reply["stat"]["mzxid"])
            self.seen[op.key] = op
        if op.kind == "read":
            op.value = (reply["data"] or b"").decode(errors="replace")
            if op.watch:
                self.watched.add(op.key)
        elif op.kind in ("list", "census"):
            op.value = reply["children"]
        elif op.kind == "audit":
            op.value = self.accounts = [[int(part["data"]), part["stat"]["version"]] for part in reply["results"]]

    # ---- requests

    def read(self, key: str, sync: bool, watch: bool = False) -> Request:
        return Request("getData", {"path": key, "watch": watch}, self.op("read", key, watch=watch), sync)

    def children(self, kind: str, key: str, sync: bool) -> Request:
        return Request("getChildren", {"path": key, "watch": False}, self.op(kind, key), sync)

    def audit(self, sync: bool = False) -> Request:
        reads = [("getData", {"path": f"/bank/{account}", "watch": False}) for account in range(ACCOUNTS)]
        return Request("multiRead", {"ops": reads}, self.op("audit"), sync)

    def write(self, key: str, conditional: bool) -> Request:
        value, seen = self.workload.value(), self.seen.get(key) if conditional else None
        values = {"path": key, "data": value.encode(), "version": seen.version if seen else -1}
        return Request("setData", values, self.op("write", key, value=value, expected=seen.mzxid if seen else None))

    def add(self) -> Request:
        key, value = self.workload.set_to_add_to(), self.workload.value()
        return Request("create", create(f"{key}/{value}"), self.op("add", key, value=value))

    def transfer(self) -> Request:
        if not self.accounts:
            return self.audit()
        source, target = self.rng.sample(range(ACCOUNTS), 2)
        amount = self.rng.randint(0, max(0, self.accounts[source][0]))
        changes = [[account, self.accounts[account][0] + change, self.accounts[account][1]]
                   for account, change in ((source, -amount), (target, amount))]
        self.accounts = []
        writes = [("setData", {"path": f"/bank/{account}", "data": b"%d" % balance, "version": version})
                  for account, balance, version in changes]
        return Request("multi", {"ops": writes}, self.op("transfer", value=changes))

    def draw(self, key: str) -> Request:
        rng = self.rng
        choices: list[tuple[float, Callable[[], Request]]] = [
            (6, lambda: self.read(key, sync=rng.random() < 0.6, watch=rng.random() < 0.4)),
            # A write of a cached file may wait for a whole lease, and all that the session sends next waits with it.
            (4 if key.startswith(PLAIN) else 1.5, lambda: self.write(key, conditional=rng.random() < 0.4)),
            (1.5, self.add),
            (1, lambda: self.children("list", self.workload.set_to_list(), sync=rng.random() < 0.7)),
            (2.5, self.transfer),
            (0.2, lambda: self.children("census", PRESENT, sync=True)),
        ]
        return rng.choices([make for _, make in choices], [weight for weight, _ in choices])[0]()

    # ---- its life

    def work(self) -> None:
        in_doubt: list[str] = []
        while not self.workload.ending.is_set():
            if not self.ensure_connected():
                continue
            chance = self.rng.random()
            if chance < 0.003:
                self.close()
                continue
            if chance > 0.95:  # to another replica, which may be behind
                if self.connect(self.rng.choice(SERVERS)):
                    self.exchange([self.read(self.rng.choice(REGISTERS), sync=False)])
                continue
            keys = self.rng.sample(REGISTERS, 2)
            requests = [self.draw(self.rng.choice(keys)) for _ in range(self.rng.choice([1, 1, 2, 3, 6]))]
            # A careful program looks what has become of its writes in doubt.
            requests[:0] = [self.read(key, sync=True) for key in in_doubt if self.rng.random() < 0.7]
            answered = self.exchange(requests, wait=chance > 0.02)  # or the connection breaks before the replies
            in_doubt = [op.key for request in requests
                        if (op := request.op) and op.kind == "write" and op.outcome == UNKNOWN]
            if answered:
                self.workload.rest(self.rng, len(requests))
        while not (self.ensure_connected() and self.exchange([self.read(key, sync=True) for key in REGISTERS])):
            if self.workload.abandoned.is_set():
                return
        self.close()

    def close(self) -> None:
        self.exchange([Request("closeSession", {}, self.op("close"))])
        self.hang_up()
        self.forget_session()

    def prepare(self, server: int) -> bool:
        """Makes the nodes of the workload that are not the lock service's; may be repeated."""
        nodes = [create(path) for path in (PRESENT, PLAIN.rstrip("/"), "/sets", "/bank", *self.workload.sets)]
        nodes += [create(key) for key in REGISTERS if key.startswith(PLAIN)]
        nodes += [create(f"/bank/{account}", b"%d" % OPENING_BALANCE) for account in range(ACCOUNTS)]
        return self.connect(server) and self.exchange([Request("create", node) for node in nodes])

    def read_everything(self, server: int) -> bool:
        """From one replica, when the other clients have ended."""
        return self.connect(server) and self.exchange(
            [self.audit(sync=True), self.children("census", PRESENT, sync=True),
             *(self.read(key, sync=True) for key in REGISTERS),
             *(self.children("list", key, sync=True) for key in self.workload.sets)])
