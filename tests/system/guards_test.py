#!/usr/bin/python3
"""What a server keeps to itself and whom it refuses: no password in any output or core file; revoked certificates; old
versions of TLS; what the shipped program was compiled with. Crowds of strangers are the matter of strangers_test.py.

    guards_test.py [--only NAME]

Prints the cases and `N passed, M failed`. All servers are its own, on this machine.
"""
import base64
import os
import pathlib
import re
import resource
import signal
import struct
import subprocess
import urllib.error
import urllib.request

from kazoo.exceptions import KazooException
from kazoo.security import make_digest_acl

from harness.cases import Failed, expect, run_chosen
from harness.cell import HOST, conclave_binary, four_letter_word, wait_for
from harness.guarded_cell import PLANTED, GuardedCell, client_of, digest
from harness.kazoo_clients import end
from harness.raw_sockets import connect, connect_request, frame
from harness.secure_cell import SecureCell
from harness.timing import hang_guard

REQUIRED = ("__stack_chk_fail", "BIND_NOW", "GNU_RELRO", "DYN (Position-Independent")


def forms(secret: bytes) -> set[bytes]:
    return {secret, secret.hex().encode(), base64.b64encode(secret).rstrip(b"="), repr(secret)[2:-1].encode()}


def auth_packet(scheme: bytes, credentials: bytes) -> bytes:
    return frame(struct.pack(">iii", -4, 100, 0) + frame(scheme) + frame(credentials))


def use_secrets(cell: GuardedCell) -> list[bytes]:
    """Everything that is done with passwords, rightly and wrongly. The sessions' own are returned."""
    alice = client_of(cell)
    alice.start()
    alice.add_auth("digest", f"alice:{PLANTED['digest']}")
    alice.create("/alice", b"", acl=[make_digest_acl("alice", PLANTED["digest"], all=True)])
    alice.get_acls("/alice")
    bob = client_of(cell, "bob", PLANTED["sasl"])
    bob.start()
    bob.create("/bob")
    try:
        bob.get("/alice")
        raise Failed("bob reads what is Alice's")
    except KazooException:
        pass
    guess = client_of(cell, "bob", PLANTED["wrong sasl"])
    guess.start_async()
    cell.wait_line("refused a login")
    end(guess)
    # Without a colon it would be a name, here as at ZooKeeper.
    for scheme, credentials in ((b"digest", ":" + PLANTED["malformed"]), (b"none", PLANTED["unknown scheme"])):
        with connect(cell.replicas[1].client_port) as stranger:
            stranger.sendall(connect_request())
            stranger.recv(1000)
            stranger.sendall(auth_packet(scheme, credentials.encode()))
            stranger.recv(1000)
    with connect(cell.replicas[1].client_port) as thief:  # of a session, by a password that is nearly right
        wrong = bytes([alice.client_id[1][0] ^ 1]) + alice.client_id[1][1:]
        thief.sendall(frame(struct.pack(">iqiqi", 0, 0, 10_000, alice.client_id[0], 16) + wrong + b"\0"))
        answer = thief.recv(1000)
        expect(struct.unpack(">q", answer[12:20])[0] == 0, "a session goes on with a wrong password")
    sessions = [client.client_id[1] for client in (alice, bob)] + [wrong]
    end(alice)
    end(bob)
    return sessions


