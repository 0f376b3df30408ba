"""The loads of threads.py. Each one returns what an operation costs the threads of the master."""
import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import itertools
import pathlib
import socket
import ssl
import struct
import subprocess
import time
from collections.abc import Callable

import crowd
from harness.bulk import zookeeper
from harness.bulk.duplex import sized
from harness.cell import HOST, conclave_binary, wait_for
from systems import InvalidRun
from within_tls import Secure

ADD_WATCH, PERSISTENT = 106, 0
HANDSHAKES_PER_S, HANDSHAKE_CLIENTS = 2000, 8


@dataclasses.dataclass(frozen=True)
class Cost:
    microseconds: dict[str, float]  # per operation, by thread
    per_second: float

    def of(self, *prefixes: str) -> float:
        return sum(spent for name, spent in self.microseconds.items() if name.startswith(prefixes))


class Master:
    """The master of a cell, and the size of one run."""

    def __init__(self, cell: Secure, connections: int, seconds: float) -> None:
        self.cell, self.connections, self.seconds = cell, connections, seconds
        self.replica = cell.replicas[cell.wait_serving()]
        self.tls_port = cell.secure_ports[self.replica.number]

    def metric(self, name: str) -> int:
        return int(wait_for(lambda: self.cell.mntr(self.replica.number), 30, "the master's metrics")[name])

    def elections(self) -> int:
        return sum(int(self.cell.mntr(number)["zk_looking_count"]) for number in self.cell.replicas)

    def thread_times(self) -> dict[str, float]:
        """Returns the microseconds for which each thread has run."""
        times = {}
        for task in pathlib.Path(f"/proc/{self.replica.pid}/task").iterdir():
            with contextlib.suppress(OSError):  # the thread has just ended
                name = "loop" if int(task.name) == self.replica.pid else (task / "comm").read_text().strip()
                times[f"{name} {task.name}"] = int((task / "schedstat").read_text().split()[0]) / 1000
        return times

    def measure(self, work: Callable[[], int]) -> Cost:
        """`work` returns the number of operations."""
        before, began = self.thread_times(), time.monotonic()
        count = work()
        return Cost({name: (spent - before.get(name, 0)) / count for name, spent in self.thread_times().items()},
                    count / (time.monotonic() - began))


def requests(master: Master, workload: str, tls: bool = False) -> Cost:
    """The measurement starts after the generator has connected and created its nodes, and ends before it closes."""
    server = ([f"{HOST}:{master.tls_port}", "--tls-ca", str(master.cell.certificate)] if tls
              else [master.replica.address])
    command = [str(conclave_binary()), "bench", "--servers", *server, "--workload", workload, "--outstanding", "1",
               "--connections", str(master.connections), "--warmup", "0", "--seconds", str(master.seconds + 3),
               "--progress"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as generator:
        assert generator.stderr is not None
        output = "".join(itertools.takewhile(lambda line: "measuring" not in line, generator.stderr))
        before = master.metric("zk_packets_received")

        def count() -> int:
            time.sleep(master.seconds)
            return master.metric("zk_packets_received") - before

        cost = master.measure(count)
        output += generator.stderr.read()
    if generator.returncode != 0:
        raise InvalidRun(output)
    return cost


def notifications(master: Master) -> Cost:
    """Each change is read by all watchers before the next one is made, so no two notifications share a packet."""
    path = b"/watched"
    writer = zookeeper.Session(master.replica.client_port)
    writer.call(zookeeper.create(path, flags=zookeeper.EPHEMERAL))
    watchers: list[zookeeper.Session] = []
    while missing := min(500, master.connections // 2 - len(watchers)):
        watchers += [zookeeper.Session(master.replica.client_port, wait=False) for _ in range(missing)]
        for watcher in watchers[-missing:]:
            watcher.wait_open()
            watcher.call((ADD_WATCH, sized(path) + struct.pack(">i", PERSISTENT)))

    def change() -> int:
        count, end = 0, time.monotonic() + master.seconds
        while time.monotonic() < end:
            writer.call(zookeeper.set_data(path, b"changed"))
            if not all(watcher.frame().endswith(path) for watcher in reversed(watchers)):
                raise InvalidRun("a watcher received something other than the notification")
            count += len(watchers)
        return count

    cost = master.measure(change)
    for session in (*watchers, writer):
        session.end()
    return cost


def shake_hands(port: int, seconds: float) -> int:
    """Makes full handshakes at one client's share of the rate. Verifying the server would only slow the client down."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_ecdh_curve("prime256v1")  # a machine's openssl.cnf may prefer a curve that is ten times slower
    count, began = 0, time.monotonic()
    while (passed := time.monotonic() - began) < seconds:
        time.sleep(max(0.0, count * HANDSHAKE_CLIENTS / HANDSHAKES_PER_S - passed))
        with context.wrap_socket(socket.create_connection((HOST, port), 10)) as connection:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, crowd.NO_FAREWELL)
        count += 1
    return count


def handshakes(master: Master) -> Cost:
    with concurrent.futures.ProcessPoolExecutor(HANDSHAKE_CLIENTS) as clients:
        one_client = functools.partial(shake_hands, master.tls_port)
        return master.measure(lambda: sum(clients.map(one_client, [master.seconds] * HANDSHAKE_CLIENTS)))


def abandoned_handshakes(master: Master) -> Cost:
    """Small machines cannot complete HANDSHAKES_PER_S handshakes. A client that sends only its first message reaches
    that rate, and causes the same work on the loop: one connection is accepted, and later closed."""
    hello = crowd.first_message()

    def connect() -> int:
        waiting: collections.deque[socket.socket] = collections.deque()
        count, began = 0, time.monotonic()
        while (passed := time.monotonic() - began) < master.seconds:
            time.sleep(max(0.0, count / HANDSHAKES_PER_S - passed))
            waiting.append(crowd.connect(crowd.FROM[count % len(crowd.FROM)], master.tls_port, hello))
            count += 1
            if len(waiting) > HANDSHAKES_PER_S // 10:
                waiting.popleft().close()
        for connection in waiting:
            connection.close()
        return count

    return master.measure(connect)


LOADS: dict[str, tuple[str, Callable[[Master], Cost]]] = {
    "read": ("1 KiB read", functools.partial(requests, workload="read")),
    "tlsread": ("1 KiB read with TLS", functools.partial(requests, workload="read", tls=True)),
    "write": ("1 KiB write", functools.partial(requests, workload="write")),
    "watch": ("Watch notification", notifications),
    "handshake": ("TLS handshake", handshakes),
    "hello": ("Abandoned TLS handshake", abandoned_handshakes),
}
