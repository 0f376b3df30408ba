"""Starts a temporary cell and the services on loopback, and reads their /metrics."""
import contextlib
import http.client
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from command_help import clean_environment

HOST = "127.0.0.1"
TIMEOUT_S = 60

# The services that have metrics of their own, by their heading on the page.
SERVICES = {
    "proxy": "proxy --servers {locks} --listen {listen}",
    "gateway": "gateway --servers {locks} --listen {listen}",
    "etcd grpc": "etcd grpc --server {etcd} --listen {listen}",
    "dns": "dns --servers {locks} --listen {listen} --zone test.=/",
    "backup archive and txn recover": "backup archive archive --from data-1 --every 1s",
}
MEMBER = '[[cell.members]]\nid = {id}\npeer = "{host}:{peer}"\nclient = "{host}:{client}"\nchubby = "{host}:{locks}"\n'
# This enables every feature that adds metrics.
SETTINGS = """
replica = {{ id = {id}, data_directory = "data-{id}" }}
http.port = {http}
etcd.port = {etcd}
audit.enabled = true
backup = {{ directory = ".", archive_interval_ms = 200 }}
tenants.file = "tenants.toml"
storage.segment_bytes = "4MiB"
"""


def get(port: int, path: str) -> str:
    """Returns the body, or an empty string if the request fails."""
    try:
        with contextlib.closing(http.client.HTTPConnection(HOST, port, timeout=TIMEOUT_S)) as connection:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.read().decode() if response.status == 200 else ""
    except (OSError, http.client.HTTPException):
        return ""


class Processes:
    """Runs commands in a temporary directory. Closing `stack` kills them and removes the directory."""

    def __init__(self, program: Path, stack: contextlib.ExitStack) -> None:
        self.program, self.stack = program, stack
        self.directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="conclave-reference-")))
        self.running: list[subprocess.Popen[bytes]] = []

    def reserve_port(self) -> int:
        """The socket stays bound without listening, so the kernel does not assign its port to another process."""
        holder = self.stack.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind((HOST, 0))
        return int(holder.getsockname()[1])

    def start(self, arguments: str) -> None:
        with (self.directory / "log").open("ab") as log:
            process = subprocess.Popen([self.program, *arguments.split()], cwd=self.directory, env=clean_environment(),
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        self.running.append(process)

    def scrape(self, what: str, ports: list[int], accept: Callable[[str], bool] = bool) -> str:
        """Waits until one of the ports is ready and its metrics are accepted."""
        deadline = time.monotonic() + TIMEOUT_S
        while time.monotonic() < deadline and all(process.poll() is None for process in self.running):
            for port in ports:
                if get(port, "/ready") and (text := get(port, "/metrics")) and accept(text):
                    return text
            time.sleep(0.1)
        raise RuntimeError(f"cannot read the metrics of {what}. The log is:\n{(self.directory / 'log').read_text()}")


def start_cell(processes: Processes) -> list[dict[str, int]]:
    """Returns the ID and the ports of each replica."""
    replicas = [{"id": number} | {use: processes.reserve_port() for use in ("peer", "client", "locks", "http", "etcd")}
                for number in (1, 2, 3)]
    members = "".join(MEMBER.format(host=HOST, **replica) for replica in replicas)
    (processes.directory / "tenants.toml").write_text('[example]\nsubtrees = ["/example"]\nsessions = 100\n')
    for replica in replicas:
        (processes.directory / f"{replica['id']}.toml").write_text(SETTINGS.format(**replica) + members)
        processes.start(f"server --config {replica['id']}.toml")
    return replicas


def scrape_all(program: Path) -> tuple[str, str, dict[str, str]]:
    """Returns the metrics of the master, of a follower, and of each service."""
    with contextlib.ExitStack() as stack:
        processes = Processes(program, stack)
        replicas = start_cell(processes)
        ports = [replica["http"] for replica in replicas]
        master = processes.scrape("the master", ports, lambda text: "\nleader_uptime " in text)
        follower = processes.scrape("a follower", ports,
                                    lambda text: "\nleader_uptime " not in text and "_backup_age_" in text)
        addresses = {use: f"{HOST}:{replicas[0][use]}" for use in ("locks", "etcd")}
        services = {}
        for title, command in SERVICES.items():
            listen, port = f"{HOST}:{processes.reserve_port()}", processes.reserve_port()
            processes.start(f"{command.format(listen=listen, **addresses)} --metrics-listen {HOST}:{port}")
            services[title] = processes.scrape(title, [port])
    return master, follower, services
