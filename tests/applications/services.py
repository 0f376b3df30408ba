"""A cell, a ZooKeeper ensemble and an etcd cluster behind one interface, and the faults that they suffer.

Each replica has a machine of its own, and uses the standard ports and the default timeouts.
"""
import contextlib
import dataclasses
import json
import logging
import re
import signal
import socket
import ssl

from kazoo.client import KazooClient

from harness import released
from harness.cache import package_file
from harness.cases import Failed
from harness.cell import conclave_binary
from harness.certificates import Authority
from harness.debian_packages import PEER_SUITE, etcd_program, fetch_zookeeper
from harness.network import SWITCH, address
from harness.superuser import AS_SUPER, SUPER, SUPER_DIGEST
from harness.zk_ensemble import class_path
from processes import DEADLINE_S, JAVA_OPTIONS, Processes, output, until

MACHINES = range(1, 7)
USER, PASSWORD = "application", "secret"
LOGIN_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required"
TLS_VERSIONS = {"ssl.enabledProtocols": "TLSv1.2,TLSv1.3"}  # Flink and Kafka use TLS 1.2, which ZooKeeper 3.9 disables.


@dataclasses.dataclass(frozen=True)
class Setup:
    api: str  # "zookeeper" or "etcd"
    tls: bool = False  # The service accepts only TLS, and requires client certificates.
    login: str = ""  # "sasl", "digest" or "password"
    token_s: int = 0  # the lifetime of etcd tokens, if it is not the default
    previous_release: bool = False
    zoo_cfg: bool = False


class Secrets:
    """The certificates and the JAAS file of docs/operate/security.md and logins.md."""

    def __init__(self, directory):
        self.directory = directory
        authority = Authority(directory)
        self.files = authority.files
        self.authority = self.files("authority")[0]
        self.certificate, self.key = authority.sign(USER, "extendedKeyUsage=clientAuth")
        for number in (*MACHINES, SWITCH):
            authority.sign(number, f"subjectAltName=IP:{address(number)}")
        self.jaas = self.private("jaas.conf", f'Server {{ {LOGIN_MODULE} user_{USER}="{PASSWORD}"; }};\n')
        self.stores = {name: self.private(f"{name}-both.pem", output("cat", *reversed(self.files(name))))
                       for name in (USER, *MACHINES)}
        self.context = ssl.create_default_context(cafile=self.authority)
        self.context.load_cert_chain(self.certificate, self.key)

    def private(self, name, text):
        path = self.directory / name
        path.touch(0o600)
        path.write_text(text)
        return str(path)


