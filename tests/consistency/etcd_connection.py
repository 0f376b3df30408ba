"""One connection to the etcd v3 API, by JSON or by gRPC. Responses have the same form with both.

A JSON connection starts in the network namespace of its thread. gRPC opens sockets on threads of its own, so its
connections come from the machine that reaches every replica.
"""
import base64
import http.client
import json
from collections.abc import Iterator
from typing import Any

import grpc

from cluster import ETCD_PORT
from harness.etcd_sides import CALLS, Json, as_json, fields_of, protobuf
from harness.network import address

# The fields of the responses that the clients look at. Each has a number and a type; a star marks a list.
RESPONSES = {
    "Header": "revision:3:int",
    "KeyValue": "key:1:bytes mod_revision:3:int version:4:int value:5:bytes",
    "kv/range": "header:1:Header kvs:2:*KeyValue",
    "kv/txn": "header:1:Header succeeded:2:int",
    "lease/grant": "ID:2:int TTL:3:int",
    "lease/keepalive": "TTL:3:int",
    "lock/lock": "header:1:Header key:2:bytes",
    "Event": "kv:2:KeyValue",
    "watch": "canceled:4:int events:11:*Event",
}


class Refused(Exception):
    """The request has had no effect."""


class Lost(Exception):
    """The request may have had an effect, or may still have one."""


def decoded(message: str, response: Json | bytes) -> Json:
    """Takes JSON or protobuf, and fills in the default of each field that is absent."""
    is_json = isinstance(response, dict)
    fields = response if isinstance(response, dict) else fields_of(response)

    def convert(kind: str, value: Any) -> Any:
        if kind == "int":
            return int(value or 0)
        if kind == "bytes":
            return (base64.b64decode(value or "") if is_json else value or b"").decode()
        return decoded(kind, value or {})

    out = {}
    for name, number, kind in (field.split(":") for field in RESPONSES.get(message, "").split()):
        if kind.startswith("*"):
            out[name] = [convert(kind[1:], item) for item in fields.get(name if is_json else number, [])]
        else:
            out[name] = convert(kind, fields.get(name) if is_json else fields.get(number, [None])[0])
    return out


def failure(text: str) -> Exception:
    """Only an error of the server, other than a timeout or its shutdown, says that nothing was done."""
    is_certain = text.startswith("etcdserver:") and "timed out" not in text and "stopped" not in text
    return Refused(text) if is_certain else Lost(text)


class JsonConnection:
    def __init__(self, machine: int, timeout_s: float) -> None:
        self.http = http.client.HTTPConnection(address(machine), ETCD_PORT, timeout=timeout_s)

    def close(self) -> None:
        self.http.close()

    def responses(self, path: str, request: Json) -> Iterator[Json]:
        try:
            self.http.request("POST", f"/v3/{path}", as_json(request))
            with self.http.getresponse() as lines:
                for response in map(json.loads, lines):
                    if error := response.get("error"):
                        raise failure(error if isinstance(error, str) else error["message"])
                    yield decoded(path, response.get("result", response))
        except (OSError, http.client.HTTPException, json.JSONDecodeError) as error:
            raise Lost(repr(error)) from None


class GrpcConnection:
    def __init__(self, machine: int, timeout_s: float) -> None:
        options = [("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1), ("grpc.enable_retries", 0)]
        self.channel = grpc.insecure_channel(f"{address(machine)}:{ETCD_PORT}", options)
        self.timeout_s = timeout_s

    def close(self) -> None:
        self.channel.close()

    def responses(self, path: str, request: Json) -> Iterator[Json]:
        method, message = CALLS[path].split()
        call = self.channel.unary_stream(f"/{method}" if "." in method else f"/etcdserverpb.{method}")
        try:
            for response in call(protobuf(message, request), timeout=self.timeout_s):
                yield decoded(path, response)
        except grpc.RpcError as error:
            raise failure(error.details() or "") from None
