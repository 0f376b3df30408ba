"""Service discovery: each instance keeps an ephemeral file in a directory, which its clients follow."""
import contextlib
import os
from typing import Dict, Optional, Set

from .backend import Backend, Creation, File, Node, Opening
from .clock import now_s
from .errors import CallError, Code, SessionExpired
from .holding import RELEASE_S
from .paths import child_of, open_with_parents
from .retries import Retries, warn
from .waiting import Signal, run, run_async, wait
from .watch import MISSING, FileFollower, NodeFollower, ValueWatch, with_first_value

Members = Dict[str, bytes]
CLOSING_S = 2.0  # A client that is being closed waits this long for the removal of its registrations.


class Keeper:
    """Keeps an ephemeral file open. The cell removes it when no session has it open.

    A restarted instance opens the file that its former session has left, so that the end of that session changes
    nothing. It always writes its contents, so that an instance that is still running can see that it has a successor.
    That instance then closes the file, which would otherwise outlive the successor, and waits until it is gone.
    """

    def __init__(self, backend: Backend, name: str, contents: bytes) -> None:
        self._backend = backend
        self._name = name
        self._contents = contents
        self._process = os.getpid()
        self._generation = 0
        self._changed = Signal()
        self._stopping = Signal()
        self._stopped = Signal()

    async def create(self, until_s: Optional[float], takes_over: bool) -> Node:
        opening = Opening(read=True, write=True, creation=Creation.IF_MISSING, ephemeral=True, contents=self._contents,
                          on_change=lambda _: self._changed.set())
        while True:
            node = None
            try:
                node = await open_with_parents(self._backend, self._name, opening, until_s)
                if not node.is_ephemeral:
                    raise CallError(Code.NODE_EXISTS, f"{self._name}: cannot register, because a permanent file or "
                                    "directory has this name")
                if node.was_created:
                    self._generation = node.first_generation
                elif takes_over:
                    self._generation = await node.write(self._contents, None, until_s)
                return node
            except BaseException as error:
                if node:
                    node.close()
                is_gone = isinstance(error, CallError) and error.code in (Code.HANDLE_INVALID, Code.SESSION_EXPIRED)
                if not is_gone or self._backend.closed.is_set:
                    raise

    async def keep(self, node: Optional[Node]) -> None:
        retries = Retries()
        while node or not (self._stopping.is_set or self._backend.closed.is_set):
            try:
                node = node or await self.create(None, takes_over=False)
                retries = Retries()
                await self._hold(node)
                await self._outwait_successor()
            except CallError as error:
                if error.code != Code.HANDLE_INVALID and not isinstance(error, SessionExpired):
                    await retries.pause_after(error, self._stopping, self._backend.closed)
            finally:
                if node:
                    node.close()
                node = None
        KEEPERS.discard(self)
        self._stopped.set()

    async def _hold(self, node: Node) -> None:
        """Closes the node when it has a successor's contents. The read fails when the file or the session is gone."""
        while True:
            self._changed, is_stopping = Signal(), self._stopping.is_set
            file = await node.read(None)
            if is_stopping or file.contents != self._contents:
                break
            await wait(None, self._changed, self._stopping, self._backend.closed)
        if file.generation == self._generation:  # After a failover, the cell would keep the file for a minute.
            with contextlib.suppress(CallError):  # Without the permission to delete it, closing it has to do.
                await node.delete(None)
        await wait(None, node.close(), self._backend.closed)

    async def _outwait_successor(self) -> None:
        if self._stopping.is_set:
            return
        follower = FileFollower(self._backend, self._name, MISSING)
        self._backend.spawn(follower.follow())
        while not (self._stopping.is_set or follower.stopped.is_set):
            updated = follower.updated
            if follower.latest == (MISSING,):
                break
            await wait(None, updated, follower.stopped, self._stopping)
        follower.stopped.set()
        if isinstance(follower.error, CallError):
            raise follower.error

    async def stop(self) -> None:
        if self._process == os.getpid():
            self._stopping.set()
            if not await wait(now_s() + RELEASE_S, self._stopped, self._backend.closed):
                warn(f"{self._name}: the cell has not confirmed the removal, which continues in the background")


KEEPERS: Set[Keeper] = set()


async def unregister_all(backend: Optional[Backend]) -> None:
    """Removes the registrations of one client, or with None, those of all clients of this process."""
    until_s = now_s() + CLOSING_S
    keepers = [each for each in KEEPERS.copy() if each._process == os.getpid() and backend in (None, each._backend)]
    for keeper in keepers:
        keeper._stopping.set()
    for keeper in keepers:
        await wait(until_s, keeper._stopped, keeper._backend.closed)


async def register(backend: Backend, name: str, contents: bytes, until_s: Optional[float]) -> Keeper:
    keeper = Keeper(backend, name, contents)
    node = await keeper.create(until_s, takes_over=True)
    KEEPERS.add(keeper)
    backend.spawn(keeper.keep(node))
    return keeper


class Registration:
    """Lasts until it or its client is closed, even if the program drops this object."""

    def __init__(self, keeper: Keeper) -> None:
        self._keeper = keeper

    def close(self) -> None:
        """Removes the file, unless another instance has registered the same name since."""
        run(self._keeper.stop())

    def __enter__(self) -> "Registration":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class AsyncRegistration:
    """Is like Registration."""

    def __init__(self, keeper: Keeper) -> None:
        self._keeper = keeper

    async def close(self) -> None:
        await run_async(self._keeper.stop())

    async def __aenter__(self) -> "AsyncRegistration":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class MembersFollower(NodeFollower[Members]):
    """Lists the directory after each change, and reads only the files that have changed."""

    is_directory = True

    def __init__(self, backend: Backend, name: str) -> None:
        super().__init__(backend, name, {})
        self._files: Dict[str, File] = {}

    async def _read(self, node: Node) -> Members:
        files = {}
        for entry in await node.entries(None):
            file = self._files.get(entry.name)
            if not entry.is_directory and (file is None or file.generation != entry.generation):
                file = await self._read_member(child_of(self.name, entry.name))
            if file and not entry.is_directory:
                files[entry.name] = file
        self._files = files
        return {name: file.contents for name, file in files.items()}

    async def _read_member(self, name: str) -> Optional[File]:
        """Returns None if the file has just been removed, or if this client may not read it."""
        node = None
        try:
            node = await self.backend.open(name, Opening(read=True), None)
            return await node.read(None)
        except CallError as error:
            if error.code not in (Code.NO_NODE, Code.HANDLE_INVALID, Code.NOT_A_FILE, Code.PERMISSION_DENIED):
                raise
            return None
        finally:
            if node:
                node.close()


async def watch_members(backend: Backend, directory: str, until_s: Optional[float]) -> ValueWatch[Members]:
    return await with_first_value(ValueWatch(MembersFollower(backend, directory)), until_s)
