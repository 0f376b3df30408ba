#!/usr/bin/python3
"""The etcd v3 API of a cell beside an etcd, three members each, and what its keys cost the other front ends.

    ./dev bench etcd [--parts calls,watchers,memory,kill,cost] [--etcd PROGRAM] [--quick]

calls     puts and reads of 256 B, by gRPC and by JSON
watchers  5,000 watchers, each on a connection of its own: all on one key, and each on its own prefix
memory    1,000,000 keys of 20 B with values of 100 B
kill      the longest time without an acknowledged put when the leader is killed
cost      ZooKeeper's protocol and the lock service, with the API off, idle, full, and under a stream of puts

One program loads both systems, in turns, and checks every answer. Figures are medians of the rounds. Tables go to
standard output as Markdown, progress to standard error. Exit codes: 0 done; 1 a run was invalid; 2 bad arguments.
"""
import argparse
import contextlib
import http.client
import os
import resource
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

from etcd_cost import cost
from etcd_sides import Figures, Side, Sizes, ask, median_of, note, print_table
from harness.cell import EnsembleError, wait_for
from harness.relayed_cell import RelayedCell
from systems import EtcdEnsemble, InvalidRun, etcd_program, resident_kib

PROTOCOLS = {"grpc": "gRPC", "json": "JSON"}
MANY = {"grpc": (64, 16), "json": (256, 1)}  # connections, and calls under way on each
RETRY_S = 0.05
REST_S = 3.0


@contextlib.contextmanager
def both(etcd_program: str) -> Iterator[list[Side]]:
    etcd = EtcdEnsemble()
    etcd.program = etcd_program
    with etcd, RelayedCell(relayed=False) as cell:
        etcd.start()
        cell.begin()
        etcd.wait_serving()
        version = ask(etcd.hosts(1), "maintenance/status", {})["version"]
        yield [Side("Conclave", cell), Side(f"etcd {version}", etcd)]


def rate_text(rate: float) -> str:
    return f"{rate:,.0f}" if rate >= 100 else f"{rate:.1f}"


def in_turns(sides: list[Side], sizes: Sizes, protocol: str, what: str, *options: object) -> list[list[str]]:
    """A row of the table for each side."""
    runs: list[list[Figures]] = [[] for _ in sides]
    for _ in range(sizes.rounds):
        for side, own in zip(sides, runs):
            own.append(side.load("--protocol", protocol, "--measured-ms", int(sizes.seconds * 1000), *options))
            note(f"{what}, {protocol}, {side.title}: {own[-1]}")
    return [[what, PROTOCOLS[protocol], side.title, rate_text(median_of(own, "ops_per_s")),
             *(f"{median_of(own, name) / 1000:,.2f}" for name in ("p50_us", "p99_us")),
             *(f"{median_of(own, name):,.1f}" for name in ("servers_cpu_us_per_op", "generator_cpu_us_per_op"))]
            for side, own in zip(sides, runs)]


HEAD = ["load", "by", "system", "a second", "p50, ms", "p99, ms", "servers' CPU, µs each", "generator's"]


def calls(sizes: Sizes) -> None:
    rows = []
    for protocol, (connections, outstanding) in MANY.items():
        many = ("--connections", connections, "--outstanding", outstanding)
        with both(sizes.etcd) as sides:
            rows += in_turns(sides, sizes, protocol, "puts, 1 at a time", "--workload", "put", "--keys", 10)
            for workload, name in (("put", "puts"), ("read", "linearizable reads"),
                                   ("serializable-read", "serializable reads")):
                what = f"{name}, {connections} connections x {outstanding}"
                rows += in_turns(sides, sizes, protocol, what, "--workload", workload, *many)
    print_table("Puts and reads of 256 B", HEAD, rows)


def watchers(sizes: Sizes) -> None:
    rows = []
    once = sizes._replace(rounds=1, seconds=2 * sizes.seconds)  # to connect them takes longer than to measure
    for protocol in PROTOCOLS:
        with both(sizes.etcd) as sides:
            for workload, what, writers in (("watch-one", "all on one key, 1 put at a time", 1),
                                            ("watch-own", "each on its own prefix, 64 puts at a time", 64)):
                rows += in_turns(sides, once, protocol, what, "--workload", workload, "--watchers", sizes.watchers,
                                 "--connections", writers)
    print_table(f"{sizes.watchers:,} watchers: from a put until all its watchers have the event", HEAD, rows)


