"""Opens connections to a client port without a client library."""
import socket
import struct

from harness.cell import HOST
from harness.timing import hang_guard


def connect(port: int, source: str = HOST) -> socket.socket:
    return socket.create_connection((HOST, port), timeout=hang_guard(10), source_address=(source, 0))


def frame(body: bytes) -> bytes:
    return struct.pack(">i", len(body)) + body


def connect_request(timeout_ms: int = 10_000) -> bytes:
    """As clients of ZooKeeper begin."""
    return frame(struct.pack(">iqiqi", 0, 0, timeout_ms, 0, 16) + bytes(16) + b"\0")
