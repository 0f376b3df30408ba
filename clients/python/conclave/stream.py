"""The gRPC channel to a gateway, and the stream of a session."""
import os
import queue
import threading
from typing import Any, Optional, Set

import grpc

from .v1 import lock_service_pb2 as pb

CHANNEL_OPTIONS = [
    # A gateway that is back is found within a second, whether it refused connections meanwhile or swallowed them.
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 500),
    ("grpc.min_reconnect_backoff_ms", 3000),
    ("grpc.keepalive_time_ms", 5000),
    ("grpc.keepalive_timeout_ms", 5000),
    # A directory may have any number of names, and a refusal may quote a long one.
    ("grpc.max_receive_message_length", -1),
    ("grpc.max_metadata_size", 1 << 20),
]


class GatewayUnreachable(grpc.RpcError, ConnectionError):
    """No gateway answers there; the message says why. With the methods of gRPC's own error."""

    def __init__(self, message: str, status: grpc.StatusCode) -> None:
        super().__init__(message)
        self._message = message
        self._status = status

    def code(self) -> grpc.StatusCode:
        return self._status

    def details(self) -> str:
        return self._message


def open_channel(target: str, credentials: Optional[grpc.ChannelCredentials]) -> grpc.Channel:
    # The child would share gRPC's poller with its parent, and both would hang.
    has_fork_support = os.environ.get("GRPC_ENABLE_FORK_SUPPORT", "").lower() in ("1", "true", "yes")
    if not has_fork_support and any(stream.process != os.getpid() for stream in ACTIVE.copy()):
        raise RuntimeError("gRPC cannot be used in a process that was forked while a Session was open: use "
                           'conclave.Client, which supports fork, or the start method "spawn"')
    if credentials is None:
        return grpc.insecure_channel(target, CHANNEL_OPTIONS)
    return grpc.secure_channel(target, credentials, CHANNEL_OPTIONS)


class Stream:
    """One stream Session. `error` is set when it has ended. It waits for a gateway if there is none: gRPC brings a
    connection back at once only while a call waits for it, and looks after it every five seconds otherwise."""

    def __init__(self, session: Any, begin: pb.Begin, waits: bool = True) -> None:
        self.begun = False
        self.error = None
        self.process = os.getpid()
        self._session = session
        self._requests: "queue.SimpleQueue[Optional[pb.SessionRequest]]" = queue.SimpleQueue()
        self.send(pb.SessionRequest(begin=begin))
        self._call = session._stub.Session(iter(self._requests.get, None), wait_for_ready=waits)
        ACTIVE.add(self)
        threading.Thread(target=self._read, daemon=True, name="conclave_read").start()

    def send(self, request: pb.SessionRequest) -> None:
        self._requests.put(request)

    def cancel(self) -> None:
        ACTIVE.discard(self)
        self._requests.put(None)
        self._call.cancel()

    def _read(self) -> None:
        try:
            for reply in self._call:
                self._session._on_reply(self, reply)
        except grpc.RpcError:
            pass  # it is the call's own status, told below
        ACTIVE.discard(self)
        self._requests.put(None)
        self._session._on_stream_end(self, self._call)


ACTIVE: Set[Stream] = set()
