"""Clients of the etcd v3 API. They give up on a silent replica and continue at another one, and repeat no write."""
import contextlib
import random
import time
from collections.abc import Iterator
from typing import Any

from checks.bank import ACCOUNTS, OPENING_BALANCE
from checks.locks import EXCLUSIVE
from cluster import SERVERS
from etcd_connection import GrpcConnection, Json, JsonConnection, Lost, Refused
from history import ETCD, FAILED, MISMATCH, OK, UNKNOWN, Op
from workload import Workload

KEYS = [f"/keys/{number}" for number in range(3)]
ALL_KEYS = {"key": b"/keys/", "range_end": b"/keys0"}
LOCK = "/key-lock"
LEASE_S = 2
REPLAY_EVERY_S = 12  # Values are compressed after ten seconds at most.
FILLER = random.Random(1).randbytes(400).hex()


def account(number: int) -> bytes:
    return b"/accounts/%d" % number


def padded(value: str) -> bytes:
    """The registers have values that replicas compress, with a dictionary and against the next version."""
    return f"{value} {FILLER} {value}".encode()


def unpadded(stored: str) -> str:
    """Wrong bytes are returned as they are, so the checkers see a value that nobody has written."""
    value = stored.partition(" ")[0]
    return value if stored.encode() == padded(value) else stored


