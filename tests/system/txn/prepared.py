"""How long transactions stay prepared, as the banks see it."""
import threading
import time
from typing import Optional, Union

from harness.databases import DatabaseServer
from txn.cell_bank import CellBank

INTERVAL_S = 0.4


class Ages:
    """Of what is prepared at one database. Its own outages do not count: all begins anew with it."""

    def __init__(self, server: DatabaseServer) -> None:
        self.server = server
        self.since: dict[str, float] = {}  # when it was not yet seen for the last time
        self.process: Optional[object] = None
        self.last = time.monotonic()

    def look(self) -> dict[str, float]:
        process = self.server.process
        names = self.server.prepared()
        now = time.monotonic()
        if names is None or process is not self.process:
            self.since.clear()
            self.process = process if names is not None else None
        else:
            self.since = {name: self.since.get(name, self.last) for name in names}
        self.last = now
        return {name: now - since for name, since in self.since.items()}


class Watch:
    """Of one bank."""

    def __init__(self, bank: Union[DatabaseServer, CellBank]) -> None:
        self.kind = bank.kind
        self.look = bank.promised if isinstance(bank, CellBank) else Ages(bank).look
        self.longest = 0.0
        self.which = ""
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.work)
        self.thread.start()

    def work(self) -> None:
        while not self.stopping.wait(INTERVAL_S):
            for name, age in self.look().items():
                if age > self.longest:
                    self.longest, self.which = age, name

    def stop(self) -> None:
        self.stopping.set()
        self.thread.join()
