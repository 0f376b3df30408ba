"""Two PostgreSQL servers under Patroni, with synchronous replication. A unit of work is a committed row.

There must never be two primaries, and no fault of the service may demote or restart the primary.
"""
import contextlib
import json
import os
import pathlib
import shutil
import signal

import psycopg2

from application import NODES, Application, Expected, Scenario, fetch
from harness.cache import SERVERS, package_file
from harness.cases import expect
from harness.databases import children_of
from harness.network import between
from processes import output
from services import PASSWORD, USER

PORTS = {"one": 5432, "two": 5433}
REST_PORTS = {"one": 8008, "two": 8009}
OWNER = "nobody"  # PostgreSQL refuses to run as root.
VARIABLES = {"PYTHONPATH": str(SERVERS / "usr/lib/python3/dist-packages")}
TOKEN_S = 20
REQUEST_FAILED = "ERROR: (Request to server|Failed to get list of machines|watchprefix failed)"
STOPPED = "Connection (refused|reset|broken|aborted)|RemoteDisconnected|ECONNRESET|EOF"


class Patroni(Application):
    timeout_s = 30
    observe_s = timeout_s + 3
    timing = {"loop_wait": 5}
    error = r"\S+ \S+ (ERROR|CRITICAL): "
    primary = None  # its identity after the last step

    @staticmethod
    def install():
        return package_file("usr/bin/patroni")

    def launch(self, name):
        home, secrets = self.home(name), self.service.secrets
        key = shutil.copy(secrets.key, home)
        for path in (home, key):
            shutil.chown(path, OWNER)
        tls = {"cacert": secrets.authority, "cert": secrets.certificate, "key": key} if self.service.setup.tls else {}
        rest, database = f"127.0.0.1:{REST_PORTS[name]}", f"127.0.0.1:{PORTS[name]}"
        config = self.write(name, "patroni.yml", json.dumps({
            "scope": "shop", "name": name, "restapi": {"listen": rest, "connect_address": rest},
            self.section: {"hosts": self.service.hosts().split(","), **(tls and tls | self.secure_settings)},
            "bootstrap": {"dcs": {"synchronous_mode": True, **self.timing, "postgresql": {"use_pg_rewind": True}},
                          "initdb": ["no-sync", {"auth": "trust"}]},
            "postgresql": {"listen": database, "connect_address": database, "data_dir": str(home / "data"),
                           "pgpass": str(home / "pgpass"), "bin_dir": str(package_file("usr/lib/postgresql/*/bin")),
                           "basebackup": {"checkpoint": "fast"},
                           "authentication": {"superuser": {"username": "postgres", "password": "one"},
                                              "replication": {"username": "standby", "password": "two"}},
                           "parameters": {"unix_socket_directories": str(home), "fsync": "off",
                                          "shared_buffers": "16MB"}},
            "watchdog": {"mode": "off"}}))
        self.spawn(name, self.install(), config, variables=VARIABLES, user=OWNER)

    def kill(self, name):
        super().kill(name)
        self.kill_database(name)

    def kill_database(self, name):
        """PostgreSQL is not in Patroni's process group."""
        data = self.home(name) / "data"
        with contextlib.suppress(OSError, IndexError):
            postmaster = int((data / "postmaster.pid").read_text().split()[0])
            if pathlib.Path(f"/proc/{postmaster}/cwd").resolve() == data.resolve():
                for pid in [postmaster, *children_of(postmaster)]:
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(pid, signal.SIGKILL)

    def close(self):
        super().close()
        for name in NODES:  # A paused Patroni exits without its database.
            self.kill_database(name)

    def sql(self, name, statement):
        """Returns None after an error or a warning. A commit that the standby has not confirmed only warns."""
        try:
            with contextlib.closing(psycopg2.connect(host="127.0.0.1", port=PORTS[name], user="postgres")) as database:
                database.autocommit = True
                cursor = database.cursor()
                cursor.execute(statement)
                return None if database.notices else [row[0] for row in cursor] if cursor.description else []
        except psycopg2.Error:
            return None

    def patronictl(self, *arguments):
        return output("patronictl", "-c", self.home("one") / "patroni.yml", *arguments, variables=VARIABLES)

    def is_primary(self, name):
        return self.sql(name, "SELECT pg_is_in_recovery()") == [False]

    def start(self):
        self.repeat(lambda: expect(not all(map(self.is_primary, ("one", "two", "one"))), "there are two primaries"))
        for name in NODES:  # Both compete to initialize the cluster.
            self.launch(name)
        self.until(self.is_ready_after_reload, "Patroni has a primary and a synchronous standby")
        expect(self.sql(self.leader(), "CREATE TABLE rows (n int)") is not None, "the table cannot be created")
        self.until(lambda: "Sync Standby" in self.patronictl("list"), "patronictl lists the standby")

    def has_role(self, name, role):
        """Patroni answers from the keys in the service."""
        return fetch(f"http://127.0.0.1:{REST_PORTS[name]}/{role}")[0] == 200

    def is_ready(self):
        return any(self.sql(primary, "SELECT sync_state FROM pg_stat_replication") == ["sync"]
                   and self.has_role(primary, "primary") and self.has_role(standby, "synchronous")
                   for primary, standby in (NODES, NODES[::-1]))

    def is_ready_after_reload(self):
        """Patroni 3.0.2 drops a ZooKeeper watch event that arrives while it reads the cluster, which is likely while
        both nodes start. A request for /cluster makes it read the keys and set its watches again.
        """
        for port in REST_PORTS.values():
            fetch(f"http://127.0.0.1:{port}/cluster")
        return self.is_ready()

    def leader(self):
        return next(filter(self.is_primary, NODES), None)

    def work(self, number):
        return [row for row, name in enumerate(NODES, 2 * number)
                if self.sql(name, f"INSERT INTO rows VALUES ({row})") is not None]

    def stored(self):
        return self.sql(self.until(self.leader, "there is a primary"), "SELECT n FROM rows") or []

    def identity(self, name):
        """Changes with every restart, promotion and demotion."""
        life = "SELECT pg_postmaster_start_time() || ' ' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)"
        return name, self.sql(name, life), self.log(name).count("demot")

    def check_running(self):
        """Fails at once after a demotion, because the work may never resume."""
        super().check_running()
        if self.primary:
            name, _, demotions = self.primary
            expect(self.log(name).count("demot") == demotions, "the primary was demoted")

    def check(self):
        before, self.primary = self.primary, self.identity(self.leader())
        expect(before in (None, self.primary), f"the primary was demoted or restarted: {before}, then {self.primary}")

    def fault_failover(self):
        super().fault_failover()
        self.primary = self.identity(self.leader())

    def fault_switchover(self):
        old, new = sorted(NODES, key=self.leader().__ne__)
        self.primary = None
        said = self.patronictl("switchover", "--master", old, "--candidate", new, "--force")
        expect(f'Successfully switched over to "{new}"' in said, said)
        self.until(lambda: self.leader() == new, "the standby is promoted")
        self.primary = self.identity(new)


