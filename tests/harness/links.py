"""A network whose links can be slow, distant or lossy, or drop large packets.

    isolate()
    network = LinkNetwork([1, 2, 3])
    with network.impaired([3], Link(mbit_per_s=20, round_trip_ms=100)):
        ...

Packets to and from an impaired machine are routed through a TUN device to delay_line.c, so the kernel needs no netem.
The device has no offloads, so every rule applies to packets of at most 1,500 bytes. The packets then cross the switch,
where `dropping` still applies. Traffic to and from the program's own address is never impaired.
"""
import contextlib
import ctypes
import dataclasses
import fcntl
import itertools
import mmap
import os
import pathlib
import socket
import struct
import subprocess
import tempfile
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from harness.network import Network, Unavailable, address, between, run

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000


@dataclasses.dataclass(frozen=True)
class Link:
    """The rate, the loss and the size limit apply to each direction. Sizes include the IP and TCP headers."""

    mbit_per_s: float = 0  # 0 means no limit.
    round_trip_ms: float = 0
    loss_percent: float = 0
    packet_bytes_max: int = 0  # Larger packets are dropped without an ICMP message. 0 means no limit.
    queue_ms: float = 100  # A packet is dropped if the rate limit would make it wait longer than this.

    def __str__(self) -> str:
        parts = {"{:g} Mbit/s": self.mbit_per_s, "{:g} ms": self.round_trip_ms, "{:g} % loss": self.loss_percent,
                 "packets up to {} bytes": self.packet_bytes_max}
        return ", ".join(text.format(value) for text, value in parts.items() if value) or "unlimited"


class Traffic(NamedTuple):
    sent: int  # This includes the packets that the link dropped.
    delivered: int


class _Entry(ctypes.Structure):
    """The `struct link` of delay_line.c."""

    _fields_ = [(name, ctypes.c_int64) for name in ("is_impaired", "bits_per_s", "delay_ns", "queue_ns", "loss_ppm",
                                                    "packet_bytes_max", "sent_bytes", "delivered_bytes")]


_Table = _Entry * 256


class LinkNetwork(Network):
    """Call `isolate()` first. `congestion_control` names the TCP algorithm of all machines, such as "cubic"."""

    def __init__(self, machines: Iterable[int], congestion_control: str = "") -> None:
        self._machines = list(machines)
        super().__init__(self._machines)
        self._route_options = f"congctl {congestion_control}" if congestion_control else ""
        self._impairments: dict[int, dict[int, Link]] = {}
        self._routed: set[tuple[int, int]] = set()
        table = os.memfd_create("links")
        os.ftruncate(table, ctypes.sizeof(_Table))
        self._table = _Table.from_buffer(mmap.mmap(table, 0))
        with ThreadPoolExecutor(1) as thread:  # Only that thread changes its namespace.
            files = list(thread.map(self._open_devices, self._machines))
        inherited = [table, *itertools.chain(*files)]
        arguments = [table, *itertools.chain(*((machine, *pair) for machine, pair in zip(self._machines, files)))]
        with tempfile.TemporaryDirectory() as directory:
            program = f"{directory}/delay_line"
            run("cc", "-O2", "-Wall", "-Wextra", "-o", program, str(pathlib.Path(__file__).with_name("delay_line.c")))
            self._line = subprocess.Popen([program, *map(str, arguments)], pass_fds=inherited, start_new_session=True)
        with contextlib.suppress(PermissionError):  # Busy servers should not add to the delay.
            os.setpriority(os.PRIO_PROCESS, self._line.pid, -15)
        for file in inherited:
            os.close(file)

    def _open_devices(self, machine: int) -> tuple[int, int]:
        """Returns the TUN device of the machine, and a raw socket that sends through its network card."""
        self.enter(machine)
        try:
            tun = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        except OSError as error:
            raise Unavailable(f"slow links need /dev/net/tun: {error.strerror}") from None
        fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH22x", b"line", IFF_TUN | IFF_NO_PI))
        for device in ("all", "card"):  # Packets arrive on another device than the route to their sender names.
            pathlib.Path(f"/proc/sys/net/ipv4/conf/{device}/rp_filter").write_text("0")
        run("ip", "-batch", "-", script="link set line txqueuelen 10000 up\n"
                                        f"route replace {address(0)}/24 dev card {self._route_options}\n")
        raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
        raw.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"card")
        return tun, raw.detach()

    @contextlib.contextmanager
    def impaired(self, machines: Iterable[int], link: Link) -> Iterator[None]:
        """Puts each of the machines behind such a link. Established connections are affected too.

        A packet crosses one link: that of its receiver if it is impaired, and otherwise that of its sender. If several
        contexts name a machine, the newest one applies.
        """
        number = next(self._numbers)
        self._impair(number, dict.fromkeys(machines, link))
        try:
            yield
        finally:
            self._impair(number, {})

    def traffic_to(self, machine: int) -> Traffic:
        """Returns the bytes for this machine that have entered impaired links so far. `Link()` only counts them."""
        return Traffic(self._table[machine].sent_bytes, self._table[machine].delivered_bytes)

    def _impair(self, number: int, links: dict[int, Link]) -> None:
        with self._lock:
            if self._line.poll() is not None:
                raise RuntimeError(f"the delay line exited with code {self._line.returncode}")
            self._impairments = {key: value for key, value in (self._impairments | {number: links}).items() if value}
            current = {machine: link for each in self._impairments.values() for machine, link in each.items()}
            for machine in self._machines:
                entry, link = self._table[machine], current.get(machine, Link())
                entry.bits_per_s, entry.loss_ppm = round(link.mbit_per_s * 1e6), round(link.loss_percent * 1e4)
                entry.delay_ns, entry.queue_ns = round(link.round_trip_ms * 1e6 / 2), round(link.queue_ms * 1e6)
                entry.packet_bytes_max, entry.is_impaired = link.packet_bytes_max, machine in current
            wanted = set(between(current, self._machines))
            for machine, pairs in itertools.groupby(sorted(wanted ^ self._routed), lambda pair: pair[0]):
                run(*self.on(machine), "ip", "-batch", "-", script="".join(
                    f"route {'add' if pair in wanted else 'delete'} {address(pair[1])} dev line "
                    f"src {address(machine)} {self._route_options}\n" for pair in pairs))
            self._routed = wanted
