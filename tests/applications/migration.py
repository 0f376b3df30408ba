"""Kafka, Vault and a Curator election keep running while their ZooKeeper ensemble becomes a cell, and goes back.

The unit of work that the table reports is a node that a probe creates, so that the longest interruption is the
service's own. Kafka and Vault do their usual work beside it.
"""
import contextlib
import itertools
import os
import re

from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

from application import EXPIRED, NODES, TLS_RESET, Application, Expected, Scenario
from harness.cases import expect
from harness.cell import conclave_binary
from harness.kazoo_clients import end
from harness.network import address
from harness.zk_ensemble import class_path
from kafka import Kafka, solr_jars
from processes import DEADLINE_S, JAVA_OPTIONS, output
from services import TLS_VERSIONS, Service, ZooKeeper
from vault import Vault

BATCH = 1000  # extra nodes under one parent
BATCHES = int(os.environ.get("MIGRATION_NODES", 100_000)) // BATCH
DATA = b"x" * 100
EPHEMERAL_PARENTS = {"kafka": "/kafka/brokers/ids", "vault": "/vault/core/_lock", "curator": "/latch"}


class Ensemble(Service):
    """Each machine runs ZooKeeper or `conclave migrate join`, always with the same zoo.cfg and dataDir."""

    name = "the ensemble"

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.binary = conclave_binary()
        self.join_options = {}  # of the machines that run Conclave
        self.configs = {}

    def configure(self, settings):
        secure = TLS_VERSIONS | {"conclave.login.users": self.secrets.jaas} if self.setup.tls else {}
        self.configs = {n: self.zoo_cfg(n, {"reconfigEnabled": "false"} | settings | secure) for n in self.members}

    def migrate(self, verb, number, *options):
        return [self.binary, "migrate", verb, "--zoo-cfg", self.configs[number], *options]

    def command(self, number):
        if number in self.join_options:
            return self.migrate("join", number, *self.join_options[number])
        users = [f"-Djava.security.auth.login.config={self.secrets.jaas}"] * bool(self.setup.login)
        return ["java", *JAVA_OPTIONS, "-Xmx2g", *users, "-cp", class_path(ZooKeeper.install()),
                "org.apache.zookeeper.server.quorum.QuorumPeerMain", self.configs[number]]

    def run_on(self, number, verb, *options):
        self.write(number, f"{verb}.out", output(*self.network.on(number), *self.migrate(verb, number, *options)))

    def stop_all(self):
        for process in self.running.values():
            process.terminate()
        for number in list(self.running):
            self.running.pop(number).wait(DEADLINE_S)

    def restart_all(self):
        self.stop_all()
        self.start()
        self.master()

    def finish(self):
        self.administer("migrate", "finish", "--yes")
        self.master()


