"""Runs one Machine on a thread of its own, which is the only one that changes it.

Callers just post functions, so KeyboardInterrupt cannot leave the machine half changed. asyncio uses this thread too:
a task cannot be cancelled while its event loop is blocked, so its lease has to continue meanwhile.
"""
import collections
import contextlib
import functools
import os
import select
import signal
import socket
import ssl
import threading
from typing import Any, Callable, Deque, List, Optional, Set

from ..clock import now_s
from ..errors import CallError, Code
from ..retries import warn
from ..waiting import Signal, has_green_threads, start_thread
from .dialling import Dialler
from .locator import Address
from .machine import Attempt, ConnectionState, Machine

SLEEP_MAX_S = 0.25  # The timeout of poll() stands still while the computer is suspended, and the lease does not.
CHUNK_BYTES = 64 << 10  # This exceeds a TLS record, so no decrypted bytes stay behind where poll() misses them.
POSTS_PER_TURN = 1000
WOULD_BLOCK = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)
RUNNING: Set["Driver"] = set()


def readable(readers: List[socket.socket], writer: Optional[socket.socket], timeout_s: float) -> List[socket.socket]:
    """Waits for a socket. gevent and eventlet replace or remove these functions, perhaps after this import.

    This does not use epoll, because a forked process would share the instance with its parent.
    """
    if not hasattr(select, "poll"):
        ready: List[socket.socket] = select.select(readers, [writer] if writer else [], [], timeout_s)[0]
        return ready
    poll = select.poll()
    for each in readers:
        poll.register(each, select.POLLIN | (select.POLLOUT if each is writer else 0))
    events = dict(poll.poll(timeout_s * 1000))
    return [each for each in readers if events.get(each.fileno(), 0) & ~select.POLLOUT]


