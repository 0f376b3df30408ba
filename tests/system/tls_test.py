#!/usr/bin/python3
"""A server within TLS, with certificates made on the spot: files that change while it runs, its ports, and the commands
of `conclave`. What the clients of others make of it is in secure_clients_test.py.

    tls_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import base64
import hashlib
import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import time

from kazoo.client import KazooClient

from cases import expect, run_chosen
from cell import HOST, Cell, Replica, four_letter_word, free_ports, wait_for

HOSTS = "subjectAltName=DNS:localhost,IP:127.0.0.1"
SUPER = "super:secret"


class Authority:
    """Signs certificates, by the commands of docs/operate/security.md. Files are NAME.pem and NAME.key."""

    def __init__(self, directory: pathlib.Path, name: str = "authority") -> None:
        self.directory, self.name = directory, name
        self.make(name, f"/CN={name}", "-x509", "-days", "3650", "-addext", "basicConstraints=critical,CA:TRUE",
                  "-addext", "keyUsage=critical,keyCertSign,cRLSign")

    def make(self, name: str, subject: str, *options: str) -> None:
        self.openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", subject,
                     *options, "-keyout", f"{name}.key", "-out", f"{name}.pem")

    def sign(self, name: str, hosts: str = HOSTS) -> tuple[str, str]:
        self.make(name, f"/CN={name}", "-x509", "-days", "365", "-CA", f"{self.name}.pem", "-CAkey", f"{self.name}.key",
                  "-addext", "basicConstraints=CA:FALSE", "-addext", hosts)
        return self.files(name)

    def sign_expired(self, name: str) -> tuple[str, str]:
        self.make(name, f"/CN={name}")
        self.openssl("x509", "-req", "-in", f"{name}.pem", "-CA", f"{self.name}.pem", "-CAkey", f"{self.name}.key",
                     "-days", "0", "-out", f"{name}.pem")
        time.sleep(1)  # it is valid in the second in which it was signed
        return self.files(name)

    def pack(self, certificate: str, key: str, name: str) -> None:
        self.openssl("pkcs12", "-export", "-in", certificate, "-inkey", key, "-passout", "pass:secret", "-out", name)

    def files(self, name: str) -> tuple[str, str]:
        return str(self.directory / f"{name}.pem"), str(self.directory / f"{name}.key")

    def openssl(self, *arguments: str) -> None:
        done = subprocess.run(["openssl", *arguments], cwd=self.directory, capture_output=True, text=True, check=False)
        expect(done.returncode == 0, f"openssl {arguments[0]}: {done.stderr}")


class SecureCell(Cell):
    """A cell whose replicas serve clients within TLS too, as zoo.cfg has it. `hosts`: those of their certificate."""

    def __init__(self, replicas: int = 1, settings: dict[str, str] | None = None, hosts: str = HOSTS) -> None:
        self.secure_ports = free_ports(replicas)
        self.certified_hosts = hosts
        self.authority: Authority | None = None
        super().__init__(replicas=replicas, settings=settings)

    def configure(self, replica: Replica) -> None:
        if self.authority is None:
            self.authority = Authority(self.directory)
            certificate, key = self.authority.sign("server", self.certified_hosts)
            self.authority.pack(certificate, key, "server.p12")
        super().configure(replica)
        with replica.config.open("a") as config:
            config.write(f"secureClientPort={self.secure_port(replica.number)}\nsecureClientPortAddress={HOST}\n"
                         f"ssl.keyStore.location={self.directory}/server.p12\nssl.keyStore.password=secret\n"
                         f"ssl.trustStore.location={self.directory}/authority.pem\n")

    def secure_port(self, number: int = 1) -> int:
        return self.secure_ports[number - 1]

    def signer(self) -> Authority:
        assert self.authority is not None
        return self.authority

    def begin(self) -> None:
        self.start()
        if len(self.replicas) > 1:
            self.wait_serving()
        else:
            wait_for(lambda: self.mode(1) == "standalone", 20, self.describe)

    def client(self, files: tuple[str, str] | tuple[None, None] = (None, None)) -> KazooClient:
        """kazoo, as its users have it."""
        hosts = ",".join(f"{HOST}:{port}" for port in self.secure_ports)
        return KazooClient(hosts, timeout=10, use_ssl=True, ca=str(self.directory / "authority.pem"), certfile=files[0],
                           keyfile=files[1])

    def wait_line(self, text: str) -> None:
        log = self.replicas[1].log
        wait_for(lambda: text in log.read_text(), 10, lambda: f"the log does not say: {text}\n{log.read_text()}")

    def connect(self, port: int = 0, host: str = "localhost") -> ssl.SSLSocket:
        """As a client that checks the server's certificate; port 0: that for TLS."""
        context = ssl.create_default_context(cafile=str(self.directory / "authority.pem"))
        context.load_cert_chain(*self.signer().files("client"))
        plain = socket.create_connection((HOST, port or self.secure_port()), timeout=10)
        return context.wrap_socket(plain, server_hostname=host)

    def shown(self, port: int = 0, host: str = "localhost") -> str:
        """The subject of the certificate that a client is shown."""
        with self.connect(port, host) as stream:
            return str((stream.getpeercert() or {}).get("subject"))

    def sessions_within_tls(self) -> int:
        """As `cons` tells them there."""
        with self.connect() as stream:
            stream.sendall(b"cons")
            return b"".join(iter(lambda: stream.recv(65536), b"")).count(b"sid=")


