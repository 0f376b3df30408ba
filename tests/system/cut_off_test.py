#!/usr/bin/python3
"""Tests that a server without a quorum disconnects its ZooKeeper clients long before syncLimit has passed.

The other servers are paused, which the remaining ones cannot tell from a partition.
"""
import contextlib
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from harness.cases import expect, run_chosen
from harness.cell import Cell
from harness.mixed_ensemble import MixedEnsemble
from harness.zk_wire.connection import Closed, Connection

SETTINGS = {"syncLimit": 1000}
TIMEOUT_S = 6
PING, PING_XID = 11, -2


def ping(client):
    client.send(PING, b"", PING_XID)
    client.receive()


def expect_disconnection(client, cut_at):
    with contextlib.suppress(Closed):
        while True:
            sent_s = time.monotonic() - cut_at
            ping(client)
            expect(sent_s < TIMEOUT_S * 2 / 3, f"a ping was answered {sent_s:.1f} s after the quorum was lost")
            time.sleep(0.1)
    with contextlib.suppress(ConnectionResetError):
        expect(client.socket.recv(1) == b"", "the connection is still open")


def cut_off(servers, minority):
    clients = [Connection(servers.replicas[number].client_port, TIMEOUT_S * 1000) for number in minority]
    time.sleep(TIMEOUT_S / 3 + 0.1)  # The next ping is answered only after the master has confirmed it.
    for client in clients:
        ping(client)
    for number in servers.replicas.keys() - minority:
        servers.replicas[number].process.send_signal(signal.SIGSTOP)
    cut_at = time.monotonic()
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda client: expect_disconnection(client, cut_at), clients))


def master_and_follower():
    with Cell(5, SETTINGS) as cell:
        cell.start()
        cut_off(cell, {cell.wait_serving(), cell.followers()[0]})


def follower_in_ensemble():
    with MixedEnsemble(3, SETTINGS, conclave=(1,)) as ensemble:
        for numbers in ((2, 3), (1,)):
            ensemble.start(*numbers)
            ensemble.wait_serving(*numbers)
        cut_off(ensemble, {1})


if __name__ == "__main__":
    sys.exit(run_chosen({case.__name__: case for case in (master_and_follower, follower_in_ensemble)}, __doc__))
