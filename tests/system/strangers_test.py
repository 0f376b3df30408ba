#!/usr/bin/python3
"""What a server withstands: connections that say nothing or nearly nothing, and garbage on every port.

    strangers_test.py [--only NAME]
    strangers_test.py --silent 5000 --slow 1000 --seconds 60     beside a client whose writes are timed
    strangers_test.py --frames 1000000                           of garbage

Prints the cases and `N passed, M failed`. The strangers come from this machine, to servers that the test has started.
"""
import os
import random
import selectors
import socket
import ssl
import statistics
import struct
import threading
import time
from collections.abc import Callable

from kazoo.client import KazooClient

from harness.cases import expect, options, run_cases
from harness.cell import wait_for
from harness.guarded_cell import GuardedCell, client_of
from harness.kazoo_clients import end
from harness.raw_sockets import connect, connect_request, frame
from harness.timing import LATENCY, expect_within, hang_guard, is_latency_run

CONNECT_TIMEOUT_S = 5
GROWTH_MAX_KIB = 64 << 10


def source_of(number: int) -> str:
    """One of fifty addresses of this machine."""
    return f"127.0.{1 + number % 50}.1"


def greeting() -> bytes:
    """The first message of a client of TLS."""
    context = ssl.create_default_context()
    outgoing = ssl.MemoryBIO()
    try:
        context.wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname="localhost").do_handshake()
    except ssl.SSLWantReadError:
        pass
    return outgoing.read()


class Silent:
    """Connections that say nothing, only greet, or say a byte a second. Closed ones are noted, and not made again."""

    def __init__(self, cell: GuardedCell, silent: int, slow: int) -> None:
        self.selector = selectors.DefaultSelector()
        self.open, self.left = 0, 0
        self.slow: list[socket.socket] = []
        self.oldest_s = 0.0  # how long one of them lived
        hello = greeting()
        for n in range(silent + slow):
            plain = n % 2 == 0
            one = connect(cell.replicas[1].client_port if plain else cell.secure_port(), source_of(n))
            if n < silent and not plain:
                one.sendall(hello)
            if n >= silent:
                self.slow.append(one)
            one.setblocking(False)
            self.selector.register(one, selectors.EVENT_READ, time.monotonic())
            self.open += 1

    def look(self) -> None:
        """Says the next bytes of the slow ones, and notes who was closed."""
        for slow in self.slow:
            try:
                slow.send(b"\0")
            except OSError:
                pass
        for key, _ in self.selector.select(0):
            assert isinstance(key.fileobj, socket.socket)
            one = key.fileobj
            try:
                if one.recv(65536):
                    continue
            except BlockingIOError:
                continue
            except OSError:
                pass
            self.oldest_s = max(self.oldest_s, time.monotonic() - key.data)
            self.selector.unregister(one)
            if one in self.slow:
                self.slow.remove(one)
            one.close()
            self.open -= 1
            self.left += 1

    def close(self) -> None:
        for key in list(self.selector.get_map().values()):
            assert isinstance(key.fileobj, socket.socket)
            key.fileobj.close()
        self.selector.close()


def times_of(client: KazooClient, until: float) -> float:
    """The 99th percentile of writes one after the other, in seconds. A functional run stops after 100 writes."""
    times = []
    while len(times) < 100 or is_latency_run() and time.monotonic() < until:
        begun = time.monotonic()
        client.set("/w", b"x" * 100)
        times.append(time.monotonic() - begun)
    return statistics.quantiles(times, n=100)[98]


