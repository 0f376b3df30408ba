"""A cell with default timing, and the programs that compete for its locks: jobs under wrappers, and elected leaders."""
import contextlib
import dataclasses
import os
import pathlib
import signal
import subprocess
import time
from collections.abc import Iterator

from cluster import CLIENT_PORT, CLIENTS, LOCKS_PORT, PEER_PORT, Cluster
from faults import Stuck
from harness.beats import Beats, Tenure
from harness.client_programs import CLASS_PATH, JAVA
from harness.drivers import DIRECT, driver_command
from harness.haproxy import BALANCER, haproxy
from harness.links import LinkNetwork
from harness.network import address, between
from history import History

REPLICAS = [1, 2, 3]
# Each of these has three machines. A fault cuts off the holder's, so locks that shared more would have no successor.
FAILING, STOPPING, BALANCED = range(111, 114), range(121, 124), range(131, 134)
MACHINES = [*CLIENTS, *FAILING, *STOPPING, *BALANCED]
REPLICA_OF = {machine: machine % 10 for machine in MACHINES}  # Outside BALANCED, a machine knows only this one.
WRAPPERS = ["lock", "elect", "failing", "stopping", "balanced"]
LIBRARIES = ["library", "balanced_library"]  # Each machine has another client: Python's threads, asyncio, or Go.
SIGNALLED = [*WRAPPERS, *LIBRARIES]
LATCHES = [f"curator-{replica}" for replica in REPLICAS]
FORMATS = ["toml", "zoo.cfg"]
BEAT_MS = 20
CLEANUP_MS = 2000
STOPPING_CLEANUP_MS = [2000, 4000, 8000]  # The last is more than `--jeopardy stop` allows.
# The script fails while its worker runs. If the wrapper leaves the worker behind, `timeout` ends it.
FAILING_SCRIPT = ["sh", "-c", 'timeout --foreground 60 "$@" & sleep 8; exit 1', "failing.sh"]
RESTART_S = 1
RECOVERY_S = 90


@dataclasses.dataclass
class Contender:
    command: list[str]
    input: str = ""
    process: subprocess.Popen[bytes] | None = None
    not_before: float = 0.0


