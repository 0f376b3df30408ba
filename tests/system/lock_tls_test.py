#!/usr/bin/python3
"""The lock service of a real cell of three over TLS: its clients move there while the cell runs, survive the kill of
the master, and who has no business there is refused in words. The gateway and the commands speak TLS to the cell, too.
Users with passwords, and groups of them.

    lock_tls_test.py [--only NAME]

Leases last four seconds. Prints the cases and `N passed, M failed`.
"""
import os
import re
import subprocess
import sys
import time
from typing import Callable

from harness.cases import expect, run_chosen
from harness.cell import wait_for
from harness.certificates import Authority
from harness.lock_cell import ROUNDS, THREADS, LockCell, goes_on
from harness.lock_commands import LEASE_S
from harness.program import DEADLINE_S, Program
from harness.timing import STALL_S, hang_guard

ENDLESS = 1_000_000  # rounds: the program is stopped before


def moves() -> None:
    """The steps of docs/operate/security.md: none, both, only. Nobody who has moved notices."""
    with LockCell("none") as cell:
        files = cell.sign("program")
        cell.start()
        cell.wait_serving()
        with cell.contender("/before", ENDLESS) as plain:
            plain.until("^round")
            cell.change("both", plain)
            wait_for(lambda: cell.plain_connections() == 1, DEADLINE_S, "who has not moved is not counted")
        wait_for(lambda: cell.plain_connections() == 0, DEADLINE_S, "a connection that is gone is counted")

        # Both kinds want one lock, and the master is killed.
        with cell.contender("/moved", ROUNDS) as plain, cell.contender("/moved", ROUNDS, *files) as encrypted:
            encrypted.until("^round")
            master = cell.wait_serving()
            cell.kill(master)
            cell.start(master)
            for program in (plain, encrypted):
                last = program.until("FAILED|expired|total", 60)[-1]
                expect(last == f"total {THREADS * ROUNDS}" and program.code() == 0, last)

        with cell.contender("/moved", ENDLESS, *files) as encrypted:
            encrypted.until("^round")
            cell.change("only", encrypted)
            with cell.contender("/moved", 1) as plain:
                said = plain.until("FAILED")[-1]
                expect("connections without TLS?" in said, said)
            goes_on(encrypted)
        expect("the other side does not speak TLS on this port" in cell.logs(), "the log does not say who was refused")


def refuses() -> None:
    """Who shows no certificate, and who finds a replica that he does not trust."""
    with LockCell("only") as cell:
        files = cell.sign("program")
        stranger = Authority(cell.directory, "stranger")
        cell.start()
        cell.wait_serving()
        with cell.contender("/f", 1, files[0], *stranger.sign("unknown")) as unknown:
            # Before the others connect, since a replica logs only one refusal a second.
            wait_for(lambda: "the certificate of CN=unknown is not signed by a CA in" in cell.logs(), 10,
                     "the refusal in the log")
            with cell.contender("/f", 1, files[0], "", "") as nobody, \
                    cell.contender("/f", 1, str(cell.directory / "stranger.pem"), *files[1:]) as wary:
                for program, why in ((nobody, "TLS: the server requires a client certificate, but none was sent"),
                                     (unknown, "TLS: "),
                                     (wary, "is not signed by a CA in .*/stranger.pem")):
                    said = program.until("FAILED")[-1]
                    expect(re.search(why, said), f"{why}: {said}")


def gateway() -> None:
    """Programs in other languages, by a gateway that shows a certificate to the cell."""
    from harness.gateway import Gateway
    from harness.python_client import conclave

    with LockCell("only") as cell:
        authorities, certificate, key = cell.sign("gateway")
        cell.start()
        cell.wait_serving()
        with Gateway(cell, "--cell-ca", authorities, "--cell-cert", certificate, "--cell-key", key) as way:
            with conclave.Session(way.target) as session, session.lock("/by-gateway") as lock:
                expect(lock.held, "the lock")
        missing = subprocess.run([cell.binary.parent / "conclave-gateway", "--servers", cell.chubby_hosts(),
                                  "--listen", "127.0.0.1:0", "--cell-ca", "nowhere.pem"],
                                 capture_output=True, text=True, timeout=hang_guard(20), check=False)
        expect(missing.returncode == 1 and "nowhere.pem cannot be read" in missing.stderr, f"{missing}")


def commands() -> None:
    """Those of `conclave`: the command inside a lock gets the files by its environment."""
    with LockCell("only") as cell:
        options = cell.options("operator")
        cell.start()
        cell.wait_serving()
        cell.expect_of(["put", *options, "/file", "here"], 0, "")
        cell.expect_of(["lock", *options, "/lock", "--", str(cell.binary), "cat", "/file"], 0, "here")
        plain = ["ls", "--servers", cell.chubby_hosts(), "--timeout", f"{STALL_S}s", "/"]
        cell.expect_of(plain, 3, "connections without TLS?")
        cell.expect_of([*plain, "--tls-ca", "none.pem"], 2, "none.pem cannot be read")


def users() -> None:
    """Who is in a group of /acl by a password or by a certificate; a user keeps his lock when the master is killed."""
    with LockCell("only") as cell:
        file, password = cell.directory / "users", cell.directory / "password"
        password.write_text("a long one\n")
        password.chmod(0o600)
        known = {"CONCLAVE_PASSWORD_FILE": str(password)}
        cell.expect_of(["user", "add", "alice", "--file", str(file)], 0, "has been added", "a long one\n")
        cell.expect_of(["user", "list", "--file", str(file)], 0, "alice\n")
        options, friend = cell.options("operator"), cell.options("friend")
        cell.start()
        cell.wait_serving()

        cell.expect_of(["put", *options, "-p", "/acl/friends", "sasl:alice\nx509:CN=friend\n"], 0, "")
        cell.expect_of(["put", *options, "/private", "here"], 0, "")
        cell.expect_of(["acl", *options, "/private", "set", "--read", "friends"], 0, "")
        cell.expect_of(["cat", *options, "/private"], 1, "")
        cell.expect_of(["cat", *friend, "/private"], 0, "here")
        options += ["--timeout", "2m"]  # A password hash can take seconds on a busy machine.
        alice = [*options, "--user", "alice"]
        cell.expect_of(["cat", *alice, "/private"], 0, "here", **known)
        cell.expect_of(["cat", *alice, "/private"], 2, "CONCLAVE_PASSWORD_FILE", CONCLAVE_PASSWORD_FILE="")
        cell.expect_of(["cat", *options, "--user", "zoe", "/private"], 3, "wrong user or password", **known)

        with Program([cell.binary, "lock", *alice, "/lock", "--", "sh", "-c", "echo held; cat; echo kept"],
                     os.environ | known) as holder:
            holder.until("held")
            cell.kill(cell.wait_serving())
            wait_for(cell.master, DEADLINE_S, "a new master")
            time.sleep(1.5 * LEASE_S)  # A session that could not log in again would expire meanwhile.
            holder.finish()
            holder.until("kept")
            expect(holder.code() == 0, f"the lock was lost: {holder.error_text()}")

        cell.expect_of(["user", "remove", "alice", "--file", str(file)], 0, "has been removed")
        changed = "reloaded the users of the lock service"
        wait_for(lambda: all(changed in replica.log.read_text(errors="replace") for replica in cell.replicas.values()
                             if replica.running()), DEADLINE_S, "the file is not read again")
        cell.expect_of(["cat", *alice, "/private"], 3, "wrong user or password", **known)


CASES: dict[str, Callable[[], None]] = {"moves": moves, "refuses": refuses, "gateway": gateway, "commands": commands,
                                        "users": users}


if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
