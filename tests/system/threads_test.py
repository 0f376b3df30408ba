#!/usr/bin/python3
"""Tests the number of network threads, and TLS on them. schedule.py runs several other tests with threads too."""
import os
import pathlib
import socket
import struct
import subprocess
import sys
from unittest import mock

from harness.bulk import zookeeper
from harness.bulk.duplex import sized
from harness.cases import expect, run_chosen
from harness.secure_cell import SecureCell
from harness.timing import hang_guard

VARIABLE = "CONCLAVE_NETWORK_THREADS"
CONNECT_REQUEST = sized(struct.pack(">iqiq", 0, 0, 10_000, 0) + sized(bytes(16)))


def count():
    def started_with(variable, setting):
        with mock.patch.dict(os.environ, {VARIABLE: variable}), \
                SecureCell(settings={"conclave.network.threads": setting}) as cell:
            cell.begin()
            names = pathlib.Path(f"/proc/{cell.replicas[1].pid}/task").glob("*/comm")
            return sum(name.read_text().startswith("network-") for name in names)

    cores = os.sched_getaffinity(0)
    os.sched_setaffinity(0, sorted(cores)[:2])
    try:
        counts = [started_with("", "-1"), started_with("2", "-1"), started_with("2", "3"), started_with("2", "0")]
    finally:
        os.sched_setaffinity(0, cores)
    expect(counts == [0, 2, 3, 0], f"the servers have {counts} network threads")


def bad_variable():
    with SecureCell() as cell:
        done = subprocess.run([*cell.command(cell.replicas[1]), "--check"], env=os.environ | {VARIABLE: "four"},
                              capture_output=True, text=True, timeout=hang_guard(30), check=False)
        expect(done.returncode == 2 and VARIABLE in done.stderr, f"{done.returncode}: {done.stdout}{done.stderr}")


def half_close():
    """A client sends its request and a TCP FIN without close_notify, and still gets the whole response."""
    value = bytes(range(256)) * 200
    with SecureCell(settings={"conclave.network.threads": "2"}) as cell:
        cell.signer().sign("client")
        cell.begin()
        zookeeper.Session(cell.replicas[1].client_port).call(zookeeper.create(b"/node", value))
        for _ in range(20):
            with cell.connect() as client:
                client.sendall(CONNECT_REQUEST)
                client.recv(100)
                client.sendall(zookeeper.framed(zookeeper.get_data(b"/node")))
                socket.socket.shutdown(client, socket.SHUT_WR)
                received = b""
                while value not in received:
                    piece = client.recv(1 << 16)
                    expect(piece, f"the connection ended after {len(received)} bytes")
                    received += piece


def records():
    """Responses that had to wait for their turn still have a TLS record each, as clients in C and Python need."""
    with SecureCell(settings={"conclave.network.threads": "2"}) as cell:
        cell.signer().sign("client")
        cell.begin()
        zookeeper.Session(cell.replicas[1].client_port).call(zookeeper.create(b"/node", bytes(300)))
        with cell.connect() as client:
            client.sendall(CONNECT_REQUEST)
            client.recv(100)
            client.sendall(zookeeper.framed(zookeeper.get_data(b"/node")) * 1000)
            for _ in range(1000):
                record = client.recv(1 << 16)
                expect(zookeeper.leading_int(record) == len(record) - 4, f"a record has {len(record)} bytes")


CASES = {"count": count, "bad variable": bad_variable, "half close": half_close, "records": records}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
