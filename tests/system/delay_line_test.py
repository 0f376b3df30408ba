#!/usr/bin/python3
"""Tests the impaired links of harness/links.py with plain sockets. Needs root.

A busy machine only makes packets later, so the cases check lower bounds of time.
"""
import contextlib
import functools
import select
import socket
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from harness.cases import expect, options, run_cases
from harness.cell import wait_for
from harness.links import Link, LinkNetwork
from harness.network import SWITCH, address, isolate
from harness.timing import hang_guard

Pair = tuple[socket.socket, socket.socket]
HEADER_BYTES = 28  # IP and UDP add this much to a datagram.


def socket_on(network: LinkNetwork, machine: int, kind: int = socket.SOCK_STREAM) -> socket.socket:
    with ThreadPoolExecutor(1) as thread:
        if machine != SWITCH:
            thread.submit(network.enter, machine).result()
        made = thread.submit(socket.socket, socket.AF_INET, kind).result()
    made.settimeout(hang_guard(10))
    made.bind((address(machine), 0))
    return made


@contextlib.contextmanager
def connected(network: LinkNetwork, one: int, other: int) -> Iterator[Pair]:
    with socket_on(network, one) as client, socket_on(network, other) as listener:
        listener.listen()
        client.connect(listener.getsockname())
        with listener.accept()[0] as server:
            server.settimeout(hang_guard(10))
            yield client, server


def transfer(sender: socket.socket, receiver: socket.socket, size: int) -> float:
    """Returns the duration in seconds."""
    began = time.monotonic()
    with ThreadPoolExecutor(1) as thread, receiver.makefile("rb") as stream:
        thread.submit(sender.sendall, bytes(size))
        expect(len(stream.read(size)) == size, "the connection was closed")
    return time.monotonic() - began


def rate(network: LinkNetwork) -> str:
    with connected(network, 1, 2) as pair, network.impaired([2], Link(mbit_per_s=8)):
        before = network.traffic_to(2)
        seconds = [transfer(*pair, 500_000), transfer(*reversed(pair), 500_000)]
        delivered = network.traffic_to(2).delivered - before.delivered
    expect(min(seconds) >= 0.5 and delivered > 500_000, f"{delivered} bytes were counted; seconds: {seconds}")
    return f"{seconds[0]:.2f} s and {seconds[1]:.2f} s"


def delay(network: LinkNetwork) -> str:
    with network.impaired([1, 2], Link(round_trip_ms=200)), connected(network, 1, 2) as pair:
        seconds = transfer(*pair, 1) + transfer(*reversed(pair), 1)
    expect(seconds >= 0.2, f"a round trip took {seconds:.3f} s")
    return f"{seconds:.3f} s"


def loss(network: LinkNetwork) -> None:
    with socket_on(network, 1, socket.SOCK_DGRAM) as sender, socket_on(network, 3, socket.SOCK_DGRAM) as receiver, \
            network.impaired([3], Link(loss_percent=25)):
        before = network.traffic_to(3)
        for _ in range(2000):
            sender.sendto(bytes(100 - HEADER_BYTES), receiver.getsockname())
        wait_for(lambda: network.traffic_to(3).sent - before.sent >= 200_000, 10, "all packets are counted")
        wait_for(lambda: network.traffic_to(3).delivered - before.delivered > 135_000, 10, "most packets arrive")
        time.sleep(0.1)
        expect(network.traffic_to(3).delivered - before.delivered < 165_000, "too few packets were lost")


def stays_silent(receiver: socket.socket) -> bool:
    time.sleep(0.5)
    return not select.select([receiver], [], [], 0)[0]


def large_packets(network: LinkNetwork) -> None:
    with connected(network, 1, 2) as (client, server):
        with network.impaired([2], Link(packet_bytes_max=1500)):
            transfer(client, server, 1_000_000)  # Segmentation offload would make larger packets.
            with network.impaired([2], Link(packet_bytes_max=1400)):
                transfer(client, server, 1000)
                client.sendall(bytes(1400))
                expect(stays_silent(server), "a large packet arrived")
            expect(server.recv(1), "the outer link does not apply again")


def other_traffic(network: LinkNetwork) -> None:
    """The program and the other machines are not affected, and a link recovers."""
    with network.impaired([2], Link(loss_percent=100)):
        for ends in (SWITCH, 2), (1, 3):
            with connected(network, *ends) as pair:
                transfer(*pair, 100_000)
    with connected(network, 1, 2) as pair:
        transfer(*pair, 100_000)


def partition(network: LinkNetwork) -> None:
    with network.impaired([2], Link(round_trip_ms=1)), connected(network, 1, 2) as (client, server):
        with network.dropping([(1, 2)]):
            client.sendall(b"x")
            expect(stays_silent(server), "a packet bypassed the switch")
        expect(server.recv(1), "the connection was closed")


def main() -> int:
    cases = {case.__name__: case for case in (rate, delay, loss, large_packets, other_traffic, partition)}
    only = options(cases, __doc__).parse_args().only
    isolate()
    network = LinkNetwork([1, 2, 3])
    return run_cases({name: functools.partial(case, network) for name, case in cases.items()}, only)


if __name__ == "__main__":
    sys.exit(main())
