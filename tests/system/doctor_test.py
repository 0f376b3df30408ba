#!/usr/bin/python3
"""`conclave doctor` finds nothing in a healthy cell, and each condition when it is produced in a real one.

Prints the cases and `N passed, M failed`.
"""
import contextlib
import json
import os
import shutil
import sys
import tempfile

from harness.cases import expect, run_chosen
from harness.cell import HOST, Cell, free_ports, wait_for
from harness.certificates import HOSTS, Authority
from harness.commands import run
from harness.kazoo_clients import Kazoo
from harness.slow_disk import preload_slow_disk
from harness.witness_cell import WitnessCell

DEADLINE_S = 40


class ZonedCell(Cell):
    """Each replica has a zone of its own, unless `own` gives it other settings."""

    def __init__(self, replicas=3, settings=None):
        self.own = {}
        super().__init__(replicas, settings, client_addresses=True)

    def settings_of(self, replica):
        settings = {"conclave.replica.zone": f"zone-{replica.number}", "conclave.backup.directory": self.directory}
        return super().settings_of(replica) | settings | self.own.get(replica.number, {})

    def restart(self, number, settings):
        self.own[number] = settings
        self.stop(number)
        self.configure(self.replicas[number])
        self.start(number)
        self.wait_serving()


@contextlib.contextmanager
def serving(replicas=3, settings=None):
    with ZonedCell(replicas, settings) as cell:
        cell.start()
        cell.wait_serving()
        yield cell


@contextlib.contextmanager
def client_of(cell):
    client = Kazoo(cell.hosts(cell.wait_serving()))
    client.start()
    yield client
    client.stop()


def text_of(cell):
    return run("doctor", "--servers", cell.hosts(1), code=None).stdout


def finds(cell, check, says="", code=1):
    """Waits until that is the only kind of finding, and returns the JSON. A busy machine can add `disk` to any cell."""
    runs = []

    def holds():
        runs.append(run("doctor", "--json", "--servers", cell.hosts(1), code=None))
        found = [one for one in json.loads(runs[-1].stdout)["findings"] if one["check"] != "disk" or check == "disk"]
        if check is None:
            return not found
        return all(one["check"] == check for one in found) and any(says in one["problem"] for one in found)

    wait_for(holds, DEADLINE_S, lambda: f"only `{check}` with `{says}`: {runs[-1]}", 0.2)
    expect(runs[-1].returncode == (code if json.loads(runs[-1].stdout)["findings"] else 0), str(runs[-1]))
    return runs[-1].stdout


def members():
    with serving() as cell:
        finds(cell, None)
        said = text_of(cell)
        expect(said == "checked 3 replicas: nothing is wrong\n" or "slow disk" in said, said)
        cell.kill(3)
        finds(cell, "member", f"voter 3 ({HOST}) does not answer the master")
        expect("conclave member replace 3" in " ".join(text_of(cell).split()), "the fix is not printed")
        for part in ("journal", "snapshots"):
            shutil.rmtree(cell.replicas[3].data_dir / part)
        cell.start(3)
        finds(cell, "member", "does not take full part")
        cell.kill(2, 3)
        finds(cell, "master", "no master", code=3)
        cell.kill(1)
        finds(cell, "master", "no replica could be queried", code=3)


def layout():
    with serving(4) as cell:
        finds(cell, "even", "4 voters")
    for zone, says in (("eu-1a", "in the zone eu-1a"), (None, f"on the host {HOST}")):
        with ZonedCell() as cell:
            for number, replica in cell.replicas.items():
                cell.own[number] = {"conclave.replica.zone": zone}
                cell.configure(replica)
            cell.begin()
            finds(cell, "zone", f"all 3 voters are {says}")
    with tempfile.TemporaryDirectory() as backups, WitnessCell(
            settings={"conclave.replica.zone": "a", "conclave.backup.directory": backups}) as cell:
        cell.start()
        cell.wait_in_step(1, 2, 3)
        finds(cell, "zone", "all 3 voters")
        cell.kill(3)
        finds(cell, "member", "voter 3")


