#!/usr/bin/python3
"""Unpacks the release archive in minimal Debian systems, as an ordinary user, and uses it there.

    archive_test.py ARCHIVE SYSTEMD_ROOT ROOT...      # as root; ./dev release --test does this

The test creates its own mount and network namespaces. The programs run inside each ROOT; the clients run outside, on
the same loopback. Prints the cases and `N passed, M failed`.
"""
import argparse
import contextlib
import functools
import json
import os
import pathlib
import re
import shlex
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time

SYSTEM_TESTS = pathlib.Path(__file__).resolve().parents[1] / "system"
from kazoo.client import KazooClient

from harness.cases import expect, run_cases
from harness.cell import HOST, wait_for
from harness.clean_debian import CleanDebian
from harness.debian_packages import etcd_program
from harness.secure_cell import SecureCell

USER = 1234  # not in /etc/passwd
ENVIRONMENT = {"PATH": "/usr/bin:/bin"}


def run(*command, **more):
    done = subprocess.run(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=900, check=False, **more)
    expect(done.returncode == 0, f"{command}: exit code {done.returncode}\n{done.stdout[-4000:]}")
    return done.stdout


class System:
    """A root directory that shares /tmp with the test, so that paths in it mean the same on both sides."""

    def __init__(self, root, archive, work):
        self.root, self.archive = root, archive
        self.home = work / f"home: {root.name}"
        self.home.mkdir()
        os.chown(self.home, USER, USER)
        self.top = self.home / archive.name.removesuffix(".tar.gz")
        self.program = self.top / "bin/conclave"
        for folder in ("tmp", "proc", "dev"):
            run("mount", "--rbind", f"/{folder}", root / folder)
        (work / "resolv.conf").write_text(f"nameserver {HOST}\n")
        (root / "etc/resolv.conf").touch()
        run("mount", "--bind", work / "resolv.conf", root / "etc/resolv.conf")

    def as_user(self, *command):
        return ["unshare", f"--root={self.root}", f"--wd={self.home}", f"--setuid={USER}", f"--setgid={USER}", *command]

    def run(self, *command):
        return run(*self.as_user(*command), env=ENVIRONMENT)

    def unpack(self):
        if not self.top.exists():
            self.run("tar", "xf", self.archive)

    def entrance(self):
        """A program outside that runs `conclave` inside, for tests that start servers as root."""
        self.unpack()
        script = self.home / "conclave"
        script.write_text(f'#!/bin/sh\nexec unshare --root={shlex.quote(str(self.root))} --wd="$PWD" '
                          f'{shlex.quote(str(self.program))} "$@"\n')
        script.chmod(0o755)
        return script

    @contextlib.contextmanager
    def dev_cell(self):
        """Yields a client, and what `conclave dev` has printed."""
        self.unpack()
        log = self.home / "dev.log"
        with log.open("w") as out, subprocess.Popen(self.as_user(self.program, "dev", "--etcd"), env=ENVIRONMENT,
                                                    stdin=subprocess.DEVNULL, stdout=out, stderr=out) as process:
            try:
                wait_for(lambda: "is master" in log.read_text(), 30, log.read_text, interval_s=0.005)
                client = KazooClient(f"{HOST}:2181")
                client.start()
                yield client, log.read_text()
                client.stop()
            finally:
                process.terminate()
        expect(process.returncode == 0, f"conclave dev ended with {process.returncode}\n{log.read_text()}")


def first_cell(system):
    shutil.rmtree(system.top, ignore_errors=True)
    began = time.monotonic()
    with system.dev_cell() as (client, printed):
        client.create("/greeting", b"hello")
        seconds = time.monotonic() - began
        expect(system.run(system.program, "shell", HOST, "get", "/greeting") == "hello\n", "the shell reads no node")
        etcdctl = ["etcdctl", "--endpoints", f"{HOST}:2379"]
        run(*etcdctl, "put", "greeting", "hello")
        expect(run(*etcdctl, "get", "greeting") == "greeting\nhello\n", "etcdctl reads no key")
        locked = system.run("env", "program=mine", "top=mine", system.program, "lock", "--servers", HOST, "/job",
                            "--", "env")
        expect("CONCLAVE_SEQUENCER=" in locked and "LD_" not in locked and locked.count("=mine\n") == 2,
               f"the environment under a lock:\n{locked}")
        expect(f"{system.program} shell" in printed, f"conclave dev does not name the launcher:\n{printed}")
        server = pathlib.Path("/proc", re.search(r"pid (\d+)", printed)[1])
        expect((server / "comm").read_text() == "conclave\n", f"ps shows {(server / 'comm').read_text()}")
        foreign = {line.rpartition("/")[2] for line in (server / "maps").read_text().splitlines()
                   if ".so" in line and str(system.top) not in line}
        glibc = {file.name for file in (system.top / "lib/glibc").iterdir()}
        expect(all(name in glibc or name.startswith("ld-linux") for name in foreign), f"it has loaded {foreign}")
    return f"{seconds:.1f} s from tar x to the first write, with {'the system' if foreign else 'the archive'}'s glibc"


