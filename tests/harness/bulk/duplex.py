"""A socket that sends and receives at the same time, so that neither side can block the other with a full buffer."""
import contextlib
import select
import socket
import struct

from harness.cell import HOST


def connect(port: int, timeout_s: float, host: str = HOST) -> socket.socket:
    connection = socket.create_connection((host, port), timeout_s)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


def sized(data: bytes) -> bytes:
    """Prefixes the data with its length."""
    return len(data).to_bytes(4, "big") + data


class Duplex:
    def __init__(self, port: int, timeout_s: float, host: str = HOST) -> None:
        self.socket = connect(port, timeout_s, host)
        self.socket.setblocking(False)
        self.timeout_s = timeout_s
        self.unsent, self.received = bytearray(), bytearray()
        self.poll = select.poll()

    def exchange(self, reading: bool = True) -> None:
        """Waits until it has sent or received something."""
        self.poll.register(self.socket, select.POLLIN * reading | select.POLLOUT * bool(self.unsent))
        if not self.poll.poll(1000 * self.timeout_s):
            raise TimeoutError(f"the server was silent for {self.timeout_s:g} s")
        if self.unsent:
            with contextlib.suppress(BlockingIOError):
                del self.unsent[:self.socket.send(self.unsent)]
        if reading:
            with contextlib.suppress(BlockingIOError):
                if not (data := self.socket.recv(1 << 18)):
                    raise ConnectionError("the server closed the connection")
                self.received += data

    def flush(self) -> None:
        """Sends what is queued without reading anything."""
        while self.unsent:
            self.exchange(reading=False)

    def close(self) -> None:
        """Resets the connection, so that its port can be used again at once."""
        with contextlib.suppress(OSError):
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.socket.close()
