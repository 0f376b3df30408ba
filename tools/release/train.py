#!/usr/bin/python3
"""The training run for profile-guided optimization. `./dev release` calls it with a build of the preset `training`.

Cells of each engine serve the loads that matter in production. Their processes write what they have executed into
build/profile when they exit (cmake/profile.cmake).
"""
import argparse
import os
import pathlib
import subprocess
import sys
import tempfile

from harness.cell import ROOT, EnsembleError
from harness.relayed_cell import RelayedCell

ONE_AT_A_TIME = "--connections 500 --outstanding 1"
ZOOKEEPER_LOADS = ("write --ops 60000", "write --ops 60000 --size 100", f"write --ops 30000 {ONE_AT_A_TIME}",
                   "write --ops 2000 --connections 1 --outstanding 1", "read --ops 300000",
                   f"read --ops 100000 {ONE_AT_A_TIME}", "mixed --ops 90000", "fill --nodes 50000 --size 100",
                   "watch --connections 500")
ETCD_LOADS = ("put --connections 16 --outstanding 8", "read --connections 16 --outstanding 8",
              "watch-own --connections 16 --watchers 100", "put --connections 16 --protocol json")


def drive(*command: object) -> None:
    """The load generators share libraries with the server, so their own counts are thrown away."""
    with tempfile.TemporaryDirectory() as elsewhere:
        subprocess.run(list(map(str, command)), check=True, stdout=subprocess.DEVNULL, timeout=600,
                       env=os.environ | {"GCOV_PREFIX": elsewhere})


def train(build: pathlib.Path, engine: str) -> None:
    with RelayedCell(binary=build / "conclave", engine=engine, relayed=False) as cell:
        cell.begin()
        for load in ZOOKEEPER_LOADS:
            drive(build / "src/measure/bench/conclave_bench", "--servers", cell.hosts(), "--workload", *load.split())
        for load in ETCD_LOADS:
            drive(build / "conclave_keys_load", "--servers", cell.endpoints(), "--workload", *load.split())
        cell.stop(*cell.replicas)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the build directory")
    build = parser.parse_args().build.resolve()
    try:
        for engine in ("paxos", "raft", "zab"):
            train(build, engine)
    except (subprocess.SubprocessError, EnsembleError) as error:
        print(f"the training has failed: {error}", file=sys.stderr)
        return 1
    if not any((ROOT / "build/profile").glob("*conclave_replica*.gcda")):
        print("the training has failed: the servers wrote no profile", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
