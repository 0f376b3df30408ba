#!/usr/bin/python3
"""The Debian packages, in a clean Debian where systemd runs: installed by apt, used, upgraded, removed and purged.

    package_test.py PACKAGES BASE

PACKAGES is the folder of the packages, as `./dev package` makes them; in BASE a clean Debian is kept for the next time.
Needs root. Prints the cases and `N passed, M failed`.
"""
import pathlib
import re
import shutil
import subprocess
import sys
import time
from typing import Callable, List

from harness.clean_debian import CleanDebian, Failed, run

ROOT = pathlib.Path(__file__).resolve().parents[2]
DATA, CONFIGURATION = "/var/lib/conclave", "/etc/conclave/conclave.toml"
CLIENTS = ["python3-kazoo", "etcd-client"]
BUILD = ["libc6-dev", "make"]

WRITE = """
from kazoo.client import KazooClient
zk = KazooClient("127.0.0.1")
zk.start()
zk.create("/jobs/job-", b"payload", sequence=True, makepath=True)
print(len(zk.get_children("/jobs")))
zk.stop()
"""


def expect(good: bool, what: str) -> None:
    if not good:
        raise Failed(what)


def newer(package: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    """The same package as a later version."""
    run(["dpkg-deb", "--raw-extract", str(package), str(folder / "newer")], 60)
    control = folder / "newer/DEBIAN/control"
    control.write_text(re.sub(r"(?m)^Version: (.*)$", r"Version: \1.1", control.read_text()))
    out = folder / "newer.deb"
    run(["dpkg-deb", "-Znone", "--build", str(folder / "newer"), str(out)], 60)
    return out


class Packages:
    def __init__(self, machine: CleanDebian, packages: pathlib.Path) -> None:
        self.machine = machine
        self.names = {file.name.split("_")[0]: f"/packages/{file.name}" for file in packages.glob("*.deb")}
        expect(set(self.names) == {"conclave", "conclave-swarm", "conclave-txn", "libconclave-dev", "python3-conclave"},
               f"packages in {packages}: {sorted(self.names)}")
        machine.make()
        inside = machine.root / "packages"
        shutil.copytree(packages, inside)
        # The machine has no network: what apt will want is in its cache.
        machine.before("apt-get", "install", "-q", "-y", "--download-only", *self.names.values(), *CLIENTS, *BUILD)
        newer(inside / pathlib.Path(self.names["conclave"]).name, machine.folder).rename(inside / "newer.deb")
        shutil.copytree(ROOT / "examples", machine.root / "srv/examples")
        machine.boot()
        self.apt("install", *CLIENTS)

    def apt(self, *command: str) -> str:
        return self.machine.run("apt-get", "-q", "-y", *command, seconds=600).stdout

    def sh(self, command: str, seconds: int = 60) -> str:
        return self.machine.run("sh", "-c", command, seconds=seconds).stdout.strip()

    def shown(self, name: str, unit: str = "conclave") -> str:
        return self.sh(f"systemctl show --property={name} --value {unit}")

    def jobs(self) -> int:
        """Writes one more by kazoo, and counts them."""
        return int(self.machine.run("python3", "-c", WRITE).stdout)

    # ---- cases, in this order

    def install(self) -> None:
        """It serves when apt is done, as its own user, without a line of configuration."""
        self.apt("install", self.names["conclave"])
        expect(self.shown("ActiveState") == "active", self.sh("journalctl -u conclave"))
        expect(self.shown("StatusText") == "master in a 1-replica cell", self.shown("StatusText"))
        expect(self.sh(f"stat -c '%U:%G %a' {DATA}") == "conclave:conclave 750", f"{DATA}: {self.sh(f'stat {DATA}')}")
        expect(self.jobs() == 1, "kazoo's first write")
        expect("is master" in self.sh("conclave status"), "conclave status")
        expect("server: started" in self.sh("journalctl -u conclave"), "the log in the journal")
        expect("server: started" not in self.sh("journalctl -u conclave -p warning"), "its levels")
        units = "conclave conclave-gateway conclave-agent conclave-dns conclave-etcd-grpc"
        enabled = self.sh(f"systemctl is-enabled {units} || true").split()
        expect(enabled == ["enabled", *["disabled"] * 4], f"enabled at boot: {enabled}")

    def transactions(self) -> None:
        """The command names its package, which brings the client libraries of databases: a server does without."""
        missing = self.machine.run("conclave", "txn", "list", good=False)
        expect(missing.returncode == 127 and "package conclave-txn contains the program" in missing.stdout,
               f"without it: {missing}")
        libraries = self.sh("dpkg-query --show 'libpq5*' 'libmariadb3*' 2>/dev/null || true")
        expect(libraries == "", f"a server brings {libraries}")
        self.apt("install", self.names["conclave-txn"])
        expect("TRANSACTION" in self.sh("conclave txn list"), "conclave txn list")
        expect(self.sh("systemctl is-enabled conclave-txn || true") == "disabled", "the service of recovery is enabled")
        (self.machine.root / "etc/default/conclave-txn").write_text(
            "TXN_OPTIONS='--postgres \"host=/nowhere dbname=bank\"'\n")
        self.sh("systemctl enable --now conclave-txn")
        self.sh("until journalctl -u conclave-txn | grep /nowhere/; do sleep 0.2; done")

    def reload(self) -> None:
        before = self.shown("MainPID")
        self.sh("systemctl reload conclave")
        expect(self.jobs() == 2 and self.shown("MainPID") == before, "the same process after a reload")

    def second_cell(self) -> None:
        """An instance of the template. Later cases see that it is upgraded, stopped and purged with the package."""
        (self.machine.root / "etc/conclave/cells/b.toml").write_text(
            '[cell]\nname = "b"\n[replica]\ndata_directory = "/var/lib/conclave-cells/b"\n[clients]\nport = 2182\n')
        self.sh("systemctl enable --now conclave@b")
        expect("127.0.0.1 is master of b" in self.sh("conclave cells status"), "conclave cells status")
        expect("saved" in self.sh("conclave cells backup /srv/cells"), "conclave cells backup")

    def upgrade(self) -> None:
        """The new one runs and has the data; the configuration that somebody changed is still his."""
        self.sh(f"echo '# mine' >>{CONFIGURATION}")
        before = self.shown("MainPID")
        other_before = self.shown("MainPID", "conclave@b")
        self.apt("install", "/packages/newer.deb")
        expect(self.shown("MainPID", "conclave@b") not in (other_before, "0"), "a new process of the second cell")
        expect(self.shown("MainPID") != before and self.shown("ActiveState") == "active", "a new process")
        expect(self.jobs() == 3, "the data of before the upgrade")
        expect(self.sh(f"tail -n 1 {CONFIGURATION}") == "# mine", "the configuration")
        expect("stopped" in self.sh("journalctl -u conclave"), "an orderly end of the old one")

    def restarts(self) -> None:
        """A replica that was killed is started again; one that refuses its configuration is not."""
        self.sh("systemctl kill --signal=KILL conclave")
        until = time.monotonic() + 30
        while self.shown("ActiveState") != "active" and time.monotonic() < until:
            time.sleep(0.2)
        expect(self.jobs() == 4, "a new process after it was killed")
        self.sh(f"cp {CONFIGURATION} /srv/ && echo 'nonsense = 1' >>{CONFIGURATION}")
        refused = self.machine.run("systemctl", "restart", "conclave", good=False)
        expect(refused.returncode != 0, "it started with nonsense")
        time.sleep(5)
        expect((self.shown("ActiveState"), self.shown("ExecMainStatus")) == ("failed", "2"),
               self.sh("systemctl status conclave || true"))
        self.sh(f"cp /srv/conclave.toml {CONFIGURATION} && systemctl start conclave")
        expect(self.jobs() == 5, "it serves again")

    def hardening(self) -> None:
        found = re.search(r"exposure level for conclave.service: ([\d.]+)",
                          self.sh("systemd-analyze security conclave --no-pager"))
        expect(found is not None and float(found.group(1)) <= 2.5, f"systemd-analyze security: {found}")

    def library(self) -> None:
        """A project outside finds the package, and its first example works with the service."""
        self.apt("install", self.names["libconclave-dev"], *BUILD)
        run([str(ROOT / "tools/install_toolchain"), str(self.machine.root)], 1200)
        self.sh("PATH=/usr/local/bin:$PATH; cmake -S /srv/examples -B /srv/built && "
                "cmake --build /srv/built --target lock", 600)
        lines = self.sh("/srv/built/lock 127.0.0.1").splitlines()
        expect(lines[:3] == ["part 1 done", "part 2 done", "part 3 done"], f"the example lock: {lines}")

    def python(self) -> None:
        self.apt("install", self.names["python3-conclave"])
        self.sh("systemctl enable --now conclave-gateway")
        out = self.sh("timeout 10 python3 /srv/examples/python/elect.py 127.0.0.1:2290 /leader me || true")
        expect("leader me token=" in out and "done me" in out, f"the example elect.py: {out}")

    def registry(self) -> None:
        self.sh("systemctl enable --now conclave-agent")
        self.sh("until conclave registry members | grep alive; do sleep 0.2; done")

    def dns(self) -> None:
        """It serves the registry on port 53 with the packaged options, and a zone of the cell when that is added."""
        self.sh("echo 'nameserver 127.0.0.1' >/srv/resolv.conf")
        resolve = "unshare --mount sh -c 'mount --bind /srv/resolv.conf /etc/resolv.conf && getent hosts {}'"
        self.sh("systemctl enable --now conclave-dns")
        found = self.sh(f"until {resolve.format('ns.service.internal')}; do sleep 0.2; done")
        expect(found.split() == ["127.0.0.1", "ns.service.internal"], f"the name server's address: {found}")
        self.sh("conclave put -p /dns/web 'A 10.0.0.1' && cp /etc/default/conclave-dns /srv/conclave-dns")
        self.sh("echo 'DNS_OPTIONS=--listen 127.0.0.1 --zone example.test=/dns' >>/etc/default/conclave-dns")
        self.sh("systemctl restart conclave-dns")
        found = self.sh(f"until {resolve.format('web.example.test')}; do sleep 0.2; done")
        expect(found.split() == ["10.0.0.1", "web.example.test"], f"a name of the cell: {found}")
        self.sh("mv /srv/conclave-dns /etc/default/conclave-dns")

    def mirror(self) -> None:
        """From one subtree of the cell to another one."""
        self.sh("conclave put /original here")
        self.sh("echo 'MIRROR_OPTIONS=--from 127.0.0.1 --path /original --into /copy' >/etc/default/conclave-mirror-a")
        self.sh("systemctl enable --now conclave-mirror@a && until conclave mirror status; do sleep 0.2; done")
        expect(self.sh("conclave cat /copy") == "here", "the copy")
        self.sh("rm /etc/default/conclave-mirror-a")

    def etcd_api(self) -> None:
        """Turned on with the lines that the service's own file suggests."""
        self.sh(f"sed -n '/\\[etcd]/,/^$/s/^# *//p' /etc/default/conclave-etcd-grpc >>{CONFIGURATION}")
        self.sh("systemctl restart conclave && systemctl enable --now conclave-etcd-grpc")
        self.sh("until etcdctl put greeting hello; do sleep 0.2; done")
        before = self.shown("MainPID", "conclave-etcd-grpc")
        self.sh("systemctl reload conclave-etcd-grpc && systemctl restart conclave")
        value = self.sh("until etcdctl get --print-value-only greeting 2>/dev/null; do sleep 0.2; done")
        expect(value == "hello", f"after a restart of the server: {value}")
        expect(self.shown("MainPID", "conclave-etcd-grpc") == before, "the same relay after a reload")

    def remove(self) -> None:
        """Data and configuration stay, and a later installation goes on with them."""
        self.apt("remove", "conclave")
        expect(self.sh("cat /proc/[0-9]*/comm | grep conclave || true") == "", "something still runs")
        self.sh(f"test -e {CONFIGURATION} && test -n \"$(ls {DATA})\"")
        self.apt("install", self.names["conclave"])
        expect(self.jobs() == 6, "the data of before")

    def purge(self) -> None:
        self.sh("rm /etc/conclave/cells/b.toml")  # not of the package
        self.apt("purge", "conclave", "conclave-txn")
        left = self.sh(f"ls -d {DATA}* /etc/conclave /etc/default/conclave* /lib/systemd/system/conclave* "
                       "/etc/systemd/system/*/conclave* 2>/dev/null || true")
        expect(left == "", f"left behind: {left}")
        units = self.sh("systemctl list-units --all --plain --no-legend 'conclave*'")
        expect(units == "", f"units: {units}")


def main() -> int:
    if len(sys.argv) != 3:
        print(__doc__, file=sys.stderr)
        return 2
    passed = 0
    began = time.monotonic()
    with CleanDebian(pathlib.Path(sys.argv[2]).resolve()) as machine:
        packages = Packages(machine, pathlib.Path(sys.argv[1]).resolve())
        print(f"  a clean Debian: {time.monotonic() - began:.0f} s", flush=True)
        cases: List[Callable[[], None]] = [
            packages.install, packages.transactions, packages.reload, packages.second_cell, packages.upgrade,
            packages.restarts,
            packages.hardening, packages.library, packages.python, packages.registry, packages.dns, packages.mirror,
            packages.etcd_api, packages.remove, packages.purge]
        for case in cases:
            began = time.monotonic()
            try:
                case()
            except (Failed, OSError, ValueError, subprocess.SubprocessError) as e:
                # The next ones go on from what this one leaves.
                print(f"FAILED: {case.__name__}: {e}\n{passed} passed, 1 failed")
                return 1
            passed += 1
            print(f"  {case.__name__}: ok ({time.monotonic() - began:.1f} s)", flush=True)
    print(f"{passed} passed, 0 failed")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failed as failure:
        print(f"FAILED: {failure}\n0 passed, 1 failed")
        sys.exit(1)
