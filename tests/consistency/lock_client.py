"""A client of the lock service: the Python client that ships, through a gateway, which runs the C++ client library
with its cache. Importing this needs the package that clients/python/build makes."""
import contextlib
import random
import time
from collections.abc import Iterator
from typing import Any

import conclave
from checks.locks import EXCLUSIVE, SHARED
from cluster import GATEWAY_PORT, LEASE_MS
from harness.network import address
from history import CACHED, FAILED, LOCKS, MISMATCH, OK, UNKNOWN, Op
from workload import LOCKS_AT, REGISTERS, Workload

REFUSALS = (conclave.Code.GENERATION_MISMATCH, conclave.Code.NODE_EXISTS)
LOST = (conclave.CallError, conclave.GatewayUnreachable)


class LockClient:
    """`sequencers` is shared: the last ones that any client got, as (lock, generation, sequencer)."""

    def __init__(self, name: str, machine: int, workload: Workload, rng: random.Random,
                 sequencers: list[tuple[str, int, str]]) -> None:
        self.name = name
        self.gateway = f"{address(machine)}:{GATEWAY_PORT}"
        self.workload = workload
        self.history = workload.history
        self.rng = rng
        self.sequencers = sequencers
        self.sessions = 0
        self.generations: dict[str, int] = {}
        self.handles: dict[str, Any] = {}
        self.session: Any = None

    def prepare(self) -> bool:
        """Makes the files that may be cached; may be repeated."""
        try:
            with conclave.Session(self.gateway, timeout_s=3) as session:
                for directory in (CACHED.rstrip("/"), "/locks"):
                    session.open(directory, create=True, directory=True)
                for key in [*LOCKS_AT, *(key for key in REGISTERS if key.startswith(CACHED))]:
                    session.open(key, create=True)
            return True
        except LOST:
            return False

    def work(self) -> None:
        while not self.workload.abandoned.is_set():
            self.sessions += 1
            self.handles = {}
            try:
                with conclave.Session(self.gateway, timeout_s=2) as self.session:
                    while not self.workload.ending.is_set():
                        self.step(self.rng.random() < 0.1)
                    for key in REGISTERS:
                        self.read(key)
                    return
            except LOST:
                time.sleep(0.1)

    def step(self, lock: bool) -> None:
        cached = [key for key in REGISTERS if key.startswith(CACHED)]
        chance = self.rng.random()
        if lock:
            self.hold(self.rng.choice(LOCKS_AT), shared=chance < 0.25)
        elif chance < 0.55:
            self.read(self.rng.choice(cached))
        elif chance < 0.7:
            self.read(self.rng.choice(REGISTERS))
        elif chance < 0.85:
            self.write(self.rng.choice(REGISTERS), conditional=self.rng.random() < 0.4)
        elif chance < 0.88:
            self.add(self.workload.set_to_add_to())
        elif chance < 0.9:
            self.list(self.workload.set_to_list())
        elif self.sequencers:
            self.verify(*self.rng.choice(self.sequencers[-4:]))
        self.workload.rest(self.rng, 2)

    def handle(self, key: str) -> Any:
        if key not in self.handles:
            self.handles[key] = self.session.open(key, write=True)
        return self.handles[key]

    def begin(self, kind: str, key: str, **fields: Any) -> Op:
        return self.history.begin(Op(kind, key, LOCKS, f"{self.name}.{self.sessions}", **fields))

    @contextlib.contextmanager
    def recorded(self, kind: str, key: str, **fields: Any) -> Iterator[Op]:
        op = self.begin(kind, key, **fields)
        try:
            yield op
            self.history.finish(op)
        except conclave.CallError as error:
            if isinstance(error, conclave.SessionExpired) or error.code == conclave.Code.CODE_UNKNOWN:
                self.history.finish(op, UNKNOWN)
                raise
            self.history.finish(op, MISMATCH if error.code in REFUSALS else FAILED)

    def read(self, key: str) -> None:
        handle = self.handle(key)
        with self.recorded("read", key, synced=True) as op:
            contents, stat = handle.contents_and_stat()
            op.value = contents.decode(errors="replace")
            op.mzxid = self.generations[key] = stat.content_generation

    def write(self, key: str, conditional: bool) -> None:
        handle = self.handle(key)
        expected = self.generations.get(key) if conditional else None
        with self.recorded("write", key, value=self.workload.value(), expected=expected) as op:
            stat = handle.write(op.value.encode(), expected)
            op.mzxid = self.generations[key] = stat.content_generation

    def add(self, key: str) -> None:
        with self.recorded("add", key, value=self.workload.value()) as op:
            handle = self.session.open(f"{key}/{op.value}", exclusive_create=True)
        if op.outcome == OK:
            handle.close()

    def list(self, key: str) -> None:
        handle = self.handle(key)
        with self.recorded("list", key, synced=True) as op:
            op.value = [name for name, _ in handle.children()]

    def verify(self, key: str, generation: int, sequencer: str) -> None:
        with self.recorded("verify", key, version=generation) as op:
            op.value = self.session.check_sequencer(sequencer)

    def hold(self, key: str, shared: bool) -> None:
        """Works under the lock for a moment, or for longer than a lease."""
        handle = self.handle(key)
        try:
            acquired = handle.acquire(shared=shared, timeout_s=self.rng.choice([0.1, 0.5, 2]))
        except TimeoutError:
            return
        self.sequencers.append((key, acquired.generation, acquired.sequencer))
        op = self.begin("hold", key, value=SHARED if shared else EXCLUSIVE, version=acquired.generation)
        until = time.monotonic() + self.rng.choice([0] * 6 + [0.3, 0.3, 1.5 * LEASE_MS / 1000])
        promised = op.start  # the lock is ours until then, unless we give it up
        try:
            while True:
                now = self.history.now()  # first, so that the sum is not beyond the end of the lease
                if (left_s := self.session.lease_left_s) > 0:
                    promised, op.outcome = now + int(left_s * 1e9), OK
                if time.monotonic() >= until:
                    break
                self.step(lock=False)
        except conclave.SessionExpired:
            op.end = promised
            raise
        op.end = min(promised, self.history.now())
        handle.release()