def run_commands(cell: GuardedCell) -> bytes:
    """What commands print that were given passwords, and good and bad configurations."""
    replica = cell.replicas[1]
    said = b""

    def run(*command: str, **environment: str) -> None:
        nonlocal said
        done = subprocess.run([str(cell.binary), *command], env=os.environ | environment, capture_output=True,
                              timeout=hang_guard(20), check=False)
        said += done.stdout + done.stderr

    run("shell", replica.address, "create", "/c", CONCLAVE_AUTH=f"digest:super:{PLANTED['super']}")
    run("shell", replica.address, "ls", "/", CONCLAVE_AUTH=PLANTED["malformed"])
    run("ls", "/", "--servers", cell.chubby_hosts(), CONCLAVE_USER=f"carol:{PLANTED['lock service']}")
    run("ls", "/", "--servers", cell.chubby_hosts(), CONCLAVE_USER=PLANTED["malformed"])
    run("journal", str(replica.data_dir))
    broken = cell.directory / "broken.cfg"
    broken.write_text(f"{replica.config.read_text()}ssl.keystore.password={PLANTED['misspelled']}\n"
                      f"ssl.keyStore.password={PLANTED['malformed']}\n"
                      f"ssl.trustStore.password={PLANTED['misspelled']}\n")
    run("server", "--zoo-cfg", str(broken), "--check")
    users = cell.directory / "broken-users"
    users.touch(0o600)
    users.write_text(f"Server {{ M required user_bob={PLANTED['sasl']} \"\n")
    broken.write_text(replica.config.read_text() + f"conclave.login.users={users}\n")
    run("server", "--zoo-cfg", str(broken), "--check")
    expect(b"broken-users" in said, f"the file of the users is not looked at: {said!r}")
    return said


def everything_told(cell: GuardedCell) -> dict[str, bytes]:
    replica = cell.replicas[1]
    told = {"log": replica.log.read_bytes(), "audit log": (cell.directory / "audit.log").read_bytes(),
            "list of processes": pathlib.Path(f"/proc/{replica.pid}/cmdline").read_bytes()}
    for word in ("conf", "cons", "dump", "envi", "mntr", "srvr", "stat", "wchs", "wchc", "wchp", "dirs", "cell"):
        told[word] = (four_letter_word(replica.client_port, word) or "").encode()
    http = f"http://{HOST}:{cell.http_port}"
    with urllib.request.urlopen(f"{http}/commands", timeout=hang_guard(10)) as answer:
        names = re.findall(r'href="/commands/(\w+)"', answer.read().decode())
    expect(len(names) > 10, f"only {names}")
    for path in ["metrics", *(f"commands/{name}" for name in names)]:
        try:
            with urllib.request.urlopen(f"{http}/{path}", timeout=hang_guard(10)) as answer:
                told[path] = answer.read()
        except urllib.error.HTTPError as error:
            told[path] = error.read()
    return told


def secrets() -> None:
    """Passwords, digests and sessions' passwords are in no log, figure, listing or error, and in no core file."""
    with GuardedCell() as cell:
        cell.begin()
        sessions = use_secrets(cell)
        wait_for(lambda: "/bob" in (cell.directory / "audit.log").read_text(), 20, "the audit log is written")
        told = everything_told(cell) | {"commands": run_commands(cell)}
        wanted = {name: forms(secret.encode()) for name, secret in PLANTED.items()}
        wanted |= {f"session {n}": forms(password) for n, password in enumerate(sessions)}
        wanted |= {"digest of super": {digest("super", "super").encode()},
                   "digest of alice": {digest("alice", "digest").encode()}}
        found = [f"{name} in {where}" for name, shapes in wanted.items() for where, text in told.items()
                 if any(shape in text for shape in shapes)]
        expect(not found, f"{found}")
        expect(b"alice" in told["audit log"] and b"refused a login" in told["log"], "nothing was looked at")
        cell.wait_line("accepting connections without TLS")
        line = next(line for line in cell.replicas[1].log.read_text().splitlines() if "accepting connections" in line)
        expect(f"clients {cell.replicas[1].address}" in line and "unless an ACL forbids it" in line, line)
        leaves_no_core(cell)


