"""A machine of its own for containers: a network without a way out, and its own processes, cgroups, /run, /var/lib and
/var/log. Everything in it ends with the program. Only root can make it.

    if __name__ == "__main__":
        sandbox.enter()     # runs the program again inside, and returns there
"""
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

ADDRESS = "10.77.0.1"  # of the machine
WORK = "CONCLAVE_SANDBOX"  # the variable that names its folder


def cgroup_mounts() -> Iterator[tuple[pathlib.Path, str, str]]:
    """Place, type and options."""
    for line in pathlib.Path("/proc/self/mounts").read_text().splitlines():
        _, place, kind, options = line.split()[:4]
        if kind in ("cgroup", "cgroup2"):
            yield pathlib.Path(place), kind, options


def make_cgroups(name: str) -> list[pathlib.Path]:
    """In each hierarchy below the cgroup of this process, whose limits go on to apply."""
    own = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    made = []
    for place, kind, options in cgroup_mounts():
        controllers = "" if kind == "cgroup2" else next(one for one in own if one and f",{one}," in f",{options},")
        group = place / own[controllers].lstrip("/") / name
        group.mkdir()
        made.append(group)
        if "cpuset" in controllers:
            for file in ("cpuset.cpus", "cpuset.mems"):
                (group / file).write_text((group.parent / file).read_text())
    return made


def remove_cgroup(group: pathlib.Path) -> None:
    """The kernel may still be ending its processes."""
    for folder, _, _ in os.walk(group, topdown=False):
        for _ in range(100):
            try:
                os.rmdir(folder)
                break
            except OSError:
                time.sleep(0.1)


def run_inside() -> int:
    work = pathlib.Path(tempfile.mkdtemp(prefix="conclave-containers-", dir="/var/tmp"))
    groups = make_cgroups(work.name)

    def join() -> None:
        for group in groups:
            (group / "cgroup.procs").write_text("0")

    inside = subprocess.Popen(
        ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--uts", "--ipc", "--cgroup", "--pid",
         "--fork", "--mount-proc", "--kill-child", "catatonit", "--", sys.executable, "-u", *sys.argv],
        env=os.environ | {WORK: str(work)}, preexec_fn=join)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: inside.kill())
    code = inside.wait()
    for group in groups:
        remove_cgroup(group)
    shutil.rmtree(work)
    return code


def furnish(work: pathlib.Path) -> None:
    def run(command: str) -> None:
        subprocess.run(command.split(), check=True)

    for place, kind, options in list(cgroup_mounts()):  # mounted again, they begin at the sandbox's cgroup
        run(f"umount {place}")
        run(f"mount -t {kind} -o {options} {kind} {place}")
    run("mount -t tmpfs tmpfs /run")
    for name in ("lib", "log"):
        (work / name).mkdir()
        run(f"mount --bind {work / name} /var/{name}")
    pathlib.Path("/etc/containers/networks").mkdir(exist_ok=True)  # Podman's
    run("mount -t tmpfs tmpfs /etc/containers/networks")
    for name in ("kernel", "vm"):  # the kubelet changes settings of the whole machine: it gets copies of those
        run(f"mount --bind -o ro /proc/sys/{name} /proc/sys/{name}")
    for name in ("vm/overcommit_memory", "vm/panic_on_oom", "kernel/panic", "kernel/panic_on_oops",
                 "kernel/keys/root_maxkeys", "kernel/keys/root_maxbytes"):
        copy = work / name.replace("/", ".")
        copy.write_text(pathlib.Path("/proc/sys", name).read_text())
        run(f"mount --bind {copy} /proc/sys/{name}")
    run("mount --make-rshared /")
    run("hostname node")
    for command in ("link set lo up", "link add card type bridge", f"address add {ADDRESS}/24 dev card",
                    "link set card up", "route add default dev card"):
        run(f"ip {command}")
    pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")


def enter() -> pathlib.Path:
    """Returns a folder that goes with the sandbox."""
    if WORK not in os.environ:
        if os.geteuid() != 0:
            sys.exit("containers need root")
        sys.exit(run_inside())
    work = pathlib.Path(os.environ[WORK])
    furnish(work)
    return work
