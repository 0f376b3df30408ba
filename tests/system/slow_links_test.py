#!/usr/bin/python3
"""Tests a cell whose links are slow or drop large packets, and whose names resolve slowly. Needs root."""
import contextlib
import functools
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile

from kazoo.client import KazooClient

from harness.cases import expect, options, run_cases
from harness.cell import Cell, four_letter_word, wait_for
from harness.commands import run
from harness.links import Link, LinkNetwork
from harness.network import SWITCH, address, between, isolate
from harness.network import run as run_tool
from harness.timing import hang_guard

MACHINES = (1, 2, 3)
PORT, ETCD_PORT = 2181, 2379
WAITING = "waiting for this replica's own name"
HOSTS = pathlib.Path("/etc/hosts")


class NamedCell(Cell):
    """Each replica has a machine, which its peers know by name."""

    def __init__(self, network):
        self.network = network
        publish(*MACHINES)
        super().__init__()

    def settings_of(self, replica):
        settings = {key: value for key, value in super().settings_of(replica).items() if ".chubby." not in key}
        return settings | {"clientPort": PORT, "clientPortAddress": address(replica.number),
                           "conclave.etcd.port": ETCD_PORT, "conclave.etcd.address": address(replica.number)} | {
            f"server.{n}": f"node{n}.test:2888:3888;{address(n)}:{PORT}" for n in MACHINES}

    def command(self, replica):
        return [*self.network.on(replica.number), *super().command(replica)]

    def mode(self, number):
        answer = four_letter_word(PORT, "srvr", host=address(number)) or ""
        return answer.partition("Mode: ")[2].partition("\n")[0] or None

    def put(self, number, size):
        client = KazooClient(f"{address(number)}:{PORT}", timeout=40)
        client.start(hang_guard(10))
        try:
            client.create_async("/n", os.urandom(size), sequence=True).get(timeout=hang_guard(20))
        finally:
            client.stop()

    def problems(self):
        report = run("doctor", "--json", "--servers", ",".join(map(address, MACHINES)), code=None).stdout
        return {(one["replica"], one["cause"]) for one in json.loads(report)["findings"] if "cause" in one}

    def wait_for_problem(self, replica, cause):
        wait_for(lambda: (replica, cause) in self.problems(), 30, lambda: f"{cause} in {self.problems()}", 0.3)

    def count_in_log(self, number, text):
        return self.replicas[number].log.read_text().count(text)


def publish(*machines):
    HOSTS.write_text("".join(f"{address(n)} node{n}.test\n" for n in machines))


@contextlib.contextmanager
def lease_keeper(number):
    """Keeps an etcd lease alive. The process exits when the lease expires."""
    etcdctl = ["etcdctl", "--endpoints", f"{address(number)}:{ETCD_PORT}", "lease"]
    lease = subprocess.check_output([*etcdctl, "grant", "5"], text=True).split()[1]
    with subprocess.Popen([*etcdctl, "keep-alive", lease], stdout=subprocess.DEVNULL) as keeper:
        try:
            yield keeper
        finally:
            keeper.kill()


def large_write(cell):
    cell.begin()
    master, follower, elections = cell.master(), cell.followers()[0], cell.logs().count("role=master")
    with contextlib.ExitStack() as stack:
        keepers = [stack.enter_context(lease_keeper(number)) for number in (master, follower)]
        with cell.network.impaired(MACHINES, Link(mbit_per_s=2)):
            cell.put(follower, 1_000_000)
        expect(all(keeper.poll() is None for keeper in keepers), "a lease has expired")
    expect(cell.logs().count("role=master") == elections, "the write caused an election")


def wrong_mtu(cell):
    cell.begin()
    master, far = cell.master(), cell.followers()[0]
    with cell.network.impaired([far], Link(packet_bytes_max=1400)):
        cell.put(master, 4000)
        cell.wait_for_problem(master, "link_stalls")
    cell.wait_serving()


def own_name(cell):
    publish(1, 2)
    cell.start(3)
    wait_for(lambda: cell.count_in_log(3, WAITING), 10, cell.describe)
    expect(cell.stop(3) == {3: 0}, "the replica did not stop in order")
    HOSTS.write_text(f"{address(1)} node3.test\n")  # The record is outdated.
    cell.start(3)
    wait_for(lambda: cell.count_in_log(3, WAITING) == 2, 10, cell.describe)
    publish(*MACHINES)
    cell.start(1, 2)
    cell.wait_serving()


def last_address(cell):
    """Replica 3 connects to the others. It needs a resolver only until it has had one answer."""
    cell.begin()
    cell.kill(3)
    publish(3)
    cell.start(3)
    cell.wait_for_problem(3, "name_resolution")
    publish(*MACHINES)
    cell.wait_serving()
    publish()
    with cell.network.dropping(between([3], MACHINES)):
        cell.wait_for_problem(3, "name_resolution")
    cell.wait_serving()
    cell.put(3, 10)


def slow_resolver_of_doctor(cell):
    publish()
    expect("name resolution" in run("doctor", "--servers", "node1.test", code=None).stdout, "the cause is not named")


def in_cell(case, network):
    with NamedCell(network) as cell:
        case(cell)


def main():
    cases = (large_write, wrong_mtu, own_name, last_address, slow_resolver_of_doctor)
    only = options([case.__name__ for case in cases], __doc__).parse_args().only
    isolate()
    network = LinkNetwork(MACHINES)
    with tempfile.TemporaryDirectory() as directory, socket.socket(type=socket.SOCK_DGRAM) as silent_name_server:
        silent_name_server.bind((address(SWITCH), 53))
        files = {"hosts": "", "resolv.conf": f"nameserver {address(SWITCH)}\noptions timeout:3 attempts:1\n"}
        for name, text in files.items():
            pathlib.Path(directory, name).write_text(text)
            run_tool("mount", "--bind", f"{directory}/{name}", f"/etc/{name}")  # Only this program's namespace sees it.
        return run_cases({case.__name__: functools.partial(in_cell, case, network) for case in cases}, only)


if __name__ == "__main__":
    sys.exit(main())
