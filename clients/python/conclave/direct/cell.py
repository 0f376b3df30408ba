"""The Backend for a direct connection. It opens a new session after an expiry, and in a forked process."""
import atexit
import contextlib
import copy
import functools
import itertools
import os
import random
import sys
import threading
import weakref
from typing import Any, Dict, List, Optional, Sequence, Tuple, Union

from ..backend import Creation, Entry, File, Grant, Opening
from ..clock import now_s
from ..discovery import unregister_all
from ..errors import CallError, Code, LockHeld, LockLost, SessionExpired, Unsupported
from ..lease import lease_ms
from ..login import Password
from ..paths import check_name, split_cell
from ..retries import warn
from ..v1 import chubby_pb2 as pb
from ..waiting import Signal, Steps, deadline_after, run, run_in_background, wait, wait_for_any
from . import uwsgi
from .calls import Call, Handle
from .dialling import Dialler, Tls
from .driver import RUNNING, Driver
from .locator import Locator
from .machine import END_S, ConnectionState, Machine

FILE_BYTES_MAX = 256 << 10
LOCK_DELAY_MAX_S = 60
EXIT_S = 3.0


async def ask(driver: Driver, name: str, call: Call, until_s: Optional[float]) -> Any:
    """Returns the reply of a call that has succeeded."""
    return (await ask_any(driver, name, [call], until_s)).reply


async def ask_any(driver: Driver, name: str, calls: Sequence[Call], until_s: Optional[float]) -> Call:
    """Returns the first call that is answered, if it has succeeded, and gives up the others."""
    machine = driver.machine
    try:
        if not machine.error:
            for call in calls:
                driver.post(functools.partial(machine.calls.submit, call))
            await wait(until_s, machine.over, *(call.done for call in calls))
    finally:
        for call in calls:
            if call.reply is None:
                driver.post(functools.partial(machine.calls.abandon, call))
    call = next((call for call in calls if call.reply is not None), calls[0])
    if (reply := call.reply) is None:
        if call.error:
            raise call.error
        if call.kind == "await_lock" and machine.is_welcomed and not machine.error:
            raise LockHeld(f"{name}: timed out while waiting for the lock")
        raise why_unanswered(machine, f"{name}: the cell did not answer in time")
    if reply.code == pb.LOCK_NOT_HELD and call.sequencer:
        raise LockLost(f"{name}: nothing was changed, because the guarding lock is not held")
    if reply.code != pb.OK:
        known = pb.Code.Name(reply.code) if reply.code in pb.Code.values() else ""
        raise CallError(Code.__members__.get(known, Code.CODE_UNKNOWN), ": ".join(filter(None, (name, reply.message))))
    return call


def why_unanswered(machine: Machine, timeout_message: str) -> Exception:
    return copy.copy(machine.error) or TimeoutError(f"{timeout_message} ({machine.describe_failures()})")


def check_contents(name: str, contents: bytes) -> None:
    if not isinstance(contents, bytes):
        raise TypeError(f"the contents of a file must be bytes, not {type(contents).__name__}")
    if len(contents) > FILE_BYTES_MAX:
        raise CallError(Code.TOO_LARGE, f"{name}: {len(contents)} bytes exceed the limit of {FILE_BYTES_MAX}")


