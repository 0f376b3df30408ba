#!/usr/bin/python3
"""Who is who for ZooKeeper's clients: they log in by SASL with the JAAS file of a ZooKeeper server, certificates are
identities, and who has proved nothing is kept out where that is asked for. All clients that can log in are in
secure_clients_test.py.

    sasl_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import pathlib
import subprocess
from typing import Any

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException, NoAuthError
from kazoo.handlers.threading import KazooTimeoutError
from kazoo.security import make_acl

from harness.cases import Failed, expect, run_chosen
from harness.cell import HOST, Cell, four_letter_word
from harness.kazoo_clients import Kazoo, end
from harness.secure_cell import SecureCell
from harness.timing import hang_guard

SERVER = """Server {
       org.apache.zookeeper.server.auth.DigestLoginModule required
       user_super="rootsecret"
       user_bob="%s";
};
"""


def users_file(directory: pathlib.Path, password: str = "bobsecret") -> pathlib.Path:
    path = directory / "jaas.conf"
    path.touch(0o600)
    path.write_text(SERVER % password)
    return path


def sasl_cell(settings: dict[str, str] | None = None) -> Cell:
    """A cell whose clients may log in, or must."""
    return Cell(1, {"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                    "conclave.login.users": lambda replica: users_file(replica.directory.parent), **(settings or {})})


def kazoo(hosts: str, user: str | None = None, password: str = "") -> KazooClient:
    """kazoo, as its users have it."""
    options: dict[str, Any] = {}
    if user is not None:
        options["sasl_options"] = {"mechanism": "DIGEST-MD5", "username": user, "password": password}
    return Kazoo(hosts, **options)


def refused(hosts: str, user: str | None, password: str = "") -> None:
    """Comes in, or tries to, and asks for something. kazoo does not know the error of who has not logged in, and leaves
    the call unanswered: the log has to say why."""
    client = kazoo(hosts, user, password)
    try:
        client.start(timeout=2 if user else None)  # Without a login, only the request is refused.
        client.get_children_async("/").get(timeout=2)
        raise Failed(f"{user} is let in")
    except (KazooException, KazooTimeoutError):
        pass
    finally:
        end(client)


def owns() -> None:
    """What is bob's is bob's alone, and the super user's."""
    with sasl_cell() as cell:
        cell.begin()
        bob = kazoo(cell.hosts(), "bob", "bobsecret")
        bob.start()
        acl = [make_acl("sasl", "bob", all=True)]
        bob.create("/his", b"1", acl=acl)
        expect(bob.get_acls("/his")[0] == acl, f"another list: {bob.get_acls('/his')}")
        stranger = kazoo(cell.hosts())
        stranger.start()
        try:
            stranger.get("/his")
            raise Failed("a stranger reads what is bob's")
        except NoAuthError:
            pass
        end(stranger)
        root = kazoo(cell.hosts(), "super", "rootsecret")
        root.start()
        expect(root.get("/his")[0] == b"1", "not what bob wrote")
        end(root)
        end(bob)


def refuses() -> None:
    """Who is not let in, and why, in words; and the file changes under the server."""
    with sasl_cell(settings={"enforce.auth.enabled": "true", "enforce.auth.schemes": "sasl"}) as cell:
        cell.begin()
        hosts = cell.hosts()
        refused(hosts, None)
        cell.wait_line("the client sent a request without authenticating")
        bob = kazoo(hosts, "bob", "bobsecret")
        bob.start()
        bob.create("/a")

        users_file(cell.directory, "newsecret")
        cell.wait_line("reloaded the users file: the change applies to new logins")
        bob.create("/b")  # who is in stays in
        end(bob)
        refused(hosts, "bob", "bobsecret")
        bob = kazoo(hosts, "bob", "newsecret")
        bob.start()
        end(bob)
        users_file(cell.directory).write_text("Server {")
        cell.wait_line("cannot load the changed users file")
        bob = kazoo(hosts, "bob", "newsecret")
        bob.start()
        end(bob)
        texts = cell.replicas[1].log.read_text() + str(four_letter_word(cell.replicas[1].client_port, "conf"))
        expect("secret" not in texts.replace("holds a secret", ""), "a password is told")
        cell.stop()

        users_file(cell.directory).chmod(0o644)
        cell.directory.chmod(0o755)  # in a private directory a secret may have any mode
        done = subprocess.run(cell.command(cell.replicas[1]), capture_output=True, text=True, timeout=hang_guard(20))
        expect(done.returncode == 1 and "jaas.conf holds a secret, and others may read" in done.stderr,
               f"not refused: {done}")


def certificates() -> None:
    """The subject of a certificate is an identity, in ZooKeeper's words, also for the super user."""
    with SecureCell(settings={"X509AuthenticationProvider.superUser": "CN=admin", "enforce.auth.enabled": "true",
                              "enforce.auth.schemes": "x509"}) as cell:
        cell.begin()
        web, other, admin = (cell.client(cell.signer().sign(name)) for name in ("web", "other", "admin"))
        for client in (web, other, admin):
            client.start()
        web.create("/web", b"1", acl=[make_acl("x509", "CN=web", all=True)])
        web.set("/web", b"2")
        try:
            other.set("/web", b"3")
            raise Failed("another certificate is as good")
        except NoAuthError:
            pass
        admin.set("/web", b"4")
        for client in (web, other, admin):
            end(client)
        refused(f"{HOST}:{cell.replicas[1].client_port}", None)


CASES = {"owns": owns, "refuses": refuses, "certificates": certificates}


if __name__ == "__main__":
    raise SystemExit(run_chosen(CASES, __doc__))