def latencies_beside_a_crowd(count: int, slow: int, seconds: float) -> tuple[float, float]:
    """Returns the p99 of writes before and beside the crowd, and checks everything that is not a latency."""
    with GuardedCell(settings={"conclave.log.level": "info"}) as cell:
        cell.begin()
        client = client_of(cell)
        client.start()
        client.create("/w")
        before = times_of(client, time.monotonic() + 2)
        memory, session = cell.memory_of_one(), client.client_id[0]
        crowd = Silent(cell, count, slow)
        grown = cell.memory_of_one() - memory
        stop = threading.Event()

        def go_on() -> None:
            while not stop.wait(1):
                crowd.look()

        thread = threading.Thread(target=go_on, daemon=True)
        thread.start()
        during = times_of(client, time.monotonic() + seconds)
        newcomer = client_of(cell)
        began = time.monotonic()
        newcomer.start()
        expect_within(time.monotonic() - began, 5, "opening a session beside the crowd")
        end(newcomer)
        wait_for(lambda: crowd.open == 0, 2 * CONNECT_TIMEOUT_S, lambda: f"{crowd.open} are still open")
        expect_within(time.monotonic() - began, 2 * CONNECT_TIMEOUT_S, "closing the last connections")
        stop.set()
        thread.join(hang_guard(10))
        print(f"        {count} silent and {slow} slow connections: p99 of a write {before * 1e3:.1f} ms before, "
              f"{during * 1e3:.1f} ms beside them; {grown >> 10} MiB more; the last one lived {crowd.oldest_s:.1f} s")
        crowd.close()
        expect(client.client_id[0] == session, "the session was lost")
        expect(grown < GROWTH_MAX_KIB, f"{grown} KiB more")
        end(client)
        return before, during


def silent(count: int = 800, slow: int = 200, seconds: float = 6) -> None:
    """Half-open and very slow connections leave a client's writes as quick as they were, and end by themselves."""
    before, during = latencies_beside_a_crowd(count, slow, seconds)
    expect_within(during, 2 * before + 0.02, "the 99th percentile of writes beside the crowd")


def garbage(frames: int = 40_000) -> None:
    """Random bytes on every port, and random frames of those who have a session."""
    with GuardedCell(settings={"conclave.log.level": "info"}) as cell:
        cell.begin()
        client = client_of(cell)
        client.start()
        client.create("/w", b"here")
        session = client.client_id[0]
        replica = cell.replicas[1]
        draw = random.Random(7)
        sent = 0
        ports = (replica.client_port, cell.secure_port(), replica.chubby_port, replica.peer_ports[0])
        for n in range(400):
            try:
                with connect(ports[n % len(ports)]) as stranger:
                    stranger.sendall((b"\x16\x03\x01" if n % 3 == 0 else b"") + draw.randbytes(draw.randrange(1, 2000)))
            except OSError:
                pass  # refused in the middle
        while sent < frames:
            with connect(replica.client_port) as one:
                one.sendall(connect_request())
                one.recv(1000)
                try:
                    while sent < frames:
                        batch = [frame(struct.pack(">ii", n, draw.choice((*range(-11, 23), *range(99, 108)))) +
                                       draw.randbytes(draw.randrange(60))) for n in range(100)]
                        sent += len(batch)
                        one.sendall(b"".join(batch))
                        one.recv(1 << 20)
                except OSError:
                    pass  # it was closed, as it may be
        cell.alive()
        expect(client.get("/w")[0] == b"here" and client.client_id[0] == session, "another client has felt it")
        print(f"        {sent} random frames")
        end(client)


CASES: dict[str, Callable[[], None]] = {"silent": silent, "garbage": garbage}


def main() -> int:
    parser = options(CASES, __doc__)
    parser.add_argument("--silent", type=int, metavar="N", help="only the case silent, with so many connections")
    parser.add_argument("--slow", type=int, default=0, metavar="N", help="and so many that send a byte a second")
    parser.add_argument("--seconds", type=float, default=20, help="how long (20)")
    parser.add_argument("--frames", type=int, metavar="N", help="only the case garbage, with so many frames")
    arguments = parser.parse_args()
    if arguments.silent:
        os.environ.setdefault(LATENCY, "1")
        return run_cases({"silent": lambda: silent(arguments.silent, arguments.slow, arguments.seconds)})
    if arguments.frames:
        return run_cases({"garbage": lambda: garbage(arguments.frames)})
    return run_cases(CASES, arguments.only)


if __name__ == "__main__":
    raise SystemExit(main())
