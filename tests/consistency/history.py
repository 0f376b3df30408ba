"""What clients asked and were told, and what was done to the cell meanwhile: one list, on one clock."""
import dataclasses
import gzip
import json
import pathlib
import time
import zlib
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable
from typing import Any, TypeVar

OK = "ok"
MISMATCH = "mismatch"  # refused because of the state: another version, a node that exists, a lock that is held
FAILED = "failed"      # refused for another reason, and not done
UNKNOWN = "unknown"    # no answer: it may have been done, or may still be

ZOOKEEPER, LOCKS, ETCD, HARNESS = "zookeeper", "locks", "etcd", "harness"
CACHED = "/cached/"  # files that the lock service made: its clients answer reads of them from their caches
REQUESTS = ("read", "write", "add", "list", "audit", "transfer", "hold", "verify", "appear", "census", "close")
NOTICES = ("connected", "expired", "event", "protocol", "fault", "exit", "release", "healed")
FORMAT = "conclave consistency history 1"
Key = TypeVar("Key", bound=Hashable)


@dataclasses.dataclass(slots=True)
class Op:
    """One operation. `start` is taken before it is sent and `end` after its answer has arrived, so a slow harness
    only widens the interval, which makes every checker more lenient."""

    kind: str
    key: str = ""
    front: str = HARNESS
    session: str = ""
    start: int = 0               # nanoseconds since the history began
    end: int = 0
    outcome: str = UNKNOWN
    value: Any = None            # written or read; every written value is unique
    version: int | None = None   # of the node, after a write or at a read; of a lock, its generation
    expected: int | None = None  # the mzxid of the state that a conditional write requires
    zxid: int | None = None      # in the header of the reply
    mzxid: int | None = None     # of the node's last change; the lock service calls it content generation
    synced: bool = False         # a read that must see every write acknowledged before it began
    watch: bool = False

    def fields(self) -> dict[str, Any]:
        """Those that differ from their defaults."""
        pairs = ((field, getattr(self, field.name)) for field in FIELDS)
        return {field.name: value for field, value in pairs if value != field.default}

    def __str__(self) -> str:
        rest = {name: hex(value) if name in ("zxid", "mzxid", "expected") else value
                for name, value in self.fields().items()
                if name not in ("kind", "key", "front", "session", "start", "end", "outcome")}
        details = " ".join(f"{name}={value}" for name, value in rest.items())
        return (f"{self.start / 1e9:.6f}..{self.end / 1e9:.6f} {self.session or self.front} {self.kind} {self.key} "
                f"{self.outcome} {details[:300]}").rstrip()


FIELDS = dataclasses.fields(Op)


@dataclasses.dataclass
class Violation:
    what: str
    ops: list[Op]  # that show it


class History:
    """Threads add to it. An operation is in the list from its start, so the operations of a session are in the order
    in which it sent them."""

    def __init__(self, about: dict[str, Any]) -> None:
        self.about = about
        self.ops: list[Op] = []
        self._began = time.monotonic_ns()

    def now(self) -> int:
        return time.monotonic_ns() - self._began

    def begin(self, op: Op) -> Op:
        op.start = op.end = self.now()
        self.ops.append(op)
        return op

    def finish(self, op: Op, outcome: str = OK) -> None:
        op.end = self.now()
        op.outcome = outcome

    def note(self, kind: str, key: str, value: Any = None) -> Op:
        """An event of the harness: a fault, the exit of a process."""
        return self.begin(Op(kind, key, value=value, outcome=OK))

    def save(self, path: pathlib.Path) -> None:
        with gzip.open(path, "wt", compresslevel=3) as file:
            file.write(json.dumps({"format": FORMAT, **self.about}) + "\n")
            file.writelines(json.dumps(op.fields(), separators=(",", ":")) + "\n" for op in self.ops)


def load(path: pathlib.Path) -> History:
    """Takes a compressed file or a plain one. ValueError if it is not a whole history."""
    with path.open("rb") as raw:
        compressed = raw.read(2) == b"\x1f\x8b"
    number = 1
    try:
        with gzip.open(path, "rt") if compressed else path.open(encoding="utf-8-sig") as file:
            about = json.loads(file.readline())
            if not isinstance(about, dict) or about.pop("format", None) != FORMAT:
                raise ValueError(f'it lacks "format": "{FORMAT}"')
            history = History(about)
            for number, line in enumerate(file, 2):
                if line.strip():
                    history.ops.append(Op(**json.loads(line)))
                    if history.ops[-1].kind not in (*REQUESTS, *NOTICES):  # no checker would look at it
                        raise ValueError(f"no operation is called {history.ops[-1].kind}")
    except (ValueError, TypeError, EOFError, gzip.BadGzipFile, zlib.error) as error:
        raise ValueError(f"{path}:{number}: not a history: {error}") from None
    return history


def grouped(ops: Iterable[Op], by: Callable[[Op], Key]) -> dict[Key, list[Op]]:
    groups = defaultdict(list)
    for op in ops:
        groups[by(op)].append(op)
    return groups
