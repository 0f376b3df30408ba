"""ZooKeeper's client protocol. A request is a pair of an opcode and a body."""
import struct
from collections.abc import Iterable, Iterator

from harness import crash_client
from harness.cases import expect
from harness.crash_client import CLOSE, CREATE, DELETE, EXISTS, GET_CHILDREN, GET_DATA, OPEN_ACL, SET_DATA, SYNC

from .duplex import Duplex, sized

Request = tuple[int, bytes]
MULTI, CREATE_CONTAINER, CREATE_TTL, MULTI_READ, GET_EPHEMERALS, COUNT_DESCENDANTS = 14, 19, 21, 22, 103, 104
EPHEMERAL, CONTAINER, WITH_TTL = 1, 4, 5
OK, NO_NODE, QUOTA_EXCEEDED = 0, -101, -125
ANY_VERSION = struct.pack(">i", -1)
EVENT_XID = -1
REPLY_HEAD = struct.Struct(">iiqi")  # length, xid, zxid, error
MULTI_HEAD = struct.Struct(">i?i")
STAT = struct.Struct(">qqqqiiiqiiq")


def create(path: bytes, data: bytes = b"", flags: int = 0) -> Request:
    opcode = CREATE_CONTAINER if flags == CONTAINER else CREATE
    return opcode, sized(path) + sized(data) + OPEN_ACL + struct.pack(">i", flags)


def create_with_ttl(path: bytes, ttl_ms: int) -> Request:
    return CREATE_TTL, create(path, flags=WITH_TTL)[1] + struct.pack(">q", ttl_ms)


def delete(path: bytes) -> Request:
    return DELETE, sized(path) + ANY_VERSION


def set_data(path: bytes, data: bytes) -> Request:
    return SET_DATA, sized(path) + sized(data) + ANY_VERSION


def get_data(path: bytes, watch: bool = False) -> Request:
    return GET_DATA, sized(path) + bytes([watch])


def exists(path: bytes, watch: bool = False) -> Request:
    return EXISTS, sized(path) + bytes([watch])


def get_children(path: bytes) -> Request:
    return GET_CHILDREN, sized(path) + b"\0"


def multi(requests: Iterable[Request], opcode: int = MULTI) -> Request:
    parts = [MULTI_HEAD.pack(kind, False, -1) + body for kind, body in requests]
    return opcode, b"".join(parts) + MULTI_HEAD.pack(-1, True, -1)


def framed(request: Request) -> bytes:
    return struct.pack(">iii", 8 + len(request[1]), 1, request[0]) + request[1]


def leading_int(reply: bytes) -> int:
    """The number that a reply begins with: a count, or the length of a list or of data."""
    return struct.unpack_from(">i", reply)[0]


def data_of(reply: bytes) -> bytes:
    return reply[4:4 + max(0, leading_int(reply))]


class Session(Duplex):
    """It sends no pings: its timeout must outlast its idle times."""

    def __init__(self, port: int, timeout_s: float = 60, session_ms: int = 1 << 30, wait: bool = True) -> None:
        """Without `wait`, the caller must call wait_open(). Many sessions can be opened at once that way."""
        super().__init__(port, timeout_s)
        self.events = 0
        self.unsent += sized(struct.pack(">iqiq", 0, 0, session_ms, 0) + sized(bytes(16)) + b"\0")
        self.flush()
        if wait:
            self.wait_open()

    def wait_open(self) -> None:
        if not struct.unpack_from(">iiiq", self.frame())[3]:
            raise ConnectionError("the server refused the session")

    def frame(self) -> bytes:
        data = self.received
        while len(data) < 4 or len(data) < (end := 4 + int.from_bytes(data[:4], "big")):
            self.exchange()
        frame = bytes(data[:end])
        del data[:end]
        return frame

    def reply(self) -> tuple[int, bytes]:
        """Returns the next error code and body, and counts the watch events before it."""
        while True:
            frame = self.frame()
            _, xid, _, error = REPLY_HEAD.unpack_from(frame)
            if xid != EVENT_XID:
                return error, frame[REPLY_HEAD.size:]
            self.events += 1

    def attempts(self, requests: Iterable[Request], window: int = 1000) -> Iterator[tuple[int, bytes]]:
        """Yields the replies in order, with up to `window` requests in flight."""
        in_flight = 0
        for request in requests:
            self.unsent += framed(request)
            in_flight += 1
            if in_flight == window:
                yield self.reply()
                in_flight -= 1
        for _ in range(in_flight):
            yield self.reply()

    def calls(self, requests: Iterable[Request], window: int = 1000) -> Iterator[bytes]:
        """Like attempts(), but every request must succeed."""
        for error, body in self.attempts(requests, window):
            expect(error == OK, lambda: f"a request failed with the error {error}")
            yield body

    def call(self, request: Request) -> bytes:
        return next(self.calls([request]))

    def write_all(self, requests: Iterable[Request], per_multi: int = 200) -> None:
        """Sends the writes in multis, all of which must succeed."""
        remaining = iter(requests)
        batches = iter(lambda: [request for _, request in zip(range(per_multi), remaining)], [])
        for reply in self.calls(map(multi, batches), window=8):
            expect(leading_int(reply) != -1, lambda: f"a multi failed: {reply[:26].hex()}")

    def stat(self, path: bytes) -> crash_client.Stat:
        return crash_client.Stat(*STAT.unpack(self.call(exists(path))))

    def sync(self) -> None:
        self.call((SYNC, sized(b"/")))

    def end(self) -> None:
        self.call((CLOSE, b""))
        self.close()
