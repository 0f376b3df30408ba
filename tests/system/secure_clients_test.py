#!/usr/bin/python3
"""The real clients, unmodified, within TLS and with logins by SASL: kazoo, ZooKeeper's shell, Curator upon the Java
client, the C client, and node's behind stunnel. Each goes on in its session when the master is killed; and whoever is
not let in learns why, as the operator does from the server's log.

    secure_clients_test.py [--only NAME]

The programs are those of clients/, side by side, each below a node that belongs to the identity that it has to prove.
Debian's C library is built without TLS and SASL: here it has both, from the source that the npm client brings.
Prints the cases and `N passed, M failed`.
"""
import argparse
import json
import os
import pathlib
import shutil
import socket
import struct
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from kazoo.client import KazooClient
from kazoo.security import OPEN_ACL_UNSAFE, make_acl

from harness import client_programs
from harness.cases import Failed, expect
from harness.cell import HOST, EnsembleError, four_letter_word, free_ports, wait_for
from harness.certificates import Authority
from harness.client_programs import CLASS_PATH, JAVA, Program
from harness.secure_cell import SecureCell
from harness.timing import hang_guard
from harness.zk_ensemble import release
from puresasl.client import SASLClient

PASSWORD = "bobsecret"
USERS = f"""Server {{
  org.apache.zookeeper.server.auth.DigestLoginModule required
  user_bob="{PASSWORD}";
}};
"""
START_S, END_S, REFUSAL_S = 60, 60, 20
SASL_REQUEST, AUTH_FAILED = 102, -115


@dataclass(frozen=True)
class Proof:
    """What a client shows, and whom it trusts: names of files of an authority, and a user."""
    directory: pathlib.Path
    authority: str = ""  # within TLS
    certificate: str = ""
    user: str = ""
    password: str = PASSWORD

    def file(self, name: str, text: str | None = None) -> str:
        path = self.directory / name
        if text is not None:
            path.touch(0o600)
            path.write_text(text)
        return str(path)

    def environment(self) -> dict[str, str]:
        """Tells each of the clients, as its users do."""
        kazoo: dict[str, Any] = {}
        java: dict[str, str] = {}
        c: dict[str, str] = {}
        if self.authority:
            trusted = self.file(f"{self.authority}.pem")
            kazoo |= {"use_ssl": True, "ca": trusted}
            java |= {"zookeeper.client.secure": "true", "zookeeper.ssl.trustStore.location": trusted,
                     "zookeeper.clientCnxnSocket": "org.apache.zookeeper.ClientCnxnSocketNetty"}
            shown = self.certificate or self.authority  # the C client wants to load one, even if nobody asks for it
            c["ZOO_CERT"] = ",".join([trusted, self.file(f"{shown}.pem"), self.file(f"{shown}.key")])
        if self.certificate:
            certificate, key = self.file(f"{self.certificate}.pem"), self.file(f"{self.certificate}.key")
            kazoo |= {"certfile": certificate, "keyfile": key}
            both = pathlib.Path(key).read_text() + pathlib.Path(certificate).read_text()
            java["zookeeper.ssl.keyStore.location"] = self.file(f"{self.certificate}.both.pem", both)
        if self.user:
            kazoo["sasl_options"] = {"mechanism": "DIGEST-MD5", "username": self.user, "password": self.password}
            java["java.security.auth.login.config"] = self.file(
                f"{self.user}.{self.password}.conf",
                "Client {\n  org.apache.zookeeper.server.auth.DigestLoginModule required\n"
                f'  username="{self.user}"\n  password="{self.password}";\n}};\n')
            c |= {"ZOO_USER": self.user, "ZOO_PASSWORD_FILE": self.file(f"{self.user}.{self.password}", self.password)}
        return c | {"KAZOO_OPTIONS": json.dumps(kazoo), "KAZOO_LOG": "WARNING",
                    "JAVA_TOOL_OPTIONS": " ".join(f"-D{name}={value}" for name, value in java.items())}

    @contextmanager
    def tunnel(self, servers: list[str]) -> Iterator[str]:
        """stunnel, for a client that has no TLS: HOST:PORT,... to which it connects instead."""
        ports = free_ports(len(servers))
        settings = ["foreground = yes", "pid =", "client = yes", f"CAfile = {self.file(self.authority + '.pem')}",
                    "verifyChain = yes", f"checkIP = {HOST}"]
        if self.certificate:
            settings += [f"cert = {self.file(self.certificate + '.pem')}",
                         f"key = {self.file(self.certificate + '.key')}"]
        for port, server in zip(ports, servers):
            settings += [f"[{port}]", f"accept = {HOST}:{port}", f"connect = {server}"]
        config = self.file(f"stunnel.{ports[0]}", "\n".join(settings) + "\n")
        with open(f"{config}.log", "w") as log, subprocess.Popen(["stunnel4", config], stderr=log) as process:
            try:
                yield ",".join(f"{HOST}:{port}" for port in ports)
            finally:
                process.kill()


