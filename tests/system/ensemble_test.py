#!/usr/bin/python3
"""Conclave's replicas as servers of an ensemble of Apache ZooKeeper, as docs/migrate/from-zookeeper.md tells it.

    ensemble_test.py [--only NAME]

observer: one that nobody lists joins three of Debian's ZooKeeper. Clients read, write, watch and hold nodes through it,
go from it to another server in their session, and go on when the leader is killed.
voter: it takes the place of one of the three, with its number, addresses and data, and gives it back. With one of the
others killed it is half of the majority, so what was acknowledged is on its disk. No acknowledged write is lost on the
way.
takeover: Conclave takes the place of all three, leads ZooKeeper's servers on the way, and gives all of them back. All
the time kazoo and ZooKeeper's own client in Java write, watch a node and hold ephemeral ones.
reconfig: a server is added and others are removed while Conclave's leads ZooKeeper's, at last itself.
release: Conclave's servers behave like the release that they replace, also when none of its servers is left.
tls, sasl: servers speak with each other within TLS alone, or log in to each other. Conclave follows, and then leads.

Prints the cases and `N passed, M failed`.
"""
import contextlib
import itertools
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
from typing import Any

from kazoo.client import KazooClient
from kazoo.exceptions import BadArgumentsError, ConnectionLoss, NodeExistsError

from harness.cases import Failed, expect, run_chosen
from harness.cell import HOST, wait_for
from harness.client_programs import CLASS_PATH, JAVA, SOURCES, Program, build
from harness.certificates import Authority
from harness.commands import conclave
from harness.ensemble_load import DEADLINE_S, Writer, change, connect, same_at_all, tried
from harness.kazoo_clients import end
from harness.mixed_ensemble import MixedEnsemble
from harness.trees import fill
from harness.zk_ensemble import release
from harness.zk_wire import protocol
from harness.zk_wire.connection import Connection

OURS = 4  # the observer
PLACE = 1  # of the voter: with equal histories the others go before it
USERS = """
Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="secret"; };
QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_zoo="secret"; };
QuorumLearner { org.apache.zookeeper.server.auth.DigestLoginModule required username="zoo" password="secret"; };
"""


def observer() -> str:
    with MixedEnsemble(replicas=4, observers=(OURS,), conclave=(OURS,)) as ensemble:
        ensemble.start()
        ensemble.wait_serving()
        expect(ensemble.mode(OURS) == "observer", f"it is {ensemble.mode(OURS)}")
        said = conclave("migrate", "check", ensemble.hosts(1, 2, 3))
        expect(said.count(" {}.{}.{}  ".format(*release())) == 3, f"`migrate check` does not name the releases: {said}")
        here, there = connect(ensemble.hosts(OURS)), connect(ensemble.hosts(1))
        fill(here)
        there.create("/elsewhere", b"1")
        same_at_all(ensemble)

        seen = threading.Event()
        here.get("/elsewhere", watch=lambda _: seen.set())
        there.set("/elsewhere", b"2")
        expect(seen.wait(DEADLINE_S), "a watch did not fire")
        try:
            here.create("/elsewhere")
            raise Failed("a node was made twice")
        except NodeExistsError:
            pass

        leader = ensemble.master()
        ensemble.kill(leader)
        began = time.monotonic()
        wait_for(lambda: wrote(here, "/after"), DEADLINE_S, "writes go on when the leader is lost")
        pause = time.monotonic() - began
        ensemble.start(leader)
        ensemble.wait_serving()

        mover = connect(ensemble.hosts(OURS, 1, 2, 3))
        mover.create("/held", ephemeral=True)
        session = mover.client_id
        expect(ensemble.stop(OURS) == {OURS: 0}, "it did not end well")
        wait_for(lambda: wrote(mover, "/moved"), DEADLINE_S, "a client goes on at another server")
        expect(mover.client_id == session and mover.exists("/held"), "a client lost its session")
        ensemble.start(OURS)
        ensemble.wait_serving()
        end(mover)
        same_at_all(ensemble)
        end(here, there)
        return f"writes went on {pause:.1f} s after the leader was killed"


def wrote(client: KazooClient, path: str) -> bool:
    return tried(lambda: client.create(path))


