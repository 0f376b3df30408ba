#!/usr/bin/python3
"""Measures elections and catch-up on slow, distant and lossy links, for Conclave and etcd 3.5. Needs root.

tools/bench/README.md describes the measures.
Exit codes: 0 every trial ran, whatever its result; 1 a trial failed; 2 bad arguments, or the benchmark cannot run here.
"""
import argparse
import itertools
import math
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Callable

from harness.cases import Failed
from harness.cell import EnsembleError, conclave_binary
from harness.debian_packages import etcd_program
from harness.links import Link, LinkNetwork
from harness.network import Unavailable, isolate
from link_clusters import FAR, MACHINES, Cluster, Conclave, Etcd
from link_measures import MB, MEASURES, Plan, Row

LINKS = "2,20,20+100ms,20+5%,20+100ms+5%,200+100ms"
SYSTEMS = ["conclave", "etcd"]
# In these systems, the listed replicas run this build, and the others run the baseline.
UPGRADED: dict[str, list[int]] = {"baseline": [], "baseline-master": [FAR], "baseline-follower": [1, 2]}
WITH_BASELINE = list(UPGRADED)
MISSED_S = 10  # The link needs this long for the data that a replica has missed.
MISSED_BYTES_MIN, MISSED_BYTES_MAX = MB // 10, 128 * MB


def parse_links(text: str) -> list[Link]:
    number, links = r"(\d+(?:\.\d+)?)", []
    for part in text.split(","):
        found = re.fullmatch(rf"{number}(?:\+{number}ms)?(?:\+{number}%)?", part)
        if not found or not float(found[1]) or float(found[3] or 0) >= 100:
            raise argparse.ArgumentTypeError(f"'{part}' is not a link such as 20, 20+100ms or 20+100ms+5%")
        links.append(Link(*map(float, found.groups("0"))))
    return links


def some_of(known: list[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        if unknown := [name for name in text.split(",") if name not in known]:
            raise argparse.ArgumentTypeError(f"'{unknown[0]}' is not one of {', '.join(known)}")
        return text.split(",")

    return parse


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench links", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--links", type=parse_links, default=LINKS, metavar="A,B",
        help="each is Mbit/s, with an optional round trip and loss (default: %(default)s)")
    add("--measures", type=some_of(list(MEASURES)), default=list(MEASURES), metavar="A,B",
        help=f"any of {', '.join(MEASURES)} (default: all)")
    add("--systems", type=some_of(SYSTEMS + WITH_BASELINE), metavar="A,B",
        help=f"any of {', '.join(SYSTEMS)}, and with --baseline {', '.join(WITH_BASELINE)} (default: all)")
    add("--baseline", type=pathlib.Path, metavar="PROGRAM", help="the conclave program of an earlier release")
    add("--engine", choices=["paxos", "raft", "zab"], help="the consensus engine (default: the server's)")
    add("--congestion-control", metavar="NAME", help="TCP's algorithm, such as cubic or bbr (default: this machine's)",
        default=pathlib.Path("/proc/sys/net/ipv4/tcp_congestion_control").read_text().strip())
    add("--limit", type=float, metavar="SECONDS", help="the time limit of a catch-up (default: 90; with --quick 30)")
    add("--quick", action="store_true", help="use two writes, a quarter of the data, and an absence of 5 s")
    add("--markdown", type=argparse.FileType("w"), metavar="FILE", help="write the tables to this file too")
    arguments = parser.parse_args()
    arguments.systems = arguments.systems or SYSTEMS + WITH_BASELINE * bool(arguments.baseline)
    if set(arguments.systems) & set(WITH_BASELINE) and not arguments.baseline:
        parser.error("the baseline systems need --baseline")
    if arguments.baseline and not (arguments.baseline.is_file() and os.access(arguments.baseline, os.X_OK)):
        parser.error(f"--baseline: {arguments.baseline} is not a program")
    return arguments


def plan_for(link: Link, arguments: argparse.Namespace) -> Plan:
    """Sizes the data by the rate that one TCP connection can reach."""
    bytes_per_s = link.mbit_per_s * MB / 8
    if link.round_trip_ms and link.loss_percent and arguments.congestion_control != "bbr":
        # Algorithms that react to loss send about 1.22 / sqrt(loss) segments in each round trip.
        bytes_per_s = min(bytes_per_s, 1448 * 1.22 / math.sqrt(link.loss_percent / 100) / (link.round_trip_ms / 1000))
    writes, divisor, away_s, limit_s = (2, 4, 5, 30) if arguments.quick else (6, 1, 35, 90)
    missed = max(MISSED_BYTES_MIN, min(int(MISSED_S * bytes_per_s), MISSED_BYTES_MAX) // divisor)
    return Plan(link, writes, missed * 3 // 2, missed, away_s, arguments.limit or limit_s)


def make_cluster(system: str, network: LinkNetwork, arguments: argparse.Namespace) -> Cluster:
    if system == "etcd":
        return Etcd(network, etcd_program())
    if system == "conclave":
        return Conclave(network, arguments.engine, conclave_binary(), {})
    upgrades = {number: conclave_binary() for number in UPGRADED[system]}
    return Conclave(network, arguments.engine, arguments.baseline.resolve(), upgrades)


def describe(arguments: argparse.Namespace) -> str:
    """Also downloads etcd, which must happen before the program loses its network."""
    programs = {"etcd": etcd_program()} if "etcd" in arguments.systems else {}
    if set(arguments.systems) - {"etcd", "baseline"}:
        programs["conclave"] = conclave_binary()
    if arguments.baseline:
        programs["baseline"] = arguments.baseline.resolve()
    versions = [f"{name} {subprocess.check_output([program, '--version'], text=True).splitlines()[0].split()[-1]}"
                for name, program in sorted(programs.items())]
    return (f"Programs: {', '.join(versions)}. Engine: {arguments.engine or 'default'}. "
            f"TCP congestion control: {arguments.congestion_control}.\n")


def table(title: str, rows: list[Row]) -> str:
    columns = list(dict.fromkeys(itertools.chain(*rows)))
    lines = [columns, ["---"] * 2 + ["---:"] * (len(columns) - 2), *([row.get(c, "") for c in columns] for row in rows)]
    return f"\n## {title}\n\n" + "".join(f"| {' | '.join(line)} |\n" for line in lines)


def main() -> int:
    arguments = options()
    try:
        report = describe(arguments)
        isolate()
        network = LinkNetwork(MACHINES, arguments.congestion_control)
    except (Unavailable, EnsembleError) as error:
        print(f"links: {error}", file=sys.stderr)
        return 2
    has_failed = False
    for title, measure in map(MEASURES.__getitem__, arguments.measures):
        rows = []
        for link, system in itertools.product(arguments.links, arguments.systems):
            try:
                with make_cluster(system, network, arguments) as cluster:
                    cluster.begin()
                    row = measure(cluster, plan_for(link, arguments))
            except (Failed, EnsembleError, OSError) as error:
                row, has_failed = {"Failure": str(error).partition("\n")[0]}, True
            rows.append({"Link": str(link), "System": system} | row)
            print(f"{title}: {'; '.join(f'{name}: {value}' for name, value in rows[-1].items())}", file=sys.stderr)
        report += table(title, rows)
    print(report, end="", flush=True)
    if arguments.markdown:
        with arguments.markdown as file:
            file.write(report)
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
