"""One transaction over several databases: two-phase commit, whose decision lies in the cell."""
import concurrent.futures
import dataclasses
from typing import Callable, List, Optional

from ..backend import HasBackend
from ..clock import now_s
from ..dropped import warn_of_dropped
from ..errors import CallError
from .ledger import Entry, Ledger
from .participant import NotSetUp, Participant
from .record import BRANCHES_MAX, DIRECTORY, TIMEOUT_S, Branch, Outcome, draw_transaction_name

TIMEOUT_MAX_S = 1_000_000


@dataclasses.dataclass(frozen=True)
class Ended:
    outcome: Outcome
    everywhere: bool  # each database has said so; otherwise some still hold locks, until recovery has been there
    why: str = ""     # it was not committed, or not everywhere; for a person


class NotCommitted(Exception):
    """`ended.outcome` is ABORTED: nothing has changed. Or UNDECIDED: ask Session.settle(name)."""

    def __init__(self, name: str, ended: Ended) -> None:
        super().__init__(f"transaction {name} is {ended.outcome.value}: {ended.why}")
        self.name = name
        self.ended = ended


class _Refused(Exception):
    """Something went wrong at a database."""


@dataclasses.dataclass
class _Part:
    participant: Participant
    database: str
    ended: bool = False

    def end(self, commit: bool) -> None:
        self.participant.end(commit)
        self.ended = True


class Transaction:
    """Made by Session.transaction(). As a context manager it commits at the end of the block, or raises NotCommitted;
    an exception that leaves the block rolls it back.

    For one thread at a time. Connections are the program's: they are used in enlist(), commit() and roll_back().
    """

    def __init__(self, session: HasBackend, *, timeout_s: float = TIMEOUT_S, directory: str = DIRECTORY) -> None:
        if not 0 < timeout_s <= TIMEOUT_MAX_S:
            raise ValueError(f"timeout_s is {timeout_s}: it must be above 0, and at most {TIMEOUT_MAX_S}")
        self.name = draw_transaction_name()  # by which Session.settle() and `conclave txn show` know it
        self._ledger = Ledger(session, directory)
        self._timeout_s = timeout_s
        self._cell = ""
        self._parts: List[_Part] = []
        self._over = False

    def enlist(self, participant: Participant) -> None:
        """What is done on its connection from now on belongs to the transaction. Raises what the driver does, NotSetUp
        if the database cannot take part, CallError or TimeoutError if the cell does not answer."""
        if self._over:
            raise RuntimeError("the transaction has ended")
        if not isinstance(participant, Participant):
            raise TypeError("enlist() takes a participant, such as txn.postgres(connection) or txn.mariadb(connection)")
        if len(self._parts) == BRANCHES_MAX:
            raise ValueError("too many databases in one transaction")
        self._cell = self._cell or self._ledger.cell(now_s() + self._timeout_s)
        database = participant.begin(Branch(self._cell, self.name, len(self._parts) + 1))
        if any(part.database == database and part.participant.run != participant.run for part in self._parts):
            participant.end(False)
            raise NotSetUp(f"two of the databases are called {database}, because one is a copy of the other, so "
                           "recovery could not tell which of them has committed. Rename one of them")
        self._parts.append(_Part(participant, database))

    def commit(self) -> Ended:
        """Once. Waits until the databases have answered, for at most twice the time-out."""
        if self._over:
            raise RuntimeError("the transaction has ended")
        self._over = True
        if not self._parts:
            return Ended(Outcome.COMMITTED, everywhere=True)
        try:
            return self._commit(now_s() + self._timeout_s)
        except BaseException:  # Ctrl-C, say: what is prepared is left to recovery, the rest ends with its connection
            self._interrupt()
            raise

    def _commit(self, until_s: float) -> Ended:
        outcome, why = Outcome.ABORTED, ""
        entry: Optional[Entry] = None
        try:
            entry = self._ledger.begin(self.name, [part.database for part in self._parts], self._timeout_s, until_s)
            self._everywhere(lambda part: part.participant.prepare(), until_s)
            if now_s() >= until_s:
                raise TimeoutError("the transaction timed out before all databases had prepared")
            outcome = Outcome.UNDECIDED  # whatever happens, until the cell has answered
            outcome = self._ledger.decide(self.name, entry, Outcome.COMMITTED, until_s)
            if outcome == Outcome.ABORTED:
                why = "the transaction timed out, and another process aborted it"
        except (CallError, TimeoutError, ValueError, _Refused) as error:  # ValueError: the record is none any more
            why = str(error)
        until_s = now_s() + self._timeout_s
        everywhere = False
        if outcome != Outcome.UNDECIDED:
            problem = self._end(outcome == Outcome.COMMITTED, until_s)
            everywhere, why = not problem, why or problem
        if entry:
            # As long as a committed branch may be prepared somewhere its record is needed.
            self._ledger.leave(entry, until_s, forget=everywhere or outcome == Outcome.ABORTED)
        self._let_go()
        return Ended(outcome, everywhere, why)

    def roll_back(self) -> None:
        """Nothing happens if the transaction has ended."""
        if not self._over:
            self._over = True
            self._end(False, now_s() + self._timeout_s)
            self._let_go()

    def __del__(self) -> None:
        if getattr(self, "_parts", None) and not self._over:
            warn_of_dropped(f"transaction {self.name} was neither committed nor rolled back: its databases wait until "
                            "their connections close; use `with session.transaction()`")

    def __enter__(self) -> "Transaction":
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        if kind is not None:
            self.roll_back()
        elif not self._over:
            ended = self.commit()
            if ended.outcome != Outcome.COMMITTED:
                raise NotCommitted(self.name, ended)

    def _end(self, commit: bool, until_s: float) -> str:
        """Returns what went wrong."""
        try:
            self._everywhere(lambda part: part.end(commit), until_s)
            return ""
        except _Refused as refused:
            return str(refused)

    def _everywhere(self, call: Callable[[_Part], None], until_s: float) -> None:
        """At all databases at once; what has not ended by then is interrupted."""
        if not self._parts:
            return
        with concurrent.futures.ThreadPoolExecutor(len(self._parts), "conclave_txn") as threads:
            running = [threads.submit(call, part) for part in self._parts]
            try:
                concurrent.futures.wait(running, max(0.0, until_s - now_s()))
            finally:
                for part, future in zip(self._parts, running):
                    if not future.done():
                        part.participant.interrupt()
        for part, future in zip(self._parts, running):
            error = future.exception()
            if error is not None:
                text = f"{part.database}: {str(error) or type(error).__name__}"
                raise _Refused(" ".join(text.split()))

    def _let_go(self) -> None:
        for part in self._parts:
            if not part.ended:
                part.participant.let_go()

    def _interrupt(self) -> None:
        for part in self._parts:
            if not part.ended:
                part.participant.interrupt()