def voter() -> str:
    with MixedEnsemble() as ensemble:
        ensemble.start()
        ensemble.wait_serving()
        writer = Writer(ensemble.hosts())
        client = connect(ensemble.hosts())
        fill(client)
        writer.wait()

        ensemble.stop(PLACE)
        ensemble.conclave.add(PLACE)
        ensemble.start(PLACE)
        ensemble.wait_serving()
        expect(ensemble.mode(PLACE) == "follower", f"it is {ensemble.mode(PLACE)}")
        writer.wait()
        reader = connect(ensemble.hosts(PLACE))
        expect(reader.get("/app")[0] == b"one", "its tree has not what was there before")
        end(reader)

        other = next(n for n in ensemble.followers() if n != PLACE)
        ensemble.kill(other)
        writer.wait()
        ensemble.start(other)
        ensemble.wait_serving()
        leader = ensemble.master()
        ensemble.kill(leader)
        writer.wait()
        ensemble.start(leader)
        ensemble.wait_serving()
        ensemble.kill(PLACE)  # and it comes back with what it has
        writer.wait()
        ensemble.start(PLACE)
        ensemble.wait_serving()
        writer.wait()

        ensemble.stop(PLACE)
        ensemble.conclave.clear()
        ensemble.start(PLACE)  # ZooKeeper, with the files that ours left
        ensemble.wait_serving()
        writer.wait()
        writer.check()
        same_at_all(ensemble)
        end(client)
        return f"{writer.written} writes, the longest pause {writer.pause_s:.1f} s"


class JavaClient:
    """clients/java/PlainClient.java, which writes, holds a node and tells what it sees of /signal."""

    def __init__(self, hosts: str, directory: pathlib.Path) -> None:
        source = SOURCES / "java" / "PlainClient.java"
        build(["javac", "-J-Xmx256m", "-nowarn", "-d", directory, "-cp", CLASS_PATH, source],
              directory, "the Java client")
        command = [*JAVA, "-cp", f"{directory}:{CLASS_PATH}", "PlainClient"]
        self.program = Program(command, hosts, subprocess.DEVNULL)
        self.hear("READY")

    def hear(self, said: str) -> str:
        """The next line that begins like this."""
        deadline = time.monotonic() + DEADLINE_S
        while not (line := self.program.line(deadline) or "FAILED: it ended").startswith(said):
            expect(not line.startswith("FAILED"), f"the Java client, instead of {said!r}: {line}")
        return line

    def check(self) -> str:
        """All that it wrote and held is there."""
        self.program.go()
        said = self.hear("ok ")
        expect(self.program.close() == 0, "the Java client did not end well")
        return said.removeprefix("ok ")


class Clients:
    """Of both kinds. Each must go on in its session, and hear of each change of /signal."""

    def __init__(self, ensemble: MixedEnsemble, directory: pathlib.Path) -> None:
        self.ensemble = ensemble
        self.writer = Writer(ensemble.hosts())
        self.holder = connect(ensemble.hosts())
        fill(self.holder)
        self.holder.create("/held", ephemeral=True)
        self.session = self.holder.client_id
        self.signals = 0
        self.holder.create("/signal", b"0")
        self.seen = b""
        self.holder.DataWatch("/signal", self.see)
        self.java = JavaClient(ensemble.hosts(), directory)

    def see(self, data: bytes, _: object) -> None:
        self.seen = data

    def wait(self) -> None:
        """They write, and hear of a change."""
        self.writer.wait()
        self.signals += 1
        signal = str(self.signals).encode()
        wait_for(lambda: tried(lambda: self.holder.set("/signal", signal)), DEADLINE_S, "kazoo goes on")
        wait_for(lambda: self.seen == signal, DEADLINE_S, f"kazoo hears of change {self.signals}")
        self.java.hear(f"saw {self.signals}")
        expect(self.holder.client_id == self.session and self.holder.exists("/held"), "kazoo lost its session")

    def change(self, numbers: list[int], ours: bool) -> None:
        """One server after the other is stopped, and one of the other kind started in its place."""
        for number in numbers:
            change(self.ensemble, self.writer, [number], ours)
            self.wait()

    def check(self) -> str:
        end(self.holder)
        said = self.java.check()
        self.writer.check()
        return f"kazoo: {self.writer.written} writes, the longest pause {self.writer.pause_s:.1f} s; Java: {said}"


