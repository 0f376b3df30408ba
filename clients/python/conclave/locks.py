"""Several locks at once."""
import contextlib
from typing import TYPE_CHECKING, Dict, Iterable, List, Optional, Tuple

from .clock import now_s
from .dropped import warn_of_dropped
from .errors import CallError, Code
from .lock import Lock

if TYPE_CHECKING:
    from .session import Session


class Locks:
    """Acquired on entry, all or none, released on exit. Whatever order they are named in, they are taken in the one
    that everybody keeps who takes several at once, with any client: so none of these waits for one who waits for it.
    """

    def __init__(self, session: "Session", names: Iterable[str], *, shared: Iterable[str], timeout_s: Optional[float],
                 lock_delay_s: float):
        self.locks: List[Lock] = []  # by their paths, each node once
        self._taken = False  # or tried
        self._session = session
        self._order = lock_order(names, shared)
        self._timeout_s = timeout_s
        self._lock_delay_s = lock_delay_s
        self._entered = contextlib.ExitStack()

    @property
    def held(self) -> bool:
        """All of them, as far as we can know without asking."""
        return bool(self.locks) and all(lock.held for lock in self.locks)

    @property
    def sequencers(self) -> List[str]:
        return [lock.sequencer for lock in self.locks]

    def __del__(self) -> None:
        if not getattr(self, "_taken", True):
            warn_of_dropped("locks were never taken: use `with session.locks(...)`")

    def __enter__(self) -> "Locks":
        self._taken = True
        deadline_s = None if self._timeout_s is None else now_s() + self._timeout_s
        self.locks = []
        with contextlib.ExitStack() as entered:
            for name, shared in self._order:
                left_s = None if deadline_s is None else max(0.0, deadline_s - now_s())
                lock = Lock(self._session, name, shared=shared, timeout_s=left_s, lock_delay_s=self._lock_delay_s)
                self.locks.append(entered.enter_context(lock))
            for lock in self.locks:
                if lock.file is None or lock.file.invalid:
                    raise CallError(Code["LOCK_NOT_HELD"],
                                    f"{lock.name}: the lock was lost while waiting for the other locks")
            self._entered = entered.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._entered.close()


def lock_order(names: Iterable[str], shared: Iterable[str] = ()) -> List[Tuple[str, bool]]:
    """By the bytes of their paths, with whether it is shared. Each node once, exclusive if one of its names says so."""
    order: Dict[bytes, Tuple[str, bool]] = {}
    cells = set()
    for name, is_shared in [*((name, False) for name in names), *((name, True) for name in shared)]:
        cell, path = "", name
        if name.startswith("/ls/"):
            cell, _, path = name[len("/ls/"):].partition("/")
            path = "/" + path
        if cell in ("", "local"):
            cell = ""
        else:
            cells.add(cell)
        known, known_shared = order.get(path.encode(), (name, True))
        order[path.encode()] = (name if cell else known, is_shared and known_shared)
    if len(cells) > 1:
        raise CallError(Code["WRONG_CELL"], "all names must be in one cell, but are in " + " and ".join(sorted(cells)))
    return [order[path] for path in sorted(order)]