def c_client(directory: pathlib.Path) -> list[Any]:
    """The C client with TLS and SASL."""
    source = client_programs.node_modules() / "zookeeper/deps/zookeeper-client-c"  # npm has configured it
    (directory / "zookeeper").symlink_to(source / "include")
    files = ["src/zookeeper.c", "src/recordio.c", "src/zk_log.c", "src/zk_hashtable.c", "src/addrvec.c",
             "src/mt_adaptor.c", "src/zk_sasl.c", "src/hashtable/hashtable.c", "src/hashtable/hashtable_itr.c",
             "generated/zookeeper.jute.c"]
    folders = [directory, source, source / "include", source / "generated", source / "src"]
    program = directory / "c_client"
    client_programs.build(
        ["gcc", "-std=gnu11", "-w", "-D_GNU_SOURCE", "-DTHREADED", "-DHAVE_OPENSSL_H", "-DHAVE_CYRUS_SASL_H",
         *(f"-I{folder}" for folder in folders), "-o", program, client_programs.SOURCES / "c_client.c",
         *(source / file for file in files), "-lssl", "-lcrypto", "-lsasl2", "-lpthread", "-lm"],
        directory, "the C client")
    return [program]


CLIENTS: dict[str, Callable[[pathlib.Path], list[Any]]] = {
    "shell": client_programs.shell, "curator": client_programs.curator, "c": c_client, "node": client_programs.node,
    "kazoo": client_programs.kazoo}


@dataclass
class Way:
    """How clients come to a cell, who they are there, and which of them can."""
    name: str
    cell: SecureCell
    proof: Proof
    owner: str  # SCHEME:ID, or nobody
    clients: list[str]

    def servers(self) -> list[str]:
        """The master first."""
        master = self.cell.wait_serving()
        order = [master, *(number for number in self.cell.replicas if number != master)]
        return [f"{HOST}:{self.cell.secure_port(number)}" if self.proof.authority
                else self.cell.replicas[number].address for number in order]

    def make_nodes(self) -> None:
        """One for each client to work below."""
        acl = [make_acl(*self.owner.split(":", 1), all=True)] if self.owner else OPEN_ACL_UNSAFE
        admin = KazooClient(self.cell.hosts(), timeout=30)
        admin.start(hang_guard(15))
        for client in self.clients:
            admin.create(f"/{client}-{self.name}", acl=acl)
        admin.stop()
        admin.close()


class Run:
    """A client program on its way, by the protocol of clients_test.py."""

    def __init__(self, command: list[Any], way: Way, client: str, hosts: str) -> None:
        self.name = f"{client} {way.name}"
        self.log = way.proof.directory / f"{client}-{way.name}.log"
        with open(self.log, "w") as log:
            self.program = Program(command, f"{hosts}/{client}-{way.name}", log, way.proof.environment())

    def until(self, last: str | None, deadline: float) -> str | None:
        """Its lines up to that one, None for the end. Returns what went wrong."""
        while (line := self.program.line(deadline)) != last:
            if line is None or line.startswith("FAILED"):
                return f"{line or 'ended too early'}\n{self.log.read_text(errors='replace')[-2000:]}"
        return None


def survives(programs: dict[str, list[Any]], users_file: pathlib.Path) -> Iterator[tuple[str, str | None]]:
    """Every client that can, on every way."""
    users = {"conclave.login.users": str(users_file)}
    with SecureCell(replicas=3, settings=users | {"ssl.clientAuth": "need"}) as known, \
            SecureCell(replicas=3, settings=users | {"ssl.clientAuth": "none"}) as unasked:
        for cell in (known, unasked):
            cell.start()
        known.signer().sign("client")
        ways = [Way("certificate", known, Proof(known.directory, "authority", "client"), "x509:CN=client",
                    list(CLIENTS)),
                Way("tls", unasked, Proof(unasked.directory, "authority"), "", list(CLIENTS)),
                Way("login", known, Proof(known.directory, user="bob"), "sasl:bob", ["shell", "curator", "c", "kazoo"]),
                Way("tls-login", unasked, Proof(unasked.directory, "authority", user="bob"), "sasl:bob",
                    ["shell", "curator", "kazoo"])]
        servers = [way.servers() for way in ways]
        with ways[0].proof.tunnel(servers[0]) as shown, ways[1].proof.tunnel(servers[1]) as unshown:
            tunnels = {"certificate": shown, "tls": unshown}
            runs: list[Run] = []
            wrong: dict[str, str | None] = {}
            for way in ways:
                way.make_nodes()
            for client in CLIENTS:  # those that only wait when they are ready come first
                begun = [Run(programs[client], way, client,
                             tunnels[way.name] if client == "node" else ",".join(hosts))
                         for way, hosts in zip(ways, servers) if client in way.clients]
                runs += begun
                for run in begun:
                    wrong[run.name] = run.until("READY", time.monotonic() + hang_guard(START_S))
            for cell in (known, unasked):
                # A client whose first handshake timed out is connected to a follower, so each replica is killed.
                master = cell.wait_serving()
                for victim in (master, *(cell.replicas.keys() - {master})):
                    cell.kill(victim)
                    cell.wait_serving(*(cell.replicas.keys() - {victim}))
                    cell.start(victim)
                    cell.wait_serving()
            for run in runs:
                if not wrong[run.name]:
                    run.program.go()
            for run in runs:
                wrong[run.name] = wrong[run.name] or run.until(None, time.monotonic() + hang_guard(END_S))
                if wrong[run.name]:
                    run.program.process.kill()
                code = run.program.close()
                yield run.name, wrong[run.name] or (f"ended with {code}" if code else None)


