#!/usr/bin/python3
"""Turns ZooKeeper ensembles into cells, and back, as docs/migrate/from-zookeeper.md describes.

    finish_test.py [--only NAME]

Prints the cases and `N passed, M failed`. finish_kill_test.py interrupts the same procedures.
"""
import contextlib
import itertools
import shutil
import socket
import subprocess
import sys

from kazoo.client import KazooState
from kazoo.exceptions import InvalidACLError
from kazoo.security import make_acl

from harness.cases import expect, run_chosen
from harness.cell import HOST, Cell, free_ports, wait_for
from harness.certificates import Authority
from harness.commands import conclave
from harness.ensemble_load import DEADLINE_S, Writer, change, connect, same_at_all
from harness.kazoo_clients import Kazoo, end, started
from harness.mixed_ensemble import MixedEnsemble
from harness.trees import differences, everything, fill
from harness.zk_ensemble import ZooKeeperEnsemble

JAAS = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_alice="x"; };'


class Holder:
    """A client of one server, with an ephemeral node and a watch."""

    def __init__(self, ensemble, number, timeout_s=10):
        self.client = connect(ensemble.replicas[number].address, timeout_s)
        self.path = f"/held-{number}"
        self.session = self.client.client_id[0]
        self.states, self.events = [], []
        self.client.add_listener(self.states.append)
        self.client.create(self.path, ephemeral=True)
        self.client.get(self.path, watch=self.events.append)

    def check_session(self):
        wait_for(lambda: self.client.connected, DEADLINE_S, "the client is connected")
        expect(KazooState.LOST not in self.states, f"the session of {self.path} has expired")
        owner = self.client.retry(self.client.set, self.path, b"changed").ephemeralOwner
        expect(owner == self.session == self.client.client_id[0], f"{self.path} has another owner")

    def check_connection(self):
        self.check_session()
        wait_for(lambda: self.events, DEADLINE_S, "the watch fires")
        expect(self.events[0].type == "CHANGED" and not self.states, f"it was disconnected: {self.states}")


def data_of(ensemble):
    client = connect(ensemble.hosts())
    tree = everything(client)
    end(client)
    return {path: node for path, node in tree.items() if path != "/" and not path.startswith(("/log", "/held"))}


def expect_data(ensemble, before):
    after = data_of(ensemble)
    expect(after == before, "the data differs:\n" + "\n".join(differences(before, after)))


def expect_zookeeper_fails(ensemble, number, reason):
    ended = subprocess.run(ensemble.zookeeper_command(ensemble.replicas[number]), capture_output=True, text=True,
                           check=False, timeout=10 * DEADLINE_S)
    expect(ended.returncode != 0 and reason in ended.stdout + ended.stderr, f"ZooKeeper ends otherwise: {ended}")


def server_by_server():
    """Also restarts the cell, and rolls it back while a client keeps running."""
    with MixedEnsemble(settings={"dataLogDir": lambda replica: replica.directory / "logs"}) as ensemble:
        ensemble.begin()
        filler = connect(ensemble.hosts())
        fill(filler)
        end(filler)
        before = data_of(ensemble)
        writer = Writer(ensemble.hosts())
        change(ensemble, writer, ensemble.followers(), ours=True)
        said = ensemble.finish(code=1)
        expect("runs ZooKeeper" in said, f"it does not name the ZooKeeper server: {said}")
        said = conclave("migrate", "check", ensemble.hosts())
        expect("ready to migrate" in said, said)
        change(ensemble, writer, [number for number in ensemble.replicas if number not in ensemble.conclave], ours=True)

        holders = [Holder(ensemble, number) for number in ensemble.replicas]
        expect("permanent" in ensemble.finish("--check") and not ensemble.is_cell(1), "--check changes the ensemble")
        zxid = holders[0].client.last_zxid
        said = ensemble.finish()
        expect("permanent" in said and "now the replicas" in said, said)
        for holder in holders:
            holder.check_connection()
        expect(holders[0].client.last_zxid > zxid, "the zxids went back")
        expect("already the replicas" in ensemble.finish(), "the command cannot be repeated")
        said = conclave("migrate", "check", ensemble.hosts())
        expect("All servers run Conclave" in said and "ready to migrate" not in said, said)
        writer.wait()
        expect_data(ensemble, before)
        ensemble.expect_equal_replicas()

        ensemble.kill()
        expect_zookeeper_fails(ensemble, 1, "Snapshot directory has log files")
        first = ensemble.replicas[1]
        said = conclave("migrate", "import", "--zookeeper-data", first.data_dir, "--zookeeper-logs",
                        first.directory / "logs", code=1)
        expect("outdated" in said, f"the import reads outdated files: {said}")
        ensemble.begin()
        expect(all(map(ensemble.is_cell, ensemble.replicas)), "the same command does not start the cell")
        writer.wait()

        expect("stop it" in ensemble.roll_back(1, code=1), "a running replica is rolled back")
        master = ensemble.master()
        for number in [master, *ensemble.followers()]:  # The others continue without the first, in a later epoch.
            ensemble.stop(number)
            ensemble.roll_back(number)
            if number == master:
                writer.wait()
        expect("no data of a cell" in ensemble.roll_back(1, code=1), "a rollback is repeated")
        quorum = [master, min(set(ensemble.replicas) - {master})]  # One of them lacks the last writes.
        ensemble.start(*quorum)
        ensemble.wait_serving(*quorum)
        writer.wait()
        ensemble.start(*set(ensemble.replicas) - set(quorum))
        ensemble.wait_serving()
        writer.check()
        expect_data(ensemble, before)
        same_at_all(ensemble)
        for holder in holders:
            end(holder.client)


