#!/usr/bin/python3
"""The latencies of a modest client, alone and beside a greedy one, without a limit for that and with one.

    ./dev bench tenants [--rounds 3] [--seconds 3] [--limit 1000] [--without-zookeeper]

The modest client does 1,000 operations a second on 4 connections, two reads to a write of 1 KiB; a latency counts from
when the operation was due. The greedy one keeps 16 writes of 1 KiB in flight on each of 64 connections. Apache
ZooKeeper has no limits for one tenant. Each figure is the median of the rounds; every reply is checked. The last column
counts the writes of the master's journal, each with a disk sync, while both clients run.
"""
import argparse
import json
import re
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request

from harness.cell import HOST, Cell, Ensemble, EnsembleError, conclave_binary
from harness.hosts import end_with_parent
from systems import ZooKeeper

MODEST = ("--base", "/modest", "--workload", "mixed", "--rate", 1000, "--connections", 4, "--keys", 100)
GREEDY = ("--base", "/greedy", "--connections", 64, "--keys", 64)
QUANTILES = ("p50", "p99", "p999")

Figures = dict[str, float]


def start_load(servers: Ensemble, *arguments: object) -> subprocess.Popen[str]:
    return subprocess.Popen([str(conclave_binary()), "bench", "--json", "--servers", servers.hosts(),
                             *map(str, arguments)], text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                            preexec_fn=end_with_parent)


def result_of(load: subprocess.Popen[str]) -> Figures:
    out, complaint = load.communicate(timeout=300)
    if load.returncode != 0:
        raise EnsembleError(f"the load generator exits with {load.returncode}: {complaint}{out}")
    result = json.loads(out)
    return {"rate": result["ops_per_s"], **{name: result[f"{name}_us"] / 1000 for name in QUANTILES}}


def syncs(servers: Ensemble, number: int) -> float:
    if not isinstance(servers, Cell):
        return float(servers.mntr(number)["zk_cnt_fsynctime"])
    port = servers.replicas[number].http_port
    with urllib.request.urlopen(f"http://{HOST}:{port}/metrics", timeout=10) as answer:
        return float(re.findall(r"\nfsynctime_count (\S+)", answer.read().decode())[0])


def measure(servers: Ensemble, greedy: bool, seconds: float) -> Figures:
    beside = start_load(servers, *GREEDY, "--warmup", 1, "--seconds", seconds + 1.5) if greedy else None
    time.sleep(1 if greedy else 0)
    master = servers.master()
    before, began = syncs(servers, master), time.monotonic()
    modest = result_of(start_load(servers, *MODEST, "--warmup", 0.5, "--seconds", seconds))
    modest["syncs"] = (syncs(servers, master) - before) / (time.monotonic() - began)
    return modest | {"rate": result_of(beside)["rate"] if beside else 0}


def show(name: str, servers: Ensemble, arguments: argparse.Namespace, warm_up_s: float = 0) -> None:
    with servers:
        servers.start()
        servers.wait_serving()
        if warm_up_s:
            measure(servers, True, warm_up_s)
        runs: dict[bool, list[Figures]] = {False: [], True: []}
        for _ in range(arguments.rounds):
            for greedy, figures in runs.items():
                figures.append(measure(servers, greedy, arguments.seconds))
    alone, beside = ({key: statistics.median(run[key] for run in figures) for key in figures[0]}
                     for figures in runs.values())
    times = [" / ".join(f"{figures[quantile]:.1f}" for quantile in QUANTILES) for figures in (alone, beside)]
    print(f"| {name} | {times[0]} | {times[1]} | {beside['rate']:,.0f} | {beside['syncs']:,.0f} |", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3, choices=range(1, 100), metavar="N")
    parser.add_argument("--seconds", type=float, default=3, help="measured in each run")
    parser.add_argument("--limit", type=int, default=1000, help="operations a second at each of the three replicas")
    parser.add_argument("--without-zookeeper", action="store_true")
    arguments = parser.parse_args()
    print("| | modest client alone, p50 / p99 / p99.9 in ms | beside the greedy one | greedy writes a second "
          "| syncs a second |\n| --- | ---: | ---: | ---: | ---: |")
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
        file.write(f'[greedy]\nsubtrees = ["/greedy"]\noperations_per_second = {arguments.limit}\n')
        file.flush()
        show(f"Conclave, limit of {arguments.limit:,} a replica",
             Cell(http=True, settings={"conclave.tenants.file": file.name}), arguments)
    show("Conclave, no limit", Cell(http=True), arguments)
    if not arguments.without_zookeeper:
        show(ZooKeeper.title, ZooKeeper().servers, arguments, warm_up_s=10)
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except EnsembleError as error:
        sys.exit(f"tenants.py: {error}")
