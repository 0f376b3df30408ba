"""How pytest runs each test program. A program's name is its file name without `_test.py`.

A program that has no entry here runs with DEFAULT.
"""
from dataclasses import dataclass

ALONE = "alone"  # The program is sensitive to timing or uses all cores, so nothing else runs at the same time.
TOGETHER = "together"  # The program mostly waits. Two of these run at a time, beside the simulations.
SEED = "--seed 20260101"  # A program that is started directly chooses its own seed.


@dataclass(frozen=True)
class Run:
    part: str
    timeout_s: float  # The limit applies to the whole program, including its setup and cleanup.
    arguments: str = ""
    only: str = ""  # If this is set, the other cases are not collected.
    engine: str = ""  # If this is set, it overrides CONCLAVE_ENGINE and is part of the node ID.
    threads: bool = False  # The servers have four network threads, however few cores the machine has.


DEFAULT = [Run(ALONE, 200)]

RUNS = {
    "alerts": [Run(TOGETHER, 200)],
    "audit": [Run(TOGETHER, 120)],
    "backup": [Run(TOGETHER, 150)],
    "bench": [Run(ALONE, 240)],
    "cells": [Run(TOGETHER, 200)],
    "chubby": [Run(ALONE, 240),
               Run(ALONE, 200, "--kills 10", only="survives", engine="raft", threads=True)],
    "client": [Run(TOGETHER, 240)],
    "clients": [Run(TOGETHER, 600)],
    "commands": [Run(TOGETHER, 200)],
    "compare": [Run(TOGETHER, 200, SEED)],
    "consistency": [Run(TOGETHER, 400)],
    "console": [Run(TOGETHER, 60)],
    "console_cell": [Run(TOGETHER, 150)],
    "corruption": [Run(TOGETHER, 400, f"--samples 30 {SEED}"),
                   Run(TOGETHER, 300, f"--samples 15 {SEED}", engine="raft", threads=True)],
    "crash": [Run(TOGETHER, 400, f"--cycles 30 {SEED}"),
              Run(TOGETHER, 300, f"--cycles 20 {SEED}", engine="raft", threads=True),
              Run(TOGETHER, 120, f"--cycles 5 {SEED}", engine="zab")],
    "differential": [Run(ALONE, 300, f"--operations 6000 {SEED}"),
                     Run(ALONE, 300, f"--operations 6000 {SEED}", engine="raft", threads=True)],
    "digests": [Run(TOGETHER, 200)],
    "dns": [Run(TOGETHER, 240)],
    "doctor": [Run(TOGETHER, 300)],
    "engine": [Run(TOGETHER, 200)],
    "ensemble_kill": [Run(TOGETHER, 150, f"--cycles 2 {SEED}")],
    "etcd_import": [Run(TOGETHER, 200)],
    "etcd_snapshot": [Run(TOGETHER, 200)],
    "etcdctl": [Run(TOGETHER, 200, threads=True),
                Run(TOGETHER, 200, "--relayed", engine="raft")],
    "failover": [Run(TOGETHER, 300, "--kills 20"),
                 Run(TOGETHER, 200, "--kills 10", engine="raft", threads=True),
                 Run(TOGETHER, 120, "--kills 5", engine="zab")],
    "faults": [Run(TOGETHER, 300)],
    "flow": [Run(ALONE, 120, "--seconds 4")],
    "gateway": [Run(TOGETHER, 120)],
    "group": [Run(ALONE, 150, SEED)],
    "guards": [Run(TOGETHER, 120)],
    "identity": [Run(TOGETHER, 150)],
    "kerberos": [Run(TOGETHER, 100)],
    "keys_life": [Run(TOGETHER, 200)],
    "keys_limits": [Run(TOGETHER, 200)],
    "lab": [Run(TOGETHER, 60)],
    "limits": [Run(TOGETHER, 200)],
    "live": [Run(TOGETHER, 150)],
    "lock_tls": [Run(TOGETHER, 120, threads=True)],
    "machine": [Run(ALONE, 200)],
    "manners": [Run(TOGETHER, 100)],
    "member": [Run(TOGETHER, 200)],
    "migrate": [Run(TOGETHER, 150)],
    "mirror": [Run(TOGETHER, 200)],
    "monitoring": [Run(TOGETHER, 120)],
    "outside": [Run(TOGETHER, 300)],
    "page": [Run(TOGETHER, 240)],
    "pages": [Run(TOGETHER, 300)],
    "peer_tls": [Run(TOGETHER, 150)],
    "permissions": [Run(TOGETHER, 120)],
    "pod": [Run(TOGETHER, 200)],
    "proxy": [Run(TOGETHER, 150, threads=True)],
    "reference": [Run(TOGETHER, 150)],
    "registry": [Run(TOGETHER, 200)],
    "releases": [Run(TOGETHER, 150)],
    "repair": [Run(TOGETHER, 200)],
    "replace": [Run(ALONE, 100),
                Run(ALONE, 100, engine="raft", threads=True)],
    "sasl": [Run(TOGETHER, 100)],
    "scheduled_backup": [Run(TOGETHER, 400)],
    "secure_clients": [Run(TOGETHER, 200, threads=True)],
    "services": [Run(TOGETHER, 200)],
    "site": [Run(TOGETHER, 150)],
    "steady": [Run(ALONE, 120, "--engines paxos,raft")],
    "strangers": [Run(ALONE, 120)],
    "subtree": [Run(TOGETHER, 150)],
    "swarm": [Run(TOGETHER, 240)],
    "threads": [Run(TOGETHER, 120)],
    "tls": [Run(TOGETHER, 100)],
    "two_sites": [Run(TOGETHER, 300, only="larger site")],
    "txn": [Run(ALONE, 150, SEED)],
    "txn_python": [Run(TOGETHER, 100)],
    "upgrade": [Run(TOGETHER, 200)],
    "views": [Run(TOGETHER, 120)],
    "why": [Run(TOGETHER, 60)],
    "witness": [Run(TOGETHER, 200)],
    "words": [Run(TOGETHER, 120)],
    "zoo_cfg": [Run(TOGETHER, 100)],
    # pytest does not run the following programs. docs/internals/testing.md has the commands for the long ones.
    "crash_checker": [],  # crash_test.py runs it.
    "ensemble": [],
    "kubernetes": [],
    "memory_limit": [],
    "patroni": [],
}

# These programs count the checks of a workload and do not use cases.py to run them. Each is one case for pytest.
WITHOUT_CASES = {"clients", "corruption", "crash", "differential", "failover", "secure_clients", "steady"}
