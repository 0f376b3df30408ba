#!/usr/bin/python3
"""Tests that a waiting etcd Lock call ends at its grpc-timeout. The client is curl, which never cancels the call."""
import functools
import subprocess
import sys

from harness.cases import expect, run_chosen
from harness.cell import wait_for
from harness.keys_cell import KeysCell
from harness.timing import hang_guard

GRPC = ("--http2-prior-knowledge", "-H", "Content-Type: application/grpc")


def waiter_leaves(path, request, expected, *options):
    with KeysCell(1) as cell:
        cell.start()
        cell.wait_open()
        api = cell.api()
        for lease in (1, 2):
            api.call("lease/grant", ID=lease, TTL=3600)
        holder = api.call("lock/lock", name=b"l", lease=1)["key"]
        response = subprocess.run(["curl", "-qsi", "--max-time", str(hang_guard(5)), "-H", "Grpc-Timeout: 300m",
                                   "--data-binary", "@-", *options, api.url + path],
                                  input=request, capture_output=True).stdout
        expect(expected in response, f"the call did not exceed its deadline: {response}")
        wait_for(lambda: [key["key"] for key in api.keys()] == [holder], 5, "the waiter is still in the queue")


CASES = {
    "grpc": functools.partial(waiter_leaves, "/v3lockpb.Lock/Lock", b"\0\0\0\0\5\x0a\1l\x10\2", b"grpc-status: 4",
                              *GRPC),
    "json": functools.partial(waiter_leaves, "/v3/lock/lock", b'{"name": "bA==", "lease": 2}', b"HTTP/1.1 504"),
}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