class DirectNode:
    handle: Any = None

    def __init__(self, driver: Driver, name: str, handle: Handle, stands_by: bool) -> None:
        self.first_generation = self.modified_ms = 0
        self.is_directory = self.is_ephemeral = self.was_created = False
        self.lost = handle.lost
        self._driver = driver
        self._name = name
        self._handle = handle
        self._stands_by = stands_by

    def is_held(self) -> bool:
        if now_s() >= self._driver.machine.safe_until_s or self._driver.machine.error:
            self.lost.set()
        return not self.lost.is_set

    def is_invalid(self) -> bool:
        return self._handle.is_invalid

    async def ask(self, kind: str, body: Any, until_s: Optional[float], sequencer: str = "") -> Any:
        body.handle = self._handle.number
        return await ask(self._driver, self._name, Call(self._handle, kind, body, sequencer=sequencer), until_s)

    async def read(self, until_s: Optional[float]) -> File:
        read = (await self.ask("get_contents", pb.GetContents(), until_s)).contents
        return File(read.contents, read.stat.content_generation)

    async def entries(self, until_s: Optional[float]) -> List[Entry]:
        directory = (await self.ask("read_directory", pb.ReadDirectory(), until_s)).directory
        return [Entry(each.name, each.stat.content_generation, each.stat.directory) for each in directory.entries]

    async def write(self, contents: bytes, generation: Optional[int], until_s: Optional[float],
                    sequencer: str = "") -> int:
        check_contents(self._name, contents)
        request = pb.SetContents(contents=contents, generation=generation)
        return int((await self.ask("set_contents", request, until_s, sequencer)).stat.content_generation)

    async def delete(self, until_s: Optional[float], sequencer: str = "") -> None:
        await self.ask("delete", pb.Delete(), until_s, sequencer)

    async def acquire(self, shared: bool, waits: bool, until_s: Optional[float]) -> Grant:
        acquired = (await ask(self._driver, self._name, self._acquisition(shared, waits), until_s)).acquired
        return Grant(acquired.sequencer, acquired.generation)

    @staticmethod
    async def acquire_any(name: str, nodes: Sequence["DirectNode"], until_s: Optional[float]) -> Tuple[int, Grant]:
        """Returns the index of the first node whose lock is granted. The others must then be closed."""
        if nodes[0]._driver is not nodes[-1]._driver:
            raise SessionExpired("the session expired while the files were being opened")
        calls = [node._acquisition(shared=False, waits=True) for node in nodes]
        call = await ask_any(nodes[0]._driver, name, calls, until_s)
        return calls.index(call), Grant(call.reply.acquired.sequencer, call.reply.acquired.generation)

    def _acquisition(self, shared: bool, waits: bool) -> Call:
        self._handle.thread = threading.get_ident()
        request = pb.Acquire(handle=self._handle.number, shared=shared)
        return Call(self._handle, "acquire", request, waits, stands_by=self._stands_by)

    def close(self, clear_generation: int = 0) -> Signal:
        calls, handle = self._driver.machine.calls, self._handle
        handle.is_in_use = False
        if clear_generation:
            clear = Call(handle, "set_contents", pb.SetContents(handle=handle.number, generation=clear_generation))
            self._driver.post(lambda: calls.submit(clear))
        self._driver.post(lambda: calls.close(handle))
        return handle.closed