def one_restart():
    """Server 3 lacks the last writes, and is the first to start."""
    with MixedEnsemble(settings={"localSessionsEnabled": "true", "localSessionsUpgradingEnabled": "true"}) as ensemble:
        ensemble.name_release()
        ensemble.begin()
        ensemble.stop(3)
        ensemble.wait_serving(1, 2)
        holder = Holder(ensemble, 1, timeout_s=20)
        fill(holder.client)
        before = data_of(ensemble)
        for replica in ensemble.replicas.values():
            said = conclave("migrate", "join", "--zoo-cfg", replica.config, "--finish", "--check")
            expect(f"server {replica.number} is ready" in said, said)
        ensemble.stop()
        ensemble.conclave, ensemble.finishes = set(ensemble.replicas), True
        ensemble.start(3, 2)
        ensemble.wait_serving(2, 3)
        expect(not ensemble.is_cell(2), "a cell starts without server 1")
        ensemble.start(1)
        ensemble.wait_for_cell()
        holder.check_session()
        expect_data(ensemble, before)
        ensemble.expect_equal_replicas()
        end(holder.client)


def tls_and_sasl():
    """Connections that were authenticated before the switch keep their identities, and new ones get theirs."""
    with MixedEnsemble(conclave=(1, 2, 3)) as ensemble:
        authority = Authority(ensemble.directory)
        authority.pack(*authority.sign("server"), "server.p12")
        certificate, key = authority.sign("alice")
        jaas = ensemble.directory / "jaas.conf"
        jaas.touch(0o600)
        jaas.write_text(JAAS)
        ports = dict(zip(ensemble.replicas, free_ports(3)))
        ensemble.settings |= {
            "secureClientPort": lambda replica: ports[replica.number], "secureClientPortAddress": HOST,
            "ssl.keyStore.location": ensemble.directory / "server.p12", "ssl.keyStore.password": "secret",
            "ssl.trustStore.location": authority.files("authority")[0], "conclave.login.users": jaas}
        ensemble.configure_all()
        ensemble.begin_without_zookeeper()

        def alice():
            return started(Kazoo(f"{HOST}:{ports[1]}", use_ssl=True, ca=authority.files("authority")[0],
                                 certfile=certificate, keyfile=key,
                                 sasl_options={"mechanism": "DIGEST-MD5", "username": "alice", "password": "x"}))

        with alice() as early:
            states = []
            early.add_listener(states.append)
            for scheme, name in (("sasl", "alice"), ("x509", "CN=alice")):
                early.create(f"/{scheme}", acl=[make_acl(scheme, name, all=True)])
            ensemble.finish()
            with alice() as late:
                for client, path in itertools.product((early, late), ("/sasl", "/x509")):
                    client.set(path, b"changed")
            expect(not states, f"the client was disconnected: {states}")


