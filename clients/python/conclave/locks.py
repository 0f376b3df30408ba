"""Several locks at once."""
import copy
from typing import Dict, Iterable, List, Optional, Tuple

from .backend import HasBackend
from .dropped import warn_of_dropped
from .errors import CallError, Code, LockLost
from .holding import Lost, Patience
from .lock import Lock, exit_all
from .paths import split_cell
from .statement import Exit, Statement, begin_statement


class Locks:
    """Acquired on entry, all or none, released on exit. Whatever order they are named in, they are taken in the one
    that everybody keeps who takes several at once, with any client: so none of these waits for one who waits for it.
    """

    def __init__(self, session: HasBackend, names: Iterable[str], *, shared: Iterable[str], timeout_s: Optional[float],
                 lock_delay_s: float, ephemeral: bool = False):
        if isinstance(shared, (str, bool)):
            raise TypeError('shared must be a list of paths, as in locks("/a", shared=["/b"])')
        self._is_direct = session._backend.is_direct
        # by their paths, each node once
        self.locks = [Lock(session, name, shared=is_shared, timeout_s=timeout_s, lock_delay_s=lock_delay_s,
                           ephemeral=ephemeral)
                      for name, is_shared in lock_order(names, shared)]
        for lock in self.locks:
            lock._taken = True  # This object gives one warning for all of them.
        self._taken = False  # or tried
        self._timeout_s = timeout_s

    @property
    def held(self) -> bool:
        """All of them, as far as we can know without asking."""
        return bool(self.locks) and all(lock.held for lock in self.locks)

    @property
    def lost(self) -> Lost:
        """Is set when one of them is about to be lost."""
        holds = [hold for lock in self.locks if (hold := lock._visible_hold())]
        return Lost(holds if len(holds) == len(self.locks) else [])

    @property
    def sequencers(self) -> List[str]:
        return [lock.sequencer for lock in self.locks]

    def __del__(self) -> None:
        if not getattr(self, "_taken", True):
            warn_of_dropped("locks were never taken: use `with session.locks(...)`")

    def __enter__(self) -> "Locks":
        self._taken = True
        patience = Patience.of(self._timeout_s)
        view = copy.copy(self)
        view.locks = []
        statement = begin_statement(self, self._abandon) or Statement(has_begun=True)
        try:
            for lock in self.locks:
                view.locks.append(lock._enter_within(patience if patience.waits else Patience.of(0), statement))
            for lock in view.locks:
                if not lock.held:
                    raise LockLost(f"{lock.name}: the lock was lost while waiting for the other locks")
        except BaseException:
            exit_all(self.locks, statement, is_failing=True)
            raise
        return view if self._is_direct else self

    def _abandon(self, statement: Statement) -> None:
        for lock in self.locks:
            lock._abandon(statement)

    @Exit
    def __exit__(self, kind: object = None, *_: object, statement: Optional[Statement] = None) -> None:
        exit_all(self.locks, statement, is_failing=kind is not None)


def lock_order(names: Iterable[str], shared: Iterable[str] = ()) -> List[Tuple[str, bool]]:
    """By the bytes of their paths, with whether it is shared. Each node once, exclusive if one of its names says so."""
    order: Dict[bytes, Tuple[str, bool]] = {}
    cells = set()
    for name, is_shared in [*((name, False) for name in names), *((name, True) for name in shared)]:
        cell, path = split_cell(name)
        if cell:
            cells.add(cell)
        known, known_shared = order.get(path.encode(), (name, True))
        order[path.encode()] = (name if cell else known, is_shared and known_shared)
    if len(cells) > 1:
        raise CallError(Code["WRONG_CELL"], "all names must be in one cell, but are in " + " and ".join(sorted(cells)))
    return [order[path] for path in sorted(order)]
