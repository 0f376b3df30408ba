"""The client for asyncio. Its methods are documented in client.py."""
import asyncio
import contextlib
from typing import Any, Awaitable, Callable, Dict, List, Optional, Sequence, TypeVar, Union

from .backend import File
from .cancelling import Canceller
from .direct import files, followers, guards
from .direct.cell import Cell
from .direct.dialling import Tls
from .direct.guards import Guard
from .direct.machine import ConnectionState
from .direct.permits import Permits
from .discovery import AsyncRegistration, Members, register, watch_members
from .election import encode_identity
from .errors import LockHeld, LockLost
from .holding import BaseLock, Hold, Patience, leave
from .lease import NOTICE
from .login import Password
from .retries import warn
from .waiting import run_async
from .watch import ValueWatch, Watch, start_watch

T = TypeVar("T")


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

    async def acquire(self, blocking: bool = True, *, timeout_s: Optional[float] = None) -> bool:
        """Is like Lock.acquire. Unlike `async with`, it cancels no task when the lock is lost: check `held`."""
        try:
            await run_async(self._enter(self._patience_of_acquire(blocking, timeout_s), is_block=False))
        except LockHeld:
            if blocking and timeout_s is None:
                raise
            return False
        return True

    async def release(self) -> None:
        hold = self._hold_to_release()
        if hold in self._cancellers:
            raise RuntimeError(f"the lock of {self.name} is released by leaving its `async with` block")
        if loss := await run_async(leave([(self, hold)])):
            raise loss

    async def __aenter__(self) -> "AsyncLock":
        hold = await run_async(self._enter(Patience.of(self._timeout_s)))
        self._cancellers[hold] = Canceller(hold, self._backend.lease_s * NOTICE + self._lock_delay_s)
        return self._bound_to(hold)

    async def __aexit__(self, kind: object = None, error: Optional[BaseException] = None, *_: object) -> None:
        hold = self._hold()
        canceller = self._cancellers.pop(hold, None)
        is_own_cancellation = canceller is not None and canceller.disarm(error) and kind is asyncio.CancelledError
        if kind is GeneratorExit:  # A coroutine that is being closed must not wait.
            self._release(hold)
        elif (loss := await run_async(leave([(self, hold)]))) and (kind is None or is_own_cancellation):
            raise loss


class AsyncClient:
    """Connects in `async with`, or else with the first call."""

    def __init__(self, servers: Union[str, Sequence[str], None] = None, *, ttl_s: Optional[float] = None,
                 tls: Tls = None, user: str = "", password: Password = "", users: Sequence[str] = (),
                 timeout_s: float = 10.0) -> None:
        self._backend = Cell(servers, ttl_s, tls, user, password, users, timeout_s)

    @property
    def state(self) -> ConnectionState:
        return self._backend.state

    async def watch_state(self) -> ValueWatch[ConnectionState]:
        return followers.watch_state(self._backend)

    async def read(self, name: str, *, timeout_s: Optional[float] = None) -> File:
        return await run_async(files.read(self._backend, name, self._backend.deadline(timeout_s)))

    async def write(self, name: str, contents: bytes, *, generation: Optional[int] = None, guard: Guard = None,
                    timeout_s: Optional[float] = None) -> int:
        until_s = self._backend.deadline(timeout_s)
        return await run_async(guards.write(self._backend, name, contents, generation, guard, until_s))

    async def delete(self, name: str, *, guard: Guard = None, force: bool = False,
                     timeout_s: Optional[float] = None) -> None:
        await run_async(guards.delete(self._backend, name, guard, force, self._backend.deadline(timeout_s)))

    async def mkdir(self, name: str, *, timeout_s: Optional[float] = None) -> None:
        await run_async(files.mkdir(self._backend, name, self._backend.deadline(timeout_s)))

    async def children(self, name: str, *, timeout_s: Optional[float] = None) -> List[str]:
        return await run_async(files.children(self._backend, name, self._backend.deadline(timeout_s)))

    async def watch(self, name: str, *, timeout_s: Optional[float] = None) -> Watch:
        return await run_async(start_watch(self._backend, name, self._backend.deadline(timeout_s)))

    async def register(self, name: str, contents: bytes = b"", *,
                       timeout_s: Optional[float] = None) -> AsyncRegistration:
        until_s = self._backend.deadline(timeout_s)
        return AsyncRegistration(await run_async(register(self._backend, name, contents, until_s)))

    async def watch_members(self, directory: str, *, timeout_s: Optional[float] = None) -> ValueWatch[Members]:
        return await run_async(watch_members(self._backend, directory, self._backend.deadline(timeout_s)))

    def lock(self, name: str, *, shared: bool = False, timeout_s: Optional[float] = None, lock_delay_s: float = 0.0,
             ephemeral: bool = False) -> AsyncLock:
        return AsyncLock(self, name, shared=shared, timeout_s=timeout_s, lock_delay_s=lock_delay_s, ephemeral=ephemeral)

    def semaphore(self, name: str, permits: int, *, timeout_s: Optional[float] = None,
                  lock_delay_s: float = 0.0) -> AsyncLock:
        return AsyncLock(self, name, shared=False, timeout_s=timeout_s, lock_delay_s=lock_delay_s,
                         take=Permits(self._backend, permits).take)

    async def elect(self, name: str, identity: str, lead: Callable[[AsyncLock], Awaitable[T]], *,
                    lock_delay_s: float = 0.0, ephemeral: bool = False) -> T:
        """Runs `lead` as the leader, and returns its result. A lost term cancels it, and the client stands again."""
        lock = AsyncLock(self, name, shared=False, timeout_s=None, lock_delay_s=lock_delay_s,
                         identity=encode_identity(identity), ephemeral=ephemeral)
        while True:
            canceller, ending, was_held = None, None, False
            with contextlib.suppress(LockLost):
                async with lock as term:
                    canceller = lock._cancellers[term._hold()]
                    try:
                        return await lead(term)
                    except Exception as error:
                        ending, was_held = error, term.held
            if ending and was_held:
                raise ending
            if ending:
                warn(f"{name}: the term was lost, and its work ended with {ending!r}")
            if canceller and canceller.is_cancelled_by_program(ending):  # The clean-up of the term has swallowed it.
                raise asyncio.CancelledError()

    async def watch_leader(self, name: str, *, timeout_s: Optional[float] = None) -> ValueWatch[Optional[str]]:
        return await run_async(followers.watch_leader(self._backend, name, self._backend.deadline(timeout_s)))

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
