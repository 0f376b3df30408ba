"""The processes of one round: replicas with disks and clocks of their own, and gateways. A supervisor restarts them."""
import contextlib
import dataclasses
import errno
import glob
import itertools
import os
import pathlib
import re
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Iterable, Iterator

from checks import processes
from harness.cell import four_letter_word
from harness.network import Network, Unavailable, address, run
from harness.slow_disk import slow_disk_library
from history import History

SERVERS = range(1, 7)        # machines for five replicas and one that joins
CLIENTS = range(101, 104)    # machines with a gateway and clients of ZooKeeper's protocol
PEER_PORT, CLIENT_PORT, LOCKS_PORT, GATEWAY_PORT = 2888, 2181, 2190, 2290
ETCD_PORT = 2379
LEASE_MS = 1500
DISK_MIB = 48


def faketime_library() -> str:
    found = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    if not found:
        raise Unavailable("libfaketime is missing: install it, or run ./dev setup full")
    return found[0]


@dataclasses.dataclass(eq=False)
class Service:
    """A process that should run unless something holds it down."""

    name: str
    machine: int
    program: pathlib.Path
    arguments: list[str]
    environment: dict[str, str]
    process: subprocess.Popen[bytes] | None = None
    held_down: int = 0
    paused: int = 0
    disk_full: bool = False  # at some time since the process started
    not_before: float = 0.0