def leaves_no_core(cell: GuardedCell) -> None:
    replica = cell.replicas[1]
    for wanted in (False, True):
        if wanted:
            with replica.config.open("a") as config:
                config.write("conclave.replica.core_files=true\n")
            cell.begin()
        resource.prlimit(replica.pid, resource.RLIMIT_CORE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
        os.kill(replica.pid, signal.SIGABRT)
        replica.process.wait(60)
        left = list(replica.directory.glob("core*"))
        here = "/" not in (pattern := pathlib.Path("/proc/sys/kernel/core_pattern").read_text()) and pattern[0] != "|"
        expect(bool(left) == wanted or not here, f"core files: {left}, wanted: {wanted}")
        for file in left:
            file.unlink()


def revoked() -> None:
    """A client's certificate is on the list of its authority, and then the file changes."""
    with SecureCell() as cell:
        signer = cell.signer()
        (cell.directory / "ca.cnf").write_text("[ca]\ndefault_ca = ours\n[ours]\ndatabase = revoked.txt\n"
                                               "default_md = sha256\ndefault_crl_days = 30\n")
        (cell.directory / "revoked.txt").touch()
        by = ("-config", "ca.cnf", "-keyfile", "authority.key", "-cert", "authority.pem")
        good, bad = signer.sign("good"), signer.sign("bad")
        signer.openssl("ca", *by, "-gencrl", "-out", "revoked.pem")
        with cell.replicas[1].config.open("a") as config:
            config.write(f"ssl.crl=true\nconclave.tls.revocation={cell.directory}/revoked.pem\n")
        cell.begin()
        for files in (good, bad):
            client = cell.client(files)
            client.start()
            end(client)
        signer.openssl("ca", *by, "-revoke", "bad.pem")
        signer.openssl("ca", *by, "-gencrl", "-out", "revoked.pem")
        cell.wait_line("the certificate files have changed: new connections use the new certificates")
        client = cell.client(bad)
        try:
            connected = client.start_async()
            cell.wait_line("the certificate of CN=bad was revoked on ")
            expect(not connected.wait(0.5), "who was revoked is let in")
        finally:
            end(client)
        client = cell.client(good)
        client.start()
        end(client)


def versions() -> None:
    """What openssl's client gets, by version and by cipher."""
    with SecureCell(settings={"ssl.clientAuth": "none"}) as cell:
        cell.begin()

        def offered(*options: str) -> str:
            """Version and cipher; empty: there is no connection."""
            done = subprocess.run(["openssl", "s_client", "-connect", f"{HOST}:{cell.secure_port()}", *options],
                                  input="", capture_output=True, text=True, timeout=hang_guard(20), check=False)
            found = re.search(r"New, (\S+), Cipher is (\S+)", done.stdout)
            return " ".join(found.groups()) if found and found.group(2) != "(NONE)" else ""

        any_security = ("-cipher", "ALL:eNULL:@SECLEVEL=0")
        for old in ("-tls1", "-tls1_1"):
            expect(not offered(old, *any_security), f"{old} is spoken: {offered(old, *any_security)}")
        expect(offered("-tls1_2").startswith("TLSv1.2 ECDHE-"), f"TLS 1.2: {offered('-tls1_2')}")
        expect(offered("-tls1_3").startswith("TLSv1.3 TLS_"), f"TLS 1.3: {offered('-tls1_3')}")
        for weak in ("aNULL", "eNULL", "RC4", "3DES", "DES", "MD5", "EXPORT", "PSK", "SRP"):
            known = subprocess.run(["openssl", "ciphers", "-tls1_2", "-s", f"{weak}:@SECLEVEL=0"], capture_output=True,
                                   check=False).returncode == 0
            got = offered("-tls1_2", "-cipher", f"{weak}:@SECLEVEL=0") if known else ""
            expect(not got, f"{weak} is offered: {got}")


def hardened() -> None:
    """Flags of the shipped program, as readelf sees them."""
    program = str(conclave_binary())
    done = subprocess.run(["readelf", "-Whldns", program], capture_output=True, text=True, check=True)
    missing = [mark for mark in REQUIRED if mark not in done.stdout]
    expect(not missing, f"{program} lacks {missing}")
    expect(re.search(r"GNU_STACK.* RW +0x", done.stdout) is not None, "the stack is executable")
    checked = set(re.findall(r"\b__\w+_chk\b", done.stdout))
    expect(bool(checked), "no call is checked for its buffer (_FORTIFY_SOURCE)")
    unbounded = set(re.findall(r"UND (strcpy|strcat|sprintf|vsprintf|gets)@", done.stdout))
    expect(not unbounded, f"calls without a bound: {unbounded}")


CASES = {"secrets": secrets, "revoked": revoked, "versions": versions, "hardened": hardened}


if __name__ == "__main__":
    raise SystemExit(run_chosen(CASES, __doc__))
