"""Machines for commands that people type: each has a network card, files and a shell of its own.

    with network(3) as machines:
        machines[0].type("conclave status zoo2.example")      # 10.0.0.2

A machine sees the files of this one; what it writes anywhere goes to a layer of its own in memory (overlayfs). Layers
and processes end with this process, whatever ends it. Only root can make machines. Each has what the Debian package
brings: `conclave`, its user and its unit. systemctl.py stands in for systemd.
"""
import contextlib
import os
import pathlib
import queue
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from harness.cache import SERVERS, package_file
from harness.cell import ROOT, conclave_binary
from harness.children import child
from harness.timing import hang_guard

DEADLINE_S = 40

# Arguments: the directory of the layer, the name of the host, and the directories that may be on other
# file systems: the checkout, the program's directory and the unpacked servers.
ENTER = """set -e
mount -t tmpfs tmpfs "$1"
mkdir "$1"/{upper,work,root}
mount -t overlay overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" "$1/root"
for kept in /dev /sys "${@:3}"; do mkdir -p "$1/root$kept"; mount --rbind "$kept" "$1/root$kept"; done
mount -t proc proc "$1/root/proc"
mount -t tmpfs tmpfs "$1/root/run"
hostname "$2"
exec chroot "$1/root" bash --noprofile --norc
"""

# What an installed machine has. `interrupted COMMAND` is one that ends when its user has seen enough.
INSTALL = """
for program in {programs}/conclave {programs}/conclave-*; do [ -f $program ] && ln -sf $program /usr/bin; done
ln -sf {here}/systemctl.py /usr/local/bin/systemctl
id conclave >/dev/null 2>&1 || useradd --system --home-dir /var/lib/conclave conclave
install -d -m 750 -o conclave -g conclave /var/lib/conclave
install -D -m 644 {root}/packaging/debian/conclave.toml /etc/conclave/conclave.toml
sudo() {{
  local user=root
  if [ "$1" = -u ]; then user=$2; shift 2; fi
  setpriv --reuid "$user" --regid "$user" --init-groups "$@"
}}
interrupted() {{ timeout --signal INT 3 "$@" || [ $? -eq 124 ]; }}
cd /root
"""


class Failed(Exception):
    """A command did not end as it should; the text has what it printed."""

    def __repr__(self) -> str:
        return str(self)  # in lines


class Machine:
    """A shell: what one command exports, defines or leaves running, the next one finds."""

    def __init__(self, number: int, layer: pathlib.Path) -> None:
        self.number = number
        self.address = f"10.0.0.{number}"
        self.host = f"zoo{number}.example"
        layer.mkdir()
        programs = conclave_binary().parent
        self.open(["unshare", "--net", "--uts", "--mount", "--pid", "--fork", "--kill-child",
                   "bash", "-c", ENTER, "bash", layer, self.host, ROOT, programs, *filter(os.path.isdir, [SERVERS])])
        self.type(INSTALL.format(programs=programs, root=ROOT, here=ROOT / "tests" / "system" / "pages"))

    def open(self, shell: list[str | pathlib.Path]) -> None:
        self.shell = subprocess.Popen(child(shell), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                      stderr=subprocess.STDOUT, start_new_session=True)
        self.lines: queue.Queue[str] = queue.Queue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        assert self.shell.stdout
        for line in self.shell.stdout:
            self.lines.put(line.decode(errors="replace"))
        self.lines.put("")  # the end

    def type(self, command: str, deadline_s: float = DEADLINE_S) -> str:
        """Tells what was printed since the last command, as $(...) does."""
        assert self.shell.stdin
        mark = f"ended {os.urandom(8).hex()}"
        self.shell.stdin.write(f"{{ {command}\n}} </dev/null\nprintf '\\n%s %d\\n' '{mark}' $?\n".encode())
        self.shell.stdin.flush()
        deadline_s = hang_guard(deadline_s)
        deadline = time.monotonic() + deadline_s
        printed: list[str] = []
        while True:
            try:
                line = self.lines.get(timeout=max(0.0, deadline - time.monotonic()))
            except queue.Empty:
                raise Failed(f"not done within {deadline_s:g} s\n{''.join(printed[-30:])}") from None
            if not line:
                raise Failed(f"the shell has ended\n{''.join(printed)}")
            if line.startswith(mark):
                text = "".join(printed).rstrip("\n")
                if code := int(line.removeprefix(mark)):
                    raise Failed(f"exit code {code}\n{text}")
                return text
            printed.append(line)

    def read(self, path: str) -> str:
        return self.type(f"cat '{path}'")

    def write(self, path: str, text: str) -> None:
        directory = os.path.dirname(path) or "."
        self.type(f"mkdir -p '{directory}' && cat >'{path}' <<'END OF FILE'\n{text.rstrip()}\nEND OF FILE")

    def install_zookeeper(self) -> None:
        """Adds the scripts, the configuration and the user of Debian's package."""
        for folder in ("usr/share/zookeeper", "etc/zookeeper"):
            self.type(f"[ -d /{folder} ] || cp -a '{package_file(folder)}' /{folder}")
        self.type("[ -e /etc/zookeeper/conf ] || ln -s conf_example /etc/zookeeper/conf")
        self.type("id zookeeper || useradd --system --home-dir /var/lib/zookeeper zookeeper")

    def stand_in(self, command: str, script: str) -> None:
        """`command` is something else here: what the real one needs is not on a machine of this kind."""
        self.write(f"/usr/local/bin/{command}", f"#!/bin/sh\n{script}")
        self.type(f"chmod +x /usr/local/bin/{command}")

    def close(self) -> None:
        self.shell.kill()
        self.shell.wait()


def at_once(machines: list[Machine], work: Callable[[Machine], object]) -> None:
    with ThreadPoolExecutor(len(machines)) as pool:
        list(pool.map(work, machines))


def connect(machines: list[Machine]) -> None:
    """A cable from each to a switch, which is in the first one."""
    pids = [subprocess.check_output(["pgrep", "-P", str(machine.shell.pid)], text=True).strip() for machine in machines]
    hosts = "\n".join(["127.0.0.1 localhost", *(f"{machine.address} {machine.host}" for machine in machines)])
    inside = ["nsenter", "--net", "--target", pids[0]]
    # The bridge must not answer ARP for the first machine: its MAC address can change when another machine is closed.
    for command in ("ip link add switch type bridge", "ip link set switch arp off up"):
        subprocess.run([*inside, *command.split()], check=True)
    for machine, pid in zip(machines, pids):
        port = f"port{machine.number}"
        subprocess.run([*inside, *f"ip link add {port} type veth peer name card netns {pid}".split()], check=True)
        subprocess.run([*inside, *f"ip link set {port} master switch up".split()], check=True)
        machine.type(f"ip address add {machine.address}/24 dev card && ip link set card up && ip link set lo up")
        machine.write("/etc/hosts", hosts)


@contextlib.contextmanager
def network(count: int) -> Iterator[list[Machine]]:
    with tempfile.TemporaryDirectory(prefix="machines-") as layers, contextlib.ExitStack() as stack:
        machines = []
        for number in range(1, count + 1):
            machines.append(Machine(number, pathlib.Path(layers) / str(number)))
            stack.callback(machines[-1].close)
        connect(machines)
        stack.enter_context(open(f"/proc/{machines[0].shell.pid}/ns/net"))  # keeps the switch if its machine is closed
        yield machines
