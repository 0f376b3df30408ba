"""Runs an agent of the service registry."""
import json
import pathlib
import signal
import subprocess
import tempfile
import urllib.request

from harness.cases import expect
from harness.cell import HOST, conclave_binary, free_ports, wait_for
from harness.timing import hang_guard

DEADLINE_S = hang_guard(20)


class Agent:
    """One `conclave agent`."""

    def __init__(self, name: str, *arguments: object, join: "Agent | None" = None,
                 ports: list[int] | None = None, program: pathlib.Path | None = None) -> None:
        self.name = name
        self.port, self.http_port = self.ports = ports or free_ports(2)
        command = [str(program or conclave_binary()), "agent", "--name", name, "--listen", f"{HOST}:{self.port}",
                   "--http", f"{HOST}:{self.http_port}", *map(str, arguments)]
        if join:
            command += ["--join", f"{HOST}:{join.port}"]
        self.log = tempfile.NamedTemporaryFile()
        self.process = subprocess.Popen(command, stderr=self.log)
        wait_for(lambda: self.process.poll() is not None or "gossips" in self.said(), DEADLINE_S, f"{name} begins")
        expect(self.process.poll() is None, f"{name} has ended: {self.said()}")

    def said(self) -> str:
        """By its name: the agent shares the offset of `log`, and would write where a reader has moved it."""
        return pathlib.Path(self.log.name).read_text(errors="replace")

    def get(self, path: str, method: str = "GET") -> dict[str, object]:
        request = urllib.request.Request(f"http://{HOST}:{self.http_port}/v1/{path}", method=method)
        with urllib.request.urlopen(request, timeout=hang_guard(10)) as answer:
            return dict(json.load(answer))

    def rows(self, path: str) -> list[dict[str, object]]:
        rows = self.get(path)[path.split("/")[0].split("?")[0]]
        assert isinstance(rows, list)
        return rows

    def members(self) -> dict[str, str]:
        return {str(row["name"]): str(row["state"]) for row in self.rows("members")}

    def services(self) -> dict[str, bool]:
        return {f"{row['service']} of {row['member']}": bool(row["healthy"]) for row in self.rows("services")}

    def read_files_again(self) -> None:
        before = len(self.said())
        self.process.send_signal(signal.SIGHUP)
        wait_for(lambda: "reloaded the gossip keys" in self.said()[before:], DEADLINE_S, f"{self.name} reads its files")

    def refused(self) -> int:
        """Datagrams."""
        return int(str(self.get("agent")["refused"]))

    def stop(self, number: int = signal.SIGTERM) -> int:
        if self.process.poll() is None:
            self.process.send_signal(number)
        return self.process.wait(DEADLINE_S)