def disk():
    with ZonedCell() as cell:
        preload_slow_disk(cell)
        cell.start()
        with client_of(cell) as client:
            finds(cell, None)  # the first backup would hang too
            slow = cell.followers()[0]
            hang = cell.replicas[slow].directory / "hang"
            hang.touch()
            client.create("/a")
            finds(cell, "disk", f"replica {slow} has a stalled disk")
            hang.rename(hang.with_name("slow"))  # one slow sync among many does not move the 99th percentile
            finds(cell, "disk", f"replica {slow} ({cell.hosts(slow)}) has a slow disk")


def memory():
    with serving(settings={"conclave.memory.tree_bytes_max": 10 << 20}) as cell, client_of(cell) as client:
        def fill(percent):
            while int(cell.mntr(cell.wait_serving())["zk_conclave_tree_bytes"]) < percent * (10 << 20) // 100:
                client.create("/n", bytes(100_000), sequence=True)

        fill(70)
        finds(cell, None)
        fill(82)
        finds(cell, "memory", "of its memory limit of 10.0 MiB")
        fill(96)
        finds(cell, "memory", code=3)


def settings():
    with serving() as cell:
        cell.restart(2, {"skipACL": "yes", "conclave.consensus.heartbeat_ms": 20, "conclave.chubby.lease_min_ms": 2500,
                         "conclave.etcd.keep_alive_needs_login": "true"})
        said = finds(cell, "settings", f"tree.skip_acl differs: the default on replica 1 ({cell.hosts(1)}), replica 3")
        expect("heartbeat" not in said and "lease_min_ms differs" in said and "needs_login differs" in said, said)
        cell.restart(2, {"4lw.commands.whitelist": "srvr"})
        finds(cell, "unchecked", "voter 2")


def backups():
    with ZonedCell() as cell:
        for number, replica in cell.replicas.items():
            cell.own[number] = {"conclave.backup.directory": None}
            cell.configure(replica)
        cell.start()
        finds(cell, "backup", "no replica takes scheduled backups")
        directory = cell.directory / "not mounted"
        cell.restart(1, {"conclave.backup.directory": directory, "conclave.backup.archive_interval_ms": 200})
        expect("no verified backup yet" in finds(cell, "backup", "there is no such directory"), "a backup is claimed")
        directory.mkdir()
        finds(cell, None)


def security():
    with serving() as cell:
        etcd_port, tls_port = free_ports(2)
        cell.restart(2, {"conclave.etcd.port": etcd_port, "conclave.etcd.address": "0.0.0.0"})
        for number in (1, 3):
            cell.restart(number, {"conclave.etcd.port": free_ports(1)[0]})
        finds(cell, "tls", f"without TLS: etcd 0.0.0.0:{etcd_port}")
        authority = Authority(cell.directory)
        authority.make("server", "/CN=server", "-x509", "-days", "10", "-CA", "authority.pem", "-CAkey",
                       "authority.key", "-addext", "basicConstraints=CA:FALSE", "-addext", HOSTS)
        certificate, key = authority.files("server")
        cell.restart(2, {"secureClientPort": tls_port, "secureClientPortAddress": HOST, "portUnification": "true",
                         "conclave.etcd.port": etcd_port,
                         "conclave.tls.certificate": certificate, "conclave.tls.key": key,
                         "conclave.tls.authorities": authority.files("authority")[0]})
        said = finds(cell, "certificate", "for clients of replica 2")
        expect(said.count("expires in 9 days") == 2 and "certificate for other replicas" in said, said)
        authority.sign("server")
        finds(cell, None)


CASES = {case.__name__: case for case in (members, layout, disk, memory, settings, backups, security)}

if __name__ == "__main__":
    if "CONCLAVE_IN_NAMESPACE" not in os.environ:  # one case listens on every interface
        os.execvpe("unshare", ["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"',
                               "sh", sys.executable, "-B", *sys.argv], os.environ | {"CONCLAVE_IN_NAMESPACE": "1"})
    sys.exit(run_chosen(CASES, __doc__))
