#!/usr/bin/python3
"""The load of a large Kubernetes cluster on a cell and on etcd 3.5, three members each, one system after the other.

Both get node leases of 400 B and pod-like objects of 2 KiB in 60 watched prefixes. 516 callers then update them with
the API server's transaction, as fast as the store answers: first only node leases, and then 5 % objects too. Meanwhile
the history is compacted every five minutes, and all keys are listed once.

The table goes to standard output as Markdown, and progress to standard error.
Exit codes: 0 all targets are met; 1 a target is missed, or the run was invalid; 2 bad arguments.
"""
import argparse
import contextlib
import json
import os
import pathlib
import statistics
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field

from etcd_sides import Figures, Side, ask, note, print_table
from harness.cell import EnsembleError
from harness.relayed_cell import RelayedCell
from systems import EtcdEnsemble, InvalidRun, cpu_seconds, etcd_program

MIB = 1 << 20


@dataclass
class Result:
    title: str
    phases: dict[str, Figures] = field(default_factory=dict)  # as the load program reports them, with our samples

    def total(self, name: str) -> float:
        return sum(phase[name] for phase in self.phases.values())

    def rate(self, phase: str) -> float:
        return self.phases[phase]["updates"] / self.phases[phase]["elapsed_s"]

    def per_update_us(self, phase: str, name: str) -> float:
        return self.phases[phase][name] * 1e6 / self.phases[phase]["updates"]


def status_mib(pid: int, name: str) -> float:
    lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f"{name}:")) / 1024


def measure(side: Side, arguments: argparse.Namespace) -> Result:
    result = Result(side.title)
    pids = [side.pids(number)[0] for number in side.servers.replicas]
    command = side.command("--workload", "kubernetes", "--nodes", arguments.nodes, "--keys", arguments.objects,
                           "--values", "pods", "--size", 2048, "--watchers", 60, "--connections", 12,
                           "--outstanding", 43, "--rate", arguments.rate, "--warmup-ms", int(arguments.minutes * 1500),
                           "--measured-ms", int(arguments.minutes * 60_000))
    cpu = cpu_seconds(pids)
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as load:
        assert load.stdout is not None
        for line in load.stdout:
            figures = json.loads(line)
            cpu_before, cpu = cpu, cpu_seconds(pids)
            figures |= {"cpu_s": cpu - cpu_before}
            figures |= {name: statistics.median(status_mib(pid, name) for pid in pids)
                        for name in ("VmRSS", "RssAnon", "VmHWM")}
            note(f"{side.title}: {figures}")
            result.phases[figures["phase"]] = figures
    if load.returncode != 0:
        raise InvalidRun(f"the load on {side.title} failed\n{side.servers.describe()}")
    return result


@contextlib.contextmanager
def cell_side(arguments: argparse.Namespace) -> Iterator[Side]:
    settings = {"conclave.memory.bytes": arguments.memory_mib * MIB, "conclave.network.threads": arguments.threads}
    with RelayedCell(relayed=False, settings=settings) as cell:
        cell.begin()
        yield Side("Conclave", cell)


@contextlib.contextmanager
def etcd_side(arguments: argparse.Namespace) -> Iterator[Side]:
    with EtcdEnsemble(arguments.etcd or etcd_program()) as etcd:
        etcd.start()
        etcd.wait_serving()
        yield Side(f"etcd {ask(etcd.hosts(1), 'maintenance/status', {})['version']}", etcd)


