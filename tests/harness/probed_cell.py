"""A cell with all three APIs, its readiness probes, and the requests that a ready replica must complete."""
import contextlib
import json
import os
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator

from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

from harness.cases import expect
from harness.cell import four_letter_word, wait_for
from harness.commands import run
from harness.console import get
from harness.etcdctl import Etcdctl
from harness.kazoo_clients import Kazoo, end
from harness.keys_cell import DEADLINE_S, KeysCell
from harness.timing import stretched

# With these settings, a replica that misses a few megabytes of writes needs a snapshot.
SHORT_LOG = {"snapSizeLimitInKb": 1024, "preAllocSize": 1024, "commitLogCount": 10,
             "conclave.storage.log_bytes_in_memory": 1 << 20, "conclave.storage.snapshot_share_percent": 0}


def output(*command: object) -> str:
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False)
    expect(done.returncode == 0, f"{command}: {done.stdout}{done.stderr}")
    return done.stdout


def enter_namespaces(*options: str) -> None:
    """Starts this program again with a network and mounts of its own. `options` are further options of unshare."""
    if "CONCLAVE_IN_NAMESPACE" in os.environ or "--list" in sys.argv:
        return
    os.execvpe("unshare", ["unshare", *options, "--net", "--mount", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                           sys.executable, "-B", *sys.argv], os.environ | {"CONCLAVE_IN_NAMESPACE": "1"})


@contextlib.contextmanager
def slow_loopback(megabits: int) -> Iterator[None]:
    output("tc", "qdisc", "add", "dev", "lo", "root", "tbf", "rate", f"{megabits}mbit", "burst", "256k", "latency",
           "20ms")
    try:
        yield
    finally:
        output("tc", "qdisc", "del", "dev", "lo", "root")


def outrun_log(hosts: str, megabytes: int) -> None:
    """Writes so much that a replica that is down will need a snapshot of this size."""
    client = Kazoo(hosts)
    client.start()
    for number in [*range(2 * megabytes), *[0] * 40]:
        client.retry(client.ensure_path, f"/large/{number}")
        client.retry(client.set, f"/large/{number}", os.urandom(500_000))
    end(client)


class ProbedCell(KeysCell):
    def __init__(self, replicas: int = 3, **options: object) -> None:
        super().__init__(replicas, http=True, client_addresses=True, **options)

    def probes(self, number: int) -> dict[str, Callable[[], bool]]:
        replica, api = self.replicas[number], self.api(number)
        etcdctl = Etcdctl(api.url, "--dial-timeout=2s", "--command-timeout=2s")
        return {"/ready": lambda: get(replica.http_port, "/ready")[0] == 200,
                "srvr": lambda: "Mode: " in (four_letter_word(replica.client_port, "srvr") or ""),
                "isro": lambda: four_letter_word(replica.client_port, "isro") == "rw",
                "etcd's /health": lambda: get(api.port, "/health")[0] == 200,
                "etcd's /readyz": lambda: get(api.port, "/readyz")[0] == 200,
                "endpoint health": lambda: etcdctl.run("endpoint health").returncode == 0}

    def green_probes(self, number: int) -> list[str]:
        return [name for name, is_green in self.probes(number).items() if is_green()]

    def wait_green(self, *numbers: int) -> None:
        for number in numbers or self.replicas:
            for name, is_green in self.probes(number).items():
                wait_for(is_green, DEADLINE_S, lambda: f"{name} of replica {number} is green\n{self.describe()}", 0.05)

    def can_stop(self, number: int, timeout_s: float = 1) -> bool:
        return run("member", "can-stop", number, "--servers", self.hosts(), "--timeout", timeout_s,
                   code=None).returncode == 0

    def causes(self) -> set[tuple[int, str]]:
        """Returns the problems that `status` names. A busy machine can make any disk slow."""
        problems = json.loads(run("status", "--json", "--servers", self.hosts(), code=None).stdout)["problems"]
        return {(one["replica"], one["cause"]) for one in problems if one["cause"] != "disk_slow"}

    def wait_cause(self, number: int, cause: str) -> None:
        wait_for(lambda: (number, cause) in self.causes(), DEADLINE_S, lambda: f"{cause}, not {self.causes()}", 0.2)

    def serves(self, number: int) -> bool:
        """Returns whether a new session, a write, a read and a lease succeed at this replica."""
        client, timeout_s = Kazoo(self.hosts(number)), stretched(1)
        try:
            client.start(timeout_s)
            path = client.create_async("/visit-", ephemeral=True, sequence=True).get(timeout=timeout_s)
            client.get_async(path).get(timeout=timeout_s)
            lease = self.api(number).attempt("lease/grant", TTL=10).get("ID")
            return bool(lease) and "code" not in self.api(number).attempt("kv/put", key=b"visit", lease=lease)
        except (KazooException, KazooTimeoutError):
            return False
        finally:
            threading.Thread(target=end, args=(client,), daemon=True).start()  # It waits for a replica that hangs.
