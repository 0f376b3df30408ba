#!/usr/bin/python3
"""Evaluates etcd's standard alerts in a real Prometheus, on four cells under load. It takes about 12 minutes.

One cell is healthy, one has no quorum, one is full, and one has slow disks. The program needs `./dev setup full`, and
downloads Debian's Prometheus. To make the rules, run this in contrib/mixin of etcd's source:

    jsonnet -e '(import "mixin.libsonnet").prometheusAlerts' > rules.json
"""
import argparse
import contextlib
import functools
import json
import os
import pathlib
import subprocess
import sys
import threading
import time
import urllib.parse
import urllib.request

import grpc

from harness.cases import expect, run_cases
from harness.cell import HOST, free_ports
from harness.children import child
from harness.debian_packages import PEER_SUITE, unpack
from harness.keys_cell import DEADLINE_S, KeysCell
from harness.slow_disk import preload_slow_disk

FAILED_CALLS = "etcdHighNumberOfFailedGRPCRequests"
EXPECTED = {"healthy": set(), "leaderless": {"etcdNoLeader", FAILED_CALLS},
            "full": {"etcdDatabaseQuotaLowSpace", FAILED_CALLS},
            "slow": {"etcdGRPCRequestsSlow"}}
# These are protobuf messages: a key, and the same key with a value of 100 bytes.
REQUESTS = {"Range": b"\x0a\x03key", "Put": b"\x0a\x03key\x12\x64" + bytes(100)}


def start_cells(stack: contextlib.ExitStack) -> dict[str, KeysCell]:
    cells = {"healthy": KeysCell(), "leaderless": KeysCell(),
             "full": KeysCell(settings={"conclave.memory.tree_bytes_max": 4 << 20}),
             "slow": KeysCell()}
    preload_slow_disk(cells["slow"])
    for cell in cells.values():
        stack.enter_context(cell).start()
        cell.wait_open()
    cells["leaderless"].kill(2, 3)
    for replica in cells["slow"].replicas.values():
        (replica.directory / "slow").touch()
    for size in (100_000, 3000, 0):
        while "code" not in cells["full"].api().answer("kv/put", key=os.urandom(8), value=os.urandom(size)):
            pass
    return cells


def load(port: int, pause_s: float, stop: threading.Event) -> None:
    with grpc.insecure_channel(f"{HOST}:{port}", options=[("grpc.enable_http_proxy", 0)]) as channel:
        while not stop.wait(pause_s):
            for method, request in REQUESTS.items():
                with contextlib.suppress(grpc.RpcError):
                    channel.unary_unary(f"/etcdserverpb.KV/{method}")(request, timeout=DEADLINE_S)


def start_prometheus(stack: contextlib.ExitStack, cells: dict[str, KeysCell], rules: pathlib.Path) -> str:
    """Returns its address."""
    program = unpack("prometheus", PEER_SUITE, ["prometheus"], "prometheus_*") / "usr/bin/prometheus"
    directory, address = cells["healthy"].directory, f"{HOST}:{free_ports(1)[0]}"
    jobs = [{"job_name": f"etcd-{name}", "static_configs": [{"targets": [f"{HOST}:{port}" for port in cell.api_ports]}]}
            for name, cell in cells.items()]
    (directory / "prometheus.yml").write_text(json.dumps({
        "global": {"scrape_interval": "15s", "evaluation_interval": "15s"}, "rule_files": [str(rules.resolve())],
        "scrape_configs": jobs}))
    process = stack.enter_context(subprocess.Popen(child([
        program, f"--config.file={directory}/prometheus.yml", f"--storage.tsdb.path={directory}/tsdb",
        f"--web.listen-address={address}", "--log.level=warn"])))
    stack.callback(process.kill)
    return address


def query(address: str, expression: str, label: str) -> dict[str, int]:
    """Returns the sum of the results for each value of the label."""
    arguments = urllib.parse.urlencode({"query": f"sum by ({label}) ({expression})"})
    with urllib.request.urlopen(f"http://{address}/api/v1/query?{arguments}", timeout=DEADLINE_S) as answer:
        return {row["metric"][label]: int(row["value"][1]) for row in json.load(answer)["data"]["result"]}


def check(address: str, name: str) -> str:
    job = f'job="etcd-{name}"'
    fired = set(query(address, f'max_over_time(ALERTS{{{job},alertstate="firing"}}[1d])', "alertname"))
    pending = set(query(address, f'ALERTS{{{job},alertstate="pending"}}', "alertname"))
    calls = query(address, f"grpc_server_handled_total{{{job}}} > 0", "grpc_code")
    report = f"fired {sorted(fired)}, pending {sorted(pending)}, calls {calls}"
    expect(calls and (EXPECTED[name] <= fired if EXPECTED[name] else not fired), report)
    return report


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rules", type=pathlib.Path, help="a Prometheus rules file with etcd's alerts")
    parser.add_argument("--minutes", type=float, default=12, help="how long to run; the slowest alert needs 21")
    arguments = parser.parse_args()
    with contextlib.ExitStack() as stack:
        cells = start_cells(stack)
        address = start_prometheus(stack, cells, arguments.rules)
        stop = threading.Event()
        for name, cell in cells.items():
            for port in cell.api_ports if name == "healthy" else cell.api_ports[:1]:
                thread = threading.Thread(target=load, args=(port, 0.03 if name == "healthy" else 0.1, stop))
                thread.start()
                stack.callback(thread.join)
        stack.callback(stop.set)
        time.sleep(60 * arguments.minutes)
        return run_cases({name: functools.partial(check, address, name) for name in cells})


if __name__ == "__main__":
    sys.exit(main())
