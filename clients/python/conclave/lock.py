"""The lock of a file as a context manager."""
from typing import Any, Optional, Sequence

from .errors import LockHeld
from .holding import BaseLock, Computed, Patience, leave
from .statement import Exit, Statement, begin_statement
from .waiting import run


class Lock(BaseLock):
    """Is acquired on entry and released on exit. Stop working when `lost` is set, and send `sequencer` or `generation`
    with each request to the protected resource, so that it can reject a holder that was paused (CH-38).
    """

    @Computed
    def file(self) -> Any:
        """The Handle that holds the lock of a gateway's Session. A Client has no handles, so this is None."""
        hold = self._hold() or self._latest
        return hold.node.handle if hold else None

    def acquire(self, blocking: bool = True, *, timeout_s: Optional[float] = None) -> bool:
        """Returns false if the lock is still unavailable with `blocking=False` or after this call's `timeout_s`.

        Without these arguments it never returns false: the lock's own timeout raises LockHeld, as in `with`.
        """
        try:
            self._enter_within(self._patience_of_acquire(blocking, timeout_s), None, is_block=False)
        except LockHeld:
            if blocking and timeout_s is None:
                raise
            return False
        return True

    def release(self) -> None:
        """Any thread may call this. It raises LockLost if the lock had been lost."""
        hold = self._hold_to_release()
        try:
            loss = run(leave([(self, hold)]))
        finally:  # KeyboardInterrupt can arrive before the release.
            self._release(hold)
        if loss:
            raise loss

    def __enter__(self) -> "Lock":
        return self._enter_within(Patience.of(self._timeout_s), begin_statement(self, self._abandon))

    def _enter_within(self, patience: Patience, statement: Optional[Statement], is_block: bool = True) -> "Lock":
        earlier = self._holds[:]
        try:
            return self._bound_to(run(self._enter(patience, statement, is_block)))
        except BaseException:  # KeyboardInterrupt can arrive after the acquisition.
            if (hold := self._own_hold()) not in earlier:
                self._release(hold)
            raise

    def _abandon(self, statement: Statement) -> None:
        self._release(self._hold_of(statement))

    @Exit
    def __exit__(self, kind: object = None, *_: object, statement: Optional[Statement] = None) -> None:
        exit_all([self], statement, is_failing=kind is not None)


def exit_all(locks: Sequence[Lock], statement: Optional[Statement], is_failing: bool) -> None:
    holds = None
    try:
        holds = [(lock, lock._hold_of(statement)) for lock in locks]
        loss = run(leave(holds))
    except BaseException:  # KeyboardInterrupt can arrive before the release.
        for lock, hold in holds or [(lock, lock._hold_of(statement)) for lock in locks]:
            lock._release(hold)
        raise
    if statement:
        statement.end()
    if loss and not is_failing:
        raise loss
