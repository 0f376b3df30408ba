"""One transaction over several databases: two-phase commit, whose decision lies in the cell."""
import concurrent.futures
import contextlib
import dataclasses
from typing import Callable, Iterator, List, Optional

from ..backend import HasBackend
from ..clock import now_s
from ..dropped import warn_of_dropped
from ..errors import CallError
from .ledger import Entry, Ledger
from .participant import NotSetUp, Participant
from .record import BRANCHES_MAX, DIRECTORY, TIMEOUT_S, Branch, Outcome, draw_cell_name, draw_transaction_name

TIMEOUT_MAX_S = 1_000_000
FLUSHES_MAX = 1_000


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
    """Something went wrong at a database, or another process has interfered."""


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
        self._name = ""  # until it is needed
        self._failure: Optional[Exception] = None  # why the name belongs to no cell
        self._ledger = Ledger(session, directory)
        self._timeout_s = timeout_s
        self._cell = ""
        self._parts: List[_Part] = []
        self._over = False

    @property
    def name(self) -> str:
        """Session.settle() and `conclave txn show` know the transaction by this name. Before the first enlist(), this
        asks the cell for its own name. If the cell does not answer then, every enlist() fails."""
        if not self._name:
            try:
                self._draw_name()
            except (CallError, TimeoutError, ValueError) as error:
                self._name, self._failure = draw_transaction_name(draw_cell_name()), error
        return self._name

    def _draw_name(self) -> None:
        self._cell = self._ledger.cell(now_s() + self._timeout_s)
        self._name = draw_transaction_name(self._cell)

    def enlist(self, participant: Participant) -> None:
        """What is done on its connection from now on belongs to the transaction. Raises what the driver does, NotSetUp
        if the database cannot take part, CallError or TimeoutError if the cell does not answer."""
        if self._over:
            raise RuntimeError("the transaction has ended")
        if not isinstance(participant, Participant):
            raise TypeError("enlist() takes a participant, such as txn.postgres(connection) or txn.mariadb(connection)")
        if len(self._parts) == BRANCHES_MAX:
            raise ValueError("too many databases in one transaction")
        if self._failure:
            raise self._failure
        if not self._name:
            self._draw_name()
        database = participant.begin(Branch(self._cell, self.name, len(self._parts) + 1))
        if any(part.database == database and part.participant.run != participant.run for part in self._parts):
            participant.end(False)
            participant.release(Outcome.ABORTED, True)
            raise NotSetUp(f"two of the databases are called {database}, because one is a copy of the other, so "
                           "recovery could not tell which of them has committed. Rename one of them")
        self._parts.append(_Part(participant, database))

    def commit(self) -> Ended:
        """Once. Waits until the databases have answered, for at most twice the time-out."""
        if self._over:
            raise RuntimeError("the transaction has ended")
        try:
            for part in self._parts:
                self._flush()
                part.participant.seal()
            self._flush()
        except BaseException:
            self.roll_back()
            raise
        self._over = True
        if not self._parts:
            return Ended(Outcome.COMMITTED, everywhere=True)
        outcome = Outcome.UNDECIDED
        try:
            with contextlib.ExitStack() as files:
                ended = self._commit(files, now_s() + self._timeout_s)
            outcome = ended.outcome
            return ended
        except BaseException:  # Ctrl-C, say: what is prepared is left to recovery, the rest ends with its connection
            self._interrupt()
            raise
        finally:
            self._release(outcome)

    def _flush(self) -> None:
        """The hooks that one flush runs may give another participant more to flush."""
        for _ in range(FLUSHES_MAX):
            if not any(part.participant.flush() for part in self._parts):
                return
        raise RuntimeError(f"there are still changes to flush after {FLUSHES_MAX} flushes")

    def _commit(self, files: contextlib.ExitStack, until_s: float) -> Ended:
        outcome, why = Outcome.ABORTED, ""
        entry: Optional[Entry] = None
        try:
            entry = self._ledger.begin(self.name, [part.database for part in self._parts], self._timeout_s, until_s)
            # The history is read after the record was created, so either it shows that settle() has aborted the
            # transaction, or settle() finds the record.
            with self._everywhere(lambda part: part.participant.prepare(), until_s):
                history = files.enter_context(self._ledger.history(self.name, until_s))
            if not history.allows_commit():
                raise _Refused("settle() or recovery has already aborted the transaction")
            if now_s() >= until_s:
                raise TimeoutError("the transaction timed out before all databases had prepared")
            outcome = Outcome.UNDECIDED  # whatever happens, until the cell has answered
            decision = self._ledger.decide(self.name, entry, Outcome.COMMITTED, until_s)
            if decision == Outcome.UNKNOWN:
                raise _Refused("another process has deleted the transaction's record")
            outcome = decision
            if outcome == Outcome.ABORTED:
                why = "the transaction timed out, and another process aborted it"
        except (CallError, TimeoutError, ValueError, _Refused) as error:  # ValueError: the record is none any more
            why = str(error)
        until_s = now_s() + self._timeout_s
        everywhere, is_unlisted = False, outcome == Outcome.COMMITTED
        if outcome != Outcome.UNDECIDED:
            try:
                with self._everywhere(lambda part: part.end(outcome == Outcome.COMMITTED), until_s), \
                        contextlib.suppress(CallError, TimeoutError, ValueError):  # Recovery lists it later.
                    if is_unlisted:
                        history.add(outcome, until_s)
                        is_unlisted = False
                everywhere = True
            except _Refused as refused:
                why = why or str(refused)
        self._let_go()
        if entry:
            # A record that stays shows recovery and the operator which databases may still hold a branch.
            if outcome == Outcome.ABORTED and not everywhere:
                with contextlib.suppress(CallError, TimeoutError, ValueError):  # Recovery aborts it after the timeout.
                    self._ledger.decide(self.name, entry, outcome, until_s)
            self._ledger.leave(entry, until_s, forget=everywhere and not is_unlisted)
        return Ended(outcome, everywhere, why)

    def roll_back(self) -> None:
        """Nothing happens if the transaction has ended."""
        if not self._over:
            self._over = True
            with contextlib.suppress(_Refused), self._everywhere(lambda part: part.end(False),
                                                                 now_s() + self._timeout_s):
                pass
            self._let_go()
            self._release(Outcome.ABORTED)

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

    @contextlib.contextmanager
    def _everywhere(self, call: Callable[[_Part], None], until_s: float) -> Iterator[None]:
        """At all databases at once, while the block runs; what has not ended by then is interrupted."""
        with concurrent.futures.ThreadPoolExecutor(len(self._parts) or 1, "conclave_txn") as threads:
            running = [threads.submit(call, part) for part in self._parts]
            try:
                yield
                concurrent.futures.wait(running, max(0.0, until_s - now_s()))
            except Exception:  # A failure of the cell is no reason to close the connections.
                concurrent.futures.wait(running, max(0.0, until_s - now_s()))
                raise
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

    def _release(self, outcome: Outcome) -> None:
        with contextlib.ExitStack() as all_parts:  # Each one is released even if another raises.
            for part in reversed(self._parts):
                all_parts.callback(part.participant.release, outcome, part.ended)

    def _interrupt(self) -> None:
        for part in self._parts:
            if not part.ended:
                part.participant.interrupt()
