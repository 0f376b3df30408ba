"""The lock of a file as a context manager."""
from typing import Any

from .holding import BaseLock, Patience, leave
from .waiting import run


class Lock(BaseLock):
    """Is acquired on entry and released on exit. Stop working when `lost` is set, and send `sequencer` or `generation`
    with each request to the protected resource, so that it can reject a holder that was paused (CH-38).
    """

    @property
    def file(self) -> Any:
        """The Handle that holds the lock of a gateway's Session. A Client has no handles, so this is None."""
        hold = self._hold() or self._latest
        return hold.node.handle if hold else None

    def __enter__(self) -> "Lock":
        run(self._enter(Patience.of(self._timeout_s)))
        return self

    def __exit__(self, kind: object = None, *_: object) -> None:
        if (loss := run(leave([self]))) and kind is None:
            raise loss
