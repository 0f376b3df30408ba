"""The outcome of a transaction, for a program that did not see it. The protocol page explains why it is safe."""
import time
from typing import Optional, Tuple

from ..backend import HasBackend
from .ledger import Entry, Ledger
from .record import DIRECTORY, TRANSACTION_NAME, Outcome, is_dated_by, start_time_s, state_in

RESTORE_LEAP = 1 << 53  # Generations that differ by this much have a restore between them.


def settle(session: HasBackend, name: str, directory: str = DIRECTORY, until_s: Optional[float] = None) -> Outcome:
    """Returns COMMITTED, ABORTED or UNKNOWN. A transaction that is not yet decided is aborted by this call."""
    if not TRANSACTION_NAME.fullmatch(name):
        raise ValueError(f"{name!r} is not the name of a transaction")
    ledger = Ledger(session, directory)
    cell_file = ledger.find("cell", until_s, write=False)
    if cell_file:
        cell_file.node.close()
    outcome, generation = _abort_if_undecided(ledger, name, cell_file, until_s)
    if outcome == Outcome.ABORTED and (not cell_file or _may_lack_commit(cell_file, name, generation)):
        return Outcome.UNKNOWN
    return outcome


def _abort_if_undecided(ledger: Ledger, name: str, cell_file: Optional[Entry],
                        until_s: Optional[float]) -> Tuple[Outcome, int]:
    """Returns the outcome, and the generation of the file that holds it.

    Without a record, the program may yet call commit(), so the abort is listed in the history first. It holds if the
    record is still missing afterwards, and no commit has replaced it.
    """
    is_fenced = False
    while True:
        entry = ledger.find(name, until_s)
        if entry:
            try:
                outcome = ledger.decide(name, entry, Outcome.ABORTED, until_s)
            finally:
                entry.node.close()
            if state_in(entry.text) != "open":
                return outcome, entry.generation
        if not cell_file:
            return Outcome.UNKNOWN, 0
        with ledger.history(name, until_s) as history:
            outcome = history.outcome(cell_file.text)
            if outcome == Outcome.ABORTED and not is_fenced:
                history.add(outcome, until_s)
            elif outcome == Outcome.UNKNOWN and not is_fenced and _may_block(cell_file, name):
                history.block(until_s)
            else:
                return outcome, history.generation
        is_fenced = True


def _may_block(cell_file: Entry, name: str) -> bool:
    """Blocking also stops transactions of the same file that began earlier, so the start time must have passed."""
    return any(is_dated_by(name, cell) for cell in cell_file.text.split()) and start_time_s(name) <= time.time()


def _may_lack_commit(cell_file: Entry, name: str, generation: int) -> bool:
    """A cell that was restored from a backup lacks the commits since then. Recovery renames it once it notices."""
    has_former_names = " " in cell_file.text
    return (generation >= cell_file.generation + RESTORE_LEAP
            or (has_former_names and not is_dated_by(name, cell_file.text)))