class Cluster:
    """`settings` are lines of conclave.toml as `section.key: value`. Logs and configurations go to `directory`."""

    config_option = "--config"

    def __init__(self, network: Network, history: History, directory: pathlib.Path, program: pathlib.Path,
                 settings: dict[str, str], plant: str = "", fake_clocks: bool = False,
                 hung_disks: bool = False) -> None:
        self.network = network
        self.history = history
        self.directory = directory
        self.program = program
        self.settings = settings
        self.plant = plant
        self.fake_clocks = fake_clocks
        self.members: dict[int, int] = {}       # number of the replica, by machine
        self.replicas: dict[int, Service] = {}  # by machine, those that join or leave too
        self.gateways: dict[int, Service] = {}
        self.numbers = itertools.count(max(SERVERS) + 1)  # for replicas that join
        self.failed = False  # there is a violation already, whatever follows
        self._lock = threading.RLock()
        self._closed = threading.Event()
        self._supervisor = threading.Thread(target=self._supervise, daemon=True)
        for machine in SERVERS:
            self.disk(machine).mkdir(parents=True)
            run("mount", "-t", "tmpfs", "-o", f"size={DISK_MIB}m", "tmpfs", str(self.disk(machine)))
            self.set_clock(machine, 0)
        self._libraries = [str(slow_disk_library(directory))] if hung_disks else []
        self._libraries += [faketime_library()] if fake_clocks else []
        self._supervisor.start()

    def stop(self) -> None:
        self._closed.set()
        self._supervisor.join()
        for service in self.services():
            self._end(service, signal.SIGKILL)

    def close(self, keep_disks: bool) -> None:
        self.stop()
        for machine in SERVERS:
            if keep_disks and self.data(machine).exists():
                shutil.copytree(self.data(machine), self.directory / f"data-{machine}")
            run("umount", "--lazy", str(self.disk(machine)))
            self.disk(machine).rmdir()
            self._clock(machine).unlink()

    # ---- what there is

    def services(self) -> list[Service]:
        with self._lock:
            return [*self.replicas.values(), *self.gateways.values()]

    def disk(self, machine: int) -> pathlib.Path:
        return self.directory / f"disk-{machine}"

    def data(self, machine: int) -> pathlib.Path:
        return self.disk(machine) / "data"

    def config(self, machine: int) -> pathlib.Path:
        return self.directory / f"machine-{machine}.toml"

    def mode(self, machine: int) -> str | None:
        """As `srvr` says; None if the replica does not serve."""
        found = re.search(r"^Mode: (\w+)", four_letter_word(CLIENT_PORT, "srvr", 0.3, address(machine)) or "", re.M)
        return found[1] if found else None

    def master(self) -> int | None:
        return next((machine for machine, service in list(self.replicas.items())
                     if not service.paused and self.mode(machine) == "leader"), None)

    def recovery_s(self) -> float:
        """How long the cell may take without faults to serve again or change its members, on a busy machine too."""
        return 15 if self.failed else 180

    def serves(self) -> bool:
        modes = [self.mode(machine) for machine in list(self.members)]
        return all(modes) and "leader" in modes

    # ---- replicas and gateways

    def add_replica(self, machine: int, members: dict[int, int], program: pathlib.Path | None = None) -> None:
        """Starts the replica of that machine, with a configuration that lists `members`."""
        self.configure(machine, members)
        environment = {"CONCLAVE_PLANT": self.plant, "MIMALLOC_LARGE_OS_PAGES": "0",
                       "LD_PRELOAD": ":".join(self._libraries), "HANG_FILE": str(self.disk(machine) / "hang")}
        if self.fake_clocks:
            environment |= {"FAKETIME_TIMESTAMP_FILE": str(self._clock(machine)),
                            "FAKETIME_CACHE_DURATION": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1"}
        with self._lock:
            self.replicas[machine] = Service(f"machine-{machine}", machine, program or self.program,
                                             ["server", self.config_option, str(self.config(machine))], environment)

    def configure(self, machine: int, members: dict[int, int]) -> None:
        tables = ", ".join(f'{{id = {number}, peer = "{address(at)}:{PEER_PORT}", '
                           f'client = "{address(at)}:{CLIENT_PORT}"}}' for at, number in sorted(members.items()))
        settings = {"cell.members": f"[{tables}]", "cell.reconfig": "true", "replica.id": str(members[machine]),
                    "replica.data_directory": f"'''{self.data(machine)}'''", "tree.skip_acl": "true",
                    "clients.four_letter_words": '["*"]', "clients.connections_per_address_max": "0",
                    "clients.frame_bytes_max": "32768", "storage.segment_bytes": "1048576", "sessions.tick_ms": "1000",
                    "chubby.port": str(LOCKS_PORT), "chubby.lease_ms": str(LEASE_MS), "chubby.offer_ms": "1000"}
        lines = (f"{key} = {value}\n" for key, value in sorted((settings | self.settings).items()))
        self.config(machine).write_text("".join(lines))

    def remove_replica(self, machine: int) -> None:
        """Kills it and wipes its disk."""
        with self._lock:
            service = self.replicas.pop(machine)
            self._end(service, signal.SIGKILL)
        shutil.rmtree(self.data(machine), ignore_errors=True)

    def add_gateway(self, machine: int, program: pathlib.Path) -> None:
        arguments = ["--servers", ",".join(map(address, SERVERS)), "--listen", f"{address(machine)}:{GATEWAY_PORT}",
                     "--insecure", "--client-timeout", "3000", "--grace", "8000"]
        with self._lock:
            self.gateways[machine] = Service(f"gateway-{machine}", machine, program, arguments, {})

    def command(self, *arguments: str, machines: Iterable[int] = ()) -> subprocess.CompletedProcess[str]:
        """A command of `conclave`, on a machine that reaches every replica. It asks the members by default."""
        servers = ",".join(map(address, machines or list(self.members)))
        return subprocess.run([str(self.program), *arguments, "--servers", servers], capture_output=True, text=True,
                              stdin=subprocess.DEVNULL, start_new_session=True)

    # ---- what faults are made of

    @contextlib.contextmanager
    def down(self, services: list[Service], how: signal.Signals = signal.SIGKILL) -> Iterator[None]:
        with self._lock:
            for service in services:
                service.held_down += 1
                if service.process:  # a second SIGTERM would make it exit with a code of its own
                    service.process.send_signal(how if service.held_down == 1 else signal.SIGKILL)
        try:
            for service in services:
                self._end(service, None)
            yield
        finally:
            with self._lock:
                for service in services:
                    service.held_down -= 1

    @contextlib.contextmanager
    def paused(self, services: list[Service]) -> Iterator[None]:
        self._pause(services, 1)
        try:
            yield
        finally:
            self._pause(services, -1)

    @contextlib.contextmanager
    def disk_full(self, machine: int) -> Iterator[None]:
        filler = self.disk(machine) / "filler"
        with self._lock:
            filler.touch()
            if machine in self.replicas:
                self.replicas[machine].disk_full = True
        try:
            self.fill(machine)
            yield
        finally:
            filler.unlink(missing_ok=True)

    def fill(self, machine: int) -> None:
        """Takes what is free now; within `disk_full`."""
        free = os.statvfs(self.disk(machine))
        with (self.disk(machine) / "filler").open("ab") as file:
            try:
                if free.f_bavail:
                    os.posix_fallocate(file.fileno(), file.tell(), free.f_bavail * free.f_frsize)
            except OSError as error:
                if error.errno != errno.ENOSPC:  # the replica was faster
                    raise

    def set_clock(self, machine: int, offset_s: int) -> None:
        fresh = self._clock(machine).with_suffix(f".{threading.get_native_id()}")
        fresh.write_text(f"{offset_s:+d}\n")
        fresh.replace(self._clock(machine))

    def _clock(self, machine: int) -> pathlib.Path:
        return self.directory / f"clock-{machine}"

    def _pause(self, services: list[Service], change: int) -> None:
        with self._lock:
            for service in services:
                service.paused += change
                if service.process:
                    service.process.send_signal(signal.SIGSTOP if service.paused else signal.SIGCONT)

    def _end(self, service: Service, how: signal.Signals | None) -> None:
        if process := service.process:
            if how:
                process.send_signal(how)
            try:
                process.wait(3)
            except subprocess.TimeoutExpired:  # paused, or slow to hand over
                process.kill()
                process.wait()
            with self._lock:
                if process.returncode not in (0, -signal.SIGKILL, -signal.SIGTERM):
                    self._note_exit(service)
                service.process = None

    # ---- the supervisor

    def _supervise(self) -> None:
        while not self._closed.wait(0.1):
            with self._lock:
                for service in self.services():
                    if service.held_down:
                        continue
                    if service.process and service.process.poll() is not None:
                        self._note_exit(service)
                        service.process = None
                        service.not_before = time.monotonic() + 1
                    if not service.process and not service.paused and time.monotonic() >= service.not_before:
                        self._start(service)

    def _note_exit(self, service: Service) -> None:
        if service.process:
            how = {"code": service.process.returncode, "disk_full": service.disk_full, "program": service.program.name}
            self.failed |= any(processes.check([self.history.note("exit", service.name, how)]))

    def _start(self, service: Service) -> None:
        service.disk_full = (self.disk(service.machine) / "filler").exists()
        environment = [f"{name}={value}" for name, value in service.environment.items()]
        with (self.directory / f"{service.name}.log").open("ab", buffering=0) as log:
            log.write(f"---- {self.history.now() / 1e9:.3f} s: the harness starts {service.program}\n".encode())
            service.process = subprocess.Popen(
                [*self.network.on(service.machine), "env", *environment, str(service.program), *service.arguments],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
