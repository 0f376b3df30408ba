"""Follows the contents of a file through failovers, expired sessions, deletion and creation."""
import copy
import functools
import os
from typing import AsyncIterator, Iterator, Optional

from .backend import Backend, File, Node, Opening
from .clock import now_s
from .errors import CallError, Code, SessionExpired
from .paths import parent_of
from .retries import Retries
from .waiting import Signal, run, run_async, wait

MISSING = File(b"", 0)
POLL_S = 1.0  # A missing file is polled if its directory cannot be read.


class Follower:
    """Keeps `latest` current. It is separate from the Watch, so that dropping the Watch can stop it."""

    def __init__(self, backend: Backend, name: str) -> None:
        self.name = name
        self.latest: Optional[File] = None
        self.updated = Signal()  # It is replaced before it is set.
        self.stopped = Signal()
        self.error: Optional[Exception] = None
        self._backend = backend
        self._changed = Signal()
        self._retries = Retries()

    async def follow(self) -> None:
        try:
            while not self.stopped.is_set and not self._backend.closed.is_set:
                try:
                    await self._follow_instance()
                except SessionExpired:
                    pass
                except CallError as error:
                    if error.code == Code.HANDLE_INVALID:
                        continue
                    if self.latest is None:
                        raise
                    await self._retries.pause_after(error, self.stopped, self._backend.closed)
        except Exception as error:  # The readers of the watch raise it.
            self.error = error
        self.stopped.set()

    async def _follow_instance(self) -> None:
        node = await self._open(self.name, Opening(read=True, on_change=functools.partial(self._on_change, "")))
        if node is None:
            self._publish(MISSING)
            return await self._await_creation()
        try:
            while not self.stopped.is_set:
                self._changed = Signal()
                self._publish(await node.read(None))
                await wait(None, self._changed, self.stopped, self._backend.closed)
        finally:
            node.close()

    async def _await_creation(self) -> None:
        """Waits for an event of the nearest directory that exists."""
        child, directory = self.name, None
        self._changed = Signal()
        try:
            while True:
                on_change = functools.partial(self._on_change, child.rpartition("/")[2])
                directory = await self._open(parent_of(child), Opening(read=True, directory=True, on_change=on_change))
                if directory:
                    break
                child = parent_of(child)
            if created_meanwhile := await self._open(child, Opening(read=True)):
                created_meanwhile.close()
            else:
                await wait(None, self._changed, self.stopped, self._backend.closed)
        except CallError as error:
            if error.code != Code.PERMISSION_DENIED:
                raise
            await wait(now_s() + POLL_S, self.stopped, self._backend.closed)
        finally:
            if directory:
                directory.close()

    async def _open(self, name: str, opening: Opening) -> Optional[Node]:
        try:
            return await self._backend.open(name, opening, None)
        except CallError as error:
            if error.code != Code.NO_NODE or name == "/":
                raise
            return None

    def _on_change(self, wanted: str, child: str) -> None:
        if child in ("", wanted):
            self._changed.set()

    def _publish(self, file: File) -> None:
        if file != self.latest:
            self.latest, self._retries = file, Retries()
            updated, self.updated = self.updated, Signal()
            updated.set()


class Watch:
    """`for` and `async for` yield the current version and then newer ones, but skip those that are already outdated."""

    def __init__(self, backend: Backend, name: str) -> None:
        self._follower = Follower(backend, name)
        self._backend = backend
        self._process = os.getpid()
        backend.spawn(self._follower.follow())

    @property
    def latest(self) -> File:
        """The newest version that has arrived. This never blocks."""
        self._check()
        return self._follower.latest or MISSING

    @property
    def contents(self) -> bytes:
        return self.latest.contents

    def close(self) -> None:
        """Ends the watch, and all loops over it."""
        if self._process == os.getpid():
            self._follower.stopped.set()

    def __del__(self) -> None:
        if not self._backend.closed.is_set:
            self.close()

    def __enter__(self) -> "Watch":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> "Watch":
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()

    def __iter__(self) -> Iterator[File]:
        file = None
        while file := run(self._next(file, None)):
            yield file

    async def __aiter__(self) -> AsyncIterator[File]:
        file = None
        while file := await run_async(self._next(file, None)):
            yield file

    def _check(self) -> None:
        if self._process != os.getpid():
            raise RuntimeError("a watch cannot be used in a forked process: call watch() again after the fork")
        if self._follower.error:
            raise copy.copy(self._follower.error)
        if self._backend.closed.is_set and not self._backend.is_direct:
            raise SessionExpired(f"{self._follower.name}: the watch has ended with its session")

    async def _next(self, seen: Optional[File], until_s: Optional[float]) -> Optional[File]:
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


async def start_watch(backend: Backend, name: str, until_s: Optional[float]) -> Watch:
    """Waits for the first version."""
    watch = Watch(backend, name)
    try:
        if await watch._next(None, until_s) is None:
            raise SessionExpired("the client was closed")
        return watch
    except BaseException:
        watch.close()
        raise