def every_command(system):
    """Through a link with another name, as from /usr/local/bin."""
    system.unpack()
    link = system.home / "linked"
    link.symlink_to(system.program)
    commands = re.findall(r"^  ([a-z]+) ", system.run(link, "--help"), re.MULTILINE)
    expect({"server", "etcd", "pod", "sim", "swarm", "txn"} <= set(commands), f"the commands are {commands}")
    for command in commands:
        expect(command in system.run(link, command, "--help"), f"{command} --help is about something else")
        expect((system.top / f"share/man/man1/conclave-{command}.1").exists(), f"{command} has no man page")
    for name in ("conclave-gateway", "conclave-swarm"):
        expect(system.run(system.top / "bin" / name, "--version").startswith("conclave"), f"{name} has no version")
    system.run(link, "sim", "--seeds", "1..2", "--safety", "10s")


def launcher_mistakes(system):
    system.unpack()
    expect(system.run("sh", system.program, "--version").startswith("conclave"), "sh cannot run the launcher")
    copy = shutil.copy(system.program, system.home / "copied")
    said = system.run("sh", "-c", '"$0" --version; echo "exit code $?"', copy)
    expect("this is a copy" in said and said.endswith("exit code 127\n"), said)


def answer_every_name(server):
    """A name server for which every name has the IPv4 address of the loopback."""
    while True:
        query, client = server.recvfrom(512)
        question = query[12:query.index(0, 12) + 5]
        is_ipv4 = question[-4:-2] == b"\0\1"
        record = struct.pack("!HHHIH4s", 0xC00C, 1, 1, 0, 4, socket.inet_aton(HOST)) if is_ipv4 else b""
        server.sendto(query[:2] + struct.pack("!5H", 0x8180, 1, is_ipv4, 0, 0) + question + record, client)


def resolves_names(system):
    with system.dev_cell() as (client, _):
        client.create("/greeting", b"hello")
        read = system.run(system.program, "shell", "cell.test", "get", "/greeting")
        expect(read == "hello\n", read)


def resolves_by_module(system):
    """Only the system's NSS module myhostname knows this name. In Debian 11 it links libpthread."""
    with system.dev_cell() as (client, _):
        client.create("/greeting", b"hello")
        settings = system.root / "etc/nsswitch.conf"
        (system.home / "nsswitch.conf").write_text("hosts: myhostname\n")
        run("mount", "--bind", system.home / "nsswitch.conf", settings)
        try:
            read = system.run(system.program, "shell", "cell.localhost", "get", "/greeting")
        finally:
            run("umount", settings)
        expect(read == "hello\n", read)


def old_key_store(system):
    """OpenSSL loads the ciphers of such a file from a module."""
    with SecureCell() as cell:
        cell.binary = system.entrance()
        cell.signer().openssl("pkcs12", "-export", "-legacy", "-in", "server.pem", "-inkey", "server.key",
                              "-passout", "pass:secret", "-out", "server.p12")
        cell.begin()
        client = cell.client(cell.signer().sign("client"))
        client.start()
        client.create("/encrypted")
        client.stop()


def system_test(program, name, *arguments):
    printed = run(sys.executable, SYSTEM_TESTS / name, *arguments, cwd="/tmp",
                  env=os.environ | {"CONCLAVE": str(program)})
    return printed.splitlines()[-1]


def contents(system):
    system.unpack()
    run("sha256sum", "--check", "SHA256SUMS", cwd=system.archive.parent)
    listed = run("sha256sum", "--check", "SHA256SUMS", cwd=system.top).count(": OK")
    expect(listed + 1 == sum(file.is_file() for file in system.top.rglob("*")), "SHA256SUMS does not list all files")
    names = {package["name"] for package in json.loads((system.top / "conclave.spdx.json").read_text())["packages"]}
    expect({"conclave", "libc6", "gcc-runtime", "libgssapi-krb5-2", "libcli11-dev", "node-preact"} <= names,
           f"components: {names}")
    for name in names - {"conclave"}:
        expect((system.top / f"licenses/{name}.txt").stat().st_size > 0, f"{name} has no licence")
    for page in (system.top / "share/doc").rglob("*.md"):
        for target in re.findall(r"\]\(([\w.-]*[./][\w./-]*)[#)]", page.read_text()):
            expect((page.parent / target).exists(), f"{page.name} links to {target}, which is not in the archive")
    return f"{system.archive.stat().st_size / 2**20:.1f} MiB, {listed} files, {len(names)} components"


