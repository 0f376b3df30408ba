"""The Backend for a gateway. Its calls block the calling thread, so it does not serve asyncio."""
import contextlib
import threading
from typing import Any, List, Optional, Set

from .backend import Entry, File, Grant, Opening
from .errors import CallError, LockHeld, Unsupported
from .handle import Event, Handle
from .lease import NOTICE
from .v1 import lock_service_pb2 as pb
from .waiting import Signal, Steps, left_s, run


class GatewayNode:
    def __init__(self, backend: "Gateway", handle: Handle, stat: Any) -> None:
        self.handle: Any = handle
        self.first_generation: int = stat.instance
        self.modified_ms: int = stat.modified_ms
        self.was_created = handle.created
        self.is_ephemeral: bool = stat.ephemeral
        self.lost = Signal()
        self._backend = backend
        self._session = backend.session

    def is_held(self) -> bool:
        """Unlike `lost`, this recovers when the session leaves jeopardy."""
        lease_left_s = 0.0 if self.handle.invalid else self._session.lease_left_s
        if lease_left_s <= self._backend.notice_s:
            self.lost.set()
        return lease_left_s > 0

    def is_invalid(self) -> bool:
        return bool(self.handle.invalid)

    async def read(self, until_s: Optional[float]) -> File:
        reply = self._session.read("GetContents", pb.GetContentsRequest(handle=self.handle.id), left_s(until_s))
        return File(reply.contents, reply.stat.content_generation)

    async def entries(self, until_s: Optional[float]) -> List[Entry]:
        reply = self._session.read("ReadDirectory", pb.ReadDirectoryRequest(handle=self.handle.id), left_s(until_s))
        return [Entry(each.name, each.stat.content_generation, each.stat.directory) for each in reply.entries]

    async def write(self, contents: bytes, generation: Optional[int], until_s: Optional[float]) -> int:
        request = pb.SetContentsRequest(handle=self.handle.id, contents=contents, generation=generation)
        return int(self._session.attempt("SetContents", request, left_s(until_s)).stat.content_generation)

    async def delete(self, until_s: Optional[float]) -> None:
        self._session.attempt("Delete", pb.DeleteRequest(handle=self.handle.id), left_s(until_s))

    async def acquire(self, shared: bool, waits: bool, until_s: Optional[float]) -> Grant:
        method, request = ("Acquire", pb.AcquireRequest) if waits else ("TryAcquire", pb.TryAcquireRequest)
        try:
            reply = self._session.change(method, request(handle=self.handle.id, shared=shared), left_s(until_s))
        except TimeoutError:
            if waits and self._session.safe:
                raise LockHeld(f"{self.handle.name}: timed out while waiting for the lock") from None
            raise
        self._backend.holders.add(self)
        return Grant(reply.sequencer, reply.generation)

    def close(self, clear_generation: int = 0) -> Signal:
        closed = Signal()

        async def close() -> None:
            with contextlib.suppress(CallError, ValueError):  # gRPC raises ValueError for a closed channel.
                if clear_generation:
                    with contextlib.suppress(CallError):
                        await self.write(b"", clear_generation, None)
                self.handle.close()
            closed.set()

        self._backend.holders.discard(self)
        self._backend.spawn(close())
        return closed


class Gateway:
    is_direct = False

    def __init__(self, session: Any) -> None:
        self.session = session
        self.closed = Signal()
        self.lease_s = 0.0  # the longest one that was granted
        self.holders: Set[GatewayNode] = set()

    @property
    def notice_s(self) -> float:
        return self.lease_s * NOTICE

    def tell_holders(self) -> None:
        """Sets `lost` wherever that is due."""
        for node in self.holders.copy():
            node.is_held()

    async def open(self, name: str, opening: Opening, until_s: Optional[float]) -> GatewayNode:
        def on_event(event: Event) -> None:
            if opening.on_change:
                opening.on_change(event.child)

        if opening.ephemeral and opening.lock_delay_s:
            raise Unsupported("an ephemeral lock with a lock-delay needs conclave.Client: a gateway does not report "
                              "whether the cell keeps the file during the delay")
        watches = opening.on_change is not None
        request = pb.OpenRequest(
            name=name, read=opening.read, write=opening.write, creation=int(opening.creation),
            directory=opening.directory, contents=opening.contents, lock_delay_ms=round(opening.lock_delay_s * 1000),
            ephemeral=opening.ephemeral,
            contents_events=watches and not opening.directory, child_events=watches and opening.directory)
        reply = self.session.change("Open", request, left_s(until_s))
        handle = self.session._adopt(reply, name, on_event if watches else None)
        return GatewayNode(self, handle, reply.stat)

    def spawn(self, steps: Steps[None]) -> None:
        try:
            threading.Thread(target=run, args=(steps,), name="conclave_call", daemon=True).start()
        except RuntimeError:  # Python 3.12 starts no threads while it exits.
            run(steps)
