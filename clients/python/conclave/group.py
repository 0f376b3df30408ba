"""A process group: programs that keep one state in memory together. docs/addons/groups.md says what it promises.

    class Prices(conclave.GroupService):
        def __init__(self): self.prices = {}
        def deliver(self, message): self.prices.update([message.content.split(b" ")])
        def save(self): return pickle.dumps(self.prices)
        def load(self, state): self.prices = pickle.loads(state)

    with session.group("/groups/prices", Prices(), member="web-1") as group:
        group.multicast(b"apples 3")     # delivered here, and held by all
"""
import enum
import queue
import threading
from dataclasses import dataclass
from typing import Any, Callable, Dict, Iterator, List, Optional

import grpc

from .errors import CallError, Code, code_of
from .v1 import lock_service_pb2 as pb

PIECE_BYTES = 256 << 10  # of a state, in one message
MESSAGE_BYTES = 1 << 20  # all messages are shorter


class GroupOrder(enum.IntEnum):
    """What a message waits for. Each promises what those after it do."""
    SAFE = pb.SAFE      # all members hold it
    TOTAL = pb.TOTAL    # one order everywhere
    CAUSAL = pb.CAUSAL  # after what its sender had seen
    FIFO = pb.FIFO      # after what its sender had sent


@dataclass(frozen=True)
class GroupMember:
    id: int
    name: str
    address: str


@dataclass(frozen=True)
class GroupView:
    number: int
    members: List[GroupMember]  # the oldest first
    self_id: int                # not among them while this process only follows


@dataclass(frozen=True)
class GroupMessage:
    sender: int     # GroupMember.id
    content: bytes
    order: GroupOrder
    position: int   # among those with SAFE and TOTAL, the same everywhere; 0: it has none


class GroupService:
    """What the program keeps. Called one at a time, on one thread."""

    def deliver(self, message: GroupMessage) -> None:
        raise NotImplementedError

    def on_view(self, view: GroupView) -> None:
        """Who takes part in what follows."""

    def save(self) -> bytes:
        """The state, for a process that joins."""
        raise NotImplementedError

    def load(self, state: bytes) -> None:
        """Replaces the state."""
        raise NotImplementedError


class GroupOut(CallError):
    """This process was left out: the message may count or not. It joins again by itself, and gets the state."""

    def __init__(self) -> None:
        super().__init__(Code["CODE_UNKNOWN"],
                         "this process was expelled from the group: the message may or may not be delivered")


