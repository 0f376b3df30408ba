"""Hosts on this machine, for systems that want one to themselves: each has a network card at one switch with the
others, and a /run, /dev/shm and /var/lib in memory. They are namespaces without names, which go with the last process
in them; and every process ends with this one, whatever ends it. Only root can make them.
"""
import ctypes
import os
import signal
import subprocess
from typing import IO, Any

PR_SET_PDEATHSIG = 1
LIBC = ctypes.CDLL(None)
OWN_DIRECTORIES = ("/run", "/dev/shm", "/var/lib")


def end_with_parent() -> None:
    LIBC.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


class Host:
    """Number 1 has the switch, too."""

    def __init__(self, number: int) -> None:
        self.address = f"10.0.0.{number}"
        self.processes: list[subprocess.Popen[str]] = []
        mounts = "".join(f"mount -t tmpfs tmpfs {directory}; " for directory in OWN_DIRECTORIES)
        script = f"set -e; {mounts} ip link set lo up; echo ready; exec sleep infinity"
        self.anchor = subprocess.Popen(["unshare", "--net", "--mount", "sh", "-c", script], text=True,
                                       stdout=subprocess.PIPE, preexec_fn=end_with_parent)
        assert self.anchor.stdout
        if self.anchor.stdout.readline() != "ready\n":
            raise RuntimeError("this machine makes no namespaces")

    def command(self, *command: str) -> list[str]:
        return ["nsenter", "--net", "--mount", "--target", str(self.anchor.pid), *command]

    def run(self, command: str) -> None:
        subprocess.run(self.command(*command.split()), check=True)

    def start(self, *command: str, stdin: int | None = subprocess.DEVNULL, stdout: int | IO[Any] | None = None,
              stderr: int | IO[Any] | None = None) -> subprocess.Popen[str]:
        process = subprocess.Popen(self.command(*command), text=True, stdin=stdin, stdout=stdout, stderr=stderr,
                                   preexec_fn=end_with_parent)
        self.processes.append(process)
        return process

    def close(self) -> None:
        for process in (*self.processes, self.anchor):
            process.kill()
        for process in (*self.processes, self.anchor):
            process.wait()


def connect(hosts: list[Host]) -> None:
    hosts[0].run("ip link add switch type bridge")
    hosts[0].run("ip link set switch up")
    for number, host in enumerate(hosts, 1):
        hosts[0].run(f"ip link add port{number} type veth peer name card netns {host.anchor.pid}")
        hosts[0].run(f"ip link set port{number} master switch up")
        host.run(f"ip address add {host.address}/24 dev card")
        host.run("ip link set card up")


def cpu_s(pid: int) -> float:
    """Of all threads of a process, ended ones included."""
    with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
        fields = file.read().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