class Migration(Application):
    """The processes of this application are the Curator candidates. `parts` are the other applications."""

    first_service = Ensemble
    is_procedure = True
    pause_s = 0.01
    timeout_s = 40  # Curator asks for 60 s, and this is the longest session that the service grants.
    zoo_cfg = {}
    record_start = rf"{Application.record_start}|state |role "
    expected = [
        TLS_RESET,
        EXPIRED,
        Expected("LeaderLatch .*failed to find our node", "The candidate's node has gone with its session.", "expiry"),
    ]

    @staticmethod
    def install():
        for kind in (ZooKeeper, Kafka, Vault):
            kind.install()

    def __init__(self, directory, service, faults):
        super().__init__(directory / "curator", service, faults)
        service.configure(self.zoo_cfg)
        kinds = [Kafka] if service.setup.login == "sasl" else [Kafka, Vault]
        self.parts = [kind(directory / kind.name, service, faults) for kind in kinds]
        self.probe, self.probe_states = None, []
        self.lost_by_zookeeper = set()  # the clients whose sessions did not survive ZooKeeper's own restart
        self.reported = {}

    def launch(self, name):
        self.spawn(name, "java", *self.java_options(name), "-cp", self.class_path, "CuratorCandidate",
                   self.service.hosts())

    def start(self):
        with self.session() as client:
            client.create("/probe")
            client.create("/extra")
            for batch in range(BATCHES):
                transaction = client.transaction()
                transaction.create(f"/extra/{batch}")
                for number in range(BATCH):
                    transaction.create(f"/extra/{batch}/{number}", DATA)
                transaction.commit()
        self.service.restart_all()  # ZooKeeper writes a snapshot, so that no measured restart replays the whole log.
        self.class_path = self.compile("CuratorCandidate", solr_jars("modules/hadoop-auth/lib"))
        for name in NODES:
            self.launch(name)
        for part in self.parts:
            part.start()
            part.start_work()
        self.probe = self.service.client(self.service.hosts())
        self.probe.add_listener(self.probe_states.append)

    @contextlib.contextmanager
    def session(self, number=None):
        client = self.service.client(f"{address(number)}:{self.service.port}" if number else self.service.hosts())
        try:
            yield client
        finally:
            end(client)

    def printed(self, name, what):
        return re.findall(rf"(?m)^{what} (\w+)$", self.log(name))

    def leader(self):
        leaders = [name for name in NODES if self.printed(name, "role")[-1:] == ["leader"]]
        return leaders[0] if len(leaders) == 1 else None

    def is_ready(self):
        are_connected = all(self.printed(name, "state")[-1:] in (["CONNECTED"], ["RECONNECTED"]) for name in NODES)
        return are_connected and self.leader() and all(part.is_ready() for part in self.parts)

    def work(self, number):
        with contextlib.suppress(KazooException, KazooTimeoutError):
            self.probe.create_async(f"/probe/{number}").get(timeout=DEADLINE_S)
            return [number]
        return []

    def stored(self):
        with self.session() as client:
            client.sync("/")
            return list(map(int, client.get_children("/probe")))

    def check_running(self):
        super().check_running()
        for part in self.parts:
            part.check_running()
            if part.thread_errors:
                raise part.thread_errors[0]

    def keep_working(self, seconds=0, units=5):
        super().keep_working(seconds, units)
        for part in self.parts:
            part.keep_working(0, units)

    def lost(self):
        return super().lost() | {(part.name, unit) for part in self.parts for unit in part.lost()}

    def check(self):
        for number in self.service.members:
            with self.session(number) as client:
                client.sync("/")
                count = sum(client.get(f"/extra/{batch}")[1].numChildren for batch in range(BATCHES))
                expect(count == BATCHES * BATCH, f"server {number} has {count} of {BATCHES * BATCH} extra nodes")
                expect(all(client.get(f"/extra/{batch}/{batch % BATCH}")[0] == DATA for batch in range(BATCHES)),
                       f"server {number} has extra nodes with wrong data")
        for part in self.parts:
            progress = part.progress[self.reported.get(part.name, 0):]
            self.reported[part.name] = self.reported.get(part.name, 0) + len(progress) - 1
            pause_s = max(b - a for a, b in itertools.pairwise(progress))
            print(f"{'':8}{part.name}: {len(part.acknowledged)} units of work, longest interruption {pause_s:.1f} s")

    def unexpected_errors(self, step):
        """To a client, most steps are a restart of its servers, as in an upgrade. `finish` must be invisible."""
        def seen_by(name):
            if step == "rollback" or name in self.lost_by_zookeeper and step != "finish":
                return "expiry"
            return step if step in ("start", "finish") else "upgrade"

        return [*(f"curator {error}" for error in super().unexpected_errors(seen_by("curator"))),
                *(f"{part.name} {error}" for part in self.parts
                  for error in part.unexpected_errors(seen_by(part.name)))]

    def close(self):
        self.ended.set()
        if self.probe:
            end(self.probe)
        for part in self.parts:
            part.ended.set()
        for part in self.parts:
            part.close()
        super().close()

    def sessions(self):
        """Returns, for each client, what would change if one of its sessions expired."""
        self.until(self.is_ready, "all applications are ready")
        self.keep_working()
        found = {"probe": {"session": self.probe.client_id[0]}}
        with self.session() as client:
            client.sync("/")
            for name in ("curator", *(part.name for part in self.parts)):
                parent = EPHEMERAL_PARENTS[name]
                self.until(lambda: len(client.get_children(parent)) == len(NODES), f"{parent} lists both processes")
                stats = {child: client.exists(f"{parent}/{child}") for child in client.get_children(parent)}
                found[name] = {child: hex(stat.ephemeralOwner) for child, stat in stats.items() if stat}
            found["kafka"] |= {"controller": hex(client.get("/kafka/controller")[1].ephemeralOwner),
                               "epoch": client.get("/kafka/controller_epoch")[0]}
        for name, application in (("curator", self), *((part.name, part) for part in self.parts)):
            found[name]["leader"] = self.until(application.leader, f"{name} has a leader")
        found["curator"]["lost"] = [self.printed(name, "state").count("LOST") for name in NODES]
        return found

    def changed_sessions(self, action, observe_s):
        before = self.sessions()
        action()
        self.keep_working(observe_s)
        return {name: f"{before[name]} became {after}" for name, after in self.sessions().items()
                if after != before[name]}

    def keep_sessions(self, action, observe_s=Application.observe_s):
        changed = self.changed_sessions(action, observe_s)
        lost = [f"{name}: {change}" for name, change in changed.items() if name not in self.lost_by_zookeeper]
        self.problems += [f"a session has expired, or the leader has changed in {one}" for one in lost]

    def fault_reboot(self):
        self.keep_sessions(self.service.restart_all)

    def fault_rollback(self):
        """The master stops first and the cell goes on without it, so that the machines have different data."""
        service = self.service
        master = service.master()
        service.stop(master)
        self.keep_working()
        service.stop_all()
        service.join_options.clear()
        for index, number in enumerate(sorted(service.members, key=master.__ne__)):
            if index > len(service.members) // 2:
                self.until(lambda: service.role(master), "a majority of ZooKeeper serves")
            service.run_on(number, "rollback")
            service.start(number)
        service.master()
        self.keep_working(self.timeout_s + 3)
        self.sessions()  # Each process must have registered again.


