#!/usr/bin/python3
"""How much Kubernetes data fits into a cell's memory, and what the compression of values costs.

ratio     the compression of real pods (--pods), and of the generated pods that the other parts use
million   memory and restart of one member with a million pods and old versions, beside --release and etcd 3.5
large     15 GB of pods and 15 GB of history in 8 GiB: lists, a watch, a restart, a new replica, a restore (root)
cost      CPU time per operation beside --release

Tables go to standard output as Markdown, and progress to standard error. A wrong value makes the run invalid.
Exit codes: 0 all targets are met; 1 a target is missed, or the run was invalid; 2 bad arguments.
"""
import argparse
import contextlib
import http.client
import pathlib
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator

from capacity_large import large
from capacity_ratio import ratio
from capacity_sides import DEADLINE_S, DISK, Target, cell_side, pods, settle
from etcd_sides import Figures, Side, ask, note, print_table
from harness.cases import Failed, Skipped
from harness.cell import EnsembleError, wait_for
from systems import EtcdEnsemble, InvalidRun, cpu_seconds, etcd_program

POD_BYTES = 5000
HOT_VALUES = {"pods of 2 KiB": ("--values", "pods", "--size", 2048), "random values of 400 B": ("--size", 400),
              "random values of 2 KiB": ("--size", 2048)}
HOT_LOAD = ("--keys", 100, "--connections", 12, "--outstanding", 8)
COLD_AFTER_MS = 12_000  # By then, the server has had the time to compress a value.


@contextlib.contextmanager
def etcd_member(program: str, quota: int) -> Iterator[Side]:
    # A transaction has 100 pods, so with its default of 100,000 entries, etcd would keep the whole log in memory too.
    flags = ["--quota-backend-bytes", str(quota), "--snapshot-count", "1000"]
    with EtcdEnsemble(program, flags, replicas=1, directory=DISK) as etcd:
        etcd.start()
        etcd.wait_serving()
        yield Side(f"etcd {ask(etcd.hosts(1), 'maintenance/status', {})['version']}", etcd)


def serves_reads(side: Side) -> bool:
    if not side.servers.pids():
        raise InvalidRun(f"{side.title} has exited")
    try:
        return "header" in ask(side.endpoints(), "kv/range", {"key": "AA=="})
    except (OSError, ValueError, http.client.HTTPException):
        return False


def fill_and_restart(side: Side, arguments: argparse.Namespace) -> Figures:
    writes = [pods(side, "write", arguments.count, POD_BYTES, "--version", version) for version in (0, 1)]
    settle(side)
    time.sleep(arguments.rest)
    figures = {"time to write, s": sum(one["elapsed_s"] for one in writes),
               "refused writes": sum(one["failed"] for one in writes)}
    for name, field in (("resident", "VmRSS"), ("without mapped files", "RssAnon"), ("peak", "VmHWM")):
        figures[f"{name}, MiB"] = side.servers.memory_kib(1, field) / 1024
    side.servers.stop(deadline_s=120)
    began = time.monotonic()
    side.servers.start()
    wait_for(lambda: serves_reads(side), DEADLINE_S, "a linearizable read after the restart")
    figures |= {"restart, s": time.monotonic() - began, "restart, CPU s": cpu_seconds(side.pids(1))}
    pods(side, "list", arguments.count, POD_BYTES, "--version", 0, "--revision", int(writes[0]["revision"]))
    pods(side, "list", arguments.count, POD_BYTES, "--version", 1)
    return figures | {"resident after the restart and lists, MiB": side.servers.memory_kib(1) / 1024}


def million(arguments: argparse.Namespace) -> list[Target]:
    room = max(16 * arguments.count * POD_BYTES, 8 << 30)  # A release without compression gives 1/8 to the history.
    members = [cell_side("Conclave", replicas=1)]
    if arguments.release:
        members.append(cell_side("former release", arguments.release, replicas=1,
                                 settings={"conclave.memory.bytes": room, "conclave.etcd.history_min_ms": "1h"}))
    if arguments.etcd != "none":
        members.append(etcd_member(arguments.etcd or etcd_program(), room))
    results = {}
    for member in members:
        with member as side:
            results[side.title] = fill_and_restart(side, arguments)
            note(f"{side.title}: {results[side.title]}")
    own = results["Conclave"]
    print_table(f"One member with {arguments.count:,} pods of 5 kB and as many old versions", ["", *results],
                [[name, *(f"{one[name]:,.1f}" for one in results.values())] for name in own])
    return [Target(f"million: {name}", own[name], limit)
            for name, limit in (("resident, MiB", 1536), ("restart, CPU s", 2.5), ("refused writes", 0))]


@contextlib.contextmanager
def filled_cells(arguments: argparse.Namespace, count: int) -> Iterator[list[Side]]:
    with cell_side("Conclave") as own, cell_side("former release", arguments.release) as former:
        for side in (own, former):
            pods(side, "write", count, POD_BYTES)
        settle(own)
        yield [own, former]


