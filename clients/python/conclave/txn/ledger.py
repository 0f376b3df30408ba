"""The records of transactions in the cell: which calls of the lock service a transaction consists of."""
import contextlib
import dataclasses
from typing import Iterable, Optional

from ..backend import Creation, HasBackend, Node, Opening
from ..errors import CallError, Code
from ..paths import open_with_parents
from ..waiting import run
from .history import History
from .record import CELL_NAMES, DIRECTORY, Outcome, decided, draw_cell_name, record_of, state_in

GONE = frozenset({Code.NO_NODE, Code.HANDLE_INVALID})
# Somebody else has written first, or it is not known who: what is there now tells.
LOOK_AGAIN = GONE | {Code.GENERATION_MISMATCH, Code.REFUSED_BEFORE}


@dataclasses.dataclass
class Entry:
    """A record as it was read."""
    node: Node
    text: str
    generation: int


class Ledger:
    """Calls raise CallError, and TimeoutError after `until_s`, by the clock of clock.py; None: they wait."""

    def __init__(self, session: HasBackend, directory: str = DIRECTORY) -> None:
        self._backend = session._backend
        self._directory = directory

    def cell(self, until_s: Optional[float] = None) -> str:
        """The name by which databases know this cell. It is drawn when it is first asked for."""
        opening = Opening(read=True, creation=Creation.IF_MISSING, contents=draw_cell_name().encode())
        entry = self._read(self._create("cell", opening, until_s), until_s)
        entry.node.close()
        names = CELL_NAMES.fullmatch(entry.text)
        if not names:
            raise ValueError(f"{self._directory}/cell does not hold the name of a cell")
        return names[1]

    def begin(self, transaction: str, databases: Iterable[str], timeout_s: float, until_s: float) -> Entry:
        """Makes the record. This handle may not read it: what a lost program may have in its cache, nobody can change
        before its session has ended."""
        text = record_of(databases, timeout_s)
        node = self._create(transaction, Opening(write=True, creation=Creation.MUST, contents=text.encode()), until_s)
        return Entry(node, text, node.first_generation)

    def find(self, name: str, until_s: Optional[float] = None, *, write: bool = True) -> Optional[Entry]:
        try:
            node = run(self._backend.open(f"{self._directory}/{name}", Opening(read=True, write=write), until_s))
            return self._read(node, until_s)
        except CallError as error:
            if error.code in GONE:
                return None
            raise

    def decide(self, transaction: str, entry: Entry, outcome: Outcome, until_s: Optional[float] = None) -> Outcome:
        """Writes it unless something is written: the first one counts. Returns what the record says. If the record is
        gone, returns the outcome that the cell remembers, which may be UNKNOWN."""
        while state_in(entry.text) == "open":
            try:
                text = decided(entry.text, outcome)
                entry.text, entry.generation = text, run(entry.node.write(text.encode(), entry.generation, until_s))
                return outcome
            except CallError as error:
                if error.code not in LOOK_AGAIN:
                    raise
            now = self.find(transaction, until_s)
            if now is None:
                with self.history(transaction, until_s) as history:
                    return history.outcome(self.cell(until_s))
            entry.node.close()
            entry.node, entry.text, entry.generation = now.node, now.text, now.generation
        return Outcome(state_in(entry.text))

    def history(self, transaction: str, until_s: Optional[float]) -> History:
        return History(self._backend, self._directory, transaction, until_s)

    def leave(self, entry: Entry, until_s: float, *, forget: bool) -> None:
        """Nobody waits for what fails here: recovery removes what is left."""
        with contextlib.suppress(CallError, TimeoutError):
            if forget:
                run(entry.node.delete(until_s))
        entry.node.close()

    def _create(self, name: str, opening: Opening, until_s: Optional[float]) -> Node:
        return run(open_with_parents(self._backend, f"{self._directory}/{name}", opening, until_s))

    def _read(self, node: Node, until_s: Optional[float]) -> Entry:
        try:
            file = run(node.read(until_s))
        except BaseException:
            node.close()
            raise
        return Entry(node, file.contents.decode(errors="replace"), file.generation)
