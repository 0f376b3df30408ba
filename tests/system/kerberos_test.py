#!/usr/bin/python3
"""Clients log in by Kerberos: kazoo and ZooKeeper's Java client with tickets of a KDC that the test starts, and the
JAAS file of a ZooKeeper server. Who is refused, and what the log says of it.

    kerberos_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import base64
import contextlib
import functools
import os
import pathlib
import socket
import struct
import subprocess
import tempfile
import time
from collections.abc import Iterator

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl

import kerberos  # with which python3-pure-sasl does it
from harness.cache import package_file
from harness.cases import Failed, expect, options, run_cases
from harness.cell import HOST, Cell, free_ports, wait_for
from harness.children import child
from harness.client_programs import CLASS_PATH, JAVA
from harness.kazoo_clients import end
from harness.timing import hang_guard

REALM = "CELL.TEST"
OTHER_REALM = "OTHER.TEST"
SERVICE = f"zookeeper/{HOST}"

AUTH_FAILED = -115

# Nothing is looked up in DNS.
KRB5_CONF = """[libdefaults]
  default_realm = {realm}
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_uri_lookup = false
  dns_canonicalize_hostname = false
  rdns = false
  clockskew = {clock_skew}
[realms]
  {realm} = {{
    kdc = {host}:{port}
  }}
  {other} = {{
    kdc = {host}:{port}
  }}
"""

KDC_CONF = """[kdcdefaults]
  kdc_listen = {host}:{port}
  kdc_tcp_listen = {host}:{port}
[logging]
  kdc = FILE:{directory}/kdc.log
  admin_server = FILE:{directory}/kadmin.log
[dbmodules]
  db_module_dir = {modules}
[realms]
"""

KDC_REALM = """  {realm} = {{
    database_name = {directory}/{realm}
    key_stash_file = {directory}/{realm}.stash
    acl_file = {directory}/none
  }}
