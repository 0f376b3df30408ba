"""What the clients were told about their writes, and so what a read may return."""
import random
import struct
from typing import NamedTuple

ACKNOWLEDGED, REFUSED, MISSING = "acknowledged", "refused", "missing"  # MISSING: there was no such node or key
NOISE = random.Random(0).randbytes(1 << 21)  # Snapshots cannot compress it.
HEAD = struct.Struct(">II")


class Version(NamedTuple):
    serial: int
    size: int

    def value(self) -> bytes:
        offset = self.serial * 7919 % (len(NOISE) // 2)
        return HEAD.pack(*self) + NOISE[offset:offset + self.size - HEAD.size]


Write = tuple[bytes, Version | None]  # None deletes the name


class Ledger:
    def __init__(self) -> None:
        self.acknowledged: dict[bytes, Version | None] = {}
        self.uncertain: dict[bytes, list[Version | None]] = {}  # These got no answer, and may take effect at any time.
        self.lost: list[str] = []
        self.writes = self.refusals = self.reads = 0

    def record(self, write: Write, outcome: str | None) -> None:
        name, version = write
        if outcome == ACKNOWLEDGED:
            self.acknowledged[name] = version
            self.writes += 1
        elif outcome == REFUSED:
            self.refusals += 1
        elif outcome == MISSING:
            self.check(name, None, "a write")
            self.acknowledged[name] = None
        else:
            self.acknowledged.setdefault(name, None)
            self.uncertain.setdefault(name, []).append(version)

    def check(self, name: bytes, value: bytes | None, reader: str) -> None:
        self.reads += 1
        possible = [self.acknowledged.get(name), *self.uncertain.get(name, [])]
        if not any(value == (version and version.value()) for version in possible):
            found = "nothing" if value is None else f"{len(value)} bytes that begin with {value[:HEAD.size].hex()}"
            self.lost.append(f"{reader} found {found} in {name.decode()}, instead of {possible[0] or 'nothing'}")

    def forget(self, name: bytes) -> None:
        self.acknowledged.pop(name, None)
        self.uncertain.pop(name, None)
