"""The etcd v3 API over gRPC. The field numbers are those of etcd's rpc.proto."""
from collections.abc import Iterable, Iterator

from harness.cases import expect

from .channel import OK, Channel, Stream
from .protobuf import fields, message

RANGE, PUT, DELETE, TXN, COMPACT = (f"/etcdserverpb.KV/{name}"
                                    for name in ("Range", "Put", "DeleteRange", "Txn", "Compact"))
GRANT, REVOKE, LEASES = (f"/etcdserverpb.Lease/Lease{name}" for name in ("Grant", "Revoke", "Leases"))
STATUS, MOVE_LEADER = (f"/etcdserverpb.Maintenance/{name}" for name in ("Status", "MoveLeader"))
WATCH = "/etcdserverpb.Watch/Watch"
TXN_OPERATIONS_MAX = 128


def prefix(key: bytes) -> bytes:
    """The first two fields of a range, a deletion or a watch."""
    return message(key_1=key, range_end_2=key[:-1] + bytes([key[-1] + 1]))


def revision_of(response: bytes) -> int:
    return fields(fields(response)[1])[3]


class Client(Channel):
    def calls(self, method: str, requests: Iterable[bytes], window: int = 1000) -> Iterator[bytes]:
        """Like attempts(), but every call must succeed."""
        for code, response in self.attempts(method, requests, window):
            expect(code == OK, lambda: f"{method} failed with the code {code}: {response.decode()}")
            yield response

    def call(self, method: str, request: bytes = b"") -> bytes:
        return next(self.calls(method, [request]))

    def count(self, keys: bytes) -> int:
        return fields(self.call(RANGE, keys + message(count_only_9=1))).get(4, 0)

    def put_all(self, keys: list[bytes], value: bytes, lease: int = 0) -> int:
        """Puts the keys in transactions, and returns the revision after the last one."""
        rest = message(value_2=value, lease_3=lease)
        txns = (b"".join(message(success_2=message(put_2=message(key_1=key) + rest))
                         for key in keys[first:first + TXN_OPERATIONS_MAX])
                for first in range(0, len(keys), TXN_OPERATIONS_MAX))
        return max(map(revision_of, self.calls(TXN, txns, window=16)))

    def watch(self, request: bytes, times: int = 1) -> Stream:
        """Opens a stream with that many equal watches, and waits until all of them are created."""
        stream = self.open(WATCH)
        self.send(stream, message(create_request_1=request), times)
        created = 0
        while created < times:
            response = fields(self.receive(stream))
            expect(4 not in response, lambda: f"a watch was canceled after {created:,} were created: {response.get(6)}")
            created += 3 in response
        return stream
