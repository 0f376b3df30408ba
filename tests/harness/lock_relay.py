"""A load balancer in front of the lock service that can lose chosen messages, or all of them."""
import contextlib
import importlib
import itertools
import socket
import threading

from harness.cell import HOST
from harness.python_client import conclave

pb = importlib.import_module(".v1.chubby_pb2", conclave.__name__)


class LockRelay:
    """It replaces the members' addresses with `advertised`, so that clients cannot go around it."""

    def __init__(self, cell, advertised=()):
        self.is_cut = False
        self.sprung = threading.Event()
        self._trap = None
        self._advertised = advertised
        self._ports = itertools.cycle(replica.chubby_port for replica in cell.replicas.values())
        self._sockets = []
        self._listener = socket.create_server((HOST, 0))
        self.address = f"{HOST}:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def lose_reply(self, *kinds, then_cut=False):
        """The next call of one of these kinds reaches the master, but the connection breaks before its reply."""
        self.sprung.clear()
        self._trap = kinds, then_cut

    def heal(self):
        self.is_cut = False
        self.reset()

    def reset(self):
        sockets, self._sockets = self._sockets, []
        hang_up(*sockets)

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                try:
                    server = socket.create_connection((HOST, next(self._ports)))
                except OSError:
                    client.close()
                    continue
                self._sockets += [client, server]
                kinds = {}
                for way in (client, server, pb.ClientMessage), (server, client, pb.ServerMessage):
                    threading.Thread(target=self._carry, args=(*way, kinds), daemon=True).start()

    def _carry(self, source, target, message_type, kinds):
        has_gap = False
        with contextlib.suppress(OSError), source.makefile("rb") as stream:
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while header := stream.read(4):
                message = message_type.FromString(stream.read(int.from_bytes(header, "big")))
                if not self._inspect(message, kinds):
                    break
                if not (has_gap := has_gap or self.is_cut):
                    frame = message.SerializeToString()
                    target.sendall(len(frame).to_bytes(4, "big") + frame)
        if not self.is_cut:
            hang_up(source, target)

    def _inspect(self, message, kinds):
        """Returns whether the connection continues."""
        kind = message.WhichOneof("body")
        if kind == "call":
            kinds[message.call.number] = message.call.WhichOneof("body")
        elif kind == "reply" and self._trap and kinds.get(message.reply.number) in self._trap[0]:
            self.is_cut, self._trap = self._trap[1], None
            self.sprung.set()
            return False
        elif kind in ("elsewhere", "welcome", "members"):
            members = message.members if kind == "members" else getattr(message, kind).members
            del members.addresses[:]
            for host, port in self._advertised:
                members.addresses.add(host=host, port=port)
            if kind == "elsewhere":
                message.elsewhere.master_host, message.elsewhere.master_port = next(iter(self._advertised), ("", 0))
        return True

    def __enter__(self):
        return self

    def __exit__(self, *_):
        hang_up(self._listener)
        self._listener.close()
        self.reset()


def hang_up(*sockets):
    for each in sockets:
        with contextlib.suppress(OSError):
            each.shutdown(socket.SHUT_RDWR)