def under_systemd(system, root):
    """Runs the installation and upgrade steps of the archive's own manual."""
    system.unpack()
    page = (system.top / "share/doc/conclave/start/install.md").read_text()
    install, upgrade = (steps for steps in re.findall(r"```sh\n(.*?)```", page, re.DOTALL) if "systemctl" in steps)
    with CleanDebian(root) as machine:
        def shell(script):
            return machine.run("sh", "-ec", script).stdout.strip()

        machine.copy_base()
        shutil.copy(system.archive, machine.root)
        machine.boot()
        shell(install)
        shell(f"conclave shell {HOST} create /greeting hello; echo '# mine' >>/etc/conclave/conclave.toml")
        shell(f"mv /opt/{system.top.name} /opt/older; ln -sfT older /opt/conclave; systemctl restart conclave")
        shell(upgrade)
        running = shell("readlink /proc/$(systemctl show --property=MainPID --value conclave)/exe")
        expect(running.startswith(f"/opt/{system.top.name}/"), f"after the upgrade, systemd runs {running}")
        expect(shell(f"conclave shell {HOST} get /greeting") == "hello", "the upgrade has lost a node")
        shell(install)
        expect(shell("tail -n 1 /etc/conclave/conclave.toml") == "# mine", "the configuration was overwritten")


def optimized(system, name, *arguments):
    """This build's code is generated differently from the one that `./dev test` checks."""
    system.unpack()
    return system_test(system.top / "libexec/conclave/conclave", name, *arguments)


def cases_of(systems, systemd_root):
    cases = {"contents": functools.partial(contents, systems[0]),
             "under_systemd": functools.partial(under_systemd, systems[0], systemd_root)}
    for system in systems:
        for case in (first_cell, every_command, launcher_mistakes, resolves_names, resolves_by_module, old_key_store):
            cases[f"{system.root.name}: {case.__name__}"] = functools.partial(case, system)
        for name in ("tls_test.py", "kerberos_test.py", "lab_test.py"):
            cases[f"{system.root.name}: {name}"] = lambda one=system, test=name: system_test(one.entrance(), test)
    for test in (["differential/differential_test.py", "--operations", "6000", "--seed", "20260101"],
                 ["crash_test.py", "--cycles", "10"],
                 ["etcd_compare/compare_test.py"], ["releases_test.py", "--only", "opens whole"],
                 ["backup_test.py"], ["pod_test.py"]):
        cases[f"optimized: {test[0]}"] = functools.partial(optimized, systems[0], *test)
    return cases


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", metavar="NAME", action="append",
                        help="the case of this name, or those that contain it; may be repeated")
    parser.add_argument("archive", type=pathlib.Path)
    parser.add_argument("systemd_root", type=pathlib.Path, help="a system that can be booted")
    parser.add_argument("roots", type=pathlib.Path, nargs="+")
    arguments = parser.parse_args()
    if any(os.path.samefile(f"/proc/self/ns/{kind}", f"/proc/{os.getppid()}/ns/{kind}") for kind in ("mnt", "net")):
        etcd_program()  # The comparison with etcd cannot download it from inside the network namespace.
        os.execvp("unshare", ["unshare", "--mount", "--net", sys.executable, "-B", "-u", *sys.argv])
    run("ip", "link", "set", "lo", "up")
    with tempfile.TemporaryDirectory(dir="/tmp") as name, socket.socket(type=socket.SOCK_DGRAM) as name_server:
        work = pathlib.Path(name)
        work.chmod(0o755)
        name_server.bind((HOST, 53))
        threading.Thread(target=answer_every_name, args=[name_server], daemon=True).start()
        shutil.copy(arguments.archive.with_name("SHA256SUMS"), work)
        archive = pathlib.Path(shutil.copy(arguments.archive, work))
        systems = [System(root.resolve(), archive, work) for root in arguments.roots]
        return run_cases(cases_of(systems, arguments.systemd_root), arguments.only)


if __name__ == "__main__":
    sys.exit(main())
