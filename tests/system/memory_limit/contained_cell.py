"""A cell whose replicas each run in a control group, and are restarted when they exit, as systemd would do."""
import contextlib
import dataclasses
import pathlib
import re
import shutil
import threading
import time
from collections.abc import Callable

from harness.cell import Replica, wait_for
from harness.relayed_cell import RelayedCell

from .cgroup import MemoryGroup

DEADLINE_S = 120
SETTINGS = {
    "reconfigEnabled": "true", "skipACL": "yes", "admin.enableServer": "false",
    "conclave.replica.core_files": "true", "conclave.digests.heals_max": 1000,  # to flip bits, and to heal often
    "conclave.chubby.lease_ms": 4000, "conclave.chubby.lease_sessions": 100_000,  # Abandoned sessions delay writes.
}


@dataclasses.dataclass
class Peak:
    anonymous_mib: int = 0
    during: str = ""
    high_water_mib: int = 0


def memory_mib(pid: int) -> tuple[int, int]:
    """Returns RssAnon and VmHWM, or zeros if the process has exited."""
    with contextlib.suppress(OSError, KeyError):
        status = dict(re.findall(r"^(\w+):\s+(\d+) kB", pathlib.Path(f"/proc/{pid}/status").read_text(), re.M))
        return int(status["RssAnon"]) >> 10, int(status["VmHWM"]) >> 10
    return 0, 0


class ContainedCell(RelayedCell):
    """Only the main thread may start replicas or call wait(), because a replica dies with its parent thread."""

    def __init__(self, groups: dict[int, MemoryGroup]) -> None:
        # Files in a tmpfs would count as memory.
        super().__init__(relayed=False, settings=SETTINGS, directory="/var/tmp", client_addresses=True)
        self.groups = groups
        self.began = time.monotonic()
        self.phase, self.fault = "start", ""  # what the clients and the main thread are doing
        self.peaks = {number: Peak() for number in self.replicas}
        self.last_seen = dict.fromkeys(self.replicas, "")
        self.crashes: list[str] = []
        self.down: set[int] = set()  # on purpose
        self.closing = threading.Event()
        for target in (self.sample_memory, self.sample_state):
            threading.Thread(target=target, daemon=True).start()

    def command(self, replica: Replica) -> list[str]:
        return self.groups[replica.number].command(super().command(replica))

    def activity(self) -> str:
        return f"{self.phase}; {self.fault}" if self.fault else self.phase

    def say(self, text: str) -> None:
        print(f"  {time.monotonic() - self.began:5.0f} s  {text}\n", end="", flush=True)

    def record_peak(self, number: int) -> None:
        if self.replicas[number].process:
            peak, (anonymous, high_water) = self.peaks[number], memory_mib(self.replicas[number].pid)
            peak.high_water_mib = max(peak.high_water_mib, high_water)
            if anonymous > peak.anonymous_mib:
                peak.anonymous_mib, peak.during = anonymous, self.activity()

    def sample_memory(self) -> None:
        while not self.closing.wait(0.02):
            for number in self.replicas:
                self.record_peak(number)

    def sample_state(self) -> None:
        while not self.closing.wait(0.5):
            for number in self.replicas:
                if "zk_conclave_tree_bytes" in (metrics := self.mntr(number)):
                    self.last_seen[number] = (f"as {metrics['zk_server_state']} with a tree of "
                                              f"{int(metrics['zk_conclave_tree_bytes']) >> 20} MiB")

    def start(self, *numbers: int) -> None:
        for number in numbers or self.replicas:
            self.down.discard(number)
            self.last_seen[number] = "before it served"
        super().start(*numbers)

    def take_down(self, *numbers: int) -> None:
        self.restart_crashed()
        for number in numbers:
            self.record_peak(number)
        self.down.update(numbers)
        self.kill(*numbers)

    def restart_crashed(self) -> None:
        for number, replica in self.replicas.items():
            if number not in self.down and not replica.running():
                code = replica.process.returncode
                how = "was killed" if code == -9 else f"exited with the code {code}"
                self.crashes.append(f"replica {number} {how} {self.last_seen[number]} ({self.activity()})")
                self.say(f"CRASH: {self.crashes[-1]}" + ("" if code == -9 else f"\n{replica.log_tail(5)}"))
                self.start(number)

    def wait(self, condition: Callable[[], object], what: str, deadline_s: float = DEADLINE_S) -> None:
        wait_for(lambda: self.restart_crashed() or condition(), deadline_s, what, 0.1)

    def sleep(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        self.wait(lambda: time.monotonic() >= end, "the time passes", seconds + DEADLINE_S)

    def wait_all_serve(self) -> None:
        self.wait(lambda: all(map(self.mode, self.replicas)) and self.master(), "all replicas serve")

    def keep_logs(self) -> None:
        """Removes only the data, which can take gigabytes."""
        self.kill()
        self.keep = True
        for replica in self.replicas.values():
            shutil.rmtree(replica.data_dir)

    def close(self) -> None:
        self.closing.set()
        super().close()
