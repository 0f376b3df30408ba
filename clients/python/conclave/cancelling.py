"""Cancels a task whose lock is lost, and tells that cancellation from the program's own."""
import asyncio
import builtins
import math
import sys
import weakref
from typing import Any, Optional

from .clock import now_s
from .holding import Hold
from .retries import warn
from .waiting import on_this_loop

CANCELLED_AT: "weakref.WeakKeyDictionary[asyncio.Task[Any], float]" = weakref.WeakKeyDictionary()
# These exceptions take the place of a cancellation that asyncio has made for its own purposes.
HANDLED = (asyncio.TimeoutError, getattr(builtins, "BaseExceptionGroup", asyncio.TimeoutError))


class Canceller:
    """Cancels the current task when a lock is lost, and again whenever its time to stop has passed.

    A single cancellation is not enough, because `asyncio.wait_for` can swallow it before Python 3.12.
    """

    def __init__(self, hold: Hold, interval_s: float) -> None:
        task = asyncio.current_task()
        assert task
        self._task = task
        self._hold = hold
        self._interval_s = interval_s
        self._pending_at_entry = self._pending()
        self._pending_at_loss: Optional[int] = None
        self._entered_s = now_s()
        self._is_armed = True
        self._cancellations = 0
        self._message = f"the lock of {hold.name} is lost"  # The identity of this object marks our cancellations.
        self._listener = on_this_loop(self._on_loss)
        hold.node.lost.listen(self._listener)

    def _pending(self) -> int:
        """Python counts cancellations from version 3.11 on."""
        count: int = getattr(self._task, "cancelling", int)()
        return count

    def _on_loss(self) -> None:
        if self._is_armed:
            # A cancellation that has not been delivered yet is certainly alive, and ours would replace its message.
            self._pending_at_loss = self._pending() - getattr(self._task, "_must_cancel", False)
            self._cancel()

    def _cancel(self) -> None:
        if not self._is_armed:
            return
        if not self._task.done():
            # If another lock has just cancelled the task, a second cancellation would cut its clean-up short.
            if CANCELLED_AT.get(self._task, -math.inf) < max(self._entered_s, now_s() - self._interval_s):
                CANCELLED_AT[self._task] = now_s()
                arguments = [self._message] if sys.version_info >= (3, 9) else []
                self._cancellations += self._task.cancel(*arguments)
            self._task.get_loop().call_later(CANCELLED_AT[self._task] + self._interval_s - now_s(), self._cancel)
        else:
            warn(f"{self._hold.name}: the lock is lost, but its work cannot be cancelled, because another task has "
                 "entered it; use timeout_s instead of asyncio.wait_for()")

    def disarm(self, error: Optional[BaseException]) -> bool:
        """Returns whether the loss was the only reason for which the task was cancelled."""
        self._is_armed = False
        self._hold.node.lost.forget(self._listener)
        if sys.version_info >= (3, 11):
            for _ in range(self._cancellations):
                self._task.uncancel()
        if self._pending_at_loss is None:
            self._pending_at_loss = self._pending()
        return self._cancellations > 0 and not self.is_cancelled_by_program(error)

    def is_cancelled_by_program(self, error: Optional[BaseException]) -> bool:
        """Call this after `disarm`, with the exception that ended the work.

        In Python 3.11 and 3.12, a TaskGroup whose child has failed leaves the count raised for good. So a cancellation
        from before the loss counts only if the task was still handling its exception.
        """
        if self._pending() <= self._pending_at_entry:
            return False
        if self._pending() > (self._pending_at_loss or 0) or sys.version_info >= (3, 13):
            return True
        while error is not None and not isinstance(error, HANDLED):
            if isinstance(error, asyncio.CancelledError) and not any(each is self._message for each in error.args):
                return True
            error = error.__context__
        return False
