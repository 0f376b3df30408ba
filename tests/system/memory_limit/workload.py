"""The well-behaved clients of one front end: they fill the memory, overwrite, verify, and delete nine items in ten."""
import contextlib
import itertools
import random
import time
from collections.abc import Iterable

from harness.cases import Failed

from .contained_cell import DEADLINE_S
from .ledger import ACKNOWLEDGED, REFUSED, Version, Write
from .stores import CREATE, DELETE, UPDATE, Store

BATCH_WRITES_MAX, BATCH_BYTES_MAX = 1000, 8 << 20
GENERATIONS_KEPT = 4


class Workload:
    def __init__(self, store: Store) -> None:
        self.store, self.ledger = store, store.ledger
        self.serials = itertools.count()
        self.client = None
        self.size = 0  # of the values in this round

    def send(self, kind: str, writes: list[Write]) -> list[str | None]:
        """Sends a batch once, and records the outcomes. It returns none if no replica accepts a connection."""
        outcomes: list[str | None] = []
        try:
            self.client = self.client or self.store.connect()
        except OSError:
            time.sleep(0.1)
            return outcomes
        try:
            for outcome in self.store.write(self.client, kind, writes):
                outcomes.append(outcome)
        except OSError:
            pass
        outcomes += [None] * (len(writes) - len(outcomes))
        for write, outcome in zip(writes, outcomes):
            self.ledger.record(write, outcome)
        if None in outcomes:
            self.disconnect()
            time.sleep(0.1)
        return outcomes

    def disconnect(self) -> None:
        if self.client:
            self.client.close()
        self.client = None

    def batch_size(self) -> int:
        return min(BATCH_WRITES_MAX, BATCH_BYTES_MAX // self.size)

    def live(self, names: Iterable[bytes]) -> list[bytes]:
        return [name for name in names if self.ledger.acknowledged.get(name) or name in self.ledger.uncertain]

    def fill(self, size: int, seconds: float) -> bool:
        """Creates items until a whole batch is refused, and returns whether that happened in time."""
        self.size, end = min(size, self.store.value_bytes_max), time.monotonic() + seconds
        self.store.generations.append(names := [])
        while time.monotonic() < end:
            serials = itertools.islice(self.serials, self.batch_size())
            writes = [(b"%s/%d" % (self.store.root, serial), Version(serial, self.size)) for serial in serials]
            outcomes = self.send(CREATE, writes)
            names += self.live(name for name, _ in writes)
            if set(outcomes) == {REFUSED}:
                return True
        return False

    def overwrite(self, seconds: float) -> None:
        """Replaces values by others of the same size, which grows the log and forces snapshots."""
        names = [name for name in self.store.generations[-1] if self.ledger.acknowledged.get(name)]
        end = time.monotonic() + seconds
        while names and time.monotonic() < end:
            chosen = random.sample(names, min(len(names), self.batch_size()))
            writes = [(name, Version(next(self.serials), self.size)) for name in chosen]
            if ACKNOWLEDGED not in self.send(UPDATE, writes):
                time.sleep(0.2)

    def thin_out(self) -> None:
        """Deletes nine in ten of the newest items, and all of the oldest generation."""
        generations = self.store.generations
        doomed = [name for index, name in enumerate(generations[-1]) if index % 10]
        if len(generations) > GENERATIONS_KEPT:
            oldest = generations.pop(0)
            doomed += self.live(oldest)
        else:
            oldest = []
        progressed = time.monotonic()
        while doomed:
            batch = doomed[-BATCH_WRITES_MAX:]
            outcomes = self.send(DELETE, [(name, None) for name in batch])
            again = [name for name, outcome in itertools.zip_longest(batch, outcomes) if outcome in (None, REFUSED)]
            doomed[-BATCH_WRITES_MAX:] = again
            progressed = time.monotonic() if len(again) < len(batch) else progressed
            if time.monotonic() > progressed + DEADLINE_S:
                raise Failed(f"{self.store.name}: no deletion succeeded for {DEADLINE_S} s")
        for name in oldest:
            self.ledger.forget(name)
        with contextlib.suppress(OSError):
            self.store.free_deleted()

    def verify(self, number: int = 0) -> None:
        """Compares all items, deleted ones too, with the ledger at that replica, or the live ones at any replica."""
        names = list(self.ledger.acknowledged) if number else self.live(self.ledger.acknowledged)
        done, progressed = 0, time.monotonic()
        while done < len(names):
            replica = number or self.store.any_replica()
            try:
                for value in self.store.read(replica, names[done:]):
                    self.ledger.check(names[done], value, f"a read at replica {replica}")
                    done, progressed = done + 1, time.monotonic()
            except (OSError, Failed) as error:
                if time.monotonic() > progressed + DEADLINE_S:
                    raise Failed(f"{self.store.name}: no read succeeded for {DEADLINE_S} s: {error}") from None
                time.sleep(0.1)