class JobCell(Cluster):
    """`job` is the script of `build_job`, and LatchLeader.class is beside it."""

    def __init__(self, directory: pathlib.Path, program: pathlib.Path, job: pathlib.Path, engine: str,
                 config_format: str) -> None:
        super().__init__(LinkNetwork([*REPLICAS, BALANCER, *MACHINES]), History({}), directory, program, {})
        self.engine = engine
        self.config_format = config_format
        self.config_option = "--config" if config_format == "toml" else "--zoo-cfg"
        self.members = {replica: replica for replica in REPLICAS}
        self.beats = {name: Beats(directory / f"{name}.beats") for name in SIGNALLED + LATCHES}
        self.crashes: list[str] = []
        self.contenders: dict[tuple[str, int], Contender] = {}
        worker = str(job.with_name("beat_worker"))

        def add_wrapper(name: str, machine: int, server: int, command: list[str], script: list[str],
                        cleanup_ms: int = CLEANUP_MS) -> None:
            self.contenders[name, machine] = Contender(
                [str(program), *command, f"/{name}", "--servers", address(server), "--",
                 *script, f"{name}.beats", str(machine), str(BEAT_MS), str(cleanup_ms)])

        def add_library(name: str, machine: int, server: int, kind: str) -> None:
            self.contenders[name, machine] = Contender([*driver_command(kind), address(server), "0"],
                                                       f"elect /{name} {machine} {name}.beats\n")

        for index, (replica, machine) in enumerate(zip(REPLICAS, CLIENTS)):
            self.add_replica(replica, self.members)
            add_wrapper("lock", machine, replica, ["lock"], [str(job)])
            add_wrapper("elect", machine, replica, ["elect", "--id", str(machine)], [str(job)])
            add_wrapper("failing", FAILING[index], replica, ["lock"], [*FAILING_SCRIPT, worker])
            add_wrapper("stopping", STOPPING[index], replica, ["lock", "--jeopardy", "stop"], [str(job)],
                        STOPPING_CLEANUP_MS[index])
            add_wrapper("balanced", BALANCED[index], BALANCER, ["lock"], [str(job)])
            add_library("library", machine, replica, DIRECT[index])
            add_library("balanced_library", BALANCED[index], BALANCER, DIRECT[index])
            # The JVM would look up the name of its server, and these machines have no DNS.
            self.contenders["curator", machine] = Contender(
                [*JAVA, "-XX:-UsePerfData", "-Djdk.net.hosts.file=/dev/null", "-cp", f"{job.parent}:{CLASS_PATH}",
                 "LatchLeader", f"{address(replica)}:{CLIENT_PORT}", str(machine), str(BEAT_MS), f"curator-{replica}",
                 *LATCHES])

    @contextlib.contextmanager
    def balancing(self) -> Iterator[None]:
        """Runs HAProxy, which is the only way from the machines in BALANCED to the replicas."""
        with haproxy(self.network, self.directory, REPLICAS), self.network.dropping(between(BALANCED, REPLICAS)):
            yield

    def config(self, machine: int) -> pathlib.Path:
        return self.directory / f"machine-{machine}.{self.config_format}"

    def configure(self, machine: int, members: dict[int, int]) -> None:
        """The journal's files are smaller than the default, to fit the disks."""
        if self.config_format == "toml":
            tables = ", ".join(f'{{id = {at}, peer = "{address(at)}:{PEER_PORT}", '
                               f'client = "{address(at)}:{CLIENT_PORT}"}}' for at in members)
            settings = {"cell.members": f"[{tables}]", "replica.id": machine,
                        "replica.data_directory": f"'''{self.data(machine)}'''", "storage.segment_bytes": 8 << 20,
                        "consensus.engine": f'"{self.engine}"', "chubby.port": LOCKS_PORT,
                        "http.address": f'"{address(machine)}"'}
        else:
            self.data(machine).mkdir()
            (self.data(machine) / "myid").write_text(f"{machine}\n")
            settings = {"tickTime": 2000, "initLimit": 10, "syncLimit": 10, "dataDir": self.data(machine),
                        "clientPort": CLIENT_PORT, "preAllocSize": 8 << 10, "admin.serverAddress": address(machine),
                        "conclave.consensus.engine": self.engine, "conclave.chubby.port": LOCKS_PORT,
                        **{f"server.{at}": f"{address(at)}:{PEER_PORT}:3888" for at in members}}
        self.config(machine).write_text("".join(f"{key}={value}\n" for key, value in settings.items()))

    def note(self, text: str) -> None:
        with (self.directory / "events.log").open("a") as log:
            print(f"{time.monotonic():.3f} {text}", file=log)

    def holder(self, name: str) -> Tenure:
        """Returns the tenure that began last."""
        return self.beats[name].tenures()[-1]

    def tick(self) -> None:
        """Restarts the contenders that have exited, as systemd would, and sleeps for a moment."""
        for (name, machine), contender in self.contenders.items():
            if contender.process and (code := contender.process.poll()) is not None:
                self.note(event := f"{name} on machine {machine} exited with code {code}")
                was_signalled = name in SIGNALLED and -code in (signal.SIGKILL, signal.SIGTERM)
                if not was_signalled and (code < 0 or name not in WRAPPERS):
                    self.crashes.append(event)
                contender.process, contender.not_before = None, time.monotonic() + RESTART_S
            if not contender.process and time.monotonic() >= contender.not_before:
                # As in a shell, the process group is in its parent's session. An orphaned one would ignore SIGTSTP.
                with (self.directory / f"{name}-{machine}.log").open("ab") as log:
                    contender.process = subprocess.Popen(
                        [*self.network.on(machine), *contender.command], cwd=self.directory, process_group=0,
                        stdin=subprocess.PIPE if contender.input else subprocess.DEVNULL, stdout=log, stderr=log)
                if contender.input:
                    os.write(contender.process.stdin.fileno(), contender.input.encode())
        time.sleep(0.2)

    def recover(self) -> None:
        """Waits until all replicas serve and every lock has a holder that works."""
        deadline = time.monotonic() + RECOVERY_S
        while True:
            since = time.monotonic()
            self.tick()
            idle = [name for name, beats in self.beats.items()
                    if all(tenure.beats[-1] < since for tenure in beats.tenures())]
            if not idle and self.serves():
                return
            if since > deadline:
                what = f"no holder of {', '.join(idle)} works" if idle else "not all replicas serve"
                raise Stuck(f"{what} after {RECOVERY_S} s without a fault")