class Cell:
    is_direct = True

    def __init__(self, servers: Union[str, Sequence[str], None], ttl_s: Optional[float], tls: Tls,
                 user: str, password: Password, users: Sequence[str], timeout_s: float) -> None:
        if timeout_s is None or not timeout_s > 0:
            raise ValueError(f"timeout_s must be positive, not {timeout_s}")
        uwsgi.adapt()
        self._closed = Signal()
        self._process = os.getpid()
        self._timeout_s = timeout_s
        self._hello = pb.Hello(lease_ms=lease_ms(ttl_s))
        self._dialler = Dialler(servers, tls, user, password, users)
        self._locator = Locator(self._dialler.servers, random.SystemRandom())
        self._handles = itertools.count(1)
        self._mutex = threading.RLock()
        self._driver: Optional[Driver] = None

    @property
    def closed(self) -> Signal:
        self._notice_fork()
        return self._closed

    @property
    def state(self) -> ConnectionState:
        """A client that is only asked for its state, as by a readiness check, also replaces an expired session."""
        if self.closed.is_set:
            return ConnectionState.DISCONNECTED
        if self._driver is None or isinstance(self._driver.machine.error, SessionExpired):
            with contextlib.suppress(SessionExpired):
                self.begin_session()
            return ConnectionState.DISCONNECTED
        return self._driver.machine.state(now_s())

    @property
    def lease_s(self) -> float:
        return self._driver.machine.lease_s if self._driver else 0.0

    def deadline(self, timeout_s: Optional[float]) -> Optional[float]:
        return deadline_after(self._timeout_s if timeout_s is None else timeout_s)

    def spawn(self, steps: Steps[None]) -> None:
        uwsgi.check_background_work()
        run_in_background(steps)

    def begin_session(self) -> Driver:
        """Returns the current session, which may still be opening."""
        self._notice_fork()
        with self._mutex:
            if self._closed.is_set:
                raise SessionExpired("the client was closed")
            if self._driver is None or self._driver.machine.error:
                CONNECTED.add(self)
                self._driver = Driver(Machine(self._hello, self._locator, now_s()), self._dialler)
                self._driver.start()
            return self._driver

    async def session(self, until_s: Optional[float]) -> Driver:
        driver = self.begin_session()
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
                          ephemeral=opening.ephemeral, lock_delay_ms=round(opening.lock_delay_s * 1000))
        if opening.on_change:
            uwsgi.check_background_work()
            request.events = pb.EVENT_CHILD_CHANGED if opening.directory else pb.EVENT_CONTENT_CHANGED
        while True:
            driver = await self.session(until_s)
            if cell not in ("", driver.machine.cell):
                raise CallError(Code.WRONG_CELL, f"{name}: this cell is {driver.machine.cell}")
            if opening.ephemeral and opening.lock_delay_s and not driver.machine.has_guards:
                raise Unsupported("an ephemeral lock with a lock-delay needs a release later than 0.3.0 on the master")
            request.handle = next(self._handles)
            handle = Handle(request.handle, opening.on_change)
            node = DirectNode(driver, name, handle, opening.stands_by)
            call = Call(handle, "open", request, sequencer=opening.sequencer)
            try:
                opened = (await ask(driver, name, call, until_s)).opened
                node.first_generation, node.was_created = opened.stat.instance, opened.created
                node.is_directory, node.is_ephemeral = opened.stat.directory, opened.stat.ephemeral
                node.modified_ms = opened.stat.modified_ms
                return node
            except BaseException as error:
                node.close()
                if not isinstance(error, SessionExpired) or (call.times_sent and opening.creation == Creation.MUST):
                    raise

    def has_lock_of_this_thread(self) -> bool:
        holders = self._driver.machine.calls.holders.copy() if self._driver else set()
        return any(handle.thread == threading.get_ident() for handle in holders)

    async def close(self, waits_for_holders: bool = True) -> None:
        try:
            await unregister_all(self)
        finally:
            self._begin_closing()
        if self._driver:
            machine = self._driver.machine
            await wait(now_s() + machine.notice_s() + END_S, machine.stopped if waits_for_holders else machine.over)

    def _begin_closing(self) -> None:
        self._notice_fork()
        with self._mutex:
            self._closed.set()
            if self._driver:
                self._driver.post(self._driver.machine.end)

    def __del__(self) -> None:
        """No client, lock or watch refers to this any more. A lock that was dropped while it was held stays locked."""
        if (driver := getattr(self, "_driver", None)) and not driver.machine.calls.holders and not sys.is_finalizing():
            driver.post(driver.machine.end)

    def _notice_fork(self) -> None:
        """Leaves the session to the parent. A program that forks in C, such as uWSGI, runs no fork hooks."""
        if self._process == os.getpid():
            return
        with FORK_MUTEXES.setdefault(os.getpid(), threading.RLock()):
            if self._process != os.getpid():
                disown_inherited_drivers()
                self._driver, self._mutex = None, threading.RLock()
                if not self._closed.is_set:
                    self._closed = Signal()  # The listeners of the old one belong to the parent.
                self._process = os.getpid()


FORK_MUTEXES: Dict[int, Any] = {}  # Each process has its own, because an inherited mutex may be locked.
CONNECTED: "weakref.WeakSet[Cell]" = weakref.WeakSet()


@atexit.register
def close_all() -> None:
    """Holders that have not stopped in time keep their locks until the lease ends."""
    disown_inherited_drivers()
    run(unregister_all(None))
    for cell in list(CONNECTED):
        cell._begin_closing()
    until_s = now_s() + EXIT_S
    for driver in RUNNING.copy():
        driver.post(driver.machine.end)
        run(wait_for_any([driver.machine.stopped], until_s - now_s()))


def disown_inherited_drivers() -> None:
    for driver in RUNNING.copy():
        if driver.is_inherited:
            RUNNING.discard(driver)
            driver.disown()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=disown_inherited_drivers)
