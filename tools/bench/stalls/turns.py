"""Follows the longest turn of the event loop at all replicas (docs/operate/monitoring.md#event-loop-stalls)."""
import http.client
import re
import threading
import time
from typing import NamedTuple

from clusters import WAIT_S, http_get
from harness.cases import expect
from harness.cell import wait_for

GAUGE = re.compile(r'^conclave_loop_longest_turn_cpu_us\{window="(\w+)",job_name="([^"]*)"\} (\d+)$', re.M)
POLL_S = 0.4
FORGOTTEN_AFTER_S = 1.4  # The window of a second holds a turn for up to 1.25 s, and metrics are cached for 0.1 s.


class Turn(NamedTuple):
    cpu_ms: float
    job: str


def read_gauges(port: int) -> dict[str, Turn] | None:
    """Returns the turns by window, or None if the replica is down or does not answer."""
    try:
        return {window: Turn(int(us) / 1000, job) for window, job, us in GAUGE.findall(http_get(port, "/metrics"))}
    except (OSError, http.client.HTTPException):
        return None


class TurnWatcher:
    def __init__(self, ports: list[int]) -> None:
        self.turns: list[Turn] = []
        self.stopping = threading.Event()
        self.ports = ports
        self.threads = [threading.Thread(target=self.poll, args=(port,), daemon=True) for port in ports]
        for thread in self.threads:
            thread.start()

    def poll(self, port: int) -> None:
        of_minute = None
        while True:
            is_last = self.stopping.is_set()
            if gauges := read_gauges(port):
                self.turns.append(gauges["1s"])
                # If this thread was late for the short window, a new record still shows in the long one.
                if of_minute and gauges["1m"].cpu_ms > of_minute.cpu_ms:
                    self.turns.append(gauges["1m"])
                of_minute = gauges["1m"]
            if is_last:
                return
            self.stopping.wait(POLL_S)

    def finish(self) -> Turn:
        """Every replica must answer at the end, so that a turn that is still running is not missed."""
        for port in self.ports:
            wait_for(lambda: read_gauges(port) is not None, WAIT_S, f"the metrics at port {port}", POLL_S)
        time.sleep(0.1)  # for the cache of the metrics
        self.close()
        for thread in self.threads:
            thread.join()
        expect(self.turns, "the server has no metric conclave_loop_longest_turn_cpu_us")
        return max(self.turns)

    def close(self) -> None:
        self.stopping.set()
