"""What the clients of both front ends share: the nodes, the pace, and the end."""
import itertools
import random
import threading
import time

from history import CACHED, History

PLAIN = "/plain/"
REGISTERS = [f"{PLAIN}{number}" for number in range(3)] + [f"{CACHED}{number}" for number in range(2)]
LOCKS_AT = ["/locks/0", "/locks/1"]
PRESENT = "/present"  # an ephemeral node for each session
SET_SIZE = 40         # then clients go on to the next set, so that lists stay short


class Workload:
    def __init__(self, history: History, sets: int, clients: int, rate: float) -> None:
        self.history = history
        self.sets = [f"/sets/{number}" for number in range(sets)]
        self.faults_over = threading.Event()
        self.ending = threading.Event()  # the cell serves again: clients make their last reads
        self.abandoned = threading.Event()  # the round is over, whether they could or not
        self._pause_s = clients / rate
        self._values = itertools.count(1)
        self._adds = itertools.count()
        self._set = 0

    def value(self) -> str:
        return f"v{next(self._values)}"

    def set_to_add_to(self) -> str:
        self._set = next(self._adds) // SET_SIZE
        return self.set_to_list()

    def set_to_list(self) -> str:
        return self.sets[self._set % len(self.sets)]

    def rest(self, rng: random.Random, operations: int) -> None:
        """For as long as the rate allows for so many operations. All clients wake at the same few moments, so that
        their requests meet in the cell even at a low rate."""
        wake = time.monotonic() + rng.uniform(0, 2 * operations * self._pause_s)
        time.sleep(max(0.0, round(wake / self._pause_s) * self._pause_s - time.monotonic()))