class PatroniOnZooKeeper(Patroni):
    name = "patroni-zookeeper"
    section = "zookeeper"
    # kazoo can reconnect to the hung replica, and then waits for a third of the session timeout. With Patroni's default
    # retry_timeout, that demotes the primary, on ZooKeeper too.
    timeout_s = 40
    observe_s = timeout_s + 3
    timing = {"ttl": timeout_s, "loop_wait": 4, "retry_timeout": 18}
    secure = {"tls": True}  # This release has no SASL, so its certificate is its login.
    secure_settings = {"use_ssl": True, "set_acls": {f"CN={USER}": ["ALL"]}}
    expected = [
        Expected("Failed to create /service/shop/initialize.*NodeExistsError", "The other node was first.", "start"),
        Expected(r"kazoo.exceptions.(ConnectionLoss|SessionExpiredError)|Error communicating with DCS",
                 "Patroni fails its own requests while it reconnects. A real expiry would demote the primary."),
        Expected(r"get\(timeout=1\).*KazooTimeoutError", "Patroni waits only 1 s for the hung replica.", "hang"),
    ]


class PatroniOnEtcd(Patroni):
    name = "patroni-etcd"
    api, section = "etcd", "etcd3"
    secure = {"tls": True, "login": "password"}
    secure_settings = {"protocol": "https", "username": USER, "password": PASSWORD}
    scenarios = [*Patroni.scenarios,
                 Scenario("auth-enable same-password old-token", {"token_s": TOKEN_S}, "secure"),
                 Scenario("import failover-imported hang-each kill-all switchover cut-off", security="secure")]
    expected = [
        Expected(f"{REQUEST_FAILED}.*timed out", "The replica does not respond.", "hang hang-each old-token cut-off"),
        Expected(f"{REQUEST_FAILED}.*({STOPPED})", "The replica has stopped.", "kill kill-all replace upgrade"),
        Expected("watchprefix failed.*InvalidChunkLength", "Patroni closes its own watch when it changes servers."),
        Expected("watchprefix failed.*etcdserver: server stopped", "The replica is shutting down.", "replace upgrade"),
        Expected("watchprefix failed.*user name is empty",
                 "Unlike etcd, a cell cancels a watch that loses its permission. Patroni then logs in.", "auth-enable"),
        Expected(r"EtcdException: POST /v3/kv/put request failed",
                 "After such a failure, Patroni publishes its state only in its next cycle."),
        Expected("/kv/put.*etcdserver: no leader",
                 "A cell refuses a write that etcd lets time out. Patroni moves with its next keep-alive.", "cut-off"),
        Expected("Invalid auth token", "Patroni then logs in again.", "same-password old-token"),
    ]

    def start(self):
        if self.service.setup.login:
            for words in ("user add root --interactive=false", "user grant-role root root", "role add patroni",
                          "role grant-permission patroni --prefix readwrite /service/",
                          f"user add {USER} --interactive=false", f"user grant-role {USER} patroni"):
                self.service.etcdctl(words)
            if "auth-enable" not in self.faults:
                self.service.enable_logins()
        super().start()

    def fault_auth_enable(self):
        self.service.enable_logins()
        self.keep_working(self.observe_s)

    def fault_same_password(self):
        self.service.etcdctl(f"user passwd {USER} --interactive=false")
        self.keep_working(self.observe_s)

    def fault_old_token(self):
        self.keep_working(TOKEN_S + 3)
        self.fault_hang()

    def fault_hang_each(self):
        for number in self.service.members:
            with self.service.hung(number):
                self.keep_working(self.observe_s)

    def fault_cut_off(self):
        with self.service.network.dropping(between([self.replica_in_use()], self.service.members)):
            self.keep_working(self.observe_s)

    def fault_kill_all(self):
        with self.service.killed(*self.service.members):
            pass
        self.keep_working(self.observe_s)

    def fault_import(self):
        def revision():
            return json.loads(self.service.etcdctl("get / -w json"))["header"]["revision"]

        self.patronictl("pause", "--wait")
        for name in NODES:
            self.stop(name)
        self.service = self.service.move_to_cell()
        for user in ("root", USER):
            self.service.etcdctl(f"user passwd {user} --interactive=false")
        self.service.enable_logins()
        imported = revision()
        for name in NODES:
            self.launch(name)
        self.until(lambda: self.is_ready() and revision() > imported + 2, "Patroni writes to the cell")
        self.patronictl("resume", "--wait")

    fault_failover_imported = Patroni.fault_failover
