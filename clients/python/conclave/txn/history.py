"""What the cell remembers of a transaction after its record is deleted. The protocol page has the file's format."""
import re
import time
from typing import Dict, List, Optional

from ..backend import Backend, Creation, Opening
from ..errors import CallError, Code
from ..paths import open_with_parents
from ..waiting import run
from .record import Outcome, is_dated_by, start_time_s

COMPLETE_FOR_S = 3_600  # An unlisted transaction counts as aborted only for this long after it began.
COMMIT_KEPT_S = 86_400
NAMES_MAX = {Outcome.COMMITTED: 256, Outcome.ABORTED: 64}
FIRST_LINE = "conclave transaction outcomes 1\n"
EMPTY = FIRST_LINE + "committed 0\naborted 0\n"
FILE = re.compile(FIRST_LINE + r"committed ([0-9]+)((?: [0-9a-f]{24})*)\naborted ([0-9]+)((?: [0-9a-f]{24})*)\n")


class History:
    """The open file that lists one transaction, among others. A commit is listed before its record is deleted."""

    def __init__(self, backend: Backend, directory: str, transaction: str, until_s: Optional[float]) -> None:
        self.generation = 0
        self._transaction = transaction
        self._horizons_s: Dict[Outcome, int] = {}  # the latest start time that each list has dropped
        self._names: Dict[Outcome, List[str]] = {}
        # The file is named like a record, so that the master lets no client cache it.
        self._path = f"{directory}/outcomes/{transaction[:3]:0<24}"
        opening = Opening(read=True, write=True, creation=Creation.IF_MISSING, contents=EMPTY.encode())
        self._node = run(open_with_parents(backend, self._path, opening, until_s))
        try:
            self._load(until_s)
        except BaseException:
            self._node.close()
            raise

    def __enter__(self) -> "History":
        return self

    def __exit__(self, *_: object) -> None:
        self._node.close()

    def outcome(self, cell: str) -> Outcome:
        """The caller must have found the record missing before it read the history. `cell` is the cell's name."""
        age_s = time.time() - start_time_s(self._transaction)
        is_complete = (is_dated_by(self._transaction, cell) and abs(age_s) < COMPLETE_FOR_S
                       and not self._may_have_dropped(Outcome.COMMITTED))
        return self._listed() or (Outcome.ABORTED if is_complete else Outcome.UNKNOWN)

    def allows_commit(self) -> bool:
        """Returns False if settle() has called the transaction aborted, or may have."""
        return not self._listed() and not self._may_have_dropped(Outcome.ABORTED)

    def add(self, outcome: Outcome, until_s: Optional[float]) -> None:
        """Lists the transaction. A commit replaces an abort, which settle() may have listed too late."""
        while self._listed() not in (outcome, Outcome.COMMITTED):
            if self._listed():
                self._names[Outcome.ABORTED].remove(self._transaction)
            # This is the cell's clock, because a program's may be wrong.
            expired_s = self._node.modified_ms // 1000 - COMMIT_KEPT_S
            for name in [name for name in self._names[Outcome.COMMITTED] if start_time_s(name) < expired_s]:
                self._drop(Outcome.COMMITTED, name)
            self._names[outcome].append(self._transaction)
            if len(self._names[outcome]) > NAMES_MAX[outcome]:
                self._drop(outcome, min(self._names[outcome], key=start_time_s))
            if self._save(until_s):  # The entry may have been dropped at once.
                return

    def block(self, until_s: Optional[float]) -> None:
        """Keeps the transaction from committing, without claiming that it has not: it counts as a dropped abort."""
        while not self._may_have_dropped(Outcome.ABORTED):
            self._horizons_s[Outcome.ABORTED] = start_time_s(self._transaction)
            self._save(until_s)

    def _save(self, until_s: Optional[float]) -> bool:
        """Writes the file. If another process has changed it, reads it again and returns False."""
        lines = (" ".join([one.value, str(self._horizons_s[one]), *self._names[one]]) + "\n" for one in NAMES_MAX)
        try:
            self.generation = run(self._node.write((FIRST_LINE + "".join(lines)).encode(), self.generation, until_s))
        except CallError as error:
            if error.code not in (Code.GENERATION_MISMATCH, Code.REFUSED_BEFORE):
                raise
            self._load(until_s)
            return False
        return True

    def _drop(self, outcome: Outcome, name: str) -> None:
        self._horizons_s[outcome] = max(self._horizons_s[outcome], start_time_s(name))
        self._names[outcome].remove(name)

    def _load(self, until_s: Optional[float]) -> None:
        file = run(self._node.read(until_s))
        found = FILE.fullmatch(file.contents.decode(errors="replace"))
        if not found:
            raise ValueError(f"{self._path} is not a valid list of transaction outcomes")
        self.generation = file.generation
        self._horizons_s = {Outcome.COMMITTED: int(found[1]), Outcome.ABORTED: int(found[3])}
        self._names = {Outcome.COMMITTED: found[2].split(), Outcome.ABORTED: found[4].split()}

    def _listed(self) -> Optional[Outcome]:
        return next((outcome for outcome, names in self._names.items() if self._transaction in names), None)

    def _may_have_dropped(self, outcome: Outcome) -> bool:
        return start_time_s(self._transaction) <= self._horizons_s[outcome]
