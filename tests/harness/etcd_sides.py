"""The two sides of the comparison, Debian's etcd 3.5 and a cell, and the two ways to call them: JSON and gRPC."""
import base64
import contextlib
import http.client
import json
import pathlib
import queue
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any

import grpc

from harness.cell import HOST, Cell, free_ports, wait_for
from harness.debian_packages import etcd_program
from harness.timing import etcd_timeout_line

Json = dict[str, Any]
DEADLINE_S = 60

# Of etcd's rpc.proto, written down a second time: "name:number", with the type behind it unless that is bytes or text.
MESSAGES = {
    "Range": "key:1 range_end:2 limit:3:int revision:4:int sort_order:5:NONE,ASCEND,DESCEND "
             "sort_target:6:KEY,VERSION,CREATE,MOD,VALUE serializable:7:int keys_only:8:int count_only:9:int "
             "min_mod_revision:10:int max_mod_revision:11:int min_create_revision:12:int max_create_revision:13:int",
    "Put": "key:1 value:2 lease:3:int prev_kv:4:int ignore_value:5:int ignore_lease:6:int",
    "Delete": "key:1 range_end:2 prev_kv:3:int",
    "Op": "request_range:1:Range request_put:2:Put request_delete_range:3:Delete request_txn:4:Txn",
    "Compare": "result:1:EQUAL,GREATER,LESS,NOT_EQUAL target:2:VERSION,CREATE,MOD,VALUE,LEASE key:3 version:4:int "
               "create_revision:5:int mod_revision:6:int value:7 lease:8:int range_end:64",
    "Txn": "compare:1:Compare success:2:Op failure:3:Op",
    "Revision": "revision:1:int physical:2:int",
    "Grant": "TTL:1:int ID:2:int",
    "Lease": "ID:1:int keys:2:int",
    "Create": "key:1 range_end:2 start_revision:3:int progress_notify:4:int filters:5:NOPUT,NODELETE prev_kv:6:int "
              "watch_id:7:int fragment:8:int",
    "Cancel": "watch_id:1:int",
    "Watch": "create_request:1:Create cancel_request:2:Cancel progress_request:3:Empty",
    "Empty": "",
    "Options": "no_password:1:int",
    "User": "name:1 password:2 options:3:Options",
    "UserRole": "user:1 name:1 role:2",
    "Role": "role:1 key:2 range_end:3",
    "Permission": "permType:1:READ,WRITE,READWRITE key:2 range_end:3",
    "RolePermission": "name:1 perm:2:Permission",
    "Campaign": "name:1 lease:2:int value:3",
    "LeaderKey": "name:1 key:2 rev:3:int lease:4:int",
    "Proclaim": "leader:1:LeaderKey value:2",
    "Alarm": "action:1:GET,ACTIVATE,DEACTIVATE memberID:2:int alarm:3:NONE,NOSPACE",
}
CALLS = {
    "kv/range": "KV/Range Range", "kv/put": "KV/Put Put", "kv/deleterange": "KV/DeleteRange Delete",
    "kv/txn": "KV/Txn Txn", "kv/compaction": "KV/Compact Revision", "watch": "Watch/Watch Watch",
    "lease/grant": "Lease/LeaseGrant Grant", "lease/revoke": "Lease/LeaseRevoke Lease",
    "lease/keepalive": "Lease/LeaseKeepAlive Lease", "lease/timetolive": "Lease/LeaseTimeToLive Lease",
    "lease/leases": "Lease/LeaseLeases Empty", "cluster/member/list": "Cluster/MemberList Empty",
    "maintenance/status": "Maintenance/Status Empty", "maintenance/alarm": "Maintenance/Alarm Alarm",
    "maintenance/defragment": "Maintenance/Defragment Empty", "maintenance/hash": "Maintenance/Hash Empty",
    "maintenance/hashkv": "Maintenance/HashKV Revision",
    "auth/enable": "Auth/AuthEnable Empty", "auth/disable": "Auth/AuthDisable Empty",
    "auth/authenticate": "Auth/Authenticate User", "auth/user/add": "Auth/UserAdd User",
    "auth/user/get": "Auth/UserGet User", "auth/user/list": "Auth/UserList Empty",
    "auth/user/delete": "Auth/UserDelete User", "auth/user/changepw": "Auth/UserChangePassword User",
    "auth/user/grant": "Auth/UserGrantRole UserRole", "auth/user/revoke": "Auth/UserRevokeRole UserRole",
    "auth/role/add": "Auth/RoleAdd User", "auth/role/get": "Auth/RoleGet Role", "auth/role/list": "Auth/RoleList Empty",
    "auth/role/delete": "Auth/RoleDelete Role", "auth/role/grant": "Auth/RoleGrantPermission RolePermission",
    "auth/role/revoke": "Auth/RoleRevokePermission Role",
    "lock/lock": "v3lockpb.Lock/Lock Campaign", "lock/unlock": "v3lockpb.Lock/Unlock Put",
    **{f"election/{name.lower()}": f"v3electionpb.Election/{name} {message}" for name, message in (
        ("Campaign", "Campaign"), ("Leader", "Campaign"), ("Observe", "Campaign"), ("Proclaim", "Proclaim"),
        ("Resign", "Proclaim"))},
}