class MigrationByJoin(Migration):
    name = "migration-join"
    scenarios = [Scenario("join finish reboot rollback", security="plain")]

    def fault_join(self):
        def replace_each():
            master = service.master()
            for number in sorted(service.members, key=master.__eq__):
                service.stop(number)
                service.join_options[number] = []
                service.start(number)
                service.master()
                self.keep_working()

        service = self.service
        self.keep_sessions(replace_each)

    def connection_changes(self):
        return {name: len(self.printed(name, "(?:state|role)")) for name in NODES} | {"probe": len(self.probe_states)}

    def fault_finish(self):
        """The step outlasts the longest session, in case the cell does not renew the sessions that it took over."""
        before = self.connection_changes()
        self.keep_sessions(self.service.finish, self.timeout_s + 3)
        if broken := [name for name, count in self.connection_changes().items() if count != before[name]]:
            self.problems.append(f"the connection of these Curator candidates or the probe was interrupted: {broken}")


class MigrationByRestart(Migration):
    name = "migration-restart"
    scenarios = [Scenario("zookeeper-restart restart reboot rollback")]
    zoo_cfg = {"conclave.clients.zookeeper_release": "3.9.3"}

    def fault_zookeeper_restart(self):
        self.lost_by_zookeeper = set(self.changed_sessions(self.service.restart_all, self.observe_s))
        for name in sorted(self.lost_by_zookeeper):
            print(f"{'':8}{name}: ZooKeeper's own restart does not keep its sessions, so Conclave need not either")

    def fault_restart(self):
        def switch():
            service.join_options = {number: ["--finish"] for number in service.members}
            service.restart_all()
            service.finish()

        service = self.service
        for number in service.members:
            service.run_on(number, "join", "--finish", "--check")
        self.keep_sessions(switch, self.timeout_s + 3)
