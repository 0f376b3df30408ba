"""The lock service (docs/internals/protocols/chubby.md). The field numbers are from src/wire/chubby/chubby.proto."""
import contextlib
import itertools
import queue
import socket
import threading
import time
from collections.abc import Iterable, Iterator
from typing import Any

from harness.cases import expect

from .duplex import connect, sized
from .protobuf import fields, merged_fields, message, repeated

Reply = dict[int, Any]
OK, NO_NODE, BAD_ARGUMENT, BUSY = 0, 2, 16, 18
NEVER, IF_MISSING = 0, 1
READ_WRITE, ALL_EVENTS = 3, 15
END_SESSION, LIST_LOCKS, LIST_SESSIONS = message(end_17=b""), message(locks_18=b""), message(sessions_19=b"")


def open_node(handle: int, path: bytes, creation: int = NEVER, contents: bytes = b"", directory: bool = False,
              events: int = 0, lock_delay_ms: int = 0) -> bytes:
    return message(open_4=message(handle_1=handle, path_2=path, mode_3=READ_WRITE, events_4=events,
                                  lock_delay_5=lock_delay_ms, creation_6=creation, directory_7=directory,
                                  contents_9=contents))


def close(handle: int) -> bytes:
    return message(close_6=message(handle_1=handle))


def get_contents(handle: int) -> bytes:
    return message(get_contents_7=message(handle_1=handle))


def read_directory(handle: int) -> bytes:
    return message(read_directory_9=message(handle_1=handle))


def set_contents(handle: int, contents: bytes) -> bytes:
    return message(set_contents_10=message(handle_1=handle, contents_2=contents))


def delete(handle: int) -> bytes:
    return message(delete_12=message(handle_1=handle))


def acquire(handle: int, shared: bool = False) -> bytes:
    return message(acquire_13=message(handle_1=handle, shared_2=shared))


def await_lock(handle: int) -> bytes:
    return message(await_lock_14=message(handle_1=handle))


def code_of(reply: Reply) -> int:
    return reply.get(2, OK)


class Session:
    """A session at the master. A thread renews its lease and acknowledges notices, unless `reading` is false."""

    def __init__(self, port: int, timeout_s: float = 60, reading: bool = True) -> None:
        self.socket, self.timeout_s = connect(port, timeout_s), timeout_s
        self.input = self.socket.makefile("rb")
        self.sending = threading.Lock()
        self.replies: queue.SimpleQueue[Reply | None] = queue.SimpleQueue()
        self.numbers, self.handles = itertools.count(1), itertools.count(1)
        self.send(sized(message(hello_1=message(protocol_1=1, frame_bytes_max_6=1 << 30))))
        greeting = self.receive()
        if 2 not in greeting:
            self.close()
            raise ConnectionError(f"the replica refused the session: {greeting}")
        welcome = fields(greeting[2])
        self.epoch, self.calls_max = welcome[3], welcome.get(6, 256)
        self.socket.settimeout(None if reading else timeout_s)
        if reading:
            threading.Thread(target=self.read, daemon=True).start()

    def send(self, frames: bytes) -> None:
        with self.sending:
            self.socket.sendall(frames)

    def receive(self) -> Reply:
        head = self.input.read(4)
        body = self.input.read(size := int.from_bytes(head, "big"))
        if len(head) < 4 or len(body) < size:
            raise ConnectionError("the server closed the connection")
        return merged_fields(body)

    def read(self) -> None:
        acknowledged = 0
        with contextlib.suppress(OSError, ValueError):  # ValueError: close() has closed the file
            for number in itertools.count(1):
                self.send(sized(message(keep_alive_2=message(number_1=number, epoch_2=self.epoch,
                                                             acknowledged_3=acknowledged))))
                while 4 not in (received := self.receive()):
                    self.replies.put(merged_fields(received[5]) if 5 in received else None)
                for notice in repeated(received[4], 5)[-1:]:
                    acknowledged = fields(notice)[1]
        self.replies.put(None)

    def submit(self, calls: list[bytes]) -> list[int]:
        """Sends calls and returns their numbers. All earlier calls that change something must have been answered."""
        numbers = [next(self.numbers) for _ in calls]
        self.send_calls(dict(zip(numbers, calls)))
        return numbers

    def send_calls(self, calls: dict[int, bytes]) -> None:
        head = message(epoch_2=self.epoch, answered_below_3=min(calls))
        self.send(b"".join(sized(message(call_3=message(number_1=number) + head + call))
                           for number, call in calls.items()))

    def next_reply(self) -> Reply:
        try:
            reply = self.replies.get(timeout=self.timeout_s)
        except queue.Empty:
            raise TimeoutError(f"the server was silent for {self.timeout_s:g} s") from None
        if reply is None:
            raise ConnectionError("the connection to the master was lost")
        return reply

    def attempts(self, calls: Iterable[bytes]) -> Iterator[Reply]:
        """Yields the replies in the order of the calls, with as many in flight as the master allows."""
        remaining = iter(calls)
        while batch := list(itertools.islice(remaining, self.calls_max)):
            numbers = self.submit(batch)
            replies = {reply[1]: reply for reply in (self.next_reply() for _ in numbers)}
            deadline = time.monotonic() + self.timeout_s
            while busy := {number: call for number, call in zip(numbers, batch) if code_of(replies[number]) == BUSY}:
                if time.monotonic() > deadline:
                    raise TimeoutError(f"the master was busy for {self.timeout_s:g} s")
                time.sleep(0.02)
                self.send_calls(busy)
                replies |= {reply[1]: reply for reply in (self.next_reply() for _ in busy)}
            yield from (replies[number] for number in numbers)

    def calls(self, calls: Iterable[bytes]) -> list[Reply]:
        """Like attempts(), but every call must succeed."""
        replies = list(self.attempts(calls))
        for reply in replies:
            expect(code_of(reply) == OK, lambda: f"a call failed with the code {code_of(reply)}: {reply.get(3)}")
        return replies

    def close(self) -> None:
        """Drops the connection. The session stays until its lease expires."""
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.input.close()
        self.socket.close()
