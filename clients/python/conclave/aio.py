"""The client for asyncio. Its methods are documented in client.py."""
import asyncio
import contextlib
import math
import ssl
import sys
import weakref
from typing import Any, Awaitable, Callable, Dict, List, Optional, Sequence, TypeVar, Union

from .backend import File
from .clock import now_s
from .direct import files
from .direct.cell import Cell
from .election import encode_identity
from .errors import LockLost
from .holding import BaseLock, Hold, Patience, leave
from .lease import NOTICE
from .retries import warn
from .waiting import on_this_loop, run_async
from .watch import Watch, start_watch

T = TypeVar("T")
CANCELLED_AT: "weakref.WeakKeyDictionary[asyncio.Task[Any], float]" = weakref.WeakKeyDictionary()


def pending_cancellations() -> int:
    """Python counts them from version 3.11 on."""
    count: int = getattr(asyncio.current_task(), "cancelling", int)()
    return count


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
        self._earlier = pending_cancellations()
        self._entered_s = now_s()
        self._is_armed = True
        self._cancellations = 0
        self._listener = on_this_loop(self._cancel)
        hold.node.lost.listen(self._listener)

    def _cancel(self) -> None:
        if not self._is_armed:
            return
        if not self._task.done():
            # If another lock has just cancelled the task, a second cancellation would cut its clean-up short.
            if CANCELLED_AT.get(self._task, -math.inf) < max(self._entered_s, now_s() - self._interval_s):
                CANCELLED_AT[self._task] = now_s()
                self._cancellations += self._task.cancel()
            self._task.get_loop().call_later(CANCELLED_AT[self._task] + self._interval_s - now_s(), self._cancel)
        else:
            warn(f"{self._hold.name}: the lock is lost, but its work cannot be cancelled, because another task has "
                 "entered it; use timeout_s instead of asyncio.wait_for()")

    def disarm(self) -> bool:
        """Returns whether the loss was the only reason for which the task was cancelled."""
        self._is_armed = False
        self._hold.node.lost.forget(self._listener)
        others = 0
        if sys.version_info >= (3, 11):
            for _ in range(self._cancellations):
                others = self._task.uncancel() - self._earlier
        return self._cancellations > 0 and others <= 0


class AsyncLock(BaseLock):
    """If the lock is about to be lost, the body of `async with` is cancelled, and the statement raises LockLost."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._cancellers: Dict[Optional[Hold], Canceller] = {}

    def _owner(self) -> object:
        try:
            return asyncio.current_task()
        except RuntimeError:  # A thread of an executor asks for `lost`.
            return None

    async def __aenter__(self) -> "AsyncLock":
        hold = await run_async(self._enter(Patience.of(self._timeout_s)))
        self._cancellers[hold] = Canceller(hold, self._backend.lease_s * NOTICE + self._lock_delay_s)
        return self._bound_to(hold)

    async def __aexit__(self, kind: object = None, *_: object) -> None:
        canceller = self._cancellers.pop(self._hold(), None)
        is_own_cancellation = canceller is not None and canceller.disarm() and kind is asyncio.CancelledError
        if kind is GeneratorExit:  # A coroutine that is being closed must not wait.
            self._release()
        elif (loss := await run_async(leave([self]))) and (kind is None or is_own_cancellation):
            raise loss


class AsyncClient:
    """Connects in `async with`, or else with the first call."""

    def __init__(self, servers: Union[str, Sequence[str], None] = None, *, ttl_s: Optional[float] = None,
                 tls: Optional[ssl.SSLContext] = None, user: str = "", password: str = "", users: Sequence[str] = (),
                 timeout_s: float = 10.0) -> None:
        self._backend = Cell(servers, ttl_s, tls, user, password, users, timeout_s)

    async def read(self, name: str, *, timeout_s: Optional[float] = None) -> File:
        return await run_async(files.read(self._backend, name, self._backend.deadline(timeout_s)))

    async def write(self, name: str, contents: bytes, *, generation: Optional[int] = None,
                    timeout_s: Optional[float] = None) -> int:
        until_s = self._backend.deadline(timeout_s)
        return await run_async(files.write(self._backend, name, contents, generation, until_s))

    async def delete(self, name: str, *, timeout_s: Optional[float] = None) -> None:
        await run_async(files.delete(self._backend, name, self._backend.deadline(timeout_s)))

    async def mkdir(self, name: str, *, timeout_s: Optional[float] = None) -> None:
        await run_async(files.mkdir(self._backend, name, self._backend.deadline(timeout_s)))

    async def children(self, name: str, *, timeout_s: Optional[float] = None) -> List[str]:
        return await run_async(files.children(self._backend, name, self._backend.deadline(timeout_s)))

    async def watch(self, name: str, *, timeout_s: Optional[float] = None) -> Watch:
        return await run_async(start_watch(self._backend, name, self._backend.deadline(timeout_s)))

    def lock(self, name: str, *, shared: bool = False, timeout_s: Optional[float] = None,
             lock_delay_s: float = 0.0) -> AsyncLock:
        return AsyncLock(self, name, shared=shared, timeout_s=timeout_s, lock_delay_s=lock_delay_s)

    async def elect(self, name: str, identity: str, lead: Callable[[AsyncLock], Awaitable[T]], *,
                    lock_delay_s: float = 0.0) -> T:
        """Runs `lead` as the leader, and returns its result. A lost term cancels it, and the client stands again."""
        lock = AsyncLock(self, name, shared=False, timeout_s=None, lock_delay_s=lock_delay_s,
                         identity=encode_identity(identity))
        earlier = pending_cancellations()
        while pending_cancellations() <= earlier:
            failure = None
            with contextlib.suppress(LockLost):
                async with lock as term:
                    try:
                        return await lead(term)
                    except Exception as error:
                        if term.held:
                            failure = error
                        else:
                            warn(f"{name}: the term was lost, and its work ended with {error!r}")
            if failure:
                raise failure
        raise asyncio.CancelledError()  # The program has cancelled this task during the clean-up of a lost term.

    async def leader(self, name: str, *, timeout_s: Optional[float] = None) -> Optional[str]:
        return await run_async(files.leader(self._backend, name, self._backend.deadline(timeout_s)))

    async def check_sequencer(self, sequencer: str, *, timeout_s: Optional[float] = None) -> bool:
        return await run_async(files.check_sequencer(self._backend, sequencer, self._backend.deadline(timeout_s)))

    async def close(self) -> None:
        await run_async(self._backend.close())

    async def __aenter__(self) -> "AsyncClient":
        await run_async(self._backend.connect())
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
