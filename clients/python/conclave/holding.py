"""Acquires and releases a lock, for threads and asyncio and for both ways of connecting."""
import contextvars
import copy
import math
import os
import threading
import weakref
from typing import (Any, Awaitable, Callable, Generic, List, NamedTuple, Optional, Sequence, Tuple, TypeVar, Union,
                    cast)

from .backend import Backend, Creation, Grant, HasBackend, Node, Opening
from .clock import now_s
from .dropped import warn_of_dropped
from .errors import CallError, Code, LockHeld, LockLost, SessionExpired
from .paths import open_with_parents, split_cell
from .retries import Retries, warn
from .statement import Statement
from .waiting import Signal, deadline_after, left_s, run, wait, wait_for_any

T = TypeVar("T")
L = TypeVar("L", bound="BaseLock")
TRY_S = 2.0  # With timeout_s=0, the cell has this long to answer.
RELEASE_S = 5.0  # After this time, a release continues in the background.


class Computed(Generic[T]):
    """A property that an assignment overrides, because programs may assign to these attributes of a Lock."""

    def __init__(self, compute: Callable[[Any], T]) -> None:
        self._compute = compute
        self.__doc__ = compute.__doc__

    def __get__(self, instance: object, _: object = None) -> T:
        return cast(T, self) if instance is None else self._compute(instance)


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

    def wait(self, timeout: Optional[float] = None) -> bool:
        if timeout is None and any(hold.blocks_loop() for hold in self._holds):
            raise RuntimeError("lost.wait() would block the event loop: the task is cancelled when its lock is lost")
        if not self.is_set():
            run(wait_for_any([hold.node.lost for hold in self._holds], timeout))
        return self.is_set()

    def set(self) -> None:
        raise TypeError("Lock.lost is read-only: leave the `with` block to release the lock")

    clear = set


class Flow:
    """Stands for a thread, a task, or one job of a thread pool that gives each job a context, as FastAPI's does."""

    token: "contextvars.Token[Flow]"

    @staticmethod
    def current() -> "Flow":
        try:
            flow = FLOW.get()
            FLOW.reset(flow.token)  # This fails if the context is a copy of the one that has set the variable.
        except (LookupError, ValueError, RuntimeError):
            flow = Flow()
        flow.token = FLOW.set(flow)
        return flow


FLOW: "contextvars.ContextVar[Flow]" = contextvars.ContextVar("conclave.flow")


class Hold:
    """One acquisition. `owner` is the thread or task that made it."""

    def __init__(self, name: str, node: Node, grant: Grant, owner: object, identity_generation: int, is_shared: bool,
                 statement: Optional[Statement]) -> None:
        self.name = name
        self.node = node
        self.grant = grant
        self.owner = owner
        self.is_shared = is_shared
        self.statement = statement
        self.flow = Flow.current()  # It is part of a key of HOLDS.
        self.claim = threading.Lock()  # It is taken by the call of release() that ends this acquisition.
        self.thread = threading.current_thread()
        self._identity_generation = identity_generation
        self._process = os.getpid()
        self._released: Optional[Signal] = None

    def blocks_loop(self) -> bool:
        return self.owner is not self.thread and self.thread is threading.current_thread()

    def is_inherited(self) -> bool:
        return self._process != os.getpid()

    def is_held(self) -> bool:
        return not self._released and not self.is_inherited() and self.node.is_held()

    def release(self) -> Signal:
        self.node.lost.set()
        self._released = self._released or self.node.close(self._identity_generation)
        return self._released

    def __del__(self) -> None:
        if hasattr(self, "_released") and self.is_held():
            warn_of_dropped(f"the lock of {self.name} was dropped while it was held, and stays locked until the "
                            "session ends: use a `with` statement")


HOLDS: "weakref.WeakValueDictionary[Tuple[int, int, str], Hold]" = weakref.WeakValueDictionary()
# Opens and locks a file, and returns its name too. It adds each node that it opens to the list.
Take = Callable[[str, Opening, Patience, List[Node]], Awaitable[Tuple[str, Node, Grant]]]


async def close_others(opened: List[Node], kept: Node, until_s: Optional[float]) -> None:
    """The loop must not be inlined in a `try`: in Python 3.12 and 3.13, a signal's exception can skip its handler."""
    for closed in [node.close() for node in opened if node is not kept]:
        await wait(min(until_s or math.inf, now_s() + RELEASE_S), closed)


def key_of(backend: Backend, name: str) -> Tuple[int, int, str]:
    """Returns the key under which HOLDS has the caller's acquisition of a lock."""
    return id(backend), id(Flow.current()), split_cell(name)[1] if isinstance(name, str) else name


