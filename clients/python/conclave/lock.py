"""The lock of a file as a context manager."""
from typing import Any, Sequence

from .holding import BaseLock, Computed, Patience, leave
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

    def __enter__(self) -> "Lock":
        return self._enter_within(Patience.of(self._timeout_s))

    def _enter_within(self, patience: Patience) -> "Lock":
        outer = self._own_hold()
        try:
            return self._bound_to(run(self._enter(patience)))
        except BaseException:
            if self._own_hold() not in (outer, None):  # KeyboardInterrupt can arrive after the acquisition.
                self._release()
            raise

    def __exit__(self, kind: object = None, *_: object) -> None:
        exit_all([self], is_failing=kind is not None)


def exit_all(locks: Sequence[Lock], is_failing: bool) -> None:
    holds = None
    try:
        holds = [lock._hold() for lock in locks]
        loss = run(leave(locks))
    except BaseException:  # KeyboardInterrupt can arrive before the release.
        for number, lock in enumerate(locks):
            if holds is None or lock._hold() is holds[number]:
                lock._release()
        raise
    if loss and not is_failing:
        raise loss