def column(result: Result) -> dict[str, str]:
    fill, mixed = result.phases["fill"], result.phases["mixed"]
    return {"time to create all keys, s": f"{fill['elapsed_s']:,.0f}",
            "updates per second": f"{result.rate('mixed'):,.0f}",
            "p50, p99 and longest update, ms": ", ".join(f"{mixed[name] / 1000:,.0f}"
                                                         for name in ("p50_us", "p99_us", "longest_us")),
            "CPU of all members per update, µs": f"{result.per_update_us('mixed', 'cpu_s'):,.0f}",
            "time to list all keys, s": f"{mixed['relist_s']:,.1f}" if mixed["relist_s"] else "did not complete",
            "compactions by the client": f"{mixed['compactions']:.0f}",
            "resident memory after creating the keys, MiB": f"{fill['VmRSS']:,.0f}",
            "peak resident memory, MiB": f"{mixed['VmHWM']:,.0f}",
            "resident memory at the end, without mapped files, MiB": f"{mixed['RssAnon']:,.0f}",
            "elections": f"{result.total('elections'):.0f}",
            "failed updates": f"{result.total('failed'):.0f}"}


def report(results: dict[str, Result], arguments: argparse.Namespace) -> bool:
    """Returns whether all targets are met."""
    columns = [column(result) for result in results.values()]
    print_table(f"{arguments.nodes:,} node leases and {arguments.objects:,} objects, {arguments.minutes:g} minutes; "
                "memory is that of the median member", ["", *(result.title for result in results.values())],
                [[name, *(one[name] for one in columns)] for name in columns[0]])
    targets = []
    if cell := results.get("conclave"):
        troubles = cell.total("elections") + cell.total("failed")
        lost_lists = 0 if cell.phases["mixed"]["relist_s"] else 1
        targets += [("elections and failed updates", troubles, "0", troubles == 0),
                    ("lists that did not complete", lost_lists, "0", lost_lists == 0)]
        if etcd := results.get("etcd"):
            rate = cell.rate("mixed") / etcd.rate("mixed")
            memory = cell.phases["mixed"]["VmHWM"] / etcd.phases["mixed"]["VmHWM"]
            if not arguments.rate:
                targets.append(("updates per second, relative to etcd", rate, "at least 5", rate >= 5))
            targets.append(("peak memory, relative to etcd", memory, "at most 0.25", memory <= 0.25))
        print_table("Targets", ["", "measured", "target", ""],
                    [[name, f"{value:,.2f}", target, "met" if is_met else "MISSED"]
                     for name, value, target, is_met in targets])
    return all(is_met for *_, is_met in targets)


def main() -> int:
    sides = {"conclave": cell_side, "etcd": etcd_side}
    memory_mib = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") // MIB * 45 // 100
    parser = argparse.ArgumentParser(prog="./dev bench kubernetes", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=20, help="of the mixed load on each system (20)")
    parser.add_argument("--nodes", type=int, default=100_000, help="node leases (100,000)")
    parser.add_argument("--objects", type=int, default=1_000_000, help="objects of 2 KiB (1,000,000)")
    parser.add_argument("--rate", type=int, default=0, help="updates per second (0: as many as possible)")
    parser.add_argument("--memory-mib", type=int, default=memory_mib,
                        help="memory limit of each replica of the cell (45 %% of this machine's memory; the data and "
                             "a minute of history must fit into its data limit)")
    parser.add_argument("--threads", type=int, default=1,
                        help="network threads of each replica (1, so that the loop works as on a larger machine)")
    parser.add_argument("--only", choices=sides, help="run only this system")
    parser.add_argument("--etcd", metavar="PROGRAM", help="the etcd to compare with (default: 3.5, from Debian 13)")
    arguments = parser.parse_args()
    if arguments.minutes < 0.01 or min(arguments.nodes, arguments.objects) < 1000 or arguments.rate < 0:
        parser.error("--minutes must be at least 0.01, --nodes and --objects at least 1000, and --rate not negative")
    results = {}
    try:
        for name in [arguments.only] if arguments.only else sides:
            with sides[name](arguments) as side:
                results[name] = measure(side, arguments)
    except (InvalidRun, EnsembleError) as error:
        note(f"invalid: {error}")
        return 1
    return 0 if report(results, arguments) else 1


if __name__ == "__main__":
    sys.exit(main())
