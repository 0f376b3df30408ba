#!/usr/bin/python3
"""Service discovery with Conclave and with Consul, as unchanged clients see it. It needs root and micromamba.

All systems and sizes run at the same time, in their own network namespaces, and get the same calls and faults.
The result is a Markdown table for each number of instances. README.md describes the method.
"""
import argparse
import collections
import json
import multiprocessing
import multiprocessing.synchronize
import pathlib
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

from discovery_site import FRONT, SERVERS, ZONE, Conclave, Consul, Site
from harness.cases import expect
from harness.cell import conclave_binary, wait_for
from harness.conda import conda_package
from harness.dns_clients import WEB_PORT, Programs
from harness.network import isolate

VERSIONS = {"consul": "1.7.3", "prometheus": "2.34.0", "traefik": "3.7.1"}
SITES = {"Conclave": Conclave, "Consul": Consul}
PROXIES = {"Traefik": 8001, "HAProxy": 8002, "nginx": 8003}
LIBRARIES = ("glibc", "musl")
CLIENTS = (*PROXIES, *LIBRARIES)
PROMETHEUS_PORT = 9090
STEADY_S = 30
DRAIN_S = 20  # Traefik polls every 15 s.
FAULT_S = 45  # Prometheus waits 30 s between two queries.

Row = dict[str, str]  # by client


def program(name: str) -> pathlib.Path:
    return conda_package(name, VERSIONS[name]) / "bin" / name


class Trial:
    """One system with its clients. `barrier` keeps its steps simultaneous with those of the other trials."""

    def __init__(self, site: Site, barrier: multiprocessing.synchronize.Barrier) -> None:
        self.site, self.barrier = site, barrier
        self.front: Programs = site.programs(FRONT)
        self.rows: dict[str, Row] = {}
        # Requests per second. Each one of a C library makes two DNS queries, whose cost in Consul grows with the size.
        self.rates = dict.fromkeys(PROXIES, 10) | dict.fromkeys(LIBRARIES, 5 if len(site.homes) <= 20 else 1)

    def start_clients(self) -> None:
        front, agent, name = self.front, f"127.0.0.1:{self.site.api_port}", f"web.{ZONE}"
        front.use_local_name_server()
        front.start("traefik", program("traefik"), f"--entrypoints.web.address=127.0.0.1:{PROXIES['Traefik']}",
                    f"--providers.consulcatalog.endpoint.address={agent}", "--global.checknewversion=false",
                    "--global.sendanonymoususage=false")
        job = {"job_name": "web", "consul_sd_configs": [{"server": agent, "services": ["web"]}],
               "relabel_configs": [{"source_labels": ["__meta_consul_health"], "regex": "passing", "action": "keep"}]}
        front.write("prometheus.yml", json.dumps({"scrape_configs": [job]}))
        front.start("prometheus", program("prometheus"), f"--web.listen-address=127.0.0.1:{PROMETHEUS_PORT}")
        front.haproxy(PROXIES["HAProxy"], f"_web._tcp.{ZONE}", len(self.site.homes), payload=8192)
        front.nginx(PROXIES["nginx"], name)
        for client, port in PROXIES.items():
            front.load(client, "127.0.0.1", port, self.rates[client])
        for libc in LIBRARIES:
            front.load(libc, name, WEB_PORT, self.rates[libc], libc)

    def targets(self) -> set[str]:
        answer = self.site.call(FRONT, "GET", "/api/v1/targets?state=active", port=PROMETHEUS_PORT)
        found = answer["data"]["activeTargets"] if answer else []
        return {target["labels"]["instance"].partition(":")[0] for target in found}

    def recover(self) -> None:
        """Waits until Traefik and Prometheus have seen all instances."""
        self.site.wait_until_healthy()
        time.sleep(DRAIN_S)
        wait_for(lambda: self.targets() == set(self.site.homes), 90, "Prometheus has all targets", 0.5)

    def measure(self, title: str, step: Callable[[], list[int]]) -> dict[str, list[str | None]]:
        """`step` returns the machines that are unreachable at its end. Returns who answered each client's requests."""
        self.barrier.wait()
        start = time.monotonic()
        lost = set(self.site.instances(step()))
        end, targets = time.monotonic(), self.targets()
        time.sleep(2.5)  # The last requests time out.
        served = {client: [request.server for request in self.front.requests(client) if start <= request.start < end]
                  for client in CLIENTS}
        # A request that is still waiting for DNS has failed, too.
        sent = {client: int((end - start) * rate) - 1 for client, rate in self.rates.items()}
        self.rows[title] = {client: str(max(servers.count(None), sent[client] - sum(map(bool, servers))))
                            for client, servers in served.items()}
        self.rows[title]["Prometheus"] = f"{len(targets - lost)} + {len(targets & lost)}"
        print(f"{type(self.site).__name__}, {len(self.site.homes)}: {title}: {self.rows[title]}",
              file=sys.stderr, flush=True)
        return served

    def steady(self) -> list[int]:
        time.sleep(STEADY_S)
        return []

    def deploy(self) -> list[int]:
        site = self.site
        for half in (site.instances(site.machines[0::2]), site.instances(site.machines[1::2])):
            for host in half:
                site.set_maintenance(host, True)
            time.sleep(DRAIN_S)
            for host in half:
                site.web.stop(host)
            time.sleep(2)
            for host in half:
                site.start_instance(host)
                site.set_maintenance(host, False)
            site.wait_until_healthy()
        return []

    def partition(self, servers: int) -> list[int]:
        """Cuts off half of the instances, and that many of Consul's servers."""
        lost = [*self.site.machines[1::2], *SERVERS[:servers]]
        self.site.plug(lost, "island")
        time.sleep(FAULT_S)
        return lost

    def dead_machine(self) -> list[int]:
        self.site.power_off(self.site.machines[-1])
        time.sleep(FAULT_S)
        return self.site.machines[-1:]

    def run(self, steps: list[str]) -> None:
        self.site.start()
        self.barrier.wait()
        self.start_clients()
        self.recover()
        served = self.measure("no fault", self.steady)
        failed = [server is None for servers in served.values() for server in servers]
        expect(sum(failed) < len(failed) / 2, "most requests fail without a fault: is the machine overloaded?")
        self.rows["instances used, busiest"] = {client: spread(served[client]) for client in CLIENTS}
        if "deploy" in steps:
            self.measure("drained deploy", self.deploy)
        for name, servers in (("majority", 1), ("minority", 2)):
            if name in steps:
                self.recover()
                self.measure(f"partition, {name}", lambda: self.partition(servers))
                self.site.plug([*self.site.machines, *SERVERS], "switch")
        if "dead" in steps:
            self.recover()
            self.measure("dead machine", self.dead_machine)


