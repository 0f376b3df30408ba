"""An expensive request of each type, for the state that budgets.py fills. tools/stalls_test.py finds gaps."""
import json
import struct
from collections.abc import Callable
from typing import NamedTuple

from harness.bulk import zookeeper as zk
from harness.bulk.duplex import sized
from harness.bulk.etcd import prefix
from harness.bulk.protobuf import message
from harness.crash_client import OPEN_ACL
from harness.superuser import SUPER, SUPER_LOGIN
from request_types import ETCD_ROUTES, ROUTES, WORDS

Make = Callable[[int], bytes]  # It gets a number that no other request of the run has.
Step = tuple[str, bytes]


class Sample(NamedTuple):
    """`name` is the request type. What follows a colon tells several samples of one type apart."""

    name: str
    body: bytes | Make = b""
    before: Callable[[int], list[Step]] = lambda _: []  # requests that are not measured
    is_refused: bool | None = False  # None: either outcome is right
    burst: int = 1000
    short_ms: float = 0.5  # for each request: the network and other short steps, which the clock limits
    one_step_ms: float = 0  # for each request, if docs/internals/design/limits.md lists work of it that is not sliced

    def request(self, number: int) -> Step:
        return self.name.partition(":")[0], self.body(number) if callable(self.body) else self.body


def name(number: int) -> bytes:
    return b"/big/new%d" % number


def int32(number: int) -> bytes:
    return struct.pack(">i", number)


def create(number: int) -> bytes:
    return zk.create(name(number))[1]


def long_multi(number: int, *last: zk.Request) -> bytes:
    return zk.multi([*(zk.create(b"%s-%d" % (name(number), part)) for part in range(12_000)), *last])[1]


def own_ephemerals(number: int) -> list[Step]:
    paths = (b"%s-%d" % (name(number), part) for part in range(20))
    return [("multi", zk.multi(zk.create(path, flags=zk.EPHEMERAL) for path in paths)[1])]


def watched(number: int) -> list[Step]:
    return [("add_watch", sized(name(number)) + int32(0))]


BIG = sized(b"/big")
SOME_PATHS = [b"/big/%09d" % number for number in range(2000)]
WATCHES = struct.pack(">qi", 1 << 62, len(SOME_PATHS)) + b"".join(map(sized, SOME_PATHS)) + int32(0) * 2
ZOOKEEPER = [
    *(Sample(kind, BIG + b"\0") for kind in ("exists", "get_children", "get_children2")),
    *(Sample(kind, BIG) for kind in ("get_acl", "sync", "get_all_children_number", "follow")),
    *(Sample(kind) for kind in ("ping", "who_am_i", "close_session")),
    *(Sample(kind, create) for kind in ("create", "create2", "create_container")),
    *(Sample(kind, lambda n: sized(name(n)) + int32(3), watched) for kind in ("check_watches", "remove_watches")),
    *(Sample(kind, BIG, is_refused=True) for kind in ("notification", "error", "create_session", "delete_container")),
    Sample("create_ttl", lambda n: zk.create_with_ttl(name(n), 1 << 30)[1]),
    Sample("delete_node", lambda n: zk.delete(name(n))[1], lambda n: [("create", create(n))]),
    Sample("get_ephemerals", BIG, own_ephemerals),
    Sample("get_data", zk.get_data(b"/large")[1]),
    Sample("set_data", zk.set_data(b"/big", bytes(10_000))[1]),
    Sample("set_acl", BIG + OPEN_ACL + zk.ANY_VERSION),
    Sample("check", BIG + zk.ANY_VERSION),
    Sample("multi", zk.multi(zk.set_data(path, b"x") for path in SOME_PATHS[:200])[1]),
    Sample("multi:long", long_multi, burst=3, one_step_ms=20),
    Sample("multi:fails", lambda n: long_multi(n, zk.delete(b"/none")), burst=3),
    Sample("multi_read", zk.multi([zk.get_children(b"/big"), *map(zk.get_data, SOME_PATHS)])[1]),
    Sample("set_watches", WATCHES),
    Sample("set_watches2", WATCHES + int32(0) * 2),
    Sample("add_watch", BIG + int32(1)),
    Sample("auth", int32(0) + sized(b"digest") + sized(SUPER.encode())),
    Sample("backup", struct.pack(">qi", -1, 0)),
    Sample("sasl", sized(b"")),
    Sample("finish", int32(0)),
    # The cell has one member, and nothing to finalize.
    Sample("reconfig", sized(b"") + sized(b"1") + sized(b"") + struct.pack(">q", -1), is_refused=True),
    Sample("transfer", struct.pack(">q", 2), is_refused=True),
    Sample("change_cell", sized(b""), is_refused=True),
]


def named(number: int) -> bytes:
    return message(name_1=name(number))