class BaseLock:
    """Several threads or tasks may enter one lock object. Each of them acquires the lock for itself."""

    def __init__(self, session: HasBackend, name: str, *, shared: bool, timeout_s: Optional[float],
                 lock_delay_s: float, identity: bytes = b"", ephemeral: bool = False,
                 take: Optional[Take] = None) -> None:
        self.name = name
        self._taken = False  # or tried
        self._backend: Backend = session._backend
        self._shared = shared
        self._timeout_s = timeout_s
        self._lock_delay_s = lock_delay_s
        self._identity = identity
        self._ephemeral = ephemeral
        self._take = take  # A semaphore chooses one of several files.
        self._holds: List[Hold] = []
        self._latest: Optional[Hold] = None
        self._is_bound = False  # It stands for `_latest` only.
        # These flows have ended an acquisition. The value is the grant of the last one, if that was lost.
        self._ended: "weakref.WeakKeyDictionary[Flow, Optional[Grant]]" = weakref.WeakKeyDictionary()

    @property
    def held(self) -> bool:
        """Is false as soon as the lock may be lost. This sends no request."""
        hold = self._visible_hold()
        return hold is not None and hold.is_held()

    @property
    def lost(self) -> Lost:
        hold = self._visible_hold()
        return Lost([hold] if hold else [])

    @Computed
    def generation(self) -> int:
        """The fencing token, which increases whenever the free lock is acquired."""
        hold = self._visible_hold()
        if hold is None and not self._is_bound and (lost := self._ended.get(Flow.current())):
            return lost.generation
        hold = hold or self._latest
        return hold.grant.generation if hold else 0

    @Computed
    def sequencer(self) -> str:
        """The fencing token with the lock's path and mode, for a SequencerVerifier."""
        hold = self._visible_hold()
        return hold.grant.sequencer if hold else ""

    def __del__(self) -> None:
        if not getattr(self, "_taken", True):
            warn_of_dropped(f"the lock of {self.name} was never taken: use `with session.lock(...)`")

    def _owner(self) -> object:
        return threading.current_thread()

    def _hold(self) -> Optional[Hold]:
        """Returns the acquisition that the caller means. For a helper thread, the oldest one is the safest guess."""
        holds = self._holds[:]
        if self._is_bound:
            return self._latest if self._latest in holds else None
        return self._own_hold() or next(iter(holds), None)

    def _visible_hold(self, is_guard: bool = False) -> Optional[Hold]:
        """Hides others' acquisitions from a caller that has lost its own, and for a guard, from any former holder.

        A caller that has released the lock in order may still read `held`, to see whether another thread has it.
        """
        hold = self._hold()
        if hold is None or self._is_bound or hold.owner is self._owner() or hold.flow is (flow := Flow.current()):
            return hold
        return None if flow in self._ended and (is_guard or self._ended[flow]) else hold

    def _own_hold(self) -> Optional[Hold]:
        owner = self._owner()
        return next((hold for hold in self._holds[::-1] if hold.owner is owner), None)

    def _bound_to(self: L, hold: Hold) -> L:
        """Returns what `as` gets. A helper that outlives the block must not see the token of the next one."""
        if not self._backend.is_direct:
            return self
        view = copy.copy(self)
        view._latest, view._is_bound = hold, True
        return view

    async def _enter(self, patience: Patience, statement: Optional[Statement] = None, is_block: bool = True) -> Hold:
        """Another thread may end an acquisition that is not a block, so waiting for it need not be a deadlock."""
        self._taken, self._is_bound = True, False
        own = HOLDS.get(key_of(self._backend, self.name))
        if own and own.is_held() and not self._shared and not self._take and patience.until_s is None:
            if own in self._holds and self._backend.is_direct and is_block:
                raise RuntimeError(f"the lock of {self.name} is not reentrant, and would wait for itself forever")
            warn(f"{self.name}: this thread or task waits for a lock that it has acquired; locks are not reentrant")
        retries = Retries() if self._identity and self._latest else None
        while True:
            try:
                hold = await self._acquire(patience, statement)
                self._latest = HOLDS[key_of(self._backend, hold.name)] = hold
                return hold
            except (SessionExpired, LockLost):
                if self._backend.closed.is_set:
                    raise
                retries = Retries()
            except CallError as error:
                if error.code == Code.HANDLE_INVALID and self._backend.is_direct:
                    await self._outwait_former_holder(patience)
                elif retries and patience.until_s is None and error.code != Code.NO_SESSION:
                    await retries.pause_after(error, self._backend.closed)
                else:
                    raise

    async def _take_file(self, name: str, opening: Opening, patience: Patience,
                         opened: List[Node]) -> Tuple[str, Node, Grant]:
        while not opened:
            try:
                opened.append(await open_with_parents(self._backend, name, opening, patience.until_s))
            except CallError as error:
                # A repeated Open finds that the cell has removed the file that the first one created.
                if error.code != Code.HANDLE_INVALID or not opening.ephemeral:
                    raise
        return name, opened[0], await opened[0].acquire(self._shared, patience.waits, patience.until_s)

    async def _acquire(self, patience: Patience, statement: Optional[Statement]) -> Hold:
        opening = Opening(read=True, write=True, creation=Creation.IF_MISSING, lock_delay_s=self._lock_delay_s,
                          ephemeral=self._ephemeral, stands_by=bool(self._identity))
        opened: List[Node] = []
        hold = None
        try:
            name, node, grant = await (self._take or self._take_file)(self.name, opening, patience, opened)
            written = await node.write(self._identity, None, patience.until_s) if self._identity else 0
            await close_others(opened, node, patience.until_s)
            if self._backend.is_direct and not node.is_held():
                raise LockLost(f"{self.name}: the lock was lost while it was being acquired")
            hold = Hold(name, node, grant, self._owner(), written, self._shared, statement)
            self._holds.append(hold)
            return hold
        except BaseException as error:
            if hold in self._holds:
                self._holds.remove(hold)
            for node in opened:
                node.lost.set()
                node.close()
            if isinstance(error, CallError) and error.code in (Code.LOCK_HELD, Code.LOCK_DELAYED):
                raise LockHeld(f"{self.name}: the lock is already held") from None
            raise

    async def _outwait_former_holder(self, patience: Patience) -> None:
        """The lock was deleted with its file, so the cell no longer knows when its holder has stopped."""
        pause_s, rest_s = self._backend.lease_s + self._lock_delay_s, left_s(patience.until_s)
        if patience.waits:
            await wait(now_s() + (pause_s if rest_s is None else min(pause_s, rest_s)), self._backend.closed)
        if not patience.waits or (rest_s is not None and rest_s <= pause_s):
            raise LockHeld(f"{self.name}: the lock file was deleted, and its holder may still be working") from None

    def _hold_of(self, statement: Optional[Statement]) -> Optional[Hold]:
        """Returns the acquisition that a statement has made, even in another thread."""
        if statement is None or not statement.has_begun:
            return self._hold()
        return next((hold for hold in self._holds[:] if hold.statement is statement), None)

    def _patience_of_acquire(self, blocking: bool, timeout_s: Optional[float]) -> Patience:
        if not blocking and timeout_s is not None:
            raise ValueError("acquire() takes no timeout with blocking=False")
        return Patience.of(0 if not blocking else self._timeout_s if timeout_s is None else timeout_s)

    def _hold_to_release(self) -> Hold:
        """Threads that release at the same moment must each get another acquisition, as with a semaphore."""
        for hold in [self._hold()] if self._is_bound else [self._own_hold(), *self._holds]:
            if hold and hold.claim.acquire(blocking=False):
                return hold
        raise RuntimeError(f"the lock of {self.name} was not acquired, or has already been released")

    def _release(self, hold: Optional[Hold]) -> Union[Signal, LockLost, None]:
        """Starts the release. Returns what the caller may wait for, or the loss that it has to report."""
        if hold is None or hold not in self._holds:
            return None
        outcome: Union[Signal, LockLost, None] = None
        if not hold.is_inherited():
            was_held = hold.is_held()
            outcome = hold.release()
            self._ended[hold.flow] = None if was_held else hold.grant
            if self._backend.is_direct and not was_held:
                reason = ("the client was closed" if self._backend.closed.is_set else
                          "its file was deleted or its holder was evicted" if hold.node.is_invalid() else
                          "the lease was not renewed in time")
                outcome = LockLost(f"{self.name}: the lock was lost before its release, because {reason}")
        self._holds.remove(hold)
        return outcome


async def leave(holds: Sequence[Tuple[BaseLock, Optional[Hold]]]) -> Optional[LockLost]:
    """Releases the locks, and returns an error if one of them had been lost."""
    until_s = now_s() + RELEASE_S
    outcomes = [lock._release(hold) for lock, hold in reversed(holds)]
    for (lock, _), outcome in zip(reversed(holds), outcomes):
        if isinstance(outcome, Signal) and not await wait(until_s, outcome):
            warn(f"{lock.name}: the cell has not confirmed the release, which continues in the background")
    return next((outcome for outcome in outcomes if isinstance(outcome, LockLost)), None)