def hot_round(sides: list[Side], arguments: argparse.Namespace, values: tuple[object, ...]) -> dict[str, Figures]:
    """Returns the CPU time per operation in µs, by operation and side."""
    load = (*HOT_LOAD, *values, "--measured-ms", int(arguments.seconds * 1000))
    read = ("--workload", "read", "--warmup-ms", COLD_AFTER_MS if "pods" in values else 500)
    reads = {side.title: side.load(*load, *read)["servers_cpu_us_per_op"] for side in sides}
    # Compression follows the updates, so the CPU time of both cells counts until both have finished it.
    before, counts = {side.title: cpu_seconds(side.servers.pids()) for side in sides}, {}
    for side in sides:
        counts[side.title] = side.load(*load, "--warmup-ms", 0)["operations"]
        settle(side)
    used_s = {side.title: cpu_seconds(side.servers.pids()) - before[side.title] for side in sides}
    return {"read": reads, "update": {title: used_s[title] * 1e6 / count for title, count in counts.items()}}


def cost(arguments: argparse.Namespace) -> list[Target]:
    runs: dict[str, list[Figures]] = {}
    listing = f"list of {arguments.listed:,} pods of 5 kB, per pod"
    for number in range(arguments.rounds):
        order = -1 if number % 2 else 1
        for name, values in HOT_VALUES.items():
            with filled_cells(arguments, 1000) as sides:  # The pods give the server a dictionary.
                for operation, figures in hot_round(sides[::order], arguments, values).items():
                    runs.setdefault(f"{operation} of hot {name}", []).append(figures)
                    note(f"{operation} of hot {name}: {figures}")
    with filled_cells(arguments, arguments.listed) as sides:
        time.sleep(arguments.rest)
        runs[listing] = [{side.title: pods(side, "list", arguments.listed, POD_BYTES)["servers_cpu_s"] * 1e6
                          / arguments.listed for side in sides} for _ in range(arguments.rounds)]
    ratios = {name: [one["Conclave"] / one["former release"] for one in rounds] for name, rounds in runs.items()}
    print_table(f"CPU time of three replicas per operation in µs, as the median of {arguments.rounds} rounds",
                ["", "Conclave", "former release", "lowest and highest ratio"],
                [[name, *(f"{statistics.median(one[side.title] for one in rounds):.2f}" for side in sides),
                  f"{min(ratios[name]):.2f} to {max(ratios[name]):.2f}"] for name, rounds in runs.items()])
    return [Target(f"{name}, relative to the former release", statistics.median(own), 1.5 if name == listing else 1.03)
            for name, own in ratios.items()]


PARTS = {"ratio": ratio, "million": million, "large": large, "cost": cost}
SIZES = {"copies": (15, "ratio: varied copies of each pod, on which the server trains"),
         "folds": (6, "ratio: groups of namespaces, which are held out in turn"),
         "count": (1_000_000, "million: pods"),
         "gigabytes": (15.0, "large: size of the live pods, and also of the history"),
         "pod-bytes": (15_000, "large: size of a pod, at least 2000"),
         "replicas": (3, "large: replicas"),
         "limit-mib": (8192, "large: memory limit of each replica"),
         "rounds": (5, "cost: runs of each load"),
         "seconds": (4.0, "cost: measured time of a run"),
         "listed": (200_000, "cost: pods in the list"),
         "rest": (30.0, "seconds without load before memory or a list is measured")}


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench capacity", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=list(PARTS), help="run only these parts")
    parser.add_argument("--pods", type=pathlib.Path, metavar="DIR", help="JSON files with pods or lists of pods")
    parser.add_argument("--release", type=lambda text: pathlib.Path(text).resolve(), metavar="PROGRAM",
                        help="the conclave program of a former release")
    parser.add_argument("--etcd", metavar="PROGRAM", help="the etcd to compare with, or none (default: 3.5)")
    for name, (default, what) in SIZES.items():
        parser.add_argument(f"--{name}", type=type(default), default=default, metavar="N", help=f"{what} ({default:,})")
    arguments = parser.parse_args()
    if not all(getattr(arguments, name.replace("-", "_")) > 0 for name in SIZES) or arguments.folds < 2:
        parser.error("sizes must be above 0, and --folds at least 2")
    if "ratio" in arguments.only and not (arguments.pods and arguments.pods.is_dir()):
        parser.error("the part ratio needs --pods with a directory; --only chooses other parts")
    if ("cost" in arguments.only or arguments.release) and not (arguments.release and arguments.release.is_file()):
        parser.error("--release must name a program, which the part cost needs; --only chooses other parts")
    return arguments


def main() -> int:
    arguments = parse()
    try:
        targets = [target for part in arguments.only for target in PARTS[part](arguments)]
    except (InvalidRun, EnsembleError, Failed, Skipped, subprocess.TimeoutExpired) as error:
        note(f"invalid: {error}")
        return 1
    print_table("Targets", ["", "measured", "at most", ""],
                [[name, f"{measured:,.2f}", f"{limit:,.2f}", "met" if measured <= limit else "MISSED"]
                 for name, measured, limit in targets])
    return 0 if all(one.measured <= one.at_most for one in targets) else 1


if __name__ == "__main__":
    sys.exit(main())
