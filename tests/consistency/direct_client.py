"""The Python and Go clients that connect without a gateway. Each runs in a driver process on a client machine."""
import contextlib
import time

from checks.locks import EXCLUSIVE, SHARED
from cluster import LEASE_MS, SERVERS
from harness.drivers import Driver
from harness.network import address
from history import FAILED, LOCKS, MISMATCH, OK, UNKNOWN, Op
from workload import LOCKS_AT, REGISTERS

OUTCOMES = {"ok": OK, "generation_mismatch": MISMATCH, "timeout": UNKNOWN, "session_expired": UNKNOWN}


class DirectClient:
    """`prefix` runs a command on the client's machine. `sequencers` is shared with the other clients of locks."""

    def __init__(self, kind, prefix, members, workload, rng, sequencers):
        self.kind, self.prefix, self.workload, self.rng, self.sequencers = kind, prefix, workload, rng, sequencers
        self.servers = ",".join(address(machine) for machine in members)
        self.history = workload.history
        self.generations = {}
        self.sessions = 0

    def work(self):
        """The first process knows the founding members. All of them may be replaced before it has connected."""
        servers = self.servers
        while not self.workload.abandoned.is_set():
            with Driver(self.kind, servers, prefix=self.prefix) as self.driver:
                if self.driver.receive()[0] == "ok":
                    return self.use_cell()
            servers = ",".join(map(address, SERVERS))

    def use_cell(self):
        while not self.workload.ending.is_set():
            self.driver("timeout", self.rng.choice([100, 500, 5000]))
            if self.rng.random() < 0.15:
                self.hold(self.rng.choice(LOCKS_AT), shared=self.rng.random() < 0.25)
            self.step()
        self.driver("timeout", 5000)
        for key in REGISTERS:
            while not self.read(key) and not self.workload.abandoned.is_set():
                pass

    def step(self):
        chance, key = self.rng.random(), self.rng.choice(REGISTERS)
        if chance < 0.5:
            self.read(key)
        elif chance < 0.85:
            self.write(key, self.generations.get(key) if self.rng.random() < 0.4 else None)
        elif self.sequencers:
            key, generation, sequencer = self.rng.choice(self.sequencers[-4:])
            with self.recorded(self.begin("verify", key, version=generation), "check", sequencer) as (op, words):
                op.value = words == ["1"]
        self.workload.rest(self.rng, 2)

    def begin(self, kind, key, **fields):
        return self.history.begin(Op(kind, key, LOCKS, f"{self.kind}.{self.sessions}", **fields))

    @contextlib.contextmanager
    def recorded(self, op, *command):
        self.driver.send(*command)
        status, words = self.driver.receive()
        yield op, words if status == "ok" else None
        self.history.finish(op, OUTCOMES.get(status, FAILED))
        self.sessions += op.outcome == UNKNOWN  # Later calls are not ordered after one that was given up.

    def read(self, key):
        with self.recorded(self.begin("read", key, synced=True), "read", key) as (op, words):
            if words:
                op.value = "".join(words[1:])
                op.mzxid = self.generations[key] = int(words[0])
        return words

    def write(self, key, expected):
        op = self.begin("write", key, value=self.workload.value(), expected=expected)
        with self.recorded(op, "write", key, op.value, expected or "") as (op, words):
            if words:
                op.mzxid = self.generations[key] = int(words[0])

    def hold(self, key, shared):
        """The hold lasts until the last moment at which the client had not told its program to stop."""
        self.driver.send("lock", key, "s" if shared else "x")
        status, words = self.driver.receive()
        if status != "ok":
            return
        self.sequencers.append((key, int(words[0]), " ".join(words[1:])))
        op = self.begin("hold", key, value=SHARED if shared else EXCLUSIVE, version=int(words[0]))
        until = time.monotonic() + self.rng.choice([0] * 4 + [0.3, 0.3, 1.5 * LEASE_MS / 1000])
        while (now := self.history.now()) and self.driver("held", key) == ["1"]:
            op.end, op.outcome = now, OK
            if time.monotonic() >= until:
                break
            time.sleep(0.02)
        self.driver.send("unlock", key)
        self.driver.receive()
