"""What the parts of `./dev bench etcd` share: sizes, a system under load, tables."""
import http.client
import json
import statistics
import subprocess
import sys
from collections.abc import Sequence
from typing import Any, NamedTuple

from harness.cell import Ensemble, conclave_binary, wait_for
from harness.relayed_cell import RelayedCell
from systems import LOAD_TIMEOUT_S, InvalidRun

Figures = dict[str, float]


class Sizes(NamedTuple):
    etcd: str = "etcd"
    rounds: int = 3
    seconds: float = 2.0
    watchers: int = 5_000
    keys: int = 1_000_000
    history_mib: int = 240  # just below etcd.history_bytes, so that it stays
    kills: int = 5
    rate: int = 5_000


def ask(address: str, call: str, request: dict[str, Any], timeout_s: float = 30) -> Any:
    connection = http.client.HTTPConnection(address, timeout=timeout_s)
    try:
        connection.request("POST", f"/v3/{call}", json.dumps(request))
        return json.load(connection.getresponse())
    finally:
        connection.close()


def figures_of(command: Sequence[object], timeout_s: float = LOAD_TIMEOUT_S) -> Figures:
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=timeout_s, check=False)
    if done.returncode != 0:
        raise InvalidRun(f"{' '.join(map(str, command))}: {done.stderr}")
    figures: Figures = json.loads(done.stdout)
    return figures


class Side:
    """A cell, or an etcd."""

    def __init__(self, title: str, servers: Ensemble) -> None:
        self.title, self.servers = title, servers

    def endpoints(self, *numbers: int) -> str:
        if isinstance(self.servers, RelayedCell):
            return self.servers.endpoints(*numbers)
        return str(self.servers.hosts(*numbers))

    def pids(self, number: int) -> list[int]:
        return [self.servers.replicas[number].pid]

    def command(self, *options: object, at: Sequence[int] = ()) -> list[str]:
        """The load goes to the members `at`, or to all."""
        pids = ",".join(str(pid) for number in self.servers.replicas for pid in self.pids(number))
        return [str(conclave_binary().parent / "conclave_keys_load"), "--servers", self.endpoints(*at), "--pids", pids,
                *map(str, options)]

    def load(self, *options: object) -> Figures:
        return figures_of(self.command(*options))

    def fill(self, keys: int) -> Figures:
        """REQUIRES: it has no keys."""
        figures = self.load("--workload", "fill", "--keys", keys, "--size", 100, "--connections", 6, "--outstanding", 4)
        count = {"key": "AA==", "range_end": "AA==", "count_only": True, "limit": 1}
        wait_for(lambda: all(ask(self.endpoints(number), "kv/range", count).get("count") == str(keys)
                             for number in self.servers.replicas), 60, f"{keys} keys at every member of {self.title}")
        return figures


def median_of(runs: Sequence[Figures], name: str) -> float:
    return statistics.median(run[name] for run in runs)


def note(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def print_table(title: str, head: Sequence[str], rows: Sequence[Sequence[str]]) -> None:
    lines = (f"| {' | '.join(row)} |" for row in (head, ["---"] * len(head), *rows))
    print(f"{title}:\n", *lines, "", sep="\n", flush=True)
