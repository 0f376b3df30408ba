#!/usr/bin/python3
"""Measures the locks of the Python and Go clients beside kazoo on ZooKeeper and etcd's Go client on etcd."""
import argparse
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import time
from typing import NamedTuple

from etcd_sides import note, print_table
from harness.cell import ROOT, Cell
from harness.children import child
from harness.debian_packages import PEER_SUITE, etcd_program, fetch_zookeeper, unpack
from harness.program import Program
from harness.python_client import PACKAGE
from harness.zk_ensemble import ZooKeeperEnsemble
from systems import EtcdEnsemble

SOURCES = pathlib.Path(__file__).with_name("lock_load")
LOAD_TTL_S = 12
TAKEOVER_TTL_S = 4  # This is the shortest session timeout that ZooKeeper allows by default.
KILLS = 12
WARM_UP_S = 10  # for the JVM
NAMES = (f"/bench/{number}" for number in itertools.count())


class Side(NamedTuple):
    title: str
    command: list[str]

    def start(self, *arguments: object) -> Program:
        return Program(child([*self.command, *arguments]), os.environ | {"PYTHONPATH": PACKAGE.name})

    def rate(self, mode: str, sessions: int, seconds: float) -> float:
        with self.start(LOAD_TTL_S, next(NAMES), mode, sessions, seconds) as load:
            return float(load.until(r"^\d", seconds + 120)[-1])

    def takeover(self, name: str, trial: int) -> float:
        """The kills are spread over one timeout, so that they meet every phase of the heartbeats and expiry checks."""
        time.sleep(trial * 0.4)
        with self.start(TAKEOVER_TTL_S, name, "hold", 1, 0) as holder:
            holder.until("locked")
            with self.start(TAKEOVER_TTL_S, name, "hold", 1, 0) as waiter:
                waiter.until("connected")
                time.sleep(1 + TAKEOVER_TTL_S * (trial * 0.618 % 1))
                holder.process.kill()
                killed = time.monotonic()
                waiter.until("locked")
                return time.monotonic() - killed


def build_go_load(folder: pathlib.Path) -> str:
    """Both clients are compiled by Debian 13's Go, because its package of etcd's client needs that."""
    root = unpack("etcd-go", PEER_SUITE, ["golang-go", "golang-etcd-server-dev"], "golang-*")
    goroot, = root.glob("usr/lib/go-*")
    shutil.copytree(ROOT / "clients/go", folder / "src/example.com/conclave")
    shutil.copytree(SOURCES, folder / "src/example.com/load")
    variables = {"GO111MODULE": "off", "GOROOT": str(goroot), "GOPATH": f"{folder}:{root}/usr/share/gocode"}
    subprocess.run([goroot / "bin/go", "build", "-tags", "etcd", "-o", folder / "load", "example.com/load"],
                   env=os.environ | variables, check=True)
    return str(folder / "load")


def measure(sides: list[Side], seconds: float, rounds: int) -> list[list[str]]:
    for side in sides:
        side.rate("own", 16, WARM_UP_S)
    rows = []
    for title, mode, sessions in [("Locks and unlocks per second, one session", "own", 1),
                                  ("The same, 16 sessions with a lock each", "own", 16),
                                  ("Handover with 100 waiters, ms", "same", 101)]:
        note(title)
        runs = [[side.rate(mode, sessions, seconds) for side in sides] for _ in range(rounds)]
        rates = [statistics.median(column) for column in zip(*runs)]
        rows.append([title, *(f"{rate:,.0f}" if mode == "own" else f"{1000 / rate:.2f}" for rate in rates)])
    rows.append([f"Takeover after SIGKILL with a timeout of {TAKEOVER_TTL_S} s: mean (longest), s"])
    with concurrent.futures.ThreadPoolExecutor(KILLS) as pool:
        for side in sides:
            times = list(pool.map(side.takeover, NAMES, range(KILLS)))
            rows[-1].append(f"{statistics.mean(times):.2f} ({max(times):.2f})")
    return rows


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench clients", description=__doc__)
    parser.add_argument("--seconds", type=float, default=3, help="the duration of each run (default: 3)")
    parser.add_argument("--rounds", type=int, default=3, help="the runs whose median is shown (default: 3)")
    arguments = parser.parse_args()
    if not (arguments.seconds > 0 and arguments.rounds > 0):
        parser.error("--seconds and --rounds must be positive")
    python, go = [sys.executable, str(SOURCES / "load.py")], [build_go_load(pathlib.Path(PACKAGE.name))]
    with contextlib.ExitStack() as stack:
        cell = stack.enter_context(Cell())
        zookeeper = stack.enter_context(ZooKeeperEnsemble(jars=fetch_zookeeper(PEER_SUITE)))
        etcd = stack.enter_context(EtcdEnsemble(etcd_program()))
        for servers in cell, zookeeper, etcd:
            servers.begin()
        sides = [Side("Conclave, Python", [*python, "conclave", cell.chubby_hosts()]),
                 Side("kazoo, ZooKeeper 3.9", [*python, "zookeeper", zookeeper.hosts()]),
                 Side("Conclave, Go", [*go, "conclave", cell.chubby_hosts()]),
                 Side("Go client, etcd 3.5", [*go, "etcd", etcd.hosts()])]
        rows = measure(sides, arguments.seconds, arguments.rounds)
    print_table("Locks", ["", *(side.title for side in sides)], rows)


if __name__ == "__main__":
    main()
