#!/usr/bin/python3
"""Sends every type of request to a replica, singly and a thousand at once, and compares the CPU time of its event loop
with the work that was charged to budgets (tools/bench/stalls/README.md).
"""
import argparse
import contextlib
import fnmatch
import itertools
import pathlib
import resource
import sys
import time
from typing import NamedTuple

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent))
import lock_operations
from clusters import Conclave, ObservedCell
from harness.bulk import etcd, zookeeper
from harness.bulk.protobuf import message
from harness.cases import Failed, expect
from harness.superuser import SUPER_DIGEST
from main import OutOfTime, time_limit
from request_clients import CLIENTS
from request_samples import FORMS, ROOT, SAMPLES, Sample, lease, membership, permission, user
from request_types import ETCD_METHODS
from trial import Trial, describe, names
from turns import read_gauges

BURST_S = 1  # Then the client leaves, and abandons the requests that are still open.
ATTEMPTS = 3  # Other programs on the machine inflate CPU time, but a missing estimate shows in every attempt.
ESTIMATE_FACTOR = 4
FREE_MS = 8  # for the ticks of the replica and the measurement itself
OVERRUN_MS_MAX, OVERRUN_SHARE_MAX = 10, 0.01
NUMBERS = itertools.count(1_000_000, 1000)


class State(NamedTuple):
    nodes: int  # and keys
    leases: int
    tenants: int


# Answers from the large state are made in slices. Those from the small one are as long as one step may make them.
STATES = {"large": State(200_000, 20_000, 10_000), "small": State(2000, 1000, 10)}


class OneReplica(Conclave):
    def start(self) -> None:
        self.servers.begin()

    def master(self) -> int:
        return 1


class Work(NamedTuple):
    cpu_ms: float
    charged_ms: float
    overrun_ms: float

    def since(self, earlier: "Work") -> "Work":
        return Work(*(now - then for now, then in zip(self, earlier)))

    def fault(self, requests: int, sample: Sample) -> str:
        if self.overrun_ms > OVERRUN_MS_MAX + OVERRUN_SHARE_MAX * self.cpu_ms + sample.one_step_ms * requests:
            return "long turns"
        allowed_ms = ESTIMATE_FACTOR * self.charged_ms + FREE_MS + sample.short_ms * requests
        return "uncharged work" if self.cpu_ms > allowed_ms else ""


def work_so_far(cell: Conclave) -> Work:
    values = dict(line.split("\t", 1) for line in cell.word(1, "mntr").splitlines())
    return Work(*(int(values[f"zk_conclave_loop_{name}_us"]) / 1000 for name in ("cpu", "charged", "overrun")))


def work_when_idle(cell: Conclave) -> Work:
    work = work_so_far(cell)
    for _ in range(3000):
        time.sleep(0.02)
        earlier, work = work, work_so_far(cell)
        if work.since(earlier).cpu_ms < 3:
            return work
    raise Failed("the replica stays busy")


