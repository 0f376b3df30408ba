"""Values for the etcd v3 API that compress like the objects of Kubernetes, and a check of their whole history."""
import base64
import random
import re
import urllib.request

from harness.cases import expect
from harness.keys_cell import DEADLINE_S, Api

SHARED = random.Random(0).randbytes(2000).hex().encode()


def document(key: bytes, version: int) -> bytes:
    """About 4 kB, of which only a dictionary makes much less than half. Versions differ in a few bytes."""
    return b"version %d %s %s" % (version, random.Random(key).randbytes(100).hex().encode(), SHARED)


def keys_of(numbers: range) -> list[bytes]:
    return [b"/documents/%06d" % number for number in numbers]


def write_documents(api: Api, numbers: range, version: int = 1) -> str:
    """Returns the first refusal, or nothing."""
    for first in range(0, len(numbers), 25):
        puts = [{"request_put": {"key": key, "value": document(key, version)}} for key in keys_of(numbers[first:][:25])]
        # The compare makes it safe for answer() to repeat the transaction.
        guard = {"key": keys_of(numbers[first:][:1])[0], "target": "VERSION", "version": version - 1}
        if refusal := api.answer("kv/txn", compare=[guard], success=puts).get("message"):
            return str(refusal)
    return ""


def check_documents(api: Api, count: int, revision: int = 0) -> None:
    found = api.call("kv/range", key=b"/documents/", range_end=b"/documents0", revision=revision).get("kvs", [])
    expect(len(found) == count, f"{api.url} has {len(found)} documents at revision {revision}, not {count}")
    for kv in found:
        key = base64.b64decode(kv["key"])
        expect(base64.b64decode(kv["value"]) == document(key, int(kv["version"])), f"{key!r} has a wrong value")


def metric(api: Api, name: str) -> int:
    with urllib.request.urlopen(f"{api.url}/metrics", timeout=DEADLINE_S) as response:
        found = re.search(rf"^{re.escape(name)} (\d+)", response.read().decode(), re.MULTILINE)
    expect(found, f"{api.url} has no metric {name}")
    return int(found[1]) if found else 0