def varint(number: int) -> bytes:
    number &= (1 << 64) - 1
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def protobuf(message: str, request: Json) -> bytes:
    fields = {name: rest for name, *rest in (field.split(":") for field in MESSAGES[message].split())}
    out = b""
    for name, values in request.items():
        number, kind = int(fields[name][0]), "".join(fields[name][1:])
        for value in values if isinstance(values, list) else [values]:
            if kind and kind not in MESSAGES:
                out += varint(number << 3) + varint(kind.split(",").index(value) if isinstance(value, str) else value)
            else:
                body = protobuf(kind, value) if kind else value.encode() if isinstance(value, str) else value
                out += varint(number << 3 | 2) + varint(len(body)) + body
    return out


def fields_of(message: bytes) -> Json:
    """The values of each field by its number, without a schema: what is nested stays bytes."""
    found: Json = {}
    at = 0

    def take_varint() -> int:
        nonlocal at
        number = shift = 0
        while message[at] & 0x80:
            number, shift, at = number | (message[at] & 0x7F) << shift, shift + 7, at + 1
        at += 1
        return number | message[at - 1] << shift

    while at < len(message):
        tag, value = take_varint(), take_varint()
        found.setdefault(str(tag >> 3), []).append(message[at:at + value] if tag & 7 else value)
        at += value if tag & 7 else 0
    return found


def as_json(request: object) -> bytes:
    return json.dumps(request, default=lambda value: base64.b64encode(value).decode()).encode()


class Side:
    """One server. Requests are dictionaries with bytes; answers are those of the JSON, or fields_of the protobuf."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.token = ""
        self.connection = http.client.HTTPConnection(HOST, port, timeout=DEADLINE_S)
        self.channel = grpc.insecure_channel(f"{HOST}:{port}", [("grpc.max_receive_message_length", -1)])

    def close(self) -> None:
        self.connection.close()
        self.channel.close()

    def http(self, path: str, body: bytes, method: str = "POST") -> tuple[int, bytes]:
        self.connection.request(method, path, body, {"Authorization": self.token} if self.token else {})
        answer = self.connection.getresponse()
        return answer.status, answer.read()

    def call(self, path: str, request: Json, over: str = "json") -> Json:
        if over == "json":
            status, body = self.http(f"/v3/{path}", as_json(request))
            return dict(json.loads(body), **({} if status == 200 else {"status": status}))
        with self.stream(path, [request], over) as answers:
            return next(answers)

    @contextlib.contextmanager
    def stream(self, path: str, requests: list[Json], over: str) -> Iterator[Iterator[Json]]:
        if over == "json":
            with contextlib.closing(http.client.HTTPConnection(HOST, self.port, timeout=DEADLINE_S)) as connection:
                connection.request("POST", f"/v3/{path}", b"".join(as_json(request) for request in requests),
                                   {"Authorization": self.token} if self.token else {})
                yield (json.loads(line)["result"] for line in connection.getresponse())
            return
        method, message = CALLS[path].split()
        sent: queue.SimpleQueue[bytes | None] = queue.SimpleQueue()
        for request in requests:
            sent.put(protobuf(message, request))
        if path != "watch":
            sent.put(None)
        call = self.channel.stream_stream(f"/{method}" if "." in method else f"/etcdserverpb.{method}")(
            iter(sent.get, None), timeout=DEADLINE_S, metadata=[("token", self.token)] if self.token else [])

        def answers() -> Iterator[Json]:
            try:
                yield from map(fields_of, call)
            except grpc.RpcError as error:
                yield {"code": error.code().value[0], "message": error.details()}

        try:
            yield answers()
        finally:
            sent.put(None)
            call.cancel()

    def is_healthy(self) -> bool:
        try:
            status, body = self.http("/health", b"", "GET")
            return status == 200 and json.loads(body)["health"] == "true"
        except (OSError, http.client.HTTPException):
            self.connection.close()
            return False


@contextlib.contextmanager
def served(command: list[str], port: int, log: pathlib.Path) -> Iterator[Side]:
    with log.open("wb") as out, subprocess.Popen(command, stdout=out, stderr=out) as process:
        try:
            with contextlib.closing(Side(port)) as side:
                wait_for(side.is_healthy, DEADLINE_S, f"an answer of {command[0]}")
                yield side
        finally:
            process.kill()


@contextlib.contextmanager
def both_sides() -> Iterator[tuple[Side, Side]]:
    """A fresh etcd, and a fresh cell of three, of which a follower is asked."""
    theirs, peer, *ports = free_ports(5)
    with tempfile.TemporaryDirectory() as folder, Cell(3) as cell:
        for replica, port in zip(cell.replicas.values(), ports):
            with replica.config.open("a") as config:
                config.write(f"conclave.etcd.port={port}\nconclave.etcd.url=http://{HOST}:{port}\n")
                config.write(etcd_timeout_line())
        cell.start()
        url, peer_url = f"http://{HOST}:{theirs}", f"http://{HOST}:{peer}"
        etcd = [etcd_program(), "--data-dir", f"{folder}/etcd", "--listen-client-urls", url,
                "--advertise-client-urls", url, "--listen-peer-urls", peer_url, "--initial-advertise-peer-urls",
                peer_url, "--initial-cluster", f"default={peer_url}", "--unsafe-no-fsync", "--bcrypt-cost", "4"]
        with served(etcd, theirs, pathlib.Path(folder, "etcd.log")) as their_side:
            cell.wait_serving()
            with contextlib.closing(Side(ports[cell.followers()[0] - 1])) as our_side:
                wait_for(our_side.is_healthy, DEADLINE_S, cell.describe)
                yield their_side, our_side
