"""Follows a value through failovers, expired sessions, and the deletion and creation of its node."""
import abc
import copy
import functools
import os
from typing import Any, AsyncIterator, Generic, Iterator, Optional, Tuple, TypeVar

from .backend import Backend, File, Node, Opening
from .errors import CallError, Code, SessionExpired
from .paths import parent_of
from .retries import Retries
from .waiting import Signal, deadline_after, run, run_async, wait

T = TypeVar("T")
W = TypeVar("W", bound="ValueWatch[Any]")
MISSING = File(b"", 0)
POLL_S = 1.0  # A missing or ephemeral file is polled if its directory cannot be read.


class Follower(Generic[T], abc.ABC):
    """Keeps `latest` current. It is separate from the watch, so that dropping the watch can stop it."""

    def __init__(self, backend: Backend, name: str) -> None:
        self.backend = backend
        self.name = name
        self.latest: Optional[Tuple[T]] = None  # The value itself may be None.
        self.updated = Signal()  # It is replaced before it is set.
        self.stopped = Signal()
        self.error: Optional[Exception] = None
        self._retries = Retries()

    async def follow(self) -> None:
        try:
            while not self.stopped.is_set and not self.backend.closed.is_set:
                try:
                    await self._follow_instance()
                except SessionExpired:
                    pass
                except CallError as error:
                    if error.code == Code.HANDLE_INVALID:
                        continue
                    if self.latest is None:
                        raise
                    await self._retries.pause_after(error, self.stopped, self.backend.closed)
        except Exception as error:  # The readers of the watch raise it.
            self.error = error
        self.stopped.set()

    @abc.abstractmethod
    async def _follow_instance(self) -> None:
        """Publishes values for as long as it can. It is called again when it returns."""

    def _publish(self, value: T) -> None:
        if (value,) != self.latest:
            self.latest, self._retries = (value,), Retries()
            updated, self.updated = self.updated, Signal()
            updated.set()


class NodeFollower(Follower[T]):
    """Follows a value that is read from a node."""

    is_directory = False
    poll_s: Optional[float] = None  # for a value that can change without an event

    def __init__(self, backend: Backend, name: str, missing: T) -> None:
        super().__init__(backend, name)
        self._missing = missing
        self._changed = Signal()

    @abc.abstractmethod
    async def _read(self, node: Node) -> T: ...

    async def _follow_instance(self) -> None:
        on_change = self._on_any_change
        node = await self._open(self.name, Opening(read=True, directory=self.is_directory, on_change=on_change))
        if node is None:
            self._publish(self._missing)
            return await self._follow_from_above()
        try:
            while not self.stopped.is_set and (self.is_directory or not node.is_ephemeral):
                self._changed = Signal()
                self._publish(await self._read(node))
                await self._await_change(self.poll_s)
        finally:
            node.close()
        if not self.stopped.is_set:
            await self._follow_from_above()

    async def _follow_from_above(self) -> None:
        """Waits for an event of the nearest directory that exists. A handle would keep an ephemeral file alive."""
        child, directory, poll_s = self.name, None, None
        self._changed = Signal()
        try:
            try:
                while True:
                    on_change = functools.partial(self._on_change, child.rpartition("/")[2])
                    opening = Opening(read=True, directory=True, on_change=on_change)
                    if directory := await self._open(parent_of(child), opening):
                        break
                    child = parent_of(child)
            except CallError as error:
                if error.code != Code.PERMISSION_DENIED:
                    raise
                child, poll_s = self.name, POLL_S
            if node := await self._open(child, Opening(read=True)):
                try:
                    if child != self.name or self.is_directory or not node.is_ephemeral:
                        return  # It has been created meanwhile.
                    self._publish(await self._read(node))
                finally:
                    node.close()
                poll_s = self.poll_s or poll_s
            else:
                self._publish(self._missing)
            await self._await_change(poll_s)
        finally:
            if directory:
                directory.close()

    async def _await_change(self, timeout_s: Optional[float]) -> None:
        await wait(deadline_after(timeout_s), self._changed, self.stopped, self.backend.closed)

    async def _open(self, name: str, opening: Opening) -> Optional[Node]:
        try:
            return await self.backend.open(name, opening, None)
        except CallError as error:
            if error.code != Code.NO_NODE or name == "/":
                raise
            return None

    def _on_change(self, wanted: str, child: str) -> None:
        if child in ("", wanted):
            self._changed.set()

    def _on_any_change(self, _: str) -> None:
        self._changed.set()


class FileFollower(NodeFollower[File]):
    async def _read(self, node: Node) -> File:
        return await node.read(None)


class ValueWatch(Generic[T]):
    """`for` and `async for` yield the current value and then newer ones, but skip those that are already outdated."""

    def __init__(self, follower: Follower[T]) -> None:
        self._follower = follower
        self._backend = follower.backend
        self._process = os.getpid()
        follower.backend.spawn(follower.follow())

    @property
    def latest(self) -> T:
        """The newest value that has arrived. This never blocks."""
        self._check()
        assert self._follower.latest, "a watch is returned only with its first value"
        return self._follower.latest[0]

    def close(self) -> None:
        """Ends the watch, and all loops over it."""
        if self._process == os.getpid():
            self._follower.stopped.set()

    def __del__(self) -> None:
        if not self._backend.closed.is_set:
            self.close()

    def __enter__(self: W) -> W:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self: W) -> W:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()

    def __iter__(self) -> Iterator[T]:
        seen = None
        while seen := run(self._next(seen, None)):
            yield seen[0]

    async def __aiter__(self) -> AsyncIterator[T]:
        seen = None
        while seen := await run_async(self._next(seen, None)):
            yield seen[0]

    def _check(self) -> None:
        if self._process != os.getpid():
            raise RuntimeError("a watch cannot be used in a forked process: call watch() again after the fork")
        if self._follower.error:
            raise copy.copy(self._follower.error)
        if self._backend.closed.is_set and not self._backend.is_direct:
            raise SessionExpired(f"{self._follower.name}: the watch has ended with its session")

    async def _next(self, seen: Optional[Tuple[T]], until_s: Optional[float]) -> Optional[Tuple[T]]:
        follower = self._follower
        while True:
            updated, is_stopped = follower.updated, follower.stopped.is_set
            self._check()
            if is_stopped:
                return None
            if (latest := follower.latest) != seen:
                return latest
            if not await wait(until_s, updated, follower.stopped):
                raise TimeoutError(f"{follower.name}: the cell did not answer in time")


class Watch(ValueWatch[File]):
    """Follows the versions of a file."""

    @property
    def contents(self) -> bytes:
        return self.latest.contents


async def start_watch(backend: Backend, name: str, until_s: Optional[float]) -> Watch:
    return await with_first_value(Watch(FileFollower(backend, name, MISSING)), until_s)


async def with_first_value(watch: W, until_s: Optional[float]) -> W:
    try:
        if await watch._next(None, until_s) is None:
            raise SessionExpired("the client was closed")
        return watch
    except BaseException:
        watch.close()
        raise
