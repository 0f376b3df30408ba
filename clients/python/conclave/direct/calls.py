"""The handles and unanswered calls of a session: their numbers, their repetition, and the clean-up after a caller.

Invariants:
  C1  A call that was sent is repeated under its number until it is answered, even if its caller has left.
  C2  Close is sent only when the handle's other calls are answered, so nothing can take effect after it.
  C3  A new master gets nothing but Reopen until it has answered that.
  C4  A call with a sequencer is never sent to a master that would ignore it. This is the one exception to C1.
"""
import collections
from typing import Any, Callable, Dict, Iterator, List, Optional, OrderedDict, Set

from ..errors import CallError, Code, Unsupported
from ..v1 import chubby_pb2 as pb
from ..waiting import Signal

CALLS_MAX = 256
BYTES_IN_FLIGHT_MAX = 512 << 10  # A KeepAlive waits behind them.
REOPEN_BYTES_MAX = 512 << 10
NO_GUARDS = "guarded writes need a release later than 0.3.0 (FEATURE_GUARDS) on the master"


class Handle:
    def __init__(self, number: int, on_change: Optional[Callable[[str], None]] = None) -> None:
        self.number = number
        self.thread = 0  # that has acquired its lock
        self.on_change = on_change
        self.issued: Any = None  # The master's description, for Reopen.
        self.may_be_open = False
        self.is_invalid = False
        self.is_in_use = True  # The caller clears this before it asks for the handle to be closed.
        self.is_closing = False
        self.calls = 0
        self.lost = Signal()
        self.closed = Signal()

    def notify(self, child: str = "") -> None:
        if self.on_change and not self.is_closing:
            self.on_change(child)

    def invalidate(self) -> None:
        self.is_invalid = True
        self.lost.set()
        self.notify()


class Call:
    """With `waits`, an Acquire alternates with AwaitLock until the lock is granted."""

    def __init__(self, handle: Optional[Handle], kind: str, body: Any, waits: bool = False,
                 sequencer: str = "", stands_by: bool = False) -> None:
        self.handle = handle
        self.kind = kind  # the field of pb.Call
        self.body = body
        self.waits = waits
        self.sequencer = sequencer
        self.stands_by = stands_by
        self.number = 0
        self.times_sent = 0
        self.is_abandoned = False
        self.reply: Any = None
        self.error: Optional[CallError] = None  # It takes the place of a reply.
        self.done = Signal()