def renews() -> None:
    """Files change: connections stay, and new ones get the new certificate, on each port that has TLS."""
    with SecureCell(settings={"client.portUnification": "true", "conclave.tls.lock_service": "both"}) as cell:
        cell.begin()
        replica = cell.replicas[1]
        client = cell.client(cell.signer().sign("client"))
        client.start()
        session = client.client_id[0]
        lost: list[str] = []
        client.add_listener(lost.append)
        for port in (cell.secure_port(), replica.client_port, replica.chubby_port):
            expect("server" in cell.shown(port), f"not the first certificate on port {port}")
        plain = str(four_letter_word(replica.client_port, "cons"))
        expect("sid=" not in plain and cell.sessions_within_tls() == 1, f"cons tells those of the other port: {plain}")
        archive = cell.directory / "server.p12"
        archive.write_bytes(b"half a file")
        cell.wait_line("cannot load the new certificate files")
        expect("server" in cell.shown(), "the first certificate is gone")
        certificate, key = cell.signer().sign("successor")
        cell.signer().pack(certificate, key, "new.p12")
        shutil.move(cell.directory / "new.p12", archive)
        wait_for(lambda: "successor" in cell.shown(), 10, "the new certificate is not shown")
        for port in (replica.client_port, replica.chubby_port):
            expect("successor" in cell.shown(port), f"not the new certificate on port {port}")
        client.create("/still", b"here")
        expect(not lost and client.client_id[0] == session, f"the connection was lost: {lost}")
        client.stop()
        client.close()


def ports() -> None:
    """Without clientPort nothing is served in plain, with client.portUnification one port serves both, and a key that
    others may read is refused."""
    with SecureCell() as cell:
        replica = cell.replicas[1]
        both = replica.config.read_text()
        secure_only = [line for line in both.splitlines() if not line.startswith("clientPort=")]
        replica.config.write_text("\n".join(secure_only) + "\n")
        cell.start()
        client = cell.client(cell.signer().sign("client"))
        client.start(timeout=20)
        cell.wait_line(f" clients={HOST}:{cell.secure_port()} ")  # and no other
        expect(not four_letter_word(cell.secure_port(), "ruok"), "answered without TLS")
        cell.wait_line("the other side does not speak TLS on this port")
        client.stop()
        client.close()
        cell.stop()

        replica.config.write_text(both + "client.portUnification=true\n")
        cell.begin()  # asks in plain
        cell.secure_ports = [replica.client_port]
        client = cell.client(cell.signer().files("client"))
        client.start(timeout=20)
        client.stop()
        client.close()
        cell.stop()

        (cell.directory / "server.p12").chmod(0o644)
        cell.directory.chmod(0o755)  # in a private directory a secret may have any mode
        refused = subprocess.run(cell.command(replica), capture_output=True, text=True, timeout=20, check=False)
        expect(refused.returncode == 1 and "server.p12 holds a secret, and others may read" in refused.stderr,
               f"not refused: {refused}")