def memory(sizes: Sizes) -> None:
    rows = []
    with both(sizes.etcd) as sides:
        for side in sides:
            def mib(side: Side = side) -> float:
                return statistics.median(sum(map(resident_kib, side.pids(n))) for n in side.servers.replicas) / 1024

            empty = mib()
            filled = side.fill(sizes.keys)
            time.sleep(REST_S)
            full = mib()
            rows.append([side.title, f"{empty:,.0f}", f"{full:,.0f}", f"{(full - empty) * 2**20 / sizes.keys:,.0f}",
                         f"{filled['elapsed_s']:.1f}"])
    print_table(f"{sizes.keys:,} keys of 20 B with values of 100 B: resident memory of the median member",
                ["system", "empty, MiB", "full, MiB", "bytes a key", "to write them, 100 a transaction, s"], rows)


def is_acknowledged(address: str) -> bool:
    try:
        return "header" in ask(address, "kv/put", {"key": "aw==", "value": "dg=="}, RETRY_S)
    except (OSError, http.client.HTTPException):
        return False


def gap_s(side: Side) -> float:
    """Kills the leader, puts at another member until that is acknowledged, and starts the leader again."""
    def status(number: int) -> Any:
        return ask(side.endpoints(number), "maintenance/status", {})

    leader = next(n for n in side.servers.replicas if status(n)["leader"] == status(n)["header"]["member_id"])
    other = side.endpoints(leader % 3 + 1)
    wait_for(lambda: is_acknowledged(other), 30, "a put before the kill")
    killed = side.servers.kill(leader)
    wait_for(lambda: is_acknowledged(other), 30, "a put after the kill", 0.002)
    gap = time.monotonic() - killed
    side.servers.start(leader)
    side.servers.wait_serving()
    time.sleep(1)  # until it has caught up
    return float(gap)


def kill(sizes: Sizes) -> None:
    with both(sizes.etcd) as sides:
        gaps = {side.title: [gap_s(side) * 1000 for _ in range(sizes.kills)] for side in sides}
    print_table(f"From kill -9 of the leader until a put is acknowledged, {sizes.kills} times; a put is tried anew "
                f"after {RETRY_S * 1000:.0f} ms", ["system", "median, ms", "least", "most"],
                [[title, f"{statistics.median(own):,.0f}", f"{min(own):,.0f}", f"{max(own):,.0f}"]
                 for title, own in gaps.items()])


PARTS: dict[str, Callable[[Sizes], None]] = {"calls": calls, "watchers": watchers, "memory": memory, "kill": kill,
                                             "cost": cost}


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench etcd", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--parts", default=",".join(PARTS), help="which to run (all)")
    parser.add_argument("--etcd", metavar="PROGRAM", help="the etcd to compare with (default: 3.5, from Debian 13)")
    parser.add_argument("--quick", action="store_true", help="small sizes, to see that it works")
    for name, what in (("rounds", "runs of each load"), ("seconds", "of a run"), ("watchers", "at a time"),
                       ("keys", "for memory and cost"), ("history_mib", "for cost"), ("kills", "of each leader"),
                       ("rate", "puts a second, for cost")):
        default = Sizes._field_defaults[name]
        parser.add_argument(f"--{name.replace('_', '-')}", type=type(default), metavar="N", help=f"{what} ({default})")
    given = vars(parser.parse_args())
    parts = given.pop("parts").split(",")
    sizes = Sizes(rounds=1, seconds=0.5, watchers=200, keys=20_000, history_mib=8, kills=1) if given.pop("quick") \
        else Sizes()
    sizes = sizes._replace(**{name: value for name, value in given.items() if value is not None})
    if unknown := [part for part in parts if part not in PARTS]:
        parser.error(f"there is no part '{unknown[0]}', only {', '.join(PARTS)}")
    if not all(value > 0 for value in sizes[1:]) or sizes.watchers < 64:
        parser.error("sizes must be above 0, and --watchers at least 64")
    if not (program := shutil.which(given["etcd"] or etcd_program())):
        parser.error(f"there is no program {sizes.etcd}")
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    try:
        for part in parts:
            began = time.monotonic()
            PARTS[part](sizes._replace(etcd=os.path.abspath(program)))
            note(f"{part} took {time.monotonic() - began:.0f} s")
    except (InvalidRun, EnsembleError, subprocess.TimeoutExpired) as error:
        note(f"invalid: {error}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
