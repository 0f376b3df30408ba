"""A clean Debian of this machine's release in a folder, and systemd running in it as in a machine of its own.

It is made from the archive that this machine's apt uses. Everything that is mounted, and every process, belongs to
systemd-nspawn and ends with it.
"""
import contextlib
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time
from types import TracebackType
from typing import List, Optional, Type

HOST = ["systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--link-journal=no"]


class Failed(Exception):
    """Something was not as it should be."""


def run(command: List[str], seconds: int, good: bool = True) -> subprocess.CompletedProcess[str]:
    """With what it printed, standard error included."""
    try:
        done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, errors="replace", timeout=seconds, check=False)
    except subprocess.TimeoutExpired as e:
        raise Failed(f"{' '.join(command)}: not done after {seconds} s\n{str(e.output)[-3000:]}") from e
    if good and done.returncode:
        raise Failed(f"{' '.join(command)}: exit code {done.returncode}\n{done.stdout[-3000:]}")
    return done


def archives() -> List[str]:
    """What apt here takes from Debian: lines of "ADDRESS RELEASE COMPONENT"."""
    return run(["apt-get", "indextargets", "--format", "$(REPO_URI) $(RELEASE) $(COMPONENT)", "Created-By: Packages",
                "Origin: Debian"], 60).stdout.splitlines()


class CleanDebian:
    def __init__(self, base: pathlib.Path) -> None:
        """`base`: where the release is kept as debootstrap makes it, for the next time."""
        self.base = base
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="conclave-debian-", dir="/var/tmp"))
        self.root = self.folder / "root"
        self.console = self.folder / "console"
        self.machine: Optional[subprocess.Popen[bytes]] = None
        self.init = 0

    def __enter__(self) -> "CleanDebian":
        return self

    def __exit__(self, kind: Optional[Type[BaseException]], error: Optional[BaseException],
                 trace: Optional[TracebackType]) -> None:
        self.shut_down()
        shutil.rmtree(self.folder)

    def make(self) -> None:
        if not self.base.exists():
            address, release, _ = archives()[0].split()
            half = self.base.with_name(self.base.name + ".half")
            shutil.rmtree(half, ignore_errors=True)
            half.parent.mkdir(parents=True, exist_ok=True)
            run(["debootstrap", "--variant=minbase", "--include=systemd,systemd-sysv,dbus", release, str(half),
                 address], 1200)
            half.rename(self.base)
        self.copy_base()
        apt = self.root / "etc/apt"
        (apt / "sources.list").write_text("".join(f"deb {line}\n" for line in archives()))
        (apt / "apt.conf.d/01host").write_text(run(["apt-config", "dump", "Acquire"], 60).stdout +
                                               'APT::Install-Recommends "false";\nDPkg::Use-Pty "false";\n')
        self.before("apt-get", "update", "-q")

    def copy_base(self) -> None:
        run(["cp", "--archive", "--reflink=auto", str(self.base), str(self.root)], 300)

    def before(self, *command: str, seconds: int = 1200) -> str:
        """A command in it while it is not running, with the network of this machine."""
        return run([*HOST, "--directory", str(self.root), "--setenv=DEBIAN_FRONTEND=noninteractive", "--", *command],
                   seconds).stdout

    def boot(self) -> None:
        """Without a network but its own loopback."""
        with open(self.console, "wb") as console:
            self.machine = subprocess.Popen(  # told to stop when this process ends, however it does
                ["setpriv", "--pdeathsig", "TERM", *HOST, "--directory", str(self.root), "--private-network",
                 "--console=pipe", "--boot"],
                stdin=subprocess.DEVNULL, stdout=console, stderr=subprocess.STDOUT)
        children = pathlib.Path(f"/proc/{self.machine.pid}/task/{self.machine.pid}/children")
        until = time.monotonic() + 120
        while time.monotonic() < until:
            with contextlib.suppress(OSError, IndexError):
                self.init = int(children.read_text().split()[0])
                up = self.run("systemctl", "is-system-running", "--wait", good=False).stdout.strip()
                if up in ("running", "degraded"):
                    return
            time.sleep(0.2)
        raise Failed(f"systemd does not come up:\n{self.console.read_text(errors='replace')[-3000:]}")

    def run(self, *command: str, seconds: int = 120, good: bool = True) -> subprocess.CompletedProcess[str]:
        """A command in the running machine, as root."""
        return run(["nsenter", f"--target={self.init}", "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd",
                    "--", "/usr/bin/env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LC_ALL=C.UTF-8",
                    "DEBIAN_FRONTEND=noninteractive", *command], seconds, good)

    def shut_down(self) -> None:
        if self.machine is None:
            return
        self.machine.send_signal(signal.SIGTERM)  # it asks systemd to power off
        try:
            self.machine.wait(60)
        except subprocess.TimeoutExpired:
            self.machine.kill()
            self.machine.wait()
        self.machine = None