def takeover() -> str:
    with tempfile.TemporaryDirectory() as directory, MixedEnsemble() as ensemble:
        ensemble.start()
        ensemble.wait_serving()
        clients = Clients(ensemble, pathlib.Path(directory))
        leader = ensemble.master()
        clients.change([*(n for n in ensemble.replicas if n != leader), leader], ours=True)
        leader = ensemble.master()
        ensemble.kill(leader)
        clients.wait()
        ensemble.start(leader)
        ensemble.wait_serving()
        clients.change([1, 2], ours=False)
        leader = ensemble.master()
        if leader != 3:
            ensemble.stop(leader)
            wait_for(lambda: ensemble.master() == 3, DEADLINE_S, "Conclave's leads the others")
            clients.wait()
            ensemble.start(leader)
            ensemble.wait_serving()
        clients.change([3], ours=False)
        said = clients.check()
        same_at_all(ensemble)
        return said


class TlsEnsemble(MixedEnsemble):
    def default_settings(self) -> dict[str, Any]:
        own = self.directory / "own.pem"
        if not own.exists():
            files = Authority(self.directory).sign("server")
            own.touch(0o600)
            own.write_text("".join(pathlib.Path(file).read_text() for file in files))
        return super().default_settings() | {"sslQuorum": "true", "ssl.quorum.keyStore.location": own,
                                             "ssl.quorum.trustStore.location": self.directory / "authority.pem"}


class SaslEnsemble(MixedEnsemble):
    def default_settings(self) -> dict[str, Any]:
        users = self.directory / "users.conf"
        users.touch(0o600)
        users.write_text(USERS)
        self.java_options = [f"-Djava.security.auth.login.config={users}", "-Dzookeeper.fips-mode=false"]
        asks = {f"quorum.auth.{key}": "true" for key in ("enableSasl", "learnerRequireSasl", "serverRequireSasl")}
        return super().default_settings() | asks | {"conclave.login.users": users}


def follows_and_leads(ensemble: MixedEnsemble) -> str:
    """With equal histories the largest number leads, and who has a smaller one is called back."""
    with ensemble:
        ensemble.start()
        ensemble.wait_serving()
        client = connect(ensemble.hosts())
        fill(client)
        for ours in (1, 3):
            ensemble.stop(ours)
            wait_for(ensemble.master, DEADLINE_S, "the others go on")  # ours would be there before they elect
            ensemble.conclave.add(ours)
            ensemble.start(ours)
            ensemble.wait_serving()
        expect(ensemble.master() == 2, "ZooKeeper's server does not lead")
        wait_for(lambda: wrote(client, "/followed"), DEADLINE_S, "writes go on when it follows")
        same_at_all(ensemble)
        ensemble.stop(2)
        wait_for(lambda: ensemble.master() == 3, DEADLINE_S, lambda: f"it leads\n{ensemble.describe()}")
        ensemble.start(2)
        ensemble.wait_serving()
        wait_for(lambda: wrote(client, "/led"), DEADLINE_S, "writes go on when it leads")
        same_at_all(ensemble)
        end(client)
        return "it followed and led"


def written_list(ensemble: MixedEnsemble, number: int) -> list[str]:
    """The lines of the file that the server's zoo.cfg names since `reconfig`."""
    settings = dict(line.split("=", 1) for line in ensemble.replicas[number].config.read_text().splitlines())
    expect(not any(key.startswith("server.") for key in settings), f"server {number} has two lists")
    return pathlib.Path(settings["dynamicConfigFile"]).read_text().splitlines()


def change_kind(ensemble: MixedEnsemble, number: int, ours: bool) -> None:
    """It goes on with what the server of the other kind has left, as a part of those that run."""
    ensemble.stop(number)
    (ensemble.conclave.add if ours else ensemble.conclave.discard)(number)
    ensemble.start(number)
    ensemble.wait_serving(*(n for n, replica in ensemble.replicas.items() if replica.running()))