def spread(servers: list[str | None]) -> str:
    """Returns the number of instances that got requests, and the share of the busiest."""
    counts = collections.Counter(filter(None, servers))
    return f"{len(counts)}, {100 * max(counts.values()) / counts.total():.1f} %" if counts else "0"


def run_system(system: str, instances: int, steps: list[str], directory: pathlib.Path,
               barrier: multiprocessing.synchronize.Barrier) -> None:
    try:
        server = program("consul") if system == "Consul" else conclave_binary()
        isolate()
        trial = Trial(SITES[system](server, instances, directory / f"{system}-{instances}"), barrier)
        trial.run(steps)
        (directory / f"{system}-{instances}.json").write_text(json.dumps(trial.rows))
    except BaseException:
        barrier.abort()
        raise


def compare(systems: list[str], sizes: list[int], steps: list[str], directory: pathlib.Path) -> None:
    barrier = multiprocessing.Barrier(len(systems) * len(sizes))
    processes = [multiprocessing.Process(target=run_system, args=(system, instances, steps, directory, barrier))
                 for system in systems for instances in sizes]
    for process in processes:
        process.start()
    for process in processes:
        process.join()
    if any(process.exitcode for process in processes):
        sys.exit("the run failed; --logs keeps the logs of its programs")
    for instances in sizes:
        results = [json.loads((directory / f"{system}-{instances}.json").read_text()) for system in systems]
        print_table(systems, instances, results)


def print_table(systems: list[str], instances: int, results: list[dict[str, Row]]) -> None:
    columns = (*CLIENTS, "Prometheus")
    print(f"\n| {instances} instances, {' / '.join(systems)} | {' | '.join(columns)} |")
    print(f"| --- |{' ---: |' * len(columns)}")
    for title, first in results[0].items():
        cells = (" / ".join(rows[title][column] for rows in results) if column in first else "" for column in columns)
        print(f"| {title} | {' | '.join(cells)} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    choices: dict[str, Any] = {"--systems": list(SITES), "--steps": ["deploy", "majority", "minority", "dead"]}
    for option, values in choices.items():
        parser.add_argument(option, nargs="+", choices=values, default=values)
    parser.add_argument("--instances", nargs="+", type=int, choices=range(4, 201), default=[4, 200], metavar="4..200")
    parser.add_argument("--logs", type=pathlib.Path, help="keep the logs of all programs below this directory")
    args = parser.parse_args()
    for name in VERSIONS:
        program(name)  # The namespaces have no route to conda-forge.
    with tempfile.TemporaryDirectory(prefix="discovery-bench-") as scratch:
        directory = tempfile.mkdtemp(dir=args.logs.resolve()) if args.logs else scratch
        compare(args.systems, args.instances, args.steps, pathlib.Path(directory))


if __name__ == "__main__":
    main()
