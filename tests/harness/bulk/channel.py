"""A gRPC client with only as much HTTP/2 as it needs.

grpcio takes ten times the CPU per call, and keeps reading in the background when a test wants it to stop.
"""
import collections
import functools
import struct
import urllib.parse
from collections.abc import Iterable, Iterator

import hpack

from harness.cell import HOST

from .duplex import Duplex, sized

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM = ACK = 1
END_HEADERS = 4
HEADER_TABLE_SIZE, MAX_CONCURRENT_STREAMS, INITIAL_WINDOW_SIZE = 1, 3, 4
DEFAULT_WINDOW, OUR_WINDOW, FRAME_BYTES = 65535, 1 << 30, 16384
OK, CANCELLED, UNKNOWN = 0, 1, 2
FRAME_HEAD = struct.Struct(">IBI")  # length and type, flags, stream


@functools.cache
def request_headers(method: str) -> bytes:
    headers = {":method": "POST", ":scheme": "http", ":path": method, ":authority": "localhost",
               "content-type": "application/grpc", "te": "trailers"}
    return hpack.Encoder().encode([(name, value, True) for name, value in headers.items()], huffman=False)


@functools.lru_cache(256)
def status_of(trailers: bytes) -> tuple[int, str]:
    """The channel turns the dynamic table off, so each block of headers can be decoded alone."""
    headers = dict(hpack.Decoder().decode(trailers))
    return int(headers.get("grpc-status", UNKNOWN)), urllib.parse.unquote(headers.get("grpc-message", ""))


class Stream:
    def __init__(self, number: int, window: int) -> None:
        self.number, self.window = number, window
        self.unsent, self.received = bytearray(), bytearray()
        self.half_closed = False  # no requests follow those in `unsent`
        self.consumed = 0
        self.status: tuple[int, str] | None = None