def reconfig() -> str:
    settings = {"reconfigEnabled": "true", "skipACL": "yes"}
    with MixedEnsemble(replicas=4, newcomers=(4,), conclave=(3,), settings=settings,
                       java_options=["-Dzookeeper.skipACL=yes"]) as ensemble:
        ensemble.start(1, 2, 3)
        ensemble.wait_serving(1, 2, 3)
        client = connect(ensemble.hosts())
        if ensemble.master() != 3:
            ensemble.stop(2)
            wait_for(lambda: ensemble.master() == 3, DEADLINE_S, lambda: f"Conclave's leads\n{ensemble.describe()}")
            ensemble.start(2)
        ensemble.start(4)
        ensemble.wait_serving()

        new = ensemble.replicas[4]
        line = f"server.4={HOST}:{new.peer_ports[0]}:{new.peer_ports[1]}:participant;{HOST}:{new.client_port}"
        wait_for(lambda: tried(lambda: client.sync("/")), DEADLINE_S, "a client goes on")
        said = client.reconfig(joining=line, leaving=None, new_members=None)[0].decode()
        expect("server.4=" in said, f"the new list is {said}")
        ensemble.kill(2)
        wait_for(lambda: wrote(client, "/three-of-four"), DEADLINE_S, "three of four decide")
        ensemble.start(2)
        ensemble.wait_serving()
        for number in ensemble.replicas:
            reader = connect(ensemble.hosts(number))
            expect("server.4=" in reader.get("/zookeeper/config")[0].decode(), f"server {number} has the old list")
            end(reader)
        for number in ensemble.replicas:
            expect(written_list(ensemble, number) == written_list(ensemble, 1), f"server {number} wrote another list")
        change_kind(ensemble, 1, ours=True)
        try:
            client.reconfig(joining=None, leaving="1,2,4", new_members=None)
            raise Failed("a list of one voter was taken")
        except BadArgumentsError:
            pass

        expect(ensemble.master() == 3, "Conclave's does not lead any more")
        with contextlib.suppress(ConnectionLoss):  # its own server looks for another leader, too
            client.reconfig(joining=None, leaving="3", new_members=None)
        wait_for(lambda: ensemble.master() not in (None, 3), DEADLINE_S,
                 lambda: f"another one leads\n{ensemble.describe()}")
        wait_for(lambda: wrote(client, "/without-it"), DEADLINE_S, "the others go on")
        ensemble.stop(3)
        wait_for(lambda: written_list(ensemble, 1) == written_list(ensemble, 4), DEADLINE_S, "both have the last list")
        expect(not any(line.startswith("server.3=") for line in written_list(ensemble, 1)), "3 is still there")
        change_kind(ensemble, 1, ours=False)
        end(client)
        return f"server {ensemble.master()} leads the others"


class ListingEnsemble(MixedEnsemble):
    lists_clients = True


def answers_at(address: str, name: str) -> tuple[str, ...]:
    """What differs between releases: `exists` without permission, and create2 in a multi."""
    connection = Connection(int(address.rpartition(":")[2]))
    create = {"path": f"/{name}", "data": b"", "acl": [(31, "ip", "10.9.9.9")], "flags": 0}
    replies = []
    for operation, values in (("multi", {"ops": [("create2", create)]}), ("exists", create | {"watch": False})):
        connection.send(protocol.OPCODES[operation], protocol.encode(operation, values))
        _, _, error, body = connection.receive()
        results = protocol.decode(operation, error, body).get("results")
        replies.append(results[0]["result"] if results else protocol.error_name(error))
    connection.close()
    return tuple(replies)


def same_release() -> str:
    with ListingEnsemble() as ensemble:
        names = (f"node-{n}" for n in itertools.count())

        def answers() -> set[tuple[str, ...]]:
            return {answers_at(replica.address, next(names)) for replica in ensemble.replicas.values()}

        ensemble.start()
        ensemble.wait_serving()
        before = answers()
        advice = conclave("migrate", "check", "--json", ensemble.hosts())
        expect(("clients.zookeeper_release" in advice) == (release() >= (3, 8, 2)), advice)
        for number in (1, 3):
            change_kind(ensemble, number, ours=True)
        if ensemble.master() == 2:
            change_kind(ensemble, 2, ours=False)
        expect(ensemble.master() != 2 and answers() == before, "the answers differ while Conclave's server leads")
        change_kind(ensemble, 2, ours=True)
        expect(answers() == before, "the answers differ when no server of ZooKeeper is left")
        ensemble.stop()
        ensemble.start()
        ensemble.wait_serving()
        expect(answers() == before, "the answers differ after a restart of all servers")
        return f"all answer {before}"


CASES = {"observer": observer, "voter": voter, "takeover": takeover, "reconfig": reconfig, "release": same_release,
         "tls": lambda: follows_and_leads(TlsEnsemble()), "sasl": lambda: follows_and_leads(SaslEnsemble())}


if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