def standalone():
    with MixedEnsemble(replicas=1) as ensemble:
        ensemble.name_release()
        ensemble.begin()
        holder = Holder(ensemble, 1, timeout_s=20)
        join = ["migrate", "join", "--zoo-cfg", ensemble.replicas[1].config, "--finish"]
        expect("stop ZooKeeper first" in conclave(*join, code=1), "it takes the files of a running server")
        holder.client.create("/private", acl=[make_acl("world", "anyone", read=True)])
        conclave(*join, "--check")
        ensemble.stop()
        ensemble.conclave, ensemble.finishes = {1}, True
        for _ in range(2):
            ensemble.begin()
            holder.check_session()
            ensemble.kill()
        expect_zookeeper_fails(ensemble, 1, "log.7fffffffffffffff")
        for file in (ensemble.replicas[1].data_dir / "version-2").glob("snapshot.*"):
            file.unlink()
        expect_zookeeper_fails(ensemble, 1, "No snapshot found")
        ensemble.roll_back(1)
        ensemble.begin()
        wait_for(lambda: KazooState.LOST in holder.states and holder.client.connected, DEADLINE_S, "a new session")
        expect(holder.client.exists("/private"), "the data is lost")
        end(holder.client)


def refusals():
    """Each is corrected, and the migration then succeeds. Server 4 is an observer."""
    with MixedEnsemble(replicas=4, observers=(4,), conclave=(1, 2, 3, 4)) as ensemble:
        ensemble.begin_without_zookeeper()
        writer = Writer(ensemble.hosts(1, 2, 3))

        def refused(text):
            said = ensemble.finish(code=1)
            expect(text in said, f"{text!r} is not in: {said}")
            writer.wait()

        refused("server 4 is not listed")
        ensemble.lists_observers = True
        ensemble.configure_all()
        for number in ensemble.replicas:
            ensemble.stop(number)
            ensemble.start(number)
            ensemble.wait_serving()
        said = conclave("migrate", "finish", "--servers", ensemble.hosts(1, 2, 3), code=1)
        expect("server 4 is missing" in said, said)

        second = ensemble.replicas[2]
        config = second.config.read_text()
        with socket.create_server((HOST, free_ports(1)[0])) as taken:
            lines = {f"conclave.etcd.port={taken.getsockname()[1]}": "etcd.port",
                     "conclave.consensus.engine=raft": "engine raft",
                     "quorum.auth.enableSasl=true": "quorum.auth.enableSasl"}
            for line, text in lines.items():
                second.config.write_text(f"{config}{line}\n")
                refused(text)
        second.config.write_text(config)
        (second.data_dir / "journal").mkdir()
        (second.data_dir / "journal/identity").touch()
        refused("move it away")
        (second.data_dir / "journal/identity").unlink()

        writer.client.set_acls("/", [make_acl("auth", "", all=True), make_acl("world", "anyone", read=True)])
        refused("admin permission")
        ensemble.finish("--auth", "digest:ann:secret")
        expect(ensemble.mode(4) == "observer", "server 4 is no observer of the cell")
        writer.check()
        same_at_all(ensemble)


def check_reads_the_data():
    with MixedEnsemble(replicas=3, conclave=(1, 2, 3)) as ensemble:
        ensemble.begin_without_zookeeper()
        client = connect(ensemble.hosts(1))
        client.create("/for-alice", acl=[make_acl("sasl", "alice", all=True), make_acl("world", "anyone", read=True)])
        client.create("/last")
        first = ensemble.replicas[1]
        check = ["migrate", "join", "--zoo-cfg", first.config, "--finish", "--check"]
        wait_for(lambda: "login.users" in conclave(*check, code=None), DEADLINE_S, "the check asks for SASL users")
        conclave(*check, code=2)
        jaas = first.directory / "jaas.conf"
        jaas.touch(0o600)
        jaas.write_text(JAAS)
        first.config.write_text(f"{first.config.read_text()}conclave.login.users={jaas}\n")
        conclave(*check)
        end(client)
        ensemble.stop()
        for snapshot in (first.data_dir / "version-2").glob("snapshot.*"):
            snapshot.write_bytes(b"damaged")
        expect("no snapshot can be read" in conclave(*check, code=2), "the check passes on damaged files")