def fill(trial: Trial, state: State) -> None:
    paths, session, client = names(b"/big/", state.nodes), trial.zookeeper(), trial.etcd()
    session.write_all([zookeeper.create(b"/big"), zookeeper.create(b"/large", bytes(250_000))])
    session.write_all(zookeeper.create(path, flags=zookeeper.EPHEMERAL) for path in paths)
    list(session.calls(zookeeper.exists(path, watch=True) for path in paths[state.nodes // 2:]))
    for other in [trial.keep(zookeeper.Session(trial.master_port("zookeeper"), wait=False)) for _ in range(500)]:
        other.wait_open()
    lock_operations.holders(trial)
    client.call(etcd.PUT, message(key_1=b"/leader"))
    for method, requests in {
            "LeaseGrant": (lease(n)[0][1] for n in range(1, state.leases)),
            "RoleAdd": [message(name_1=b"big")], "RoleGrantPermission": map(permission, range(2000)),
            "UserAdd": [ROOT, *(user(n)[0][1] for n in range(1000))],
            "UserGrantRole": [message(user_1=b"root", role_2=b"root"), *map(membership, range(1000))]}.items():
        list(client.calls(ETCD_METHODS[method], requests))
    client.put_all(paths, bytes(20), lease=1)
    client.watch(etcd.prefix(b"/quiet/"), state.nodes // 10)


def measure(cell: Conclave, protocol: str, sample: Sample, count: int) -> Work:
    client_type, port = CLIENTS[protocol]
    numbers = range(first := next(NUMBERS), first + count)
    requests = [*map(sample.request, numbers)]
    with client_type(cell.port(port, 1)) as client:
        for steps in zip(*map(sample.before, numbers)):
            failures = [*client.send([*dict.fromkeys(steps)])]
            expect(not failures[0], f"the preparation failed: {failures[0]}")
        before = work_when_idle(cell)
        if count == 1 and sample.is_refused is not None:
            failure, = client.send(requests)
            expect(bool(failure) == sample.is_refused, failure or "it was not refused")
        else:
            with contextlib.suppress(OutOfTime, ConnectionError), time_limit(BURST_S):
                list(client.send(requests))
    return work_when_idle(cell).since(before)


def check(cell: Conclave, protocol: str, sample: Sample, count: int) -> bool:
    label = f"{protocol + ' ' + sample.name:48} x{count:<5}"
    try:
        for _ in range(ATTEMPTS):
            work = measure(cell, protocol, sample, count)
            if not (fault := work.fault(count, sample)):
                break
    except (Failed, OSError) as error:
        print(label, "FAILED:", describe(error), flush=True)
        return False
    if fault and (gauges := read_gauges(cell.port("http", 1))):
        fault += f" (longest recent turn: {gauges['1s'].cpu_ms:.0f} ms, {gauges['1s'].job})"
    print(label, f"cpu {work.cpu_ms:7.1f} ms  charged {work.charged_ms:7.1f} ms  overrun {work.overrun_ms:5.1f} ms",
          f"FAILED: {fault}" if fault else "ok", flush=True)
    return not fault


def check_all(state: State, threads: int, chosen: list[tuple[str, Sample]]) -> list[bool]:
    tenants = "".join(f'[t{n}]\nsubtrees = ["/t{n}"]\nkey_prefixes = ["/t{n}/"]\n' for n in range(state.tenants))
    settings = {"DigestAuthenticationProvider.superDigest": SUPER_DIGEST, "conclave.network.threads": threads}
    cell = OneReplica(ObservedCell(1, tenants, settings))
    trial = Trial(cell, "zookeeper", state.nodes // 10, 60)
    with cell.servers, trial.clients:
        cell.start()
        fill(trial, state)
        passed = [check(cell, protocol, sample, count) for protocol, sample in chosen
                  for count in ((sample.burst,) if protocol in FORMS else (1, sample.burst))]
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("patterns", nargs="*", default=["*"], metavar="PATTERN",
                        help="such as 'etcd Lease*' or 'etcd-gzip *'; default: all")
    parser.add_argument("--state", choices=STATES, help="default: each")
    parser.add_argument("--threads", type=int, help="network threads; default: 0, and then 2")
    arguments = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    passed = []
    for name in [arguments.state] if arguments.state else STATES:
        # The other forms differ only in how a request is read and refused, so the small state is enough for them.
        chosen = [(protocol, sample) for protocol, samples in (SAMPLES | (FORMS if name == "small" else {})).items()
                  for sample in samples
                  if any(fnmatch.fnmatch(f"{protocol} {sample.name}", pattern) for pattern in arguments.patterns)]
        for threads in ((0, 2) if arguments.threads is None else (arguments.threads,)) if chosen else ():
            print(f"== {name} state, {threads} network threads", flush=True)
            passed += check_all(STATES[name], threads, chosen)
    if not passed:
        parser.error("no request type matches")
    print(f"{sum(passed)} passed, {passed.count(False)} failed")
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
