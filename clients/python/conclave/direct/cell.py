"""The Backend for a direct connection. It opens a new session after an expiry, and in a forked process."""
import atexit
import copy
import itertools
import os
import random
import ssl
import sys
import threading
import weakref
from typing import Any, Optional, Sequence, Union

from ..backend import Creation, File, Grant, Opening
from ..clock import now_s
from ..errors import CallError, Code, LockHeld, SessionExpired
from ..lease import lease_ms
from ..login import credentials_of
from ..paths import check_name, split_cell
from ..retries import warn
from ..v1 import chubby_pb2 as pb
from ..waiting import Signal, Steps, deadline_after, run, run_in_background, wait, wait_for_any
from .calls import Call, Handle
from .driver import RUNNING, Driver
from .locator import Locator, parse_servers
from .machine import END_S, Machine

FILE_BYTES_MAX = 256 << 10
LOCK_DELAY_MAX_S = 60
EXIT_S = 3.0


async def ask(driver: Driver, name: str, call: Call, until_s: Optional[float]) -> Any:
    """Returns the reply of a call that has succeeded."""
    machine = driver.machine
    try:
        if not machine.error:
            driver.post(lambda: machine.calls.submit(call))
            await wait(until_s, call.done, machine.over)
    finally:
        if (reply := call.reply) is None:
            driver.post(lambda: machine.calls.abandon(call))
    if reply is None:
        if call.kind == "await_lock" and machine.is_welcomed and not machine.error:
            raise LockHeld(f"{name}: timed out while waiting for the lock")
        raise why_unanswered(machine, f"{name}: the cell did not answer in time")
    if reply.code != pb.OK:
        known = pb.Code.Name(reply.code) if reply.code in pb.Code.values() else ""
        raise CallError(Code.__members__.get(known, Code.CODE_UNKNOWN), ": ".join(filter(None, (name, reply.message))))
    return reply


def why_unanswered(machine: Machine, timeout_message: str) -> Exception:
    return copy.copy(machine.error) or TimeoutError(f"{timeout_message} ({machine.describe_failures()})")


def check_contents(name: str, contents: bytes) -> None:
    if not isinstance(contents, bytes):
        raise TypeError(f"the contents of a file must be bytes, not {type(contents).__name__}")
    if len(contents) > FILE_BYTES_MAX:
        raise CallError(Code.TOO_LARGE, f"{name}: {len(contents)} bytes exceed the limit of {FILE_BYTES_MAX}")


class DirectNode:
    handle: Any = None

    def __init__(self, driver: Driver, name: str, handle: Handle) -> None:
        self.first_generation = 0
        self.is_directory = False
        self.lost = handle.lost
        self._driver = driver
        self._name = name
        self._handle = handle

    def is_held(self) -> bool:
        if now_s() >= self._driver.machine.safe_until_s or self._driver.machine.error:
            self.lost.set()
        return not self.lost.is_set

    def is_invalid(self) -> bool:
        return self._handle.is_invalid

    async def ask(self, kind: str, body: Any, until_s: Optional[float], waits: bool = False) -> Any:
        body.handle = self._handle.number
        return await ask(self._driver, self._name, Call(self._handle, kind, body, waits), until_s)

    async def read(self, until_s: Optional[float]) -> File:
        read = (await self.ask("get_contents", pb.GetContents(), until_s)).contents
        return File(read.contents, read.stat.content_generation)

    async def write(self, contents: bytes, generation: Optional[int], until_s: Optional[float]) -> int:
        check_contents(self._name, contents)
        reply = await self.ask("set_contents", pb.SetContents(contents=contents, generation=generation), until_s)
        return int(reply.stat.content_generation)

    async def delete(self, until_s: Optional[float]) -> None:
        await self.ask("delete", pb.Delete(), until_s)

    async def acquire(self, shared: bool, waits: bool, until_s: Optional[float]) -> Grant:
        self._handle.thread = threading.get_ident()
        acquired = (await self.ask("acquire", pb.Acquire(shared=shared), until_s, waits)).acquired
        return Grant(acquired.sequencer, acquired.generation)

    def close(self, clear_generation: int = 0) -> Signal:
        calls, handle = self._driver.machine.calls, self._handle
        if clear_generation:
            clear = Call(handle, "set_contents", pb.SetContents(handle=handle.number, generation=clear_generation))
            self._driver.post(lambda: calls.submit(clear))
        self._driver.post(lambda: calls.close(handle))
        return handle.closed


