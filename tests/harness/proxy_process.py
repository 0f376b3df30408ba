"""`conclave proxy` as a process beside a cell of cell.py, for tests and benchmarks."""
import pathlib
import subprocess
from collections.abc import Sequence

from harness.cell import HOST, Cell, EnsembleError, conclave_binary, free_ports, wait_for
from harness.children import child

TRUSTED = {"conclave.chubby.proxies": f"ip:{HOST}"}  # settings of a cell for proxies on this machine
RELAYS = "connected to the master"


class Proxy:
    """It starts at once, and is killed at the end of a `with`. Its log is in the directory of the cell."""

    def __init__(self, cell: Cell, options: Sequence[str] = (), servers: str = "") -> None:
        self.address = f"{HOST}:{free_ports(1)[0]}"
        self.log: pathlib.Path = cell.directory / f"proxy-{self.address}.log"
        self.command = [str(conclave_binary()), "proxy", "--servers", servers or cell.chubby_hosts(),
                        "--listen", self.address, *options]
        self.process = self.spawn()

    def spawn(self) -> subprocess.Popen[bytes]:
        with self.log.open("wb") as log:
            return subprocess.Popen(child(self.command), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def wait_until_logged(self, text: str = RELAYS) -> None:
        def logged() -> bool:
            if self.process.poll() is not None:
                raise EnsembleError(f"the proxy ended with {self.process.returncode}:\n{self.log.read_text()}")
            return text in self.log.read_text()

        wait_for(logged, 30, lambda: f"'{text}' in the log of the proxy:\n{self.log.read_text()}")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def restart(self) -> None:
        self.kill()
        self.process = self.spawn()
        self.wait_until_logged()

    def __enter__(self) -> "Proxy":
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()