"""


class Kdc:
    """A KDC of two realms on loopback, with files of its own in `directory`."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.directory = directory
        directory.mkdir()
        self.port = free_ports(1)[0]
        self.config = self.write_config("krb5.conf", clock_skew=300)
        profile = directory / "kdc.conf"
        modules = package_file("usr/lib/*/krb5/plugins/kdb")
        profile.write_text(KDC_CONF.format(host=HOST, port=self.port, directory=directory, modules=modules) + "".join(
            KDC_REALM.format(realm=realm, directory=directory) for realm in (REALM, OTHER_REALM)))
        self.environment = os.environ | {"KRB5_CONFIG": str(self.config), "KRB5_KDC_PROFILE": str(profile)}
        for realm in (REALM, OTHER_REALM):
            self.run("kdb5_util", "-r", realm, "create", "-s", "-P", "master")
            self.administer(realm, f"add_principal -randkey {SERVICE}", f"ktadd -k {self.keytab(realm)} {SERVICE}")
        self.process = subprocess.Popen(child(["krb5kdc", "-n", "-r", REALM, "-r", OTHER_REALM]), env=self.environment,
                                        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        log = directory / "kdc.log"
        wait_for(lambda: log.exists() and "commencing operation" in log.read_text(), 10, "the KDC begins")

    def __enter__(self) -> "Kdc":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.wait()

    def write_config(self, name: str, clock_skew: int) -> pathlib.Path:
        path = self.directory / name
        path.write_text(KRB5_CONF.format(realm=REALM, other=OTHER_REALM, host=HOST, port=self.port,
                                         clock_skew=clock_skew))
        return path

    def run(self, *command: str, text: str | None = None) -> str:
        done = subprocess.run(command, env=self.environment, input=text, capture_output=True, text=True,
                              timeout=hang_guard(30), check=False)
        expect(done.returncode == 0, f"{' '.join(command)}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def administer(self, realm: str, *commands: str) -> None:
        self.run("kadmin.local", "-r", realm, text="".join(f"{command}\n" for command in commands))

    def keytab(self, realm: str = REALM) -> pathlib.Path:
        return self.directory / f"{realm}.keytab"

    def add_user(self, name: str, realm: str = REALM) -> None:
        """With a keytab of the user's own, so that nobody types a password."""
        self.administer(realm, f"add_principal -randkey {name}", f"ktadd -k {self.directory}/{name}.keytab {name}")

    @contextlib.contextmanager
    def tickets(self, name: str, realm: str = REALM, life: str = "1h") -> Iterator[None]:
        """Clients of this process come as this user."""
        cache = f"FILE:{self.directory}/{name}.tickets"
        self.run("kinit", "-l", life, "-c", cache, "-k", "-t", f"{self.directory}/{name}.keytab", f"{name}@{realm}")
        before = os.environ.copy()
        os.environ.update({"KRB5_CONFIG": str(self.config), "KRB5CCNAME": cache})
        try:
            yield
        finally:
            os.environ.clear()
            os.environ.update(before)


def kerberos_cell(kdc: Kdc, settings: dict[str, str], clock_skew: int = 300) -> Cell:
    """One replica, whose clients may log in by Kerberos."""
    return Cell(1, settings, variables={"KRB5_CONFIG": kdc.write_config(f"server{clock_skew}.conf", clock_skew)})


def server_file(directory: pathlib.Path, keytab: pathlib.Path) -> pathlib.Path:
    """What a ZooKeeper server has for Kerberos."""
    path = directory / "jaas.conf"
    path.touch(0o600)
    path.write_text("Server {\n  com.sun.security.auth.module.Krb5LoginModule required\n  useKeyTab=true\n"
                    f'  keyTab="{keytab}"\n  storeKey=true\n  useTicketCache=false\n'
                    f'  principal="{SERVICE}@{REALM}";\n}};\n')
    return path


@contextlib.contextmanager
def logged_in(cell: Cell) -> Iterator[KazooClient]:
    """kazoo, as its users have it, with the tickets of this process."""
    client = KazooClient(cell.hosts(), timeout=30, sasl_options={"mechanism": "GSSAPI"})
    client.start(timeout=hang_guard(10))
    try:
        yield client
    finally:
        end(client)


def first_token() -> bytes:
    """What a client with the tickets of this process begins with, if it wants no proof of the server."""
    _, context = kerberos.authGSSClientInit(f"zookeeper@{HOST}", gssflags=kerberos.GSS_C_SEQUENCE_FLAG)
    kerberos.authGSSClientStep(context, "")
    return base64.b64decode(kerberos.authGSSClientResponse(context))


def answer_to(cell: Cell, token: bytes) -> int:
    """The error with which a new connection is answered that says this; 0: none."""
    def send(stream: socket.socket, message: bytes) -> bytes:
        stream.sendall(struct.pack(">i", len(message)) + message)
        size = struct.unpack(">i", stream.recv(4, socket.MSG_WAITALL))[0]
        return stream.recv(size, socket.MSG_WAITALL)

    with socket.create_connection((HOST, cell.replicas[1].client_port), timeout=hang_guard(10)) as stream:
        send(stream, struct.pack(">iqiqi16s?", 0, 0, 10000, 0, 16, bytes(16), False))
        reply = send(stream, struct.pack(">iii", 1, 102, len(token)) + token)
        return int(struct.unpack(">iqi", reply[:16])[2])


def java_shell(kdc: Kdc, cell: Cell, user: str, *command: str) -> str:
    """What ZooKeeper's own shell prints to a user of Kerberos."""
    login = kdc.directory / "client.conf"
    login.write_text("Client {\n  com.sun.security.auth.module.Krb5LoginModule required\n  useKeyTab=true\n"
                     f'  keyTab="{kdc.directory}/{user}.keytab"\n  principal="{user}@{REALM}";\n}};\n')
    done = subprocess.run([*JAVA, f"-Djava.security.auth.login.config={login}",
                           f"-Djava.security.krb5.conf={kdc.config}",
                           f"-Dzookeeper.server.principal={SERVICE}@{REALM}", "-cp", CLASS_PATH,
                           "org.apache.zookeeper.ZooKeeperMain", "-waitforconnection", "-timeout", "20000", "-server",
                           cell.replicas[1].address, *command],
                          capture_output=True, text=True, timeout=hang_guard(60), check=False)
    return done.stdout + done.stderr


def must_not_read(client: KazooClient, path: str) -> None:
    try:
        client.get(path)
        raise Failed(f"somebody else reads {path}")
    except NoAuthError:
        pass


def clients(kdc: Kdc) -> None:
    """Nodes that belong to one principal, with the file of a ZooKeeper server."""
    alice = f"alice@{REALM}"
    users = server_file(kdc.directory, kdc.keytab())
    with kerberos_cell(kdc, {"conclave.login.users": str(users), "sessionRequireClientSASLAuth": "true"}) as cell:
        cell.begin()
        with kdc.tickets("alice"), logged_in(cell) as client:
            client.create("/hers", b"1", acl=[make_acl("sasl", alice, all=True)])
            client.set("/hers", b"2")
        printed = java_shell(kdc, cell, "alice", "create", "/java", "x", f"sasl:{alice}:cdrwa")
        expect("Created /java" in printed, f"the Java client is not served: {printed}")
        with kdc.tickets("alice"), logged_in(cell) as client:
            expect(client.get("/hers")[0] + client.get("/java")[0] == b"2x", "alice cannot read what is hers")
        with kdc.tickets("bob"), logged_in(cell) as client:
            must_not_read(client, "/hers")
            must_not_read(client, "/java")


def refuses(kdc: Kdc) -> None:
    """Tickets that are not good, or no longer, and the lines of the log."""
    with kdc.tickets("alice", life="6s"):
        expired = first_token()
    expires = time.monotonic() + 6 + 1  # and the clock skew
    with kerberos_cell(kdc, {"conclave.login.keytab": str(kdc.keytab())}, clock_skew=1) as cell:
        cell.begin()
        with kdc.tickets("eve", OTHER_REALM):
            expect(answer_to(cell, first_token()) == AUTH_FAILED, "a ticket of another realm is good")
        cell.wait_line(f"{SERVICE}@{OTHER_REALM}")
        time.sleep(max(0.0, expires + 1.1 - time.monotonic()))  # the KDC counts whole seconds
        expect(answer_to(cell, expired) == AUTH_FAILED, "a ticket that has expired is good")
        cell.wait_line("the client's Kerberos ticket was rejected: Ticket expired")


def replays(kdc: Kdc) -> None:
    """What somebody has overheard is good for nothing, also after a restart; and names without their realm."""
    with kerberos_cell(kdc, {"conclave.login.keytab": str(kdc.keytab()),
                             "kerberos.removeRealmFromPrincipal": "true"}) as cell:
        cell.begin()
        with kdc.tickets("alice"):
            token = first_token()
            expect(answer_to(cell, token) == 0, "a good ticket is refused")
            expect(answer_to(cell, token) == AUTH_FAILED, "a ticket is good twice")
            cell.wait_line("the client's Kerberos ticket was rejected: Request is a replay")
            cell.kill()
            cell.begin()
            expect(answer_to(cell, token) == AUTH_FAILED, "a restart makes a ticket good again")
            with logged_in(cell) as client:
                client.create("/hers", b"1", acl=[make_acl("sasl", "alice", all=True)])
                client.set("/hers", b"2")


CASES = {"clients": clients, "refuses": refuses, "replays": replays}


def main() -> int:
    arguments = options(CASES, __doc__).parse_args()
    with tempfile.TemporaryDirectory(prefix="kerberos-") as directory, Kdc(pathlib.Path(directory) / "kdc") as kdc:
        kdc.add_user("alice")
        kdc.add_user("bob")
        kdc.add_user("eve", OTHER_REALM)
        return run_cases({name: functools.partial(case, kdc) for name, case in CASES.items()}, arguments.only)


if __name__ == "__main__":
    raise SystemExit(main())
