"""Machines as network namespaces on one switch, and the cables between them.

`isolate()` moves the program into network, mount and process namespaces of its own. Nothing in there has a name or a
route outside, so several runs can go side by side, and the kernel removes all of it however the program ends.
"""
import contextlib
import ctypes
import itertools
import os
import shutil
import signal
import subprocess
import sys
import threading
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor

CLONE_NEWNS, CLONE_NEWPID, CLONE_NEWNET = 0x20000, 0x20000000, 0x40000000
PR_SET_PDEATHSIG = 1
SWITCH = 254  # the program's own address, which no fault touches
_libc = ctypes.CDLL(None, use_errno=True)


class Unavailable(Exception):
    """This machine lacks something that the test needs."""


def address(machine: int) -> str:
    return f"10.45.0.{machine}"


def isolate() -> None:
    """Returns in a child process inside the namespaces. The parent passes signals on, and exits as the child does."""
    for tool, package in (("nsenter", "util-linux"), ("ip", "iproute2"), ("nft", "nftables")):
        if not shutil.which(tool):
            raise Unavailable(f"{tool} is missing: install {package}, or run ./dev setup full")
    if _libc.unshare(CLONE_NEWNET | CLONE_NEWNS | CLONE_NEWPID):
        raise Unavailable(f"cannot make namespaces, which needs root: {os.strerror(ctypes.get_errno())}")
    sys.stdout.flush()
    if child := os.fork():
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, lambda received, _: os.kill(child, received))
        code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        os._exit(code if code >= 0 else 128 - code)
    checked(_libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL))
    os.setsid()  # or a Ctrl-C would arrive twice
    signal.signal(signal.SIGTERM, lambda received, _: sys.exit(128 + received))  # process 1 has no default action
    run("mount", "--make-rprivate", "/")
    run("mount", "-t", "proc", "proc", "/proc")
    run("mount", "-t", "tmpfs", "tmpfs", "/dev/shm")  # libfaketime leaves files there when it is killed


def run(*command: str, script: str | None = None) -> None:
    done = subprocess.run(command, input=script, capture_output=True, text=True, start_new_session=True)
    if done.returncode:
        raise Unavailable(f"{' '.join(command)}: {done.stderr.strip()}")


def checked(result: int) -> None:
    if result:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


class Network:
    """Call `isolate()` first. Machines are numbers from 1 to 253."""

    def __init__(self, machines: Iterable[int]) -> None:
        assert os.getpid() == 1, "the switch belongs in a namespace of its own"
        run("ip", "-batch", "-", script=f"link set lo up\nlink add switch type bridge\nlink set switch up\n"
                                        f"address add {address(SWITCH)}/24 dev switch\n")
        self._rules: dict[int, list[str]] = {}
        self._numbers = itertools.count()
        self._lock = threading.Lock()
        self._namespaces: dict[int, int] = {}  # open files, which keep them alive
        for machine in machines:
            with ThreadPoolExecutor(1) as thread:  # only that thread changes its namespace
                thread.submit(self._add, machine).result()
            run("ip", "link", "set", f"port{machine}", "master", "switch", "up")

    def _add(self, machine: int) -> None:
        checked(_libc.unshare(CLONE_NEWNET))
        self._namespaces[machine] = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        run("ip", "-batch", "-", script=f"link set lo up\nlink add card type veth peer name port{machine} netns 1\n"
                                        f"address add {address(machine)}/24 dev card\nlink set card up\n")

    def enter(self, machine: int) -> None:
        """The calling thread's new sockets are on that machine."""
        checked(_libc.setns(self._namespaces[machine], CLONE_NEWNET))

    def on(self, machine: int) -> list[str]:
        """The beginning of a command that runs on that machine."""
        return ["nsenter", f"--net=/proc/1/fd/{self._namespaces[machine]}"]

    @contextlib.contextmanager
    def dropping(self, pairs: Iterable[tuple[int, int]], percent: int = 100) -> Iterator[None]:
        """The switch drops that share of the packets from the first machine of each pair to the second."""
        elements = ", ".join(f"{address(source)} . {address(target)}" for source, target in set(pairs))
        chance = f"numgen random mod 100 < {percent}" if percent < 100 else ""
        number = next(self._numbers)
        self._change(number, [f"ip saddr . ip daddr {{ {elements} }} {chance} drop"] if elements else [])
        try:
            yield
        finally:
            self._change(number, [])

    def _change(self, number: int, rules: list[str]) -> None:
        with self._lock:
            self._rules = {key: value for key, value in (self._rules | {number: rules}).items() if value}
            lines = "\n".join(itertools.chain(*self._rules.values()))
            run("nft", "-f", "-", script="flush ruleset\ntable bridge faults {\nchain cables {\n"
                                         f"type filter hook forward priority 0\n{lines}\n}}\n}}\n")


def between(some: Iterable[int], others: Iterable[int]) -> list[tuple[int, int]]:
    """Both directions."""
    pairs = [(a, b) for a, b in itertools.product(some, others) if a != b]
    return pairs + [(b, a) for a, b in pairs]