class Service(Processes):
    """A subclass provides `command(number)` and `swap(old, new)`, which replaces a member."""

    binary = None  # the `conclave` program of a service that runs it

    def __init__(self, directory, network, secrets, setup, members=(1, 2, 3)):
        super().__init__(directory)
        self.network, self.secrets, self.setup, self.members = network, secrets, setup, list(members)
        self.zookeeper_port = 2281 if setup.tls else 2181
        self.port = 2379 if setup.api == "etcd" else self.zookeeper_port
        self.scheme = "https" if setup.tls else "http"
        self.has_logins = False

    def hosts(self, port=None):
        return ",".join(f"{address(number)}:{port or self.port}" for number in self.members)

    def urls(self, *numbers):
        return ",".join(f"{self.scheme}://{address(number)}:2379" for number in numbers or self.members)

    def start(self, *numbers):
        for number in numbers or self.members:
            self.spawn(number, *self.network.on(number), *self.command(number))

    def role(self, number):
        """Returns "leader" or "follower", or None if the replica does not serve."""
        with contextlib.suppress(OSError), socket.create_connection((address(number), self.zookeeper_port), 10) as raw:
            with self.secrets.context.wrap_socket(raw, server_hostname=address(number)) if self.setup.tls else raw as s:
                s.sendall(b"srvr")
                for line in s.makefile():
                    if found := re.match("Mode: (leader|follower)", line):
                        return found[1]
        return None

    def master(self):
        """Waits until every member serves. A master that was paused still calls itself the leader for a moment."""
        def found():
            self.check_running()
            roles = [self.role(number) for number in self.members]
            return None not in roles and roles.count("leader") == 1 and self.members[roles.index("leader")]
        return until(found, f"all replicas of {self.name} serve")

    def used_by(self, pid):
        """Returns the replica to which the process has sent something most recently."""
        def connections():
            listed = output("ss", "-tinpOH", "state", "established", f"dport = :{self.port}")
            return [(int((re.findall(r"lastsnd:(\d+)", line) or [0])[0]), number)
                    for line in listed.splitlines() for number in self.members
                    if f"pid={pid}," in line and re.search(rf"{address(number)}]?:{self.port} ", line)]
        return min(until(connections, f"process {pid} is connected"))[1]

    def client(self, hosts):
        """Returns a connected ZooKeeper client of the superuser, which reconnects without delay."""
        logging.getLogger("kazoo").setLevel(logging.CRITICAL)  # It logs each broken connection.
        sasl = {"mechanism": "DIGEST-MD5", "username": USER, "password": PASSWORD}
        client = KazooClient(hosts, 30, connection_retry={"max_tries": -1, "delay": 0.02, "max_delay": 0.02},
                             auth_data=[("digest", SUPER)], use_ssl=self.setup.tls, ca=self.secrets.authority,
                             certfile=self.secrets.certificate, keyfile=self.secrets.key,
                             sasl_options=sasl if self.setup.login == "sasl" else None)
        client.start(DEADLINE_S)
        return client

    def tls_options(self, prefix):
        return [f"{prefix}-ca", self.secrets.authority, f"{prefix}-cert", self.secrets.certificate,
                f"{prefix}-key", self.secrets.key] * self.setup.tls

    def administer(self, *arguments):
        output(self.binary, *arguments, "--servers", self.hosts(self.zookeeper_port), "--timeout", DEADLINE_S,
               *AS_SUPER, *self.tls_options("--tls"))

    def etcdctl(self, words, *numbers):
        secrets = self.secrets
        tls = ["--cacert", secrets.authority, "--cert", secrets.certificate, "--key", secrets.key] * self.setup.tls
        return output("etcdctl", "--endpoints", self.urls(*numbers), "--dial-timeout=30s", "--command-timeout=30s",
                      *tls, *[f"--user=root:{PASSWORD}"] * self.has_logins, *words.split(), typed=f"{PASSWORD}\n")

    def enable_logins(self):
        self.etcdctl("auth enable")
        self.has_logins = True

    def zoo_cfg(self, number, more):
        self.write(f"{number}/data", "myid", f"{number}\n")
        settings = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5, "dataDir": self.home(f"{number}/data"),
                    "reconfigEnabled": "true", "DigestAuthenticationProvider.superDigest": SUPER_DIGEST,
                    "4lw.commands.whitelist": "srvr,mntr,ruok,conf", "admin.enableServer": "false"}
        if self.setup.tls:
            settings |= {"secureClientPort": 2281, "sslQuorum": "true",
                         "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory"}
            for prefix in ("ssl", "ssl.quorum"):
                settings |= {f"{prefix}.keyStore.location": self.secrets.stores[number],
                             f"{prefix}.trustStore.location": self.secrets.authority}
        if self.setup.login == "sasl":
            settings |= {"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                         "enforce.auth.enabled": "true", "enforce.auth.schemes": "sasl"}
        lines = [f"{key}={value}" for key, value in (settings | more).items()]
        return self.write(number, "zoo.cfg", "\n".join([*lines, *map(self.server_line, self.members), ""]))

    def server_line(self, number):
        return f"server.{number}={address(number)}:2888:3888" + ("" if self.setup.tls else f";{address(number)}:2181")

    @contextlib.contextmanager
    def killed(self, *numbers):
        for number in numbers:
            self.kill(number)
        yield
        self.start(*numbers)
        self.master()

    @contextlib.contextmanager
    def hung(self, number):
        self.running[number].send_signal(signal.SIGSTOP)
        yield
        self.running[number].send_signal(signal.SIGCONT)
        self.master()

    @contextlib.contextmanager
    def replaced(self, old):
        """The removed replica is stopped only afterwards, because an operator needs time to do that."""
        self.members.append(max(self.members) + 1)
        self.swap(old, self.members[-1])
        self.members.remove(old)
        self.master()
        yield
        self.stop(old)

    def on_exit(self, name, code):
        if name in self.members:  # A removed etcd member exits by itself.
            super().on_exit(name, code)

    def upgrade(self, after_each):
        """Restarts the followers and then the master. ZooKeeper and etcd keep their release."""
        master = self.master()
        for number in sorted(self.members, key=master.__eq__):
            self.stop(number)
            self.start(number)
            self.master()
            after_each()


class Cell(Service):
    name = "Conclave"

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.binary = (released.unpack(released.PREVIOUS, self.home("previous") / "conclave")
                       if self.setup.previous_release else conclave_binary())

    def toml(self, number):
        """Follows configuration.md, membership.md, security.md and logins.md in docs/operate, and develop/etcd.md."""
        setup, (certificate, key) = self.setup, self.secrets.files(number)
        tables = [("cell", {"name": "conclave", "reconfig": True}),
                  *(("[cell.members]", {"id": n, "peer": f"{address(n)}:2888", "client": f"{address(n)}:2181",
                                        "chubby": f"{address(n)}:2190"}) for n in self.members),
                  ("replica", {"id": number, "data_directory": str(self.home(f"{number}/data"))}),
                  ("clients", {"super_digest": SUPER_DIGEST,
                               "four_letter_words": ["srvr", "mntr", "ruok", "isro", "conf"]})]  # Solr sends `conf`.
        if setup.tls:
            tables.append(("tls", {"port": 2281, "certificate": certificate, "key": key,
                                   "authorities": self.secrets.authority, "only": True, "peers": True}))
        if setup.login == "sasl":
            tables.append(("login", {"users": self.secrets.jaas, "required": True, "schemes": ["sasl"]}))
        if setup.api == "etcd":
            tables.append(("etcd", {"port": 2379, "address": "", "tls": setup.tls}
                           | ({"token_ms": 1000 * setup.token_s} if setup.token_s else {})))
        return self.write(number, "conclave.toml", "".join(
            f"[{name}]\n" + "".join(f"{setting} = {json.dumps(value)}\n" for setting, value in table.items())
            for name, table in tables))

    def command(self, number):
        if self.setup.zoo_cfg:
            users = {"conclave.login.users": self.secrets.jaas} if self.setup.login == "sasl" else {}
            return [self.binary, "server", "--zoo-cfg", self.zoo_cfg(number, users)]
        return [self.binary, "server", "--config", self.toml(number)]

    def swap(self, old, new):
        self.start(new)
        self.administer("member", "replace", old, f"{new}={address(new)}:2888;{address(new)}:2181")

    def upgrade(self, after_each):
        self.binary = conclave_binary()
        super().upgrade(after_each)
        self.administer("upgrade", "finalize", "--yes")


class ZooKeeper(Service):
    name = "ZooKeeper"

    @staticmethod
    def install():
        return fetch_zookeeper(PEER_SUITE)

    def command(self, number):
        users = [f"-Djava.security.auth.login.config={self.secrets.jaas}"] * (self.setup.login == "sasl")
        return ["java", *JAVA_OPTIONS, *users, "-cp", class_path(self.install()),
                "org.apache.zookeeper.server.quorum.QuorumPeerMain", self.zoo_cfg(number, TLS_VERSIONS)]

    def swap(self, old, new):
        self.start(new)
        client = self.client(f"{address(self.master())}:{self.port}")
        try:  # An incremental change would need an unencrypted client port.
            client.retry(client.reconfig, None, None, ",".join(self.server_line(n) for n in self.members if n != old))
        finally:
            client.stop()


class Etcd(Service):
    name = "etcd"
    install = staticmethod(etcd_program)

    def peer_url(self, number):
        return f"{self.scheme}://{address(number)}:2380"

    def command(self, number):
        flags = {"name": number, "listen-client-urls": self.urls(number), "advertise-client-urls": self.urls(number),
                 "listen-peer-urls": self.peer_url(number), "initial-advertise-peer-urls": self.peer_url(number),
                 "initial-cluster": ",".join(f"{n}={self.peer_url(n)}" for n in self.members),
                 "initial-cluster-state": "existing" if number > 3 else "new"}
        if self.setup.token_s:
            flags["auth-token-ttl"] = self.setup.token_s
        certificate, key = self.secrets.files(number)
        for prefix in ("", "peer-") * self.setup.tls:
            flags |= {f"{prefix}cert-file": certificate, f"{prefix}key-file": key,
                      f"{prefix}trusted-ca-file": self.secrets.authority}
        # Debian's etcd 3.5 omits the field `error` from its JSON, so Patroni cannot tell when it has to log in.
        program = package_file("usr/bin/etcd") if self.setup.login else self.install()
        return [program, *(f"--{flag}={value}" for flag, value in flags.items())]

    def status(self, number):
        return json.loads(self.etcdctl("endpoint status -w json", number))[0]["Status"]

    def role(self, number):
        with contextlib.suppress(Failed, KeyError):
            status = self.status(number)
            return "leader" if status["leader"] == status["header"]["member_id"] else "follower"
        return None

    def swap(self, old, new):
        def change(words):
            """etcd refuses a change until its members have been connected for five seconds."""
            with contextlib.suppress(Failed):
                return self.etcdctl(f"member {words}", min(set(self.members) - {old}))

        until(lambda: change(f"add {new} --peer-urls={self.peer_url(new)}"), "etcd adds the member")
        self.start(new)
        self.master()
        member = self.status(old)["header"]["member_id"]
        until(lambda: change(f"remove {member:x}"), "etcd removes the member")

    def move_to_cell(self):
        """Imports the keys into a new cell as docs/migrate/etcd-import.md says, stops etcd, and returns the cell."""
        cell = Cell(self.directory, self.network, self.secrets, self.setup, (4, 5, 6))
        with contextlib.ExitStack() as on_failure:
            on_failure.callback(cell.close)
            cell.start()
            cell.master()
            login = ["--from-user", "root", "--from-password-file", self.secrets.private("password", PASSWORD)]
            output(cell.binary, "etcd", "import", "--from", self.urls(1), "--to", cell.urls(), *login * self.has_logins,
                   *cell.tls_options("--from-tls"), *cell.tls_options("--to-tls"))
            on_failure.pop_all()
        self.close()
        return cell