@dataclass
class Refusal:
    client: str
    what: str
    proof: Proof
    words: str  # of the client
    line: str  # of the server's log


class Refuser:
    """A server, and who is not let in there."""

    def __init__(self, cell: SecureCell, programs: dict[str, list[Any]]) -> None:
        self.cell, self.programs = cell, programs

    def said(self) -> str:
        return self.cell.replicas[1].log.read_text()

    def check(self, refusal: Refusal) -> tuple[str, str | None]:
        """Lets the client try until both have said why it is not let in."""
        server = f"{HOST}:{self.cell.secure_port()}" if refusal.proof.authority else self.cell.replicas[1].address
        name = f"{refusal.client}: {refusal.what}"
        output = self.cell.directory / f"{name}.log"
        output.touch()
        command = [str(part) for part in self.programs[refusal.client]]
        asks = ["whoami"] if refusal.client == "shell" else []
        environment = os.environ | refusal.proof.environment()
        before, deadline = len(self.said()), time.monotonic() + hang_guard(REFUSAL_S)
        process: subprocess.Popen[bytes] | None = None
        restart_at = deadline
        try:
            while refusal.words not in output.read_text() or refusal.line not in self.said()[before:]:
                if time.monotonic() > deadline:
                    return name, (f"not both \"{refusal.words}\" and \"{refusal.line}\"\n{output.read_text()[-2000:]}"
                                  f"\n{self.said()[before:][-2000:]}")
                if process is not None and time.monotonic() > restart_at and refusal.words in output.read_text():
                    process.kill()  # kazoo sometimes hangs after it has reported a failed login
                if process is None or process.poll() is not None:
                    if refusal.client == "kazoo":
                        restart_at = time.monotonic() + REFUSAL_S / 3
                    # A client that gives up comes again: of a second the server's log has one line.
                    with open(output, "a") as file:
                        process = subprocess.Popen([*command, server, *asks], env=environment, stdin=subprocess.DEVNULL,
                                                   stdout=file, stderr=file)
                time.sleep(0.05)
            return name, "it is let in" if "ok create" in output.read_text() else None
        finally:
            if process is not None:
                process.kill()
                process.wait()


