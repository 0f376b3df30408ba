#!/usr/bin/python3
"""Memory and disk of a witness beside those of a full replica, and what the witness costs the writes.

    ./dev bench witness [--nodes 1000000] [--seconds 4] [--engine paxos]

Fills a cell of two full replicas and a witness with nodes of 100 B, then writes 1 KiB at full speed, with all three
and without the second full replica. A cell of three full replicas takes the same load. Every reply is checked.
"""
import argparse
import json
import pathlib
import subprocess
import sys
import time

from harness.cell import EnsembleError, conclave_binary
from harness.witness_cell import WitnessCell

REST_S = 4.0  # until the witness has cut its log, and freed memory is given back


def load(servers: str, *arguments: object) -> dict[str, float]:
    done = subprocess.run([str(conclave_binary()), "bench", "--json", "--servers", servers, *map(str, arguments)],
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise EnsembleError(f"conclave bench {arguments}: {done.stdout}{done.stderr}")
    figures: dict[str, float] = json.loads(done.stdout)
    return figures


def disk_mib(directory: pathlib.Path) -> float:
    done = subprocess.run(["du", "-sk", directory], capture_output=True, text=True, check=False)
    return int(done.stdout.split()[0]) / 1024


def show(cell: WitnessCell, when: str, *numbers: int) -> None:
    cell.wait_in_step(*numbers)
    time.sleep(REST_S)
    for number in numbers:
        name = "witness" if number in cell.witnesses else f"replica {number}"
        resident, own, peak = (cell.memory_kib(number, field) / 1024 for field in ("VmRSS", "RssAnon", "VmHWM"))
        print(f"  {when:20} {name:10} memory {resident:6.1f} MiB ({own:6.1f} without the program, peak {peak:6.1f}), "
              f"disk {disk_mib(cell.replicas[number].data_dir):6.1f} MiB", flush=True)


def measure(arguments: argparse.Namespace, witnesses: list[int]) -> None:
    print("two full replicas and a witness" if witnesses else "three full replicas")
    with WitnessCell(witnesses=witnesses, engine=arguments.engine) as cell:
        cell.start()
        cell.wait_in_step(1, 2, 3)

        def write(who: str, *numbers: int) -> None:
            rate = load(cell.hosts(*numbers), "--workload", "write", "--seconds", arguments.seconds)["ops_per_s"]
            print(f"  writes of 1 KiB, {who}: {rate:,.0f} a second", flush=True)

        if witnesses:
            show(cell, "empty", 1, 3)
        load(cell.hosts(1, 2), "--workload", "fill", "--nodes", arguments.nodes, "--size", 100, "--base", "/fill")
        if witnesses:
            show(cell, f"{arguments.nodes:,} nodes", 1, 3)
        write("all running", 1, 2)
        if witnesses:
            show(cell, "after these writes", 1, 3)
        cell.wait_in_step(1, 2, 3)
        cell.kill(2)
        cell.wait_in_step(1, 3)
        write("replica 2 killed", 1)
        if witnesses:
            show(cell, "after these writes", 1, 3)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench witness", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=1_000_000, help="of the tree (%(default)s)")
    parser.add_argument("--seconds", type=float, default=4, help="of each run of writes (%(default)s)")
    parser.add_argument("--engine", choices=["paxos", "raft", "zab"], default="paxos")
    arguments = parser.parse_args()
    measure(arguments, witnesses=[3])
    measure(arguments, witnesses=[])
    return 0


if __name__ == "__main__":
    sys.exit(main())
