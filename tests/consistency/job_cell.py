"""A cell with default timing, and the programs that compete for its locks: jobs under wrappers, and elected leaders."""
import dataclasses
import os
import pathlib
import signal
import subprocess
import time

from cluster import CLIENT_PORT, CLIENTS, LOCKS_PORT, PEER_PORT, Cluster
from faults import Stuck
from harness.beats import Beats, Tenure
from harness.client_programs import CLASS_PATH, JAVA
from harness.drivers import DIRECT, driver_command
from harness.links import LinkNetwork
from harness.network import address
from history import History

REPLICAS = [1, 2, 3]
REPLICA_OF = dict(zip(CLIENTS, REPLICAS))  # The programs of a client machine are given this replica's address only.
WRAPPERS = ["lock", "elect"]
LIBRARY = "library"  # In this election, each machine has another client: Python's threads, asyncio, or Go.
SIGNALLED = [*WRAPPERS, LIBRARY]
LATCHES = [f"curator-{replica}" for replica in REPLICAS]
FORMATS = ["toml", "zoo.cfg"]
BEAT_MS = 20
CLEANUP_MS = 2000  # This is less than the default of --kill-after.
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
        super().__init__(LinkNetwork([*REPLICAS, *CLIENTS]), History({}), directory, program, {})
        self.engine = engine
        self.config_format = config_format
        self.config_option = "--config" if config_format == "toml" else "--zoo-cfg"
        self.members = {replica: replica for replica in REPLICAS}
        self.beats = {name: Beats(directory / f"{name}.beats") for name in SIGNALLED + LATCHES}
        self.crashes: list[str] = []
        self.contenders: dict[tuple[str, int], Contender] = {}
        for machine, replica in REPLICA_OF.items():
            self.add_replica(replica, self.members)
            for name, options in zip(WRAPPERS, ([], ["--id", str(machine)])):
                self.contenders[name, machine] = Contender(
                    [str(program), name, f"/{name}", *options, "--servers", address(replica), "--",
                     str(job), f"{name}.beats", str(machine), str(BEAT_MS), str(CLEANUP_MS)])
            self.contenders[LIBRARY, machine] = Contender([*driver_command(DIRECT[replica - 1]), address(replica), "0"],
                                                          f"elect /{LIBRARY} {machine} {LIBRARY}.beats\n")
            # The JVM would look up the name of its server, and these machines have no DNS.
            self.contenders["curator", machine] = Contender(
                [*JAVA, "-XX:-UsePerfData", "-Djdk.net.hosts.file=/dev/null", "-cp", f"{job.parent}:{CLASS_PATH}",
                 "LatchLeader", f"{address(replica)}:{CLIENT_PORT}", str(machine), str(BEAT_MS), f"curator-{replica}",
                 *LATCHES])

    def config(self, machine: int) -> pathlib.Path:
        return self.directory / f"machine-{machine}.{self.config_format}"

    def configure(self, machine: int, members: dict[int, int]) -> None:
        """The journal's files are smaller than the default, to fit the disks."""
        if self.config_format == "toml":
            tables = ", ".join(f'{{id = {at}, peer = "{address(at)}:{PEER_PORT}", '
                               f'client = "{address(at)}:{CLIENT_PORT}"}}' for at in members)
            settings = {"cell.members": f"[{tables}]", "replica.id": machine,
                        "replica.data_directory": f"'''{self.data(machine)}'''", "storage.segment_bytes": 8 << 20,
                        "consensus.engine": f'"{self.engine}"', "chubby.port": LOCKS_PORT}
        else:
            self.data(machine).mkdir()
            (self.data(machine) / "myid").write_text(f"{machine}\n")
            settings = {"tickTime": 2000, "initLimit": 10, "syncLimit": 10, "dataDir": self.data(machine),
                        "clientPort": CLIENT_PORT, "preAllocSize": 8 << 10,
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