def acl_schemes():
    """Like ZooKeeper, a cell refuses an ACL of a scheme that it has no provider for."""
    provider = {"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}
    for kind, settings in itertools.product((ZooKeeperEnsemble, Cell), ({}, provider)):
        with kind(replicas=1, settings=settings) as servers:
            servers.begin()
            client = connect(servers.hosts())
            accepted = []
            for scheme, name in (("sasl", "alice"), ("x509", "CN=alice"), ("ip", "10.0.0.1")):
                with contextlib.suppress(InvalidACLError):
                    accepted.append(client.create(f"/{scheme}", acl=[make_acl(scheme, name, all=True)]))
            expect(accepted == ["/sasl"] * bool(settings) + ["/ip"], f"{kind.name} accepts {accepted}")
            end(client)


def missing_fence():
    """Without the fence, outdated data must not be served either, and a restored cell must start."""
    with MixedEnsemble(conclave=(1, 2, 3), settings={"dataLogDir": lambda one: one.directory / "logs"}) as ensemble:
        ensemble.begin_without_zookeeper()
        ensemble.finish()
        writer = Writer(ensemble.hosts())
        writer.wait()
        ensemble.stop(1)
        first = ensemble.replicas[1]
        logs, aside = first.directory / "logs", first.directory / "aside"
        logs.rename(aside)  # The volume is not mounted.
        join = ["migrate", "join", "--zoo-cfg", first.config]
        expect("already a replica" in conclave(*join, "--check"), "it would start an ensemble")
        expect_zookeeper_fails(ensemble, 1, "Snapshot directory has log files")
        shutil.rmtree(logs)
        aside.rename(logs)
        for fence in first.directory.glob("*/version-2/log.7fffffffffffffff"):
            fence.unlink()
        expect("both ZooKeeper and a cell" in conclave(*join, code=1), "it starts on outdated data")
        for folder in list(first.directory.glob("*/version-2")):
            shutil.rmtree(folder)
        ensemble.start(1)
        ensemble.wait_for_cell()
        writer.check()
        ensemble.stop()
        expect_zookeeper_fails(ensemble, 1, "log files")

        config = first.config.read_text()
        first.config.write_text(f"{config}group.1=1:2:3\n")
        expect("quorum" in ensemble.roll_back(1, code=2), "a minority of the cell could be ZooKeeper's quorum")
        first.config.write_text(f"{config}quorum.auth.enableSasl=true\n")
        (first.data_dir / "conclave-rollback.tmp/version-2").mkdir(parents=True)  # An earlier one has left it.
        expect("converted" in ensemble.roll_back(1), "nothing is converted")
        for number in (2, 3):
            ensemble.roll_back(number)
        epochs = {(one.data_dir / "version-2/acceptedEpoch").read_text() for one in ensemble.replicas.values()}
        expect(len(epochs) == 1, f"a server would refuse its leader: {epochs}")


def late_server_is_ahead():
    """The last server to return has a write that the others lack, because it was never acknowledged."""
    with MixedEnsemble(conclave=(1, 2, 3)) as ensemble:
        ensemble.begin_without_zookeeper()
        ensemble.finish()
        ensemble.stop()
        majority = [ensemble.replicas[number].data_dir for number in (1, 2)]
        for directory in majority:
            shutil.copytree(directory, f"{directory}.before")
        ensemble.begin()
        conclave("shell", ensemble.hosts(3), "create", "/unacknowledged", "x")
        ensemble.stop()
        for directory in majority:
            shutil.rmtree(directory)
            shutil.move(f"{directory}.before", directory)

        for number in ensemble.replicas:
            expect("majority" in ensemble.roll_back(number), "the command does not say in which order to start")
        ensemble.start(1, 2)
        ensemble.wait_serving(1, 2)
        ensemble.start(3)
        ensemble.wait_serving()
        same_at_all(ensemble)
        expect("/unacknowledged" not in data_of(ensemble), "the late server has changed the data")


def lost_disk():
    """A replica that has lost its files must not become a founder again, or start an ensemble."""
    with MixedEnsemble(conclave=(1, 2, 3)) as ensemble:
        ensemble.begin_without_zookeeper()
        ensemble.finish()
        writer = Writer(ensemble.hosts(1, 2))
        third = ensemble.replicas[3]
        for lost in (["journal", "snapshots"], ["journal", "snapshots", "version-2"]):
            ensemble.stop(3)
            for name in lost:
                shutil.rmtree(third.data_dir / name, ignore_errors=True)
            ensemble.start(3)
            ensemble.wait_for_cell()
            expect(ensemble.mode(3) == "observer", "it votes, although it has forgotten its promises")
            writer.wait()
        writer.check()
        ensemble.stop()
        ensemble.roll_back(3)


CASES = {case.__name__: case for case in (server_by_server, one_restart, tls_and_sasl, standalone, refusals,
                                          check_reads_the_data, acl_schemes, missing_fence, late_server_is_ahead,
                                          lost_disk)}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
