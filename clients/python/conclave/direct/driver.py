"""Runs one Machine on a thread of its own, which is the only one that changes it.

Callers just post functions, so KeyboardInterrupt cannot leave the machine half changed. asyncio uses this thread too:
a task cannot be cancelled while its event loop is blocked, so its lease has to continue meanwhile.
"""
import collections
import contextlib
import functools
import random
import selectors
import signal
import socket
import ssl
import threading
from typing import Callable, Deque, Optional, Set, Union

from ..clock import now_s
from ..errors import CallError, Code
from ..retries import warn
from .locator import Address
from .machine import HELLO_MAX_S, HELLO_S, Attempt, Machine

SLEEP_MAX_S = 0.25  # The timeout of poll() stands still while the computer is suspended, and the lease does not.
CHUNK_BYTES = 64 << 10  # This exceeds a TLS record, so no decrypted bytes stay behind where poll() misses them.
POSTS_PER_TURN = 1000
WOULD_BLOCK = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)
# A forked process would share an epoll instance with its parent.
Selector = getattr(selectors, "PollSelector", selectors.SelectSelector)
RUNNING: Set["Driver"] = set()


def connect(address: Address, tls: Optional[ssl.SSLContext]) -> socket.socket:
    """A name may stand for several replicas, so its addresses are tried in random order."""
    found = socket.getaddrinfo(address.host, address.port, type=socket.SOCK_STREAM)
    random.SystemRandom().shuffle(found)
    while True:
        try:
            connection = socket.create_connection((str(found.pop()[4][0]), address.port), HELLO_S)
            break
        except OSError:
            if not found:
                raise
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    if tls:
        with connection as plain:
            plain.settimeout(HELLO_MAX_S)
            connection = tls.wrap_socket(plain, server_hostname=address.host)
    connection.setblocking(False)
    return connection


class Driver:
    def __init__(self, machine: Machine, tls: Optional[ssl.SSLContext]) -> None:
        self.machine = machine
        self._tls = tls
        self._posted: Deque[Callable[[], None]] = collections.deque()
        self._wake_mutex = threading.RLock()  # It keeps the sockets below open during a post.
        self._waker, self._woken = socket.socketpair()
        self._waker.setblocking(False)
        self._selector: selectors.BaseSelector = Selector()
        self._selector.register(self._woken, selectors.EVENT_READ)
        self._attempt: Optional[Attempt] = None
        self._socket: Optional[socket.socket] = None
        self._is_running = True
        RUNNING.add(self)
        threading.Thread(target=self._run, name="conclave", daemon=True).start()

    def post(self, work: Callable[[], None]) -> bool:
        """Returns false if the thread has ended."""
        with self._wake_mutex:
            if self._is_running:
                self._posted.append(work)
                with contextlib.suppress(BlockingIOError):
                    self._waker.send(b"x")
            return self._is_running

    def disown(self) -> None:
        """In a forked process, closes the copies of the sockets. This sends nothing."""
        self._wake_mutex, self._is_running = threading.RLock(), False
        for each in filter(None, (self._socket, self._waker, self._woken)):
            each.close()

    def _run(self) -> None:
        if hasattr(signal, "pthread_sigmask"):  # The program may have restored the default action, which is to exit.
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGPIPE])
        try:
            while not self.machine.stopped.is_set:
                self._turn()
        finally:
            self.machine.stop(CallError(Code.CODE_UNKNOWN, "the client's thread has failed"))
            with self._wake_mutex:
                self._is_running = False
                self._waker.close()
                self._woken.close()
            while self._posted:
                self._posted.popleft()()
            self._drop_socket()
            RUNNING.discard(self)

    def _turn(self) -> None:
        machine = self.machine
        machine.flush()
        if self._socket and machine.output:
            self._transfer(self._write)
        if self._attempt is not machine.attempt:
            self._drop_socket()
            if now_s() >= machine.attempt.start_s:
                self._attempt = machine.attempt
                threading.Thread(target=self._dial, args=(self._attempt,), name="conclave_dial", daemon=True).start()
        elif self._socket:
            self._selector.modify(self._socket, selectors.EVENT_READ | (selectors.EVENT_WRITE if machine.output else 0))
        was_safe, slept_s = machine.is_safe, now_s()
        ready = self._selector.select(0 if self._posted else min(machine.due_s - slept_s, SLEEP_MAX_S))
        machine.advance(now_s())
        if was_safe and not machine.is_safe:
            was_paused = now_s() - slept_s > SLEEP_MAX_S + machine.lease_s / 4
            warn("the lease could not be renewed, so locks are given up and calls wait for a master "
                 f"({'this process was paused' if was_paused else machine.describe_failures()})")
        for key, _ in ready:
            if key.fileobj is self._woken:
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
        result: Union[socket.socket, Exception]
        try:
            result = connect(attempt.address, self._tls)
        except (OSError, ValueError, OverflowError) as error:
            result = error
        if not self.post(functools.partial(self._on_dialled, attempt, result)) and isinstance(result, socket.socket):
            result.close()

    def _on_dialled(self, attempt: Attempt, result: Union[socket.socket, Exception]) -> None:
        is_wanted = attempt is self.machine.attempt and self._is_running
        if isinstance(result, Exception):
            if is_wanted:
                self.machine.disconnected(str(result), timed_out=isinstance(result, socket.timeout))
        elif is_wanted:
            self._socket = result
            self._selector.register(result, selectors.EVENT_READ)
            self.machine.connected()
        else:
            result.close()

    def _drop_socket(self) -> None:
        if self._socket:
            self._selector.unregister(self._socket)
            self._socket.close()
            self._socket = None