def lease(number: int) -> list[Step]:
    return [("LeaseGrant", message(ttl_1=36_000, id_2=number))]


def user(number: int) -> list[Step]:
    return [("UserAdd", named(number) + message(options_3=message(no_password_1=1)))]


def membership(number: int) -> bytes:
    return named(number) + message(role_2=b"big")


def permission(number: int) -> bytes:
    return message(name_1=b"big", permission_2=message(type_1=2, key_2=name(number)))


KEYS = prefix(b"/big/")
ROOT = message(name_1=b"root", password_2=b"secret")
LEADER = message(leader_1=message(name_1=b"/", key_2=b"/leader", revision_3=2))
PUTS = b"".join(message(success_2=message(put_2=message(key_1=b"/txn" + key))) for key in SOME_PATHS[:128])
NESTED_PUTS = b"".join(message(success_2=message(txn_4=b"".join(
    message(success_2=message(put_2=message(key_1=b"/txn/%d/%d" % (outer, inner)))) for inner in range(64))))
    for outer in range(64))
ETCD = [
    *(Sample(kind, KEYS) for kind in ("Range", "RangeStream")),
    *(Sample(kind) for kind in ("LeaseLeases", "MemberList", "Alarm", "Status", "Defragment", "Hash", "HashKV",
                                "Snapshot", "AuthStatus", "UserList", "RoleList", "ImportStep")),
    *(Sample(kind, message(id_1=7), is_refused=True)
      for kind in ("MemberRemove", "MemberUpdate", "MemberPromote", "MoveLeader")),
    *(Sample(kind, is_refused=True) for kind in ("MemberAdd", "Downgrade", "Import")),
    Sample("Range:sorted", KEYS + message(limit_3=1, order_5=2, target_6=4)),
    Sample("Put", lambda n: named(n) + message(value_2=bytes(1000))),
    Sample("DeleteRange", lambda n: prefix(name(n) + b"/"), lambda n: [("Put", message(key_1=name(n) + b"/key"))]),
    Sample("Txn", PUTS),
    Sample("Txn:nested", NESTED_PUTS, burst=20, one_step_ms=5),
    Sample("Txn:compare", message(compare_1=message(greater_1=1, key_3=b"/big/", range_end_64=b"/big0")) + PUTS),
    Sample("Watch", message(create_1=KEYS + message(start_revision_3=2))),
    Sample("LeaseGrant", message(ttl_1=36_000)),
    Sample("LeaseRevoke", lambda n: message(id_1=n), lease),
    Sample("LeaseKeepAlive", message(id_1=1)),
    Sample("LeaseTimeToLive", message(id_1=1, keys_2=1)),
    # All calls of a burst but one wait, and then leave together.
    *(Sample(kind, lambda n: message(name_1=b"/queue%d" % (n // 1000), lease_2=n), lease)
      for kind in ("Lock", "Campaign")),
    Sample("Unlock", named, lambda n: [("Put", named(n))]),
    *(Sample(kind, message(name_1=b"/big")) for kind in ("Leader", "Observe")),
    *(Sample(kind, LEADER) for kind in ("Proclaim", "Resign")),
    Sample("Compact"),  # The client fills in the revision.
    Sample("UserAdd", lambda n: user(n)[0][1]),
    Sample("UserGet", message(name_1=b"root")),
    Sample("UserDelete", named, user),
    Sample("UserGrantRole", membership, user),
    Sample("UserRevokeRole", membership, lambda n: [*user(n), ("UserGrantRole", membership(n))]),
    Sample("RoleAdd", named),
    Sample("RoleGet", message(role_1=b"big")),
    Sample("RoleDelete", named, lambda n: [("RoleAdd", named(n))]),
    Sample("RoleGrantPermission", permission),
    Sample("RoleRevokePermission", lambda n: message(role_1=b"big", key_2=name(n)),
           lambda n: [("RoleGrantPermission", permission(n))]),
    Sample("AuthEnable"),
    Sample("Authenticate", ROOT, lambda _: [("AuthEnable", b"")]),
    Sample("AuthDisable"),
    Sample("UserChangePassword", ROOT),
]


def handle(number: int) -> bytes:
    return message(handle_1=number)


def opened(number: int, path: bytes = b"") -> list[Step]:
    return [("open", message(handle_1=number, path_2=path or name(number), mode_3=7, creation_6=not path))]


def acquired(number: int) -> list[Step]:
    return [*opened(number), ("acquire", handle(number))]


def prepare(number: int, changes: int = 1) -> bytes:
    return message(name_1=b"%d" % number) + b"".join(
        message(change_2=message(create_1=1, path_2=b"%s-%d" % (name(number), part))) for part in range(changes))


def commit(number: int) -> bytes:
    return message(name_1=b"%d" % number, commit_2=1)


LOCKS = [
    Sample("open", lambda n: opened(n)[0][1]),
    Sample("reopen", b"".join(message(handles_1=message(number_1=n, path_2=b"/big")) for n in range(1, 100))),
    *(Sample(kind, handle, opened) for kind in ("close", "set_contents", "delete", "acquire", "await_lock")),
    *(Sample(kind, handle, lambda n: opened(n, b"/large")) for kind in ("get_contents", "get_stat")),
    *(Sample(kind, handle, acquired) for kind in ("release", "evict")),
    Sample("read_directory", handle, lambda n: opened(n, b"/big")),
    Sample("set_acl", lambda n: handle(n) + message(acl_2=b""), opened),
    Sample("check_sequencer", message(sequencer_1=b"/big")),
    Sample("prepare", prepare),
    Sample("prepare:long", lambda n: prepare(n, 5000), burst=3, one_step_ms=10),
    Sample("prepare:refused", lambda n: prepare(n, 30_000) + message(change_2=message(path_2=b"/none")),
           is_refused=True, burst=3, one_step_ms=10),
    Sample("decide", commit, lambda n: [("prepare", prepare(n))]),
    Sample("decide:long", commit, lambda n: [("prepare", prepare(n, 5000))], burst=3, one_step_ms=30),
    *(Sample(kind) for kind in ("list_locks", "list_sessions", "list_promises")),
    Sample("end_session", b"", acquired),
]

LOGIN = json.dumps(dict(zip(("user", "password"), SUPER_LOGIN))).encode()
# The body of a GET is its query. A route of the console needs a sample here; the others take no arguments.
HTTP = [
    *(Sample(route) for route in ROUTES if " /v1/" not in route),
    *(Sample(f"GET /v1/{path}") for path in ("page", "routes", "cell", "history", "doctor", "log", "transactions",
                                             "leases", "watches")),
    Sample("GET /v1/registry", is_refused=True),
    *(Sample(f"GET /v1/{path}", b"find=nothing") for path in ("sessions", "locks", "keys")),
    Sample("GET /v1/node", b"path=/big"),
    Sample("GET /v1/nodes", b"path=/big", short_ms=4),  # The console sends two short reads for each of 200 children.
    Sample("GET /v1/key", b"key=L2JpZy8wMDAwMDAwMDA%3D"),
    Sample("GET /v1/lease", b"id=1"),
    Sample("POST /v1/follow", b"{}"),
    Sample("GET /v1/follow", b"follow=LAST", lambda n: [("POST /v1/follow", b"{}")]),
    Sample("POST /v1/change", lambda n: b'{"what": "create", "path": "%s"}' % name(n)),
    Sample("POST /v1/logout", b"{}"),
    Sample("POST /v1/login", LOGIN),
]

SAMPLES = {"zookeeper": ZOOKEEPER, "locks": LOCKS,
           "word": [Sample(word, bytes(8) * (word == "stmk")) for word in WORDS],
           "http": HTTP,
           "etcd-http": [Sample(route, one_step_ms=0.1 * (route == "GET /metrics")) for route in ETCD_ROUTES],
           "etcd": ETCD}


def truncated(sample: Sample) -> Sample:
    return sample._replace(body=lambda n: sample.request(n)[1][:-1] or b"x", before=lambda _: [], is_refused=None)


def without_login(sample: Sample) -> Sample:
    return sample._replace(before=lambda _: [], is_refused=None)


def with_size(sample: Sample, size: int) -> Sample:
    """The padding is an unknown field of the protobuf. Decompressing it is a short step of a few milliseconds."""
    padding = message(padding_1000=bytes(size))
    return sample._replace(body=lambda n: sample.request(n)[1] + padding, before=lambda _: [], is_refused=None,
                           name=f"{sample.name}:{size}", burst=64, short_ms=10)


# Other forms of the same requests, by the names of their clients. Those that enable authentication come last.
FORMS = {
    **{f"{protocol}-truncated": [*map(truncated, SAMPLES[protocol])]
       for protocol in ("zookeeper", "locks", "http", "etcd")},
    "etcd-gzip": [*(sample._replace(before=lambda _: [], is_refused=None) for sample in ETCD),
                  *(with_size(Sample(kind, named), size) for kind in ("Put", "Range", "Watch", "Authenticate")
                    for size in (1_000_000, 3_000_000))],
    "zookeeper-connect": [Sample("connect", struct.pack(">iqiq", 0, 0, 4000, 0) + sized(bytes(16))),
                          Sample("connect:expired", struct.pack(">iqiq", 0, 0, 4000, 7) + sized(bytes(16)))],
    "http-anonymous": [*map(without_login, HTTP)],
    "etcd-anonymous": [without_login(sample) for sample in ETCD if sample.name != "AuthDisable"],
}