class Overhearing:
    """A connection that logs in by SASL, byte by byte."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection((HOST, port), timeout=hang_guard(10))
        self.call(struct.pack(">iqiqi16s?", 0, 0, 10_000, 0, 16, b"", False))
        self.challenge = self.log_in(b"")[1]

    def call(self, request: bytes) -> bytes:
        self.socket.sendall(struct.pack(">i", len(request)) + request)
        with self.socket.makefile("rb") as stream:
            return stream.read(struct.unpack(">i", stream.read(4))[0])

    def log_in(self, token: bytes) -> tuple[int, bytes]:
        """The error of the answer, and its token."""
        answer = self.call(struct.pack(">iii", 1, SASL_REQUEST, len(token)) + token)
        return struct.unpack(">i", answer[12:16])[0], answer[20:]


def replay(refuser: Refuser) -> tuple[str, str | None]:
    """What one connection said right is wrong on the next."""
    port = refuser.cell.replicas[1].client_port
    bob = SASLClient("zk-sasl-md5", "zookeeper", "DIGEST-MD5", username="bob", password=PASSWORD)
    first = Overhearing(port)
    bob.process(None)
    response = bob.process(first.challenge)
    error, answer = first.log_in(response)
    expect(error == 0 and answer.startswith(b"rspauth="), f"the right answer is refused: {error} {answer!r}")

    def again() -> bool:
        error, _ = Overhearing(port).log_in(response)
        expect(error == AUTH_FAILED, f"the answer to another challenge counts: {error}")
        return "user bob responded to a different challenge" in refuser.said()

    wait_for(again, REFUSAL_S, refuser.said, interval_s=0.5)
    return "an answer that is repeated", None


def refuses(programs: dict[str, list[Any]], users_file: pathlib.Path) -> Iterator[tuple[str, str | None]]:
    """Who is not let in, by the words of both sides."""
    shell = [*JAVA, "-cp", CLASS_PATH, "org.apache.zookeeper.ZooKeeperMain", "-waitforconnection", "-timeout", "10000",
             "-server"]
    programs = programs | {"shell": shell}
    with SecureCell(settings={"conclave.login.users": str(users_file)}) as cell, \
            SecureCell(hosts="subjectAltName=DNS:other.example") as elsewhere, ThreadPoolExecutor(3) as pool:
        cell.begin()
        elsewhere.begin()
        elsewhere.signer().sign("client")
        cell.signer().sign_expired("veteran")
        Authority(cell.directory, "stranger").sign("unknown")
        expired = Proof(cell.directory, "authority", "veteran")
        foreign = Proof(cell.directory, "authority", "unknown")
        nobody = Proof(cell.directory, "authority")
        eve, guess = Proof(cell.directory, user="eve"), Proof(cell.directory, user="bob", password="guess")
        is_expired = "the certificate of CN=veteran expired on "
        is_foreign = "the certificate of CN=unknown is not signed by a CA in "
        is_none = "the client sent no certificate, but one is required"
        no_user, wrong = "there is no user eve", "the password of user bob is wrong"
        no_token = "the quorum member's saslToken is null"
        # The Java client of 3.9 speaks TLS 1.3, and leaves the check of host names to the JDK.
        alert, other_host = (
            ("certificate_required", "No subject alternative DNS name matching localhost found") if release() >= (3, 9)
            else ("handshake_failure",
                  "Certificate for <127.0.0.1> doesn't match any of the subject alternative names: [other.example]"))
        by_certificate = [
            Refusal("kazoo", "expired", expired, "alert certificate expired", is_expired),
            Refusal("shell", "expired", expired, "Received fatal alert: certificate_expired", is_expired),
            Refusal("c", "expired", expired, "failed while receiving a server response", is_expired),
            Refusal("kazoo", "another authority", foreign, "alert unknown ca", is_foreign),
            Refusal("kazoo", "no certificate", nobody, "alert certificate required", is_none),
            # Java shows a certificate only if it is signed by one of those whom the server trusts.
            Refusal("shell", "another authority", foreign, f"Received fatal alert: {alert}", is_none)]
        by_password = [
            Refusal("kazoo", "unknown user", eve, "AUTH_FAILED", no_user),
            Refusal("shell", "unknown user", eve, no_token, no_user),
            Refusal("kazoo", "wrong password", guess, "AUTH_FAILED", wrong),
            Refusal("shell", "wrong password", guess, no_token, wrong)]
        by_client = [
            Refusal("shell", "a server for another host", Proof(elsewhere.directory, "authority", "client"),
                    other_host,
                    "the other side does not accept our certificate: see the log of the other side for the reason")]
        here, there = Refuser(cell, programs), Refuser(elsewhere, programs)
        lanes = [(here, by_certificate), (here, by_password), (there, by_client)]  # each with lines of its own in a log
        for results in pool.map(lambda lane: [lane[0].check(refusal) for refusal in lane[1]], lanes):
            yield from results
        yield replay(here)
        told = here.said() + str(four_letter_word(cell.replicas[1].client_port, "conf"))
        yield "no secret in the log", "a password is told" if "secret" in told.replace("holds a secret", "") else None


CASES = {"survives": survives, "refuses": refuses}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", choices=CASES)
    arguments = parser.parse_args()
    directory = pathlib.Path(tempfile.mkdtemp(prefix="clients-"))
    counts = {True: 0, False: 0}
    try:
        users = directory / "users.conf"
        users.touch(0o600)
        users.write_text(USERS)
        programs = {name: build(directory) for name, build in CLIENTS.items()}
        for name in [arguments.only] if arguments.only else CASES:
            for case, wrong in CASES[name](programs, users):
                counts[wrong is None] += 1
                print(f"FAILED  {case}: {wrong}" if wrong else f"ok      {case}", flush=True)
    except (Failed, EnsembleError, client_programs.Unable, OSError) as error:
        counts[False] += 1
        print(f"FAILED  {error!r}", flush=True)
    finally:
        shutil.rmtree(directory, ignore_errors=True)
    print(f"{counts[True]} passed, {counts[False]} failed")
    return 1 if counts[False] else 0


if __name__ == "__main__":
    raise SystemExit(main())