class Calls:
    def __init__(self) -> None:
        self.handles: Dict[int, Handle] = {}
        self.holders: Set[Handle] = set()
        self._calls_max = CALLS_MAX
        self._last_number = 0
        self._queue: OrderedDict[Call, None] = collections.OrderedDict()  # These have no number yet.
        self._numbered: Dict[int, Call] = {}
        self._sizes: OrderedDict[int, int] = collections.OrderedDict()  # of the numbered calls except AwaitLock
        self._bytes = 0
        self._unsent: Set[int] = set()
        self._reopens: Set[int] = set()

    def submit(self, call: Call) -> None:
        if call.handle:
            if call.kind == "open":
                self.handles[call.handle.number] = call.handle
            call.handle.calls += 1
        self._queue[call] = None

    def abandon(self, call: Call) -> None:
        """The caller of an acquisition also closes the handle, which ends the wait at the master."""
        call.is_abandoned = True
        if call in self._queue:
            del self._queue[call]
            self._complete(call)
        elif call.kind == "await_lock" and call.number in self._numbered:
            self._complete(self._take(call.number))

    def close(self, handle: Handle) -> None:
        if not handle.is_closing:
            handle.is_closing = True
            self.holders.discard(handle)
            self._continue_closing(handle)

    def reconnected(self, calls_max: int) -> None:
        self._calls_max = min(calls_max or CALLS_MAX, CALLS_MAX)
        self._unsent = set(self._numbered)

    def reopen(self) -> None:
        for number in list(self._reopens):
            self._take(number)
        batches: List[List[Any]] = []
        size = REOPEN_BYTES_MAX
        for issued in (handle.issued for handle in self.handles.values() if handle.issued is not None):
            if size >= REOPEN_BYTES_MAX:
                batches.append([])
                size = 0
            batches[-1].append(issued)
            size += issued.ByteSize()
        for batch in batches:
            self._reopens.add(self._assign_number(Call(None, "reopen", pb.Reopen(handles=batch))))

    def due(self, epoch: int, has_guards: bool) -> Iterator[Any]:
        """Yields the messages that may be sent now."""
        while self._queue and len(self._sizes) < self._calls_max and self._bytes < BYTES_IN_FLIGHT_MAX:
            if self._reopens:
                break
            self._assign_number(self._queue.popitem(last=False)[0])
        for number in sorted(self._unsent & self._reopens if self._reopens else self._unsent):
            self._unsent.remove(number)
            call = self._numbered[number]
            if call.sequencer and not has_guards:
                self._refuse_guard(self._take(number))
                continue
            call.times_sent += 1
            answered_below = min(number, next(iter(self._sizes), number))
            yield pb.Call(number=number, epoch=epoch, answered_below=answered_below, sequencer=call.sequencer,
                          **{call.kind: call.body})

    def _refuse_guard(self, call: Call) -> None:
        call.error = Unsupported(NO_GUARDS)
        if call.times_sent:
            call.error = CallError(Code.CODE_UNKNOWN, f"the outcome is unknown after a failover: {NO_GUARDS}")
            if call.handle and call.kind == "open":
                call.handle.may_be_open = True
        self._complete(call)

    def repeat(self, number: int) -> None:
        if number in self._numbered:
            self._unsent.add(number)

    def on_reply(self, reply: Any) -> None:
        if reply.number not in self._numbered:
            return
        call = self._take(reply.number)
        handle = call.handle
        if handle and call.kind == "open":
            # The first attempt may have succeeded, although the node was gone at the second.
            handle.may_be_open = reply.code == pb.OK or call.times_sent > 1
            handle.issued = reply.opened.handle if reply.code == pb.OK else None
        elif handle and call.kind == "close":
            handle.may_be_open = False
        elif handle and call.kind == "acquire":
            if handle.is_invalid or reply.code == pb.LOCK_NOT_HELD:  # An eviction or a deletion overtook the reply.
                reply.code = pb.HANDLE_INVALID
            if reply.code == pb.OK and not handle.is_closing:
                self.holders.add(handle)
        elif call.kind == "reopen":
            codes = list(reply.reopened.codes)
            for n, issued in enumerate(call.body.handles):
                if codes[n:n + 1] != [pb.OK] and issued.number in self.handles:
                    self.handles[issued.number].invalidate()
        if not call.is_abandoned and self._prepare_next_step(call, reply.code):
            self._queue[call] = None
            return
        call.reply = reply
        self._complete(call)

    @staticmethod
    def _prepare_next_step(call: Call, code: int) -> bool:
        if call.kind == "acquire" and call.waits and code in (pb.LOCK_HELD, pb.LOCK_DELAYED):
            call.kind = "await_lock"
            call.body = pb.AwaitLock(handle=call.body.handle, shared=call.body.shared, stands_by=call.stands_by)
        elif call.kind == "await_lock" and code in (pb.OK, pb.CANCELLED):
            call.kind, call.body = "acquire", pb.Acquire(handle=call.body.handle, shared=call.body.shared)
        elif code != pb.REFUSED_BEFORE:  # That call was not applied, and a new number gets a definite answer.
            return False
        return True

    def _assign_number(self, call: Call) -> int:
        call.number = self._last_number = self._last_number + 1
        self._numbered[call.number] = call
        self._unsent.add(call.number)
        if call.kind != "await_lock":
            self._sizes[call.number] = call.body.ByteSize()
            self._bytes += self._sizes[call.number]
        return call.number

    def _take(self, number: int) -> Call:
        self._bytes -= self._sizes.pop(number, 0)
        self._unsent.discard(number)
        self._reopens.discard(number)
        return self._numbered.pop(number)

    def _complete(self, call: Call) -> None:
        if call.handle:
            call.handle.calls -= 1
            self._continue_closing(call.handle)
        call.done.set()

    def _continue_closing(self, handle: Handle) -> None:
        if not handle.is_closing or handle.calls:
            return
        if handle.may_be_open:
            return self.submit(Call(handle, "close", pb.Close(handle=handle.number)))
        self.handles.pop(handle.number, None)
        handle.closed.set()