class Connected:
    def __init__(self, name: str, workload: Workload, rng: random.Random, by_grpc: bool) -> None:
        self.name, self.workload, self.history, self.rng, self.by_grpc = name, workload, workload.history, rng, by_grpc
        self.connection: GrpcConnection | JsonConnection | None = None

    def responses(self, path: str, **request: object) -> Iterator[Json]:
        if self.connection is None:
            kind = GrpcConnection if self.by_grpc else JsonConnection
            self.connection = kind(self.rng.choice(SERVERS), self.rng.choice([0.3, 1, 3]))
        try:
            yield from self.connection.responses(path, request)
        except (Lost, Refused):
            self.disconnect()
            time.sleep(0.05)
            raise

    def call(self, path: str, **request: object) -> Json:
        responses = list(self.responses(path, **request))
        if not responses:
            self.disconnect()
            raise Lost("the response is empty")
        return responses[0]

    def disconnect(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection = None


class EtcdClient(Connected):
    """`lock_keys` is shared. It lists the revision and the key of each grant of the lock."""

    def __init__(self, name: str, workload: Workload, rng: random.Random, by_grpc: bool,
                 lock_keys: list[tuple[int, str]]) -> None:
        super().__init__(name, workload, rng, by_grpc)
        self.lock_keys = lock_keys
        self.revisions: dict[str, int] = {}
        self.accounts: list[list[int]] = []  # of the last audit

    def prepare(self) -> bool:
        """Opens the accounts; may be repeated."""
        puts = [{"request_put": {"key": account(number), "value": b"%d" % OPENING_BALANCE}}
                for number in range(ACCOUNTS)]
        try:
            self.call("kv/txn", compare=[{"key": account(0), "target": "VERSION", "version": 0}], success=puts)
            return True
        except (Lost, Refused):
            return False
        finally:
            self.disconnect()

    def work(self) -> None:
        while not self.workload.ending.is_set():
            self.hold() if self.rng.random() < 0.05 else self.step()
        for key in KEYS:
            while self.read(key, synced=True).outcome != OK and not self.workload.abandoned.is_set():
                pass
        self.disconnect()

    def step(self) -> None:
        chance = self.rng.random()
        if chance < 0.4:
            self.read(self.rng.choice(KEYS), synced=chance < 0.3)
        elif chance < 0.7:
            self.write(self.rng.choice(KEYS), conditional=chance < 0.55)
        elif chance < 0.85:
            self.transfer() if self.accounts else self.audit()
        elif chance < 0.88:
            self.disconnect()
        elif self.lock_keys:
            self.verify(*self.rng.choice(self.lock_keys[-3:]))
        self.workload.rest(self.rng, 1)

    @contextlib.contextmanager
    def recorded(self, kind: str, key: str, **fields: Any) -> Iterator[Op]:
        op = self.history.begin(Op(kind, key, ETCD, self.name, **fields))
        try:
            yield op
        except (Lost, Refused) as error:
            self.history.finish(op, FAILED if isinstance(error, Refused) else UNKNOWN)

    def read(self, key: str, synced: bool) -> Op:
        with self.recorded("read", key, synced=synced) as op:
            found = self.call("kv/range", key=key.encode(), serializable=not synced)["kvs"]
            kv = found[0] if found else {"value": "", "mod_revision": 0, "version": 0}
            op.value, op.mzxid, op.version = unpadded(kv["value"]), kv["mod_revision"], kv["version"]
            self.revisions[key] = kv["mod_revision"]
            self.history.finish(op)
        return op

    def write(self, key: str, conditional: bool) -> None:
        expected = self.revisions.get(key) if conditional else None
        compare = [] if expected is None else [{"key": key.encode(), "target": "MOD", "mod_revision": expected}]
        with self.recorded("write", key, value=self.workload.value(), expected=expected) as op:
            put = {"key": key.encode(), "value": padded(op.value)}
            response = self.call("kv/txn", compare=compare, success=[{"request_put": put}])
            if response["succeeded"]:
                op.mzxid = self.revisions[key] = response["header"]["revision"]
            self.history.finish(op, OK if response["succeeded"] else MISMATCH)

    def audit(self) -> None:
        with self.recorded("audit", "/accounts") as op:
            found = self.call("kv/range", key=b"/accounts/", range_end=b"/accounts0")["kvs"]
            op.value = self.accounts = [[int(kv["value"]), kv["version"]] for kv in found]
            self.history.finish(op)

    def transfer(self) -> None:
        accounts, self.accounts = self.accounts, []
        source, target = self.rng.sample(range(len(accounts)), 2)
        amount = self.rng.randint(0, accounts[source][0])
        changes = [[number, accounts[number][0] + change, accounts[number][1]]
                   for number, change in ((source, -amount), (target, amount))]
        with self.recorded("transfer", "/accounts", value=changes) as op:
            response = self.call(
                "kv/txn",
                compare=[{"key": account(number), "target": "VERSION", "version": version}
                         for number, _, version in changes],
                success=[{"request_put": {"key": account(number), "value": b"%d" % balance}}
                         for number, balance, _ in changes])
            self.history.finish(op, OK if response["succeeded"] else MISMATCH)

    def verify(self, revision: int, key: str) -> None:
        """The key of a lock exists for as long as its lease was promised, and no longer than the lock is held."""
        with self.recorded("verify", LOCK, version=revision) as op:
            op.value = bool(self.call("kv/range", key=key.encode())["kvs"])
            self.history.finish(op)

    def renew(self, lease: int, promised: int) -> int:
        """Returns the time until which the lease lasts for certain."""
        sent = self.history.now()
        with contextlib.suppress(Lost, Refused):
            if ttl := self.call("lease/keepalive", ID=lease)["TTL"]:
                return sent + int(ttl * 1e9)
        return promised

    def hold(self) -> None:
        """Takes the lock through the Lock service with a new lease, and works under it, maybe for several leases."""
        promised = self.history.now() + int(LEASE_S * 1e9)
        try:
            lease = self.call("lease/grant", TTL=LEASE_S)["ID"]
            try:
                granted = self.call("lock/lock", name=LOCK.encode(), lease=lease)
            except Lost:  # The first replica may still withdraw the first call.
                granted = self.call("lock/lock", name=LOCK.encode(), lease=lease)
        except (Lost, Refused):
            return
        revision = granted["header"]["revision"]
        op = self.history.begin(Op("hold", LOCK, ETCD, self.name, value=EXCLUSIVE, version=revision))
        self.lock_keys.append((revision, granted["key"]))
        until = time.monotonic() + self.rng.choice([0] * 6 + [0.3, 0.3, 1.5 * LEASE_S])
        while time.monotonic() < until:
            promised = self.renew(lease, promised)
            self.step()
        op.end, op.outcome = min(promised, self.history.now()), OK if promised > op.start else UNKNOWN
        with contextlib.suppress(Lost, Refused):
            if self.rng.random() < 0.5:
                self.call("lock/unlock", key=granted["key"].encode())
            elif self.rng.random() < 0.9:
                self.call("lease/revoke", ID=lease)


class EtcdWatcher(Connected):
    """Watches the registers from the first revision on, and resumes after the last event that it has. It regularly
    starts over as a new session, to read the versions that have been compressed meanwhile."""

    def work(self) -> None:
        revision, last = 0, None
        replays, replay_at = 0, time.monotonic() + REPLAY_EVERY_S
        while not self.workload.abandoned.is_set() and (last is None or revision < last):
            if last is None and time.monotonic() > replay_at:
                revision, replays, replay_at = 0, replays + 1, time.monotonic() + REPLAY_EVERY_S
            with contextlib.suppress(Lost, Refused):
                if last is None and self.workload.ending.is_set():
                    last = max((kv["mod_revision"] for kv in self.call("kv/range", **ALL_KEYS)["kvs"]), default=0)
                    continue
                for response in self.responses("watch", create_request=ALL_KEYS | {"start_revision": revision + 1}):
                    for kv in (event["kv"] for event in response["events"]):
                        revision = kv["mod_revision"]
                        self.history.begin(Op("event", kv["key"], ETCD, f"{self.name}.{replays}", outcome=OK,
                                              value=unpadded(kv["value"]), version=kv["version"], mzxid=revision))
                    if response["canceled"] or self.rng.random() < 0.01 or (last and revision >= last):
                        break
            self.disconnect()