class Channel(Duplex):
    def __init__(self, port: int, timeout_s: float = 60, host: str = HOST) -> None:
        super().__init__(port, timeout_s, host)
        self.streams: dict[int, Stream] = {}
        self.sending: collections.deque[Stream] = collections.deque()
        self.next_number, self.window, self.consumed = 1, DEFAULT_WINDOW, 0
        self.settings: dict[int, int] = {}
        self.unsent += b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
        self.frame(SETTINGS, 0, 0, struct.pack(">HIHI", HEADER_TABLE_SIZE, 0, INITIAL_WINDOW_SIZE, OUR_WINDOW))
        self.frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", OUR_WINDOW))
        while not self.settings:
            self.pump()

    def open(self, method: str) -> Stream:
        stream = self.streams[self.next_number] = Stream(self.next_number, self.settings[INITIAL_WINDOW_SIZE])
        self.next_number += 2
        self.frame(HEADERS, END_HEADERS, stream.number, request_headers(method))
        return stream

    def send(self, stream: Stream, request: bytes, times: int = 1, last: bool = False,
             is_compressed: bool = False) -> None:
        """Queues a request, which is sent while the caller waits for responses."""
        if not stream.unsent:
            self.sending.append(stream)
        stream.unsent += (bytes([is_compressed]) + sized(request)) * times
        stream.half_closed = last
        self.frame_requests()

    def receive(self, stream: Stream) -> bytes:
        """Returns the next response of a stream."""
        data = stream.received
        while len(data) < 5 or len(data) < (end := 5 + int.from_bytes(data[1:5], "big")):
            if stream.status:
                raise ConnectionError(f"the stream ended with the status {stream.status}")
            self.pump()
        response = bytes(data[5:end])
        del data[:end]
        return response

    def cancel(self, stream: Stream) -> None:
        self.frame(RST_STREAM, 0, stream.number, struct.pack(">I", 8))
        self.end(stream, (CANCELLED, "canceled by the client"))
        self.flush()

    def attempts(self, method: str, requests: Iterable[bytes], window: int = 1000) -> Iterator[tuple[int, bytes]]:
        """Makes unary calls, `window` at a time. Yields, in order, each status code with the response or error text."""
        window = min(window, self.settings.get(MAX_CONCURRENT_STREAMS, window))
        calls: collections.deque[Stream] = collections.deque()
        for request in requests:
            calls.append(self.open(method))
            self.send(calls[-1], request, last=True)
            if len(calls) >= window:
                yield self.outcome(calls.popleft())
        yield from map(self.outcome, calls)

    def outcome(self, stream: Stream) -> tuple[int, bytes]:
        while not stream.status:
            self.pump()
        code, text = stream.status
        return code, self.receive(stream) if code == OK else text.encode()

    def frame(self, kind: int, flags: int, number: int, payload: bytes | bytearray = b"") -> None:
        self.unsent += FRAME_HEAD.pack(len(payload) << 8 | kind, flags, number) + payload

    def frame_requests(self) -> None:
        while self.sending:
            stream = self.sending[0]
            if stream.unsent:
                size = min(len(stream.unsent), FRAME_BYTES, stream.window, self.window)
                if size <= 0:
                    return
                is_last = stream.half_closed and size == len(stream.unsent)
                self.frame(DATA, END_STREAM * is_last, stream.number, stream.unsent[:size])
                del stream.unsent[:size]
                stream.window -= size
                self.window -= size
            if not stream.unsent:
                self.sending.popleft()

    def end(self, stream: Stream, status: tuple[int, str]) -> None:
        stream.status = status
        stream.unsent.clear()
        self.streams.pop(stream.number, None)

    def pump(self) -> None:
        self.exchange()
        data, at = self.received, 0
        while len(data) - at >= FRAME_HEAD.size:
            head, flags, number = FRAME_HEAD.unpack_from(data, at)
            end = at + FRAME_HEAD.size + (head >> 8)
            if end > len(data):
                break
            self.on_frame(head & 0xFF, flags, number, data[at + FRAME_HEAD.size:end])
            at = end
        del data[:at]
        self.frame_requests()

    def on_frame(self, kind: int, flags: int, number: int, payload: bytearray) -> None:
        stream = self.streams.get(number)
        if kind == DATA:
            self.consumed = self.replenish(0, self.consumed + len(payload))
            if stream:
                stream.received += payload
                stream.consumed = self.replenish(number, stream.consumed + len(payload))
        elif kind == HEADERS and stream and flags & END_STREAM:
            self.end(stream, status_of(bytes(payload)))
        elif kind == RST_STREAM and stream:
            self.end(stream, (UNKNOWN, f"the stream was reset with the error {int.from_bytes(payload, 'big')}"))
        elif kind == WINDOW_UPDATE and (stream or number == 0):
            (stream or self).window += int.from_bytes(payload, "big")
        elif kind == SETTINGS and not flags & ACK:
            self.on_settings(dict(struct.iter_unpack(">HI", payload)))
        elif kind == PING and not flags & ACK:
            self.frame(PING, ACK, 0, payload)
        elif kind == GOAWAY:
            raise ConnectionError(f"the server closed the connection: {bytes(payload[8:])!r}")

    def on_settings(self, changed: dict[int, int]) -> None:
        before = self.settings.get(INITIAL_WINDOW_SIZE, DEFAULT_WINDOW)
        self.settings |= {INITIAL_WINDOW_SIZE: before} | changed
        for stream in self.streams.values():
            stream.window += self.settings[INITIAL_WINDOW_SIZE] - before
        self.frame(SETTINGS, ACK, 0)

    def replenish(self, number: int, consumed: int) -> int:
        """Extends a receive window that is half used. Returns how much of it is used afterwards."""
        if consumed < OUR_WINDOW // 2:
            return consumed
        self.frame(WINDOW_UPDATE, 0, number, struct.pack(">I", consumed))
        return 0
