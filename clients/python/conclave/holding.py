"""Acquires and releases a lock, for threads and asyncio and for both ways of connecting."""
import os
import threading
from typing import List, NamedTuple, Optional, Sequence, Union

from .backend import Backend, Creation, Grant, HasBackend, Node, Opening
from .clock import now_s
from .dropped import warn_of_dropped
from .errors import CallError, Code, LockHeld, LockLost, SessionExpired
from .paths import open_with_parents
from .waiting import Signal, deadline_after, left_s, run, wait, wait_for_any

TRY_S = 2.0  # With timeout_s=0, the cell has this long to answer.
RELEASE_S = 5.0  # After this time, a release continues in the background.


class Patience(NamedTuple):
    waits: bool
    until_s: Optional[float]

    @staticmethod
    def of(timeout_s: Optional[float]) -> "Patience":
        waits = timeout_s is None or timeout_s > 0
        return Patience(waits, deadline_after(timeout_s if waits else TRY_S))


class Lost(threading.Event):
    """Is set before another client can get the lock, and when it is released. Only the library sets it."""

    def __init__(self, holds: Sequence["Hold"]) -> None:
        super().__init__()
        self._holds = holds

    def is_set(self) -> bool:
        # After a pause of the process, this thread may run before the one that watches the lease.
        return not self._holds or any(not hold.is_held() or hold.node.lost.is_set for hold in self._holds)

    __bool__ = is_set

    def wait(self, timeout: Optional[float] = None) -> bool:
        if not self.is_set():
            run(wait_for_any([hold.node.lost for hold in self._holds], timeout))
        return self.is_set()

    def set(self) -> None:
        raise TypeError("Lock.lost is read-only: leave the `with` block to release the lock")

    clear = set


class Hold:
    """One acquisition. `owner` is the thread or task that made it."""

    def __init__(self, node: Node, grant: Grant, owner: object, identity_generation: int) -> None:
        self.node = node
        self.grant = grant
        self.owner = owner
        self._identity_generation = identity_generation
        self._process = os.getpid()

    def is_inherited(self) -> bool:
        return self._process != os.getpid()

    def is_held(self) -> bool:
        return not self.is_inherited() and self.node.is_held()

    def release(self) -> Signal:
        self.node.lost.set()
        return self.node.close(self._identity_generation)


class BaseLock:
    """Several threads or tasks may enter one lock object. Each of them acquires the lock for itself."""

    def __init__(self, session: HasBackend, name: str, *, shared: bool, timeout_s: Optional[float],
                 lock_delay_s: float, identity: bytes = b"") -> None:
        self.name = name
        self._taken = False  # or tried
        self._backend: Backend = session._backend
        self._shared = shared
        self._timeout_s = timeout_s
        self._lock_delay_s = lock_delay_s
        self._identity = identity
        self._holds: List[Hold] = []
        self._latest: Optional[Hold] = None

    @property
    def held(self) -> bool:
        """Is false as soon as the lock may be lost. This sends no request."""
        hold = self._hold()
        return hold is not None and hold.is_held()

    @property
    def lost(self) -> Lost:
        hold = self._hold()
        return Lost([hold] if hold else [])

    @property
    def generation(self) -> int:
        """The fencing token, which increases whenever the free lock is acquired."""
        hold = self._hold() or self._latest
        return hold.grant.generation if hold else 0

    @property
    def sequencer(self) -> str:
        """The fencing token with the lock's path and mode, for a SequencerVerifier."""
        hold = self._hold()
        return hold.grant.sequencer if hold else ""

    def __del__(self) -> None:
        if not getattr(self, "_taken", True):
            warn_of_dropped(f"the lock of {self.name} was never taken: use `with session.lock(...)`")
        elif getattr(self, "_holds", None) and self.held:
            warn_of_dropped(f"the lock of {self.name} was dropped while it was held, and stays locked until the "
                            "session ends: use `with session.lock(...)`")

    def _owner(self) -> object:
        return threading.current_thread()

    def _hold(self) -> Optional[Hold]:
        """A helper thread of the holder gets the oldest acquisition, so it never borrows the token of a successor."""
        holds, owner = self._holds[:], self._owner()
        return next((hold for hold in reversed(holds) if hold.owner is owner), holds[0] if holds else None)

    async def _enter(self, patience: Patience) -> Hold:
        self._taken = True
        own = self._hold()
        if own and own.owner is self._owner() and own.is_held() and not self._shared and patience.until_s is None:
            raise RuntimeError(f"the lock of {self.name} is not reentrant, and would wait for itself forever")
        while True:
            try:
                hold = await self._acquire(patience)
            except (SessionExpired, LockLost):
                if self._backend.closed.is_set:
                    raise
            except CallError as error:
                if error.code != Code.HANDLE_INVALID or not self._backend.is_direct:
                    raise
                await self._outwait_former_holder(patience)
            else:
                self._latest = hold
                self._holds.append(hold)
                return hold

    async def _acquire(self, patience: Patience) -> Hold:
        opening = Opening(read=True, write=True, creation=Creation.IF_MISSING, lock_delay_s=self._lock_delay_s)
        node = await open_with_parents(self._backend, self.name, opening, patience.until_s)
        try:
            grant = await node.acquire(self._shared, patience.waits, patience.until_s)
            written = await node.write(self._identity, None, patience.until_s) if self._identity else 0
            if self._backend.is_direct and not node.is_held():
                raise LockLost(f"{self.name}: the lock was lost while it was being acquired")
            return Hold(node, grant, self._owner(), written)
        except BaseException as error:
            node.close()
            if isinstance(error, CallError) and error.code in (Code.LOCK_HELD, Code.LOCK_DELAYED):
                raise LockHeld(f"{self.name}: another client holds the lock") from None
            raise

    async def _outwait_former_holder(self, patience: Patience) -> None:
        """The lock was deleted with its file, so the cell no longer knows when its holder has stopped."""
        pause_s, rest_s = self._backend.lease_s + self._lock_delay_s, left_s(patience.until_s)
        if patience.waits:
            await wait(now_s() + (pause_s if rest_s is None else min(pause_s, rest_s)), self._backend.closed)
        if not patience.waits or (rest_s is not None and rest_s <= pause_s):
            raise LockHeld(f"{self.name}: the lock file was deleted, and its holder may still be working") from None

    def _release(self) -> Union[Signal, LockLost, None]:
        """Starts the release. Returns what the caller may wait for, or the loss that it has to report."""
        hold = self._hold()
        if hold is None:
            return None
        self._holds.remove(hold)
        if hold.is_inherited():
            return None
        was_held = hold.is_held()
        released = hold.release()
        if was_held or not self._backend.is_direct:
            return released
        return LockLost(f"{self.name}: the lock was lost before the end of the block, because the lease could not be "
                        "renewed, the file was deleted, the holder was evicted, or the client was closed")


async def leave(locks: Sequence[BaseLock]) -> Optional[LockLost]:
    """Releases the locks, and returns an error if one of them had been lost."""
    until_s = now_s() + RELEASE_S
    outcomes = [lock._release() for lock in reversed(locks)]
    for outcome in outcomes:
        if isinstance(outcome, Signal):
            await wait(until_s, outcome)
    return next((outcome for outcome in outcomes if isinstance(outcome, LockLost)), None)