class Cell:
    is_direct = True

    def __init__(self, servers: Union[str, Sequence[str], None], ttl_s: Optional[float], tls: Optional[ssl.SSLContext],
                 user: str, password: str, users: Sequence[str], timeout_s: float) -> None:
        if tls is not None and not isinstance(tls, ssl.SSLContext):
            raise TypeError("tls must be an ssl.SSLContext, such as ssl.create_default_context(cafile=...)")
        if timeout_s is None or not timeout_s > 0:
            raise ValueError(f"timeout_s must be positive, not {timeout_s}")
        if servers is None:
            servers = os.environ.get("CONCLAVE_SERVERS", "127.0.0.1")
        self.closed = Signal()
        self._timeout_s = timeout_s
        self._hello = pb.Hello(lease_ms=lease_ms(ttl_s), credentials=credentials_of(user, password, users))
        self._locator = Locator(parse_servers(servers), random.SystemRandom())
        self._tls = tls
        self._handles = itertools.count(1)
        self._mutex = threading.RLock()
        self._driver: Optional[Driver] = None

    @property
    def lease_s(self) -> float:
        return self._driver.machine.lease_s if self._driver else 0.0

    def deadline(self, timeout_s: Optional[float]) -> Optional[float]:
        return deadline_after(self._timeout_s if timeout_s is None else timeout_s)

    def spawn(self, steps: Steps[None]) -> None:
        run_in_background(steps)

    async def session(self, until_s: Optional[float]) -> Driver:
        with self._mutex:
            if self.closed.is_set:
                raise SessionExpired("the client was closed")
            if self._driver is None or self._driver.machine.error:
                self._driver = Driver(Machine(self._hello, self._locator, now_s()), self._tls)
                CONNECTED.add(self)
            driver = self._driver
        machine = driver.machine
        if not machine.opened.is_set:
            await wait(until_s, machine.opened, machine.over)
            if not machine.opened.is_set:
                raise why_unanswered(machine, "could not open a session in time")
        return driver

    async def connect(self) -> None:
        try:
            await self.session(self.deadline(None))
        except BaseException:
            self._begin_closing()
            raise
        if self._hello.lease_ms not in (0, round(self.lease_s * 1000)):
            warn(f"the master runs an older release that ignores ttl_s; the lease is {self.lease_s:g} s")

    async def open(self, name: str, opening: Opening, until_s: Optional[float]) -> DirectNode:
        check_name(name)
        check_contents(name, opening.contents)
        if not 0 <= opening.lock_delay_s <= LOCK_DELAY_MAX_S:
            raise ValueError(f"lock_delay_s must be between 0 and {LOCK_DELAY_MAX_S}, not {opening.lock_delay_s}")
        cell, path = split_cell(name)
        request = pb.Open(path=path, mode=pb.MODE_READ * opening.read | pb.MODE_WRITE * opening.write,
                          creation=int(opening.creation), directory=opening.directory, contents=opening.contents,
                          lock_delay_ms=round(opening.lock_delay_s * 1000))
        if opening.on_change:
            request.events = pb.EVENT_CHILD_CHANGED if opening.directory else pb.EVENT_CONTENT_CHANGED
        while True:
            driver = await self.session(until_s)
            if cell not in ("", driver.machine.cell):
                raise CallError(Code.WRONG_CELL, f"{name}: this cell is {driver.machine.cell}")
            request.handle = next(self._handles)
            handle = Handle(request.handle, opening.on_change)
            node, call = DirectNode(driver, name, handle), Call(handle, "open", request)
            try:
                stat = (await ask(driver, name, call, until_s)).opened.stat
                node.first_generation, node.is_directory = stat.instance, stat.directory
                return node
            except BaseException as error:
                node.close()
                if not isinstance(error, SessionExpired) or (call.times_sent and opening.creation == Creation.MUST):
                    raise

    def has_lock_of_this_thread(self) -> bool:
        holders = self._driver.machine.calls.holders.copy() if self._driver else set()
        return any(handle.thread == threading.get_ident() for handle in holders)

    async def close(self, waits_for_holders: bool = True) -> None:
        self._begin_closing()
        if self._driver:
            machine = self._driver.machine
            await wait(now_s() + machine.notice_s() + END_S, machine.stopped if waits_for_holders else machine.over)

    def _begin_closing(self) -> None:
        with self._mutex:
            self.closed.set()
            if self._driver:
                self._driver.post(self._driver.machine.end)

    def __del__(self) -> None:
        """No client, lock or watch refers to this any more. A lock that was dropped while it was held stays locked."""
        if (driver := getattr(self, "_driver", None)) and not driver.machine.calls.holders and not sys.is_finalizing():
            driver.post(driver.machine.end)

    def leave_session_to_parent(self) -> None:
        self._driver, self._mutex = None, threading.RLock()
        if not self.closed.is_set:
            self.closed = Signal()  # The listeners of the old one belong to the parent.


CONNECTED: "weakref.WeakSet[Cell]" = weakref.WeakSet()


@atexit.register
def close_all() -> None:
    """Holders that have not stopped in time keep their locks until the lease ends."""
    for cell in list(CONNECTED):
        cell._begin_closing()
    until_s = now_s() + EXIT_S
    for driver in RUNNING.copy():
        driver.post(driver.machine.end)
        run(wait_for_any([driver.machine.stopped], until_s - now_s()))


def after_fork() -> None:
    while RUNNING:
        RUNNING.pop().disown()
    for cell in list(CONNECTED):
        cell.leave_session_to_parent()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=after_fork)
