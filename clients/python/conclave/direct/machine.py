"""One session as a state machine: bytes and the time go in, and bytes and connection attempts come out.

Invariants:
  M1  `safe_until_s` lies a tenth of a lease before the earliest time at which the cell can expire the session.
  M2  Every lock is reported as lost at `safe_until_s`, even if a new lease arrives in the same moment. The cell keeps
      the lock until its holder has left it, or until the session expires.
  M3  Calls are sent and replies are accepted only before `safe_until_s`.
"""
import enum
import math
from typing import Any, Dict, NamedTuple, Optional, Sequence

from google.protobuf.message import DecodeError  # type: ignore[import]

from ..errors import CallError, Code, SessionExpired
from ..lease import NOTICE, RATE_MAX
from ..v1 import chubby_pb2 as pb
from ..waiting import Signal
from .calls import Call, Calls
from .locator import Address, Locator

FRAME_BYTES_MAX = 64 << 20
GRACE_S = 45.0
HELLO_S, HELLO_MIN_S, HELLO_MAX_S = 2.0, 0.1, 8.0
DOUBTFUL_CONNECT_S = 0.5  # If this is too short for a member's own address, the client is only forwarded.
BRIEF_ATTEMPTS = 4  # Later ones grow longer.
RETRY_S = 0.05
END_S = 2.0
FAILURES_MAX = 7


class ConnectionState(enum.Enum):
    CONNECTED = "connected"
    RECONNECTING = "reconnecting"  # The lease still runs, so locks are held.
    JEOPARDY = "jeopardy"  # The lease has run out and locks are lost, but the session may still be resumed.
    DISCONNECTED = "disconnected"  # There is no session.


class Attempt(NamedTuple):
    """The connection that the machine wants. A new object means a new connection."""

    address: Address
    start_s: float
    connect_s: float  # the timeout for accepting the connection
    has_failed: bool  # The last attempt at this address has failed.