class Driver:
    def __init__(self, machine: Machine, dialler: Dialler) -> None:
        self.machine = machine
        self.state_changed = Signal()  # It is replaced before it is set.
        self._state = ConnectionState.DISCONNECTED
        self._dialler = dialler
        self._process = os.getpid()
        self._is_green = has_green_threads()
        self._posted: Deque[Callable[[], None]] = collections.deque()
        self._wake_mutex = threading.RLock()  # It keeps the sockets below open during a post.
        self._waker, self._woken = socket.socketpair()
        self._waker.setblocking(False)
        self._woken.setblocking(False)
        self._attempt: Optional[Attempt] = None
        self._socket: Optional[socket.socket] = None
        self._is_running = True

    def start(self) -> None:
        RUNNING.add(self)
        try:
            start_thread("conclave", self._run)
        except RuntimeError as error:
            self.machine.stop(CallError(Code.CODE_UNKNOWN, f"the client's thread could not start: {error}"))
            RUNNING.discard(self)
            raise

    @property
    def is_inherited(self) -> bool:
        return self._process != os.getpid()

    def post(self, work: Callable[[], None]) -> bool:
        """Returns false if the thread has ended."""
        if self.is_inherited:
            return False
        with self._wake_mutex:
            if self._is_running:
                self._posted.append(work)
                with contextlib.suppress(BlockingIOError):
                    self._waker.send(b"x")
            return self._is_running

    def disown(self) -> None:
        """In a forked process, closes the copies of the sockets. This sends nothing."""
        if not self._is_green:  # A greenlet is still waiting for them, and closes them itself.
            self._close_sockets()

    def _close_sockets(self) -> None:
        for each in filter(None, (self._socket, self._waker, self._woken)):
            each.close()

    def _run(self) -> None:
        # The program may have restored the default action of SIGPIPE, which is to exit.
        if hasattr(signal, "pthread_sigmask") and not self._is_green:
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGPIPE])
        try:
            while not self.machine.stopped.is_set and not self.is_inherited:
                self._turn()
        finally:
            if not self.is_inherited:
                self._finish()
            self._close_sockets()
            RUNNING.discard(self)

    def _finish(self) -> None:
        self.machine.stop(CallError(Code.CODE_UNKNOWN, "the client's thread has failed"))
        with self._wake_mutex:
            self._is_running = False
        while self._posted:
            self._posted.popleft()()

    def _turn(self) -> None:
        machine = self.machine
        machine.flush()
        if self._socket and machine.output:
            self._transfer(self._write)
        if self._state != (state := machine.state(now_s())):
            self._state, changed, self.state_changed = state, self.state_changed, Signal()
            changed.set()
        if self._attempt is not machine.attempt:
            self._drop_socket()
            if now_s() >= machine.attempt.start_s:
                self._attempt = machine.attempt
                start_thread("conclave_dial", functools.partial(self._dial, self._attempt))
        was_safe, slept_s = machine.is_safe, now_s()
        timeout_s = 0.0 if self._posted else max(0.0, min(machine.due_s - slept_s, SLEEP_MAX_S))
        readers = [self._woken, self._socket] if self._socket else [self._woken]
        ready = [] if self.is_inherited else readable(readers, self._socket if machine.output else None, timeout_s)
        if self.is_inherited:
            return
        machine.advance(now_s())
        if was_safe and not machine.is_safe:
            was_paused = now_s() - slept_s > SLEEP_MAX_S + machine.lease_s / 4
            warn("the lease could not be renewed, so locks are given up and calls wait for a master "
                 f"({'this process was paused' if was_paused else machine.describe_failures()})")
        for each in ready:
            if each is self._woken:
                with contextlib.suppress(BlockingIOError):
                    self._woken.recv(CHUNK_BYTES)
            else:
                self._transfer(self._read)
        for _ in range(min(len(self._posted), POSTS_PER_TURN)):
            self._posted.popleft()()

    def _transfer(self, step: Callable[[socket.socket], None]) -> None:
        assert self._socket
        try:
            step(self._socket)
        except WOULD_BLOCK:
            pass
        except OSError as error:
            hint = " (is this the port of the lock service, and do the TLS settings match?)"
            self.machine.disconnected(f"{error}{'' if self.machine.is_welcomed else hint}")

    def _write(self, connection: socket.socket) -> None:
        del self.machine.output[:connection.send(self.machine.output)]

    def _read(self, connection: socket.socket) -> None:
        if not (data := connection.recv(CHUNK_BYTES)):
            raise ConnectionError("the server closed the connection")
        self.machine.received(data)

    def _dial(self, attempt: Attempt) -> None:
        """Runs on a short-lived thread, because looking up a name can block for longer than a lease."""
        if attempt.has_failed and self._dialler.may_name_other_ports and not self.machine.knows_cell:
            if addresses := self._dialler.ask_for_lock_service(attempt.address):
                self.post(functools.partial(self._on_other_ports, addresses))
                return
        try:
            credentials = self._dialler.credentials()
            connection = self._dialler.connect(attempt.address, attempt.connect_s)
        except Exception as error:  # The program's password function may raise anything.
            self.post(functools.partial(self._on_failure, attempt, error))
        else:
            if not self.post(functools.partial(self._on_dialled, attempt, connection, credentials)):
                connection.close()

    def _on_other_ports(self, addresses: List[Address]) -> None:
        if not self.machine.knows_cell:
            self._dialler.may_name_other_ports = False
            self.machine.reconfigure(addresses)

    def _on_failure(self, attempt: Attempt, error: Exception) -> None:
        if attempt is self.machine.attempt:
            self.machine.disconnected(str(error), timed_out=isinstance(error, socket.timeout))

    def _on_dialled(self, attempt: Attempt, connection: socket.socket, credentials: List[Any]) -> None:
        if attempt is self.machine.attempt and self._is_running:
            self._socket = connection
            connection.setblocking(False)
            self.machine.connected(credentials)
        else:
            connection.close()

    def _drop_socket(self) -> None:
        if self._socket:
            self._socket.close()
            self._socket = None
