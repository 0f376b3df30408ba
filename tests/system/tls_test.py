#!/usr/bin/python3
"""A server within TLS, with certificates made on the spot: files that change while it runs, its ports, and the commands
of `conclave`. What the clients of others make of it is in secure_clients_test.py.

    tls_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import base64
import hashlib
import os
import shutil
import subprocess

from harness.cases import expect, run_chosen
from harness.cell import HOST, four_letter_word, wait_for
from harness.certificates import Authority
from harness.kazoo_clients import end
from harness.secure_cell import SecureCell
from harness.timing import hang_guard

SUPER = "super:secret"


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
        end(client)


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
        client.start()
        cell.wait_line(f" clients={HOST}:{cell.secure_port()} ")  # and no other
        expect(not four_letter_word(cell.secure_port(), "ruok"), "answered without TLS")
        cell.wait_line("the other side does not speak TLS on this port")
        end(client)
        cell.stop()

        replica.config.write_text(both + "client.portUnification=true\n")
        cell.begin()  # asks in plain
        cell.secure_ports = [replica.client_port]
        client = cell.client(cell.signer().files("client"))
        client.start()
        end(client)
        cell.stop()

        (cell.directory / "server.p12").chmod(0o644)
        cell.directory.chmod(0o755)  # in a private directory a secret may have any mode
        refused = subprocess.run(cell.command(replica), capture_output=True, text=True, timeout=hang_guard(20))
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
                                  text=True, timeout=hang_guard(20), check=False)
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