class Group:
    """Session.group() makes it. Methods may be called from any thread, but not from the service."""

    def __init__(self, stream: Callable[[Iterator[pb.GroupRequest]], Any], token: str, group: str,
                 service: GroupService, name: str, listens: bool, timeout_s: Optional[float]) -> None:
        self._service = service
        self._requests: "queue.SimpleQueue[Optional[pb.GroupRequest]]" = queue.SimpleQueue()
        self._changed = threading.Condition()  # guards what follows
        self._sent = 0
        self._waits: Dict[int, Optional[bool]] = {}  # by number: None, then whether it was delivered
        self._joined = False
        self._waiting = ""
        self._over: Optional[CallError] = None
        self._state: List[bytes] = []
        self._listens = listens
        self._requests.put(pb.GroupRequest(join=pb.GroupJoin(session=token, group=group, name=name, listens=listens)))
        self._replies = stream(iter(self._requests.get, None))
        self._thread = threading.Thread(target=self._read, daemon=True, name="conclave_group")
        self._thread.start()
        with self._changed:
            if not self._changed.wait_for(lambda: self._joined or self._over, timeout_s):
                self._replies.cancel()
                raise TimeoutError("timed out joining the group" + (f": {self._waiting}" if self._waiting else ""))
            if self._over:
                raise self._over

    def send(self, content: bytes, order: GroupOrder = GroupOrder.SAFE) -> int:
        """To all, without waiting for the delivery here."""
        return self._put(pb.GroupMulticast(content=content, order=int(order)), waits=False)

    def multicast(self, content: bytes, order: GroupOrder = GroupOrder.SAFE, timeout_s: Optional[float] = None) -> None:
        """To all, and waits until the service here has had it. Raises GroupOut, and TimeoutError: it may still come."""
        self._wait(self._put(pb.GroupMulticast(content=content, order=int(order)), waits=True), timeout_s)

    def barrier(self, timeout_s: Optional[float] = None) -> None:
        """Afterwards the service has had all that a multicast() had confirmed anywhere."""
        self._wait(self._put(pb.GroupMulticast(barrier=True), waits=True), timeout_s)

    def leave(self, timeout_s: float = 5.0) -> None:
        """The others go on without this process. What it sent before is delivered."""
        self._requests.put(pb.GroupRequest(leave=pb.GroupLeave()))
        if threading.current_thread() is not self._thread:
            self._thread.join(timeout_s)
        self._replies.cancel()

    def __enter__(self) -> "Group":
        return self

    def __exit__(self, *_: Any) -> None:
        self.leave()

    def _put(self, message: pb.GroupMulticast, waits: bool) -> int:
        if self._listens:
            raise CallError(Code["BAD_ARGUMENT"], "a process that only listens to a group cannot send messages")
        if waits and threading.current_thread() is self._thread:
            raise CallError(Code["BAD_ARGUMENT"],
                            "a service callback must not wait for a message to be delivered: use send()")
        if len(message.content) >= MESSAGE_BYTES:  # for which the gateway would end the stream
            raise CallError(Code["BAD_ARGUMENT"], "a group message must be smaller than 1 MiB")
        with self._changed:
            if self._over:
                raise self._over
            self._sent += 1
            if waits:
                self._waits[self._sent] = None
            self._requests.put(pb.GroupRequest(multicast=message))  # in the order of the numbers
            return self._sent

    def _wait(self, number: int, timeout_s: Optional[float]) -> None:
        with self._changed:
            self._changed.wait_for(lambda: self._waits[number] is not None or self._over, timeout_s)
            delivered = self._waits.pop(number)
            if delivered is None:
                reason = f": {self._waiting}" if self._waiting else ""
                raise self._over or TimeoutError("timed out, but the message may still be delivered" + reason)
            if not delivered:
                raise GroupOut()

    def _read(self) -> None:
        over = CallError(Code["CANCELLED"], "this process has left the group")
        try:
            for reply in self._replies:
                self._handle(reply)
        except grpc.RpcError as error:
            if error.code() != grpc.StatusCode["CANCELLED"]:
                over = CallError(code_of(error), error.details())
        except Exception as error:  # the state here is not that of the others any more
            over = CallError(Code["CANCELLED"], "this process has left the group, since its service raised "
                             f"{type(error).__name__}: {error}")
            self._replies.cancel()
            raise
        finally:
            self._requests.put(None)
            with self._changed:
                self._over = over
                self._changed.notify_all()

    def _handle(self, reply: pb.GroupReply) -> None:
        kind = reply.WhichOneof("message")
        if kind == "delivered":
            self._deliver(reply.delivered)
        elif kind == "view":
            members = [GroupMember(it.id, it.name, it.address) for it in reply.view.members]
            self._service.on_view(GroupView(reply.view.number, members, reply.view.self))
            if any(it.id == reply.view.self for it in members):
                self._is_in()
        elif kind == "load":
            self._state.append(reply.load.piece)
            if reply.load.last:
                self._service.load(b"".join(self._state))
                self._state = []
                self._requests.put(pb.GroupRequest(loaded=pb.GroupLoaded(newcomer=reply.load.newcomer)))
                if self._listens:
                    self._is_in()
        elif kind == "save":
            self._save(reply.save.newcomer)
        elif kind == "out":
            with self._changed:
                for number, delivered in self._waits.items():
                    if number <= reply.out.sent and delivered is None:
                        self._waits[number] = False
                self._changed.notify_all()
        elif kind == "waiting":
            self._waiting = reply.waiting

    def _is_in(self) -> None:
        with self._changed:
            self._joined = True
            self._changed.notify_all()

    def _deliver(self, told: pb.GroupDelivered) -> None:
        if not told.barrier:
            self._service.deliver(GroupMessage(told.sender, told.content, GroupOrder(told.order), told.position))
        with self._changed:
            if told.own in self._waits:
                self._waits[told.own] = True
                self._changed.notify_all()

    def _save(self, newcomer: int) -> None:
        state = self._service.save()
        for begin in range(0, max(len(state), 1), PIECE_BYTES):
            piece = pb.GroupState(newcomer=newcomer, piece=state[begin:begin + PIECE_BYTES],
                                  last=begin + PIECE_BYTES >= len(state))
            self._requests.put(pb.GroupRequest(state=piece))
