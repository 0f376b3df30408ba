"""For tests without a cell and without databases: files in memory, and participants that note what became of them."""
import dataclasses
import zlib
from typing import Callable, Dict, List, Optional, Set

import conclave
from conclave.backend import Creation, File, Grant, Opening
from conclave.txn import Branch, Participant
from conclave.waiting import Signal


def nothing(*_: object) -> None:
    pass


class FakeCell:
    """A Backend whose locks are all free. Two sessions are two of these that share `files`."""

    is_direct = False

    def __init__(self, files: Optional[Dict[str, str]] = None) -> None:
        self.files: Dict[str, str] = {} if files is None else files
        self.before: Callable[[str], None] = nothing  # each call, by its method
        self.nodes: Set[FakeNode] = set()
        self._backend = self

    async def open(self, name: str, opening: Opening, _: object) -> "FakeNode":
        self.before("Open")
        folder = name.rpartition("/")[0]
        exists = name in self.files
        if opening.creation == Creation.MUST and exists:
            raise refusal("NODE_EXISTS")
        if not exists and (opening.creation == Creation.NEVER or folder and folder not in self.files):
            raise refusal("NO_NODE")
        self.files.setdefault(name, opening.contents.decode())
        return FakeNode(self, name, opening.read)

    def open_handles(self) -> List[str]:
        return [node.name for node in self.nodes]


class FakeNode:
    modified_ms = 0

    def __init__(self, cell: FakeCell, name: str, is_readable: bool) -> None:
        self.cell, self.name, self.is_readable = cell, name, is_readable
        self.lost = Signal()
        cell.nodes.add(self)
        self.first_generation = self._file().generation

    def _file(self) -> File:
        """Another text is another generation."""
        if self.name not in self.cell.files or self not in self.cell.nodes:
            raise refusal("HANDLE_INVALID")
        return File(self.cell.files[self.name].encode(), zlib.crc32(self.cell.files[self.name].encode()))

    async def read(self, _: object) -> File:
        self.cell.before("GetContents")
        if not self.is_readable:
            raise refusal("WRONG_MODE")
        return self._file()

    async def write(self, contents: bytes, generation: int, _: object) -> int:
        self.cell.before("SetContents")
        if generation != self._file().generation:
            raise refusal("GENERATION_MISMATCH")
        self.cell.files[self.name] = contents.decode()
        return self._file().generation

    async def delete(self, _: object) -> None:
        self.cell.before("Delete")
        self._file()
        del self.cell.files[self.name]

    async def acquire(self, *_: object) -> Grant:
        return Grant("conclave-lock/1 x 1 /l", 1)

    def is_held(self) -> bool:
        return True

    def close(self, *_: object) -> Signal:
        self.cell.nodes.remove(self)
        (closed := Signal()).set()
        return closed


def refusal(code: str) -> conclave.CallError:
    return conclave.CallError(conclave.Code[code], "")


@dataclasses.dataclass
class FakeBank(Participant):
    """Each step may be replaced by one that fails, or does something besides."""
    name: str
    on_prepare: Callable[[], None] = nothing
    on_end: Callable[[], None] = nothing
    on_interrupt: Callable[[], None] = nothing
    branch: Optional[Branch] = None
    steps: List[str] = dataclasses.field(default_factory=list)

    def begin(self, branch: Branch) -> str:
        self.branch = branch
        return self.name

    def prepare(self) -> None:
        self.on_prepare()
        self.steps.append("prepared")

    def end(self, commit: bool) -> None:
        self.on_end()
        self.steps.append("committed" if commit else "rolled back")

    def let_go(self) -> None:
        self.steps.append("let go")

    def interrupt(self) -> None:
        self.on_interrupt()
        self.steps.append("interrupted")
