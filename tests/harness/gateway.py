"""Runs the gRPC gateway and the programs that use it."""
import queue
import subprocess
import threading
import time

from harness.cases import Failed, expect
from harness.cell import HOST, free_ports
from harness.children import child
from harness.timing import STALL_S, hang_guard

CLIENT_TIMEOUT_S = STALL_S + 1
GRACE_S = STALL_S
DEADLINE_S = hang_guard(15)


class Process:
    """A process whose lines are read as they come. It dies with this one."""

    def __init__(self, *command, **kwargs):
        self.process = subprocess.Popen(child(command), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                        stderr=subprocess.STDOUT, text=True, errors="replace", **kwargs)
        self.lines = queue.Queue()
        self.seen = []
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            self.lines.put(line.rstrip("\n"))
        self.lines.put(None)

    def until(self, start, deadline_s=DEADLINE_S):
        """The next line that starts so."""
        deadline_s = hang_guard(deadline_s)
        deadline = time.monotonic() + deadline_s
        while True:
            try:
                line = self.lines.get(timeout=max(0.0, deadline - time.monotonic()))
            except queue.Empty:
                raise Failed(f"no line '{start}...' within {deadline_s} s, only: {self.seen}") from None
            if line is None:
                raise Failed(f"ended before a line '{start}...': {self.seen}")
            self.seen.append(line)
            if line.startswith(start):
                return line

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()


class Gateway(Process):
    """A gateway of the cell, with short times."""

    def __init__(self, cell, *options, port=0, client_timeout_s=CLIENT_TIMEOUT_S, grace_s=GRACE_S, servers=""):
        self.port = port or free_ports(1)[0]
        self.target = f"{HOST}:{self.port}"
        super().__init__(cell.binary.parent / "conclave-gateway", "--servers", servers or cell.chubby_hosts(),
                         "--listen", self.target,
                         "--client-timeout", int(client_timeout_s * 1000), "--grace", int(grace_s * 1000), *options)
        try:
            while "serves" not in (line := self.until("")):
                expect("cannot start" not in line, line)
        except BaseException:
            self.__exit__()
            raise
