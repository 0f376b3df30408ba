#!/usr/bin/python3
"""Tests that Curator accepts the member list of each kind of cell, and keeps addresses that work.

Flink and Druid exit on any unhandled error of Curator. pod_test.py makes the same check with the chart's configuration.
"""
import json
import subprocess
import sys
import tempfile

from harness.cases import expect, run_chosen
from harness.cell import HOST, Cell, conclave_binary, free_base_port, free_ports, wait_for
from harness.certificates import Authority
from harness.children import child
from harness.commands import conclave
from harness.curator_probe import curator
from harness.kazoo_clients import Kazoo, started
from harness.released import COMMITS, RECENT, unpack
from harness.superuser import AS_SUPER, SUPER_DIGEST
from harness.timing import election_toml

# The 3.8.0 client strips the chroot from the event for /zookeeper/config too, and fails unless the chroot is longer.
CHROOT = "/the-application-root"
RECONFIG = {"reconfigEnabled": "true", "DigestAuthenticationProvider.superDigest": SUPER_DIGEST}


class TomlCell(Cell):
    """A cell of replicas 1 and 2, which replica 3 can join."""

    def configure(self, replica, more=""):
        members = "".join(f'[[cell.members]]\nid = {r.number}\npeer = "{HOST}:{r.peer_ports[0]}"\n'
                          f'client = "{r.address}"\nchubby = "{HOST}:{r.chubby_port}"\n'
                          for r in self.replicas.values() if r.number in (1, 2, replica.number))
        replica.config = replica.directory / "conclave.toml"
        replica.config.write_text(
            f'[cell]\nreconfig = true\n{members}[replica]\nid = {replica.number}\n'
            f'data_directory = "{replica.data_dir}"\n[clients]\nsuper_digest = "{SUPER_DIGEST}"\n'
            f'[http]\nenabled = false\n[consensus]\n{election_toml()}\n{more}')

    def command(self, replica):
        return [str(self.binary), "server", "--config", str(replica.config)]


def start_two(cell):
    cell.start(1, 2)
    wait_for(lambda: cell.mode(1) and cell.mode(2), cell.start_deadline_s, cell.describe)
    cell.start(3)


def adding(cell, member=None):
    """Returns the command that adds replica 3, by default without an election port, as the manual does."""
    member = member or f"3={HOST}:{cell.replicas[3].peer_ports[0]};{cell.hosts(3)}"
    return ["member", "add", "--servers", cell.hosts(1, 2), *AS_SUPER, member]


def dev():
    port = free_base_port()
    with tempfile.TemporaryDirectory() as data, subprocess.Popen(
            child([conclave_binary(), "dev", "--data", data, "--base-port", port]), stdout=subprocess.DEVNULL) as cell:
        try:
            with curator(f"{HOST}:{port}") as expect_hosts:
                expect_hosts()
        finally:
            cell.terminate()


def toml():
    """A client keeps its TLS port and its chroot, also when a member with an election port is added."""
    with TomlCell() as cell:
        authority = Authority(cell.directory)
        certificate, key = authority.sign("server")
        authority.pack(*authority.sign("client"), "client.p12")
        trusted, _ = authority.files("authority")
        port, = free_ports(1)
        cell.configure(cell.replicas[1], f'[tls]\nport = {port}\ncertificate = "{certificate}"\nkey = "{key}"\n'
                                         f'authorities = "{trusted}"\n')
        start_two(cell)
        with started(Kazoo(cell.hosts(1))) as client:
            client.create(CHROOT)
            data, stat = client.get("/zookeeper/config")
            expect(len(data) == stat.dataLength and stat == client.exists("/zookeeper/config"), f"{data} has {stat}")
        with curator(f"{HOST}:{port}{CHROOT}", [
                "client.secure=true", "clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
                f"ssl.keyStore.location={cell.directory}/client.p12", "ssl.keyStore.password=secret",
                f"ssl.trustStore.location={trusted}"]) as expect_hosts:
            expect_hosts()
            conclave(*adding(cell, cell.spec(3)))
            expect_hosts()


def static_zoo_cfg():
    """A client is not moved to the only member whose client address is listed."""
    with Cell(settings=RECONFIG, listed=(1, 2)) as cell, curator(cell.hosts(1)) as expect_hosts:
        start_two(cell)
        expect_hosts()
        conclave(*adding(cell))
        expect_hosts()


def dynamic_zoo_cfg():
    """A client follows the members, as it does with ZooKeeper."""
    with Cell(settings=RECONFIG, listed=(1, 2), client_addresses=True) as cell, curator(cell.hosts(1)) as expect_hosts:
        start_two(cell)
        expect_hosts(cell.hosts(1, 2))
        conclave(*adding(cell, cell.spec(3)))
        expect_hosts(cell.hosts())


def standalone():
    with Cell(1, client_addresses=True) as cell, curator(f"localhost:{cell.replicas[1].client_port}") as expect_hosts:
        cell.begin()
        expect_hosts()


def upgrade():
    for release in RECENT:
        upgrade_from(release)


def upgrade_from(release):
    """An upgraded replica serves Curator under a master of the earlier release, whose commands still work."""
    with TomlCell() as cell:
        cell.binary = old = unpack(release, cell.directory / "previous")
        start_two(cell)
        subprocess.run([old, *adding(cell)], check=True)
        master = cell.wait_serving()
        follower = master % 3 + 1
        cell.stop(follower)
        cell.binary = conclave_binary()
        cell.start(follower)
        cell.wait_serving()
        with curator(cell.hosts(follower)) as expect_hosts:
            expect_hosts()
            third = str(follower % 3 + 1)
            subprocess.run([old, "member", "remove", "--servers", cell.hosts(follower), *AS_SUPER, third], check=True)
            expect_hosts()


def released_commands():
    for release in COMMITS:
        with TomlCell() as cell:
            old = unpack(release, cell.directory / "released")
            start_two(cell)
            subprocess.run([old, *adding(cell)], check=True)
            cell.wait_serving()
            listed = json.loads(subprocess.check_output([old, "member", "list", "--json", "--servers", cell.hosts(1)]))
            expect(",".join(member["client"] for member in listed["members"]) == cell.hosts(), f"{release}: {listed}")


CASES = (dev, toml, static_zoo_cfg, dynamic_zoo_cfg, standalone, upgrade, released_commands)

if __name__ == "__main__":
    sys.exit(run_chosen({case.__name__: case for case in CASES}, __doc__))