def commands() -> None:
    """The commands that ask by ZooKeeper's protocol, and what they say when TLS comes to nothing."""
    digest = base64.b64encode(hashlib.sha1(SUPER.encode()).digest()).decode()
    with SecureCell(settings={"DigestAuthenticationProvider.superDigest": f"super:{digest}"}) as cell:
        cell.begin()
        directory, signer = cell.directory, cell.signer()
        certificate, key = signer.sign("client")
        edited = directory / "edited.pem"  # as some editors save it
        edited.write_bytes(b"\xef\xbb\xbf" + (directory / "authority.pem").read_bytes().replace(b"\n", b"\r\n"))
        plain, secure = cell.replicas[1].address, f"{HOST}:{cell.secure_port()}"
        trusting = {"CONCLAVE_SERVERS": secure, "CONCLAVE_TLS_CA": str(directory / "authority.pem")}
        known = trusting | {"CONCLAVE_TLS_CERT": certificate, "CONCLAVE_TLS_KEY": key}
        options = ["--servers", secure, "--tls-ca", str(edited), "--tls-cert", certificate, "--tls-key", key]
        text, backup = str(directory / "app.jsonl"), str(directory / "cell.backup")

        def expect_of(command: list[str], environment: dict[str, str], code: int, line: str) -> None:
            done = subprocess.run([str(cell.binary), *command], env=os.environ | environment, capture_output=True,
                                  text=True, timeout=20, check=False)
            expect(done.returncode == code and line in done.stdout + done.stderr,
                   f"{command}, {environment}: not {code} and \"{line}\": {done}")

        expect_of(["shell", *options, "create", "/app", "here"], {}, 0, "/app")
        expect_of(["shell", "get", "/app"], known, 0, "here")
        expect_of(["shell", "--tls-ca", "", plain, "get", "/app"], known, 0, "here")
        expect_of(["status"], known, 0, f"{secure} is master")
        expect_of(["member", "list"], known, 0, "1   voter")
        expect_of(["export", "/app", "--output", text], known, 0, "exported 1 nodes")
        expect_of(["import", text, "--under", "/copy"], known, 0, "made 2 nodes")
        expect_of(["backup", "save", backup, "--auth", f"digest:{SUPER}"], known, 0, backup)
        from_options = [f"--from-{word[2:]}" if word.startswith("--tls") else word for word in options[2:]]
        mirror = ["mirror", "--from", secure, *from_options, "--path", "/app", "--into", "/mirrored", "--auth", "x509:"]
        with subprocess.Popen([str(cell.binary), *mirror, *options], stderr=subprocess.DEVNULL) as running:
            try:
                status = [str(cell.binary), "mirror", "status", *options]
                wait_for(lambda: subprocess.run(status, capture_output=True, check=False).returncode == 0, 20, "a copy")
                expect_of(["shell", "getAcl", "/mirrored"], known, 0, "CN=client")
            finally:
                running.terminate()

        stranger = Authority(directory, "stranger").files("stranger")[0]
        unknown = f"the certificate of CN=server is not signed by a CA in {stranger}"
        expect_of(["status", secure], {}, 1, "or one for TLS (--tls-ca)?")
        expect_of(["status", plain], known, 1, "reachable, but does not answer over TLS: ")
        expect_of(["status"], trusting, 1, "the server requires a client certificate, but none was sent")
        expect_of(["status"], known | {"CONCLAVE_TLS_CA": stranger}, 1, unknown)
        expect_of(["shell", "ls", "/"], known | {"CONCLAVE_TLS_CA": stranger}, 3, unknown)
        expect_of(["status", "--tls-ca", "none.pem"], {}, 2, "none.pem cannot be opened: No such file")
        expect_of(["status", "--tls-cert", certificate], {}, 2, "--tls-cert requires --tls-ca")

        signer.pack(*signer.sign("elsewhere", "subjectAltName=DNS:other.example"), "new.p12")
        shutil.move(directory / "new.p12", directory / "server.p12")
        cell.wait_line("the certificate files have changed: new connections use the new certificates")
        expect_of(["status"], known, 1, f"the certificate is for other.example, not for {HOST}")


CASES = {"renews": renews, "ports": ports, "commands": commands}


if __name__ == "__main__":
    raise SystemExit(run_chosen(CASES, __doc__))