class Machine:
    """Call `advance` with the time before each batch of inputs, and `flush` after it."""

    def __init__(self, hello: Any, locator: Locator, now_s: float) -> None:
        self.calls = Calls()
        self.output = bytearray()
        self.cell = ""
        self.lease_s = 0.0
        self.safe_until_s = -math.inf
        self.is_welcomed = False
        self.has_guards = False
        self.error: Optional[CallError] = None
        self.opened = Signal()
        self.over = Signal()  # `error` is set, and callers must leave.
        self.stopped = Signal()  # Nothing remains to be sent.
        self._hello = pb.Hello(protocol=1, no_cache=True, learns_members=True, stays=True)
        self._hello.MergeFrom(hello)
        self._locator = locator
        self._now_s = now_s
        self._input = bytearray()
        self._failures: Dict[Address, str] = {}
        self._timeouts = 0
        self._began_s = now_s  # of the handshake
        self._handshake_s = 0.0
        self._epoch = 0
        self._acknowledged = 0
        self._keep_alives = 0
        self._asked_s = 0.0
        self._retry_s = -math.inf
        self._end_s = math.inf  # when EndSession is sent at the latest
        self._stop_s = math.inf
        self._dial()

    @property
    def is_safe(self) -> bool:
        return self._now_s < self.safe_until_s

    @property
    def due_s(self) -> float:
        """The time at which `advance` has something to do."""
        times = (self.attempt.start_s, self._overdue_s, self.safe_until_s, self._retry_s, self._end_s, self._stop_s)
        return min(time for time in times if time > self._now_s)

    def state(self, now_s: float) -> ConnectionState:
        if self.error or not self.opened.is_set:
            return ConnectionState.DISCONNECTED
        if now_s >= self.safe_until_s:
            return ConnectionState.JEOPARDY
        return ConnectionState.CONNECTED if self.is_welcomed else ConnectionState.RECONNECTING

    def notice_s(self) -> float:
        """Returns the time that the current holders expect to have for stopping."""
        delay_ms: int = max((handle.issued.lock_delay_ms for handle in self.calls.holders.copy()), default=0)
        return self.lease_s * NOTICE + delay_ms / 1000

    def describe_failures(self) -> str:
        failures = "; ".join(f"{address}: {reason}" for address, reason in self._failures.copy().items())
        return failures or f"{self.attempt.address}: no answer"

    def advance(self, now_s: float) -> None:
        was_safe, self._now_s = self.is_safe, now_s
        if was_safe and not self.is_safe:
            self._tell_holders()
        if now_s >= self._stop_s:
            self.stop(SessionExpired(f"could not reconnect within the grace period ({self.describe_failures()})"))

    def flush(self) -> None:
        if self._now_s >= self._overdue_s:
            self._timeouts += 1
            self.disconnected("no answer", timed_out=True)
        if self._end_s < math.inf and (not self.calls.holders or self._now_s >= self._end_s):
            self._end_s, self._stop_s = math.inf, self._now_s + END_S
            call = Call(None, "end_session", pb.EndSession())
            call.done.listen(lambda: self.stop(SessionExpired("the client was closed")))
            self.calls.submit(call)
        if self.is_welcomed and self.is_safe and self._now_s >= self._retry_s:
            for message in self.calls.due(self._epoch, self.has_guards):
                self._send(call=message)

    def end(self) -> None:
        """Ends the session, after its holders have had time to stop."""
        error = SessionExpired("the client was closed")
        if not self._hello.session:
            self.stop(error)
        elif not self.error:
            self._end_s = self._now_s + self.notice_s()
            self._fail(error)

    def stop(self, error: CallError) -> None:
        self._fail(error)
        for handle in self.calls.handles.values():
            handle.closed.set()
        self.stopped.set()

    def _fail(self, error: CallError) -> None:
        self.error = self.error or error
        self._tell_holders()
        self.over.set()
        self._tell_watchers()

    def _tell_holders(self) -> None:
        for handle in self.calls.holders:
            handle.lost.set()

    def _tell_watchers(self) -> None:
        for handle in self.calls.handles.values():
            handle.notify()

    # ---- the connection

    @property
    def knows_cell(self) -> bool:
        return bool(self._hello.session or self._locator.cell_uid)

    def connected(self, credentials: Sequence[Any] = ()) -> None:
        self._hello.ClearField("credentials")
        self._hello.MergeFrom(pb.Hello(credentials=credentials))
        self._hello.cell_uid, self._hello.forward = self._locator.cell_uid, self._locator.wants_forwarding
        self._send(hello=self._hello)

    def reconfigure(self, addresses: Sequence[Address]) -> None:
        self._locator.reconfigure(addresses)
        self._failures.clear()
        self._dial()

    def disconnected(self, reason: str, timed_out: bool = False) -> None:
        if self.stopped.is_set:
            return
        self._failures[self.attempt.address] = reason
        if len(self._failures) > FAILURES_MAX:
            del self._failures[next(iter(self._failures))]
        if timed_out:
            self._locator.timed_out()
        self._dial()

    def _dial(self) -> None:
        self.is_welcomed = False
        self.output.clear()
        self._input.clear()
        address, pause_s = self._locator.next(bool(self.calls.holders))
        is_doubtful = self._locator.may_be_behind_balancer and not self._locator.is_at_configured
        self._began_s = self._now_s + pause_s
        self.attempt = Attempt(address, self._began_s, DOUBTFUL_CONNECT_S if is_doubtful else HELLO_S,
                               address in self._failures)
        self._overdue_s: float = self._began_s + min(self._patience_s(), HELLO_MAX_S)

    def _patience_s(self) -> float:
        if not self.lease_s:  # Checking a password can take seconds, and each repetition counts as a guess.
            return HELLO_MAX_S if self._timeouts else HELLO_S
        # A short lease leaves little time for a silent replica, but a slow cell must get enough.
        usual_s = min(HELLO_S, max(self.lease_s / 6, HELLO_MIN_S)) * 2.0 ** min(self._timeouts // 4, 7)
        if not self._locator.may_be_behind_balancer:
            return usual_s
        # A balancer sends connections to a dead replica until its checks notice.
        brief_s = max(self.lease_s / 60, HELLO_MIN_S, 3 * self._handshake_s)
        return min(usual_s, brief_s * 1.5 ** min(max(self._timeouts + 1 - BRIEF_ATTEMPTS, 0), 20))

    def _send(self, **body: Any) -> None:
        frame = pb.ClientMessage(**body).SerializeToString()
        self.output += len(frame).to_bytes(4, "big") + frame

    def received(self, data: bytes) -> None:
        self._input += data
        while len(self._input) >= 4 and not self.stopped.is_set:
            end = 4 + int.from_bytes(self._input[:4], "big")
            try:
                if end > 4 + FRAME_BYTES_MAX:
                    raise DecodeError()
                if len(self._input) < end:
                    return
                message = pb.ServerMessage.FromString(bytes(self._input[4:end]))
            except DecodeError:
                return self.disconnected("the answer is not in the protocol of the lock service")
            del self._input[:end]
            self._on_message(message)

    # ---- messages

    def _on_message(self, message: Any) -> None:
        kind = message.WhichOneof("body")
        if kind == "elsewhere":
            self._locator.redirected(message.elsewhere)
            is_unheeded = self._hello.forward and message.elsewhere.master_host
            hint = " (forwarding to the master needs a release later than 0.3.0)" if is_unheeded else ""
            self.disconnected(message.elsewhere.reason + hint)
        elif kind == "session_over":
            self._on_session_over(message.session_over)
        elif kind is not None and (kind == "welcome") == self.is_welcomed:
            self.disconnected(f"protocol error: unexpected message {kind}")
        elif kind == "welcome":
            self._on_welcome(message.welcome)
        elif kind == "keep_alive":
            self._on_keep_alive(message.keep_alive)
        elif kind == "reply":
            self._on_reply(message.reply)
        elif kind == "members":
            self._locator.learn(message.members)
        elif kind == "again":  # A proxy has lost the master, and answers when it has found the next one.
            self.is_welcomed, self._began_s = False, self._now_s
            # The proxy may hang, so a holder keeps half of its time for another one. Any other client can outwait its
            # lease if there is a new master, which has granted a whole one.
            left_s = self.safe_until_s - self._now_s
            granted_s = self.lease_s * 2 / 3 if message.again.epoch > self._epoch else 0
            left_s = left_s / 2 if self.calls.holders else max(left_s, granted_s)
            self._overdue_s = self._now_s + max(left_s, min(self._patience_s(), HELLO_MAX_S))
            self._send(hello=self._hello)

    def _on_session_over(self, over: Any) -> None:
        if not self.is_welcomed and not self._locator.is_of_cell(over.cell_uid):
            self.disconnected("the server may belong to another cell")
        elif self._hello.session:
            self.stop(SessionExpired(over.reason))
        else:
            self.stop(CallError(Code.NO_SESSION, f"{self.attempt.address} refused the session: {over.reason}"))

    def _on_welcome(self, welcome: Any) -> None:
        known = self._hello.session
        if welcome.session != known if known else not self._locator.is_of_cell(welcome.members.cell_uid):
            return self.disconnected("the server may belong to another cell")
        if welcome.epoch < self._epoch:
            return self.disconnected("this replica is no longer the master")
        if not known:
            self._hello.session, self._hello.password = welcome.session, welcome.password
            self._stop_s = self._now_s + GRACE_S
        self._locator.learn(welcome.members)
        self.is_welcomed, self.cell, self.lease_s = True, welcome.cell, welcome.lease_ms / 1000
        self.has_guards = bool(welcome.features & pb.FEATURE_GUARDS)
        self._handshake_s = self._now_s - self._began_s
        self.calls.reconnected(welcome.calls_max)
        if welcome.epoch != self._epoch:
            self._epoch, self._acknowledged = welcome.epoch, 0
            self.calls.reopen()
        self._keep_alives = 0
        self._ask(welcome.strict)

    def _ask(self, strict: bool) -> None:
        self._keep_alives += 1
        self._asked_s = self._now_s
        self._overdue_s = self._now_s + max(self.lease_s * (3 / 8 if strict else 3 / 4), HELLO_MIN_S)
        self._send(keep_alive=pb.KeepAlive(number=self._keep_alives, epoch=self._epoch,
                                           acknowledged=self._acknowledged, strict=strict))

    def _on_keep_alive(self, reply: Any) -> None:
        if reply.epoch != self._epoch or reply.number != self._keep_alives or not reply.lease_us:
            return self.disconnected("the master did not renew the lease")
        for notice in reply.notices:
            if notice.sequence > self._acknowledged:
                self._acknowledged = notice.sequence
                self._on_notice(notice)
        end_s = self._asked_s + (reply.held_us + reply.lease_us) / 1e6 * (1 - RATE_MAX)
        self.safe_until_s = max(self.safe_until_s, end_s - self.lease_s * NOTICE)
        if not self.error or self._end_s < math.inf:
            self._stop_s = end_s + GRACE_S
        self._timeouts = 0
        self._failures.clear()
        self._locator.succeeded()
        self._ask(reply.strict)
        self.opened.set()

    def _on_notice(self, notice: Any) -> None:
        if notice.HasField("fail_over"):
            if notice.sequence > 1:  # The master has dropped events, perhaps that of a deleted lock file.
                self.calls.reopen()
            self._tell_watchers()
        elif handle := self.calls.handles.get(notice.event.handle):
            if notice.event.kind == pb.Event.HANDLE_INVALID:
                handle.invalidate()
            else:
                handle.notify(notice.event.child)

    def _on_reply(self, reply: Any) -> None:
        if reply.code == pb.WRONG_EPOCH:
            self.disconnected("the master has changed")
        elif reply.code in (pb.BUSY, pb.UNAVAILABLE) or not self.is_safe:
            self.calls.repeat(reply.number)
            self._retry_s = self._now_s + RETRY_S
        else:
            self.calls.on_reply(reply)
