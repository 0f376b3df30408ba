#!/usr/bin/python3
"""Tests Conclave's readers and writers of ZooKeeper's file and quorum formats against ZooKeeper, with random writes.

Each round takes a new ensemble through these stages, while followers are paused, stopped, killed and wiped:

1. ZooKeeper runs alone. The files of each server are imported into a cell. One cell gets more writes and is exported,
   and ZooKeeper starts on the export.
2. `conclave migrate join` replaces a follower, and ZooKeeper starts on a copy of the files that it has written.
3. That server leads two ZooKeeper followers, and ZooKeeper starts on a copy of its files again.

After each stage, all servers must have the same tree and the same digests, and `conclave migrate import` must reach
ZooKeeper's digests from every snapshot. The case `extended` adds TTL nodes and non-ASCII paths, which switch off
the digests of `migrate join`. The seed determines the requests and the faults, but not the timing of the servers.
"""
import argparse
import contextlib
import functools
import json
import os
import pathlib
import random
import re
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator

from harness.cases import Failed, expect, options, run_cases
from harness.cell import Cell, Ensemble, four_letter_word, wait_for
from harness.commands import conclave, incarnation_in, run
from harness.mixed_ensemble import DIGEST_EVERY, MixedEnsemble
from harness.zk_ensemble import ZooKeeperEnsemble, release
from harness.zk_workload import (DEADLINE_S, EPHEMERAL, SESSION_MS, Session, Tree, Workload, create, expect_same,
                                 read_tree)

# The limits are long, so that neither a paused follower nor an idle session is dropped.
SETTINGS = {"tickTime": 250, "initLimit": 80, "syncLimit": 1200, "maxSessionTimeout": SESSION_MS, "snapCount": 100,
            "preAllocSize": 256, "znode.container.checkIntervalMs": 100}
JAVA_OPTIONS = ["-Dznode.container.checkIntervalMs=100"]
RESTARTS = ["stop", "kill", "wipe"]
COMPLAINT = re.compile(r".*(digest \(checksum\)|local data is corrupt).*")
# A ZooKeeper follower applies committed transactions before it has logged them, so a snapshot can be ahead of the log.
AHEAD_OF_LOG = re.compile(r"includes transactions up to 0x\w+, but the logs end at")


def snapshots_in(data: pathlib.Path) -> dict[int, pathlib.Path]:
    return {int(file.suffix[1:], 16): file for file in (data / "version-2").glob("snapshot.*") if file.suffix != ".tmp"}


def inspect(data: pathlib.Path) -> int | None:
    """Returns the last zxid in the files, or None if the log has not caught up with the snapshot."""
    done = run("migrate", "import", "--zookeeper-data", data, "--zookeeper-logs", data, "--json", code=None)
    if AHEAD_OF_LOG.search(done.stdout + done.stderr):
        return None
    expect(done.returncode == 0, f"the import refuses the files: {done.stdout}{done.stderr}")
    found = json.loads(done.stdout)
    expect(not found["strayed"], f"the import does not reach the recorded digests: {found}")
    return int(found["transaction"], 16)


@contextlib.contextmanager
def paused(servers: Ensemble, number: int) -> Iterator[None]:
    pid = servers.replicas[number].pid
    os.kill(pid, signal.SIGSTOP)
    try:
        os.waitid(os.P_PID, pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


def await_log(servers: Ensemble, number: int, zxid: int, copy: pathlib.Path | None = None) -> None:
    """Waits until the server's files reach `zxid`, and optionally copies them."""
    data = servers.replicas[number].data_dir

    def is_logged() -> bool:
        with paused(servers, number):
            complete = (inspect(data) or 0) >= zxid
            if complete and copy:
                shutil.copytree(data, copy)
            return complete

    wait_for(is_logged, DEADLINE_S, f"server {number} logs transaction {zxid:#x}")


def mismatches(servers: Ensemble, number: int) -> int:
    return int(servers.mntr(number)["zk_digest_mismatches_count"])


def begin_on(servers: Ensemble, data: pathlib.Path) -> int:
    """Starts a single server on this directory, and returns its client port."""
    replica = servers.replicas[1]
    replica.data_dir = data
    servers.configure(replica)
    servers.start()
    # A starting ZooKeeper server may leave the command unanswered, so the timeout is short.
    wait_for(lambda: "Mode: " in (four_letter_word(replica.client_port, "srvr", timeout=0.5) or ""),
             servers.start_deadline_s, servers.describe)
    return replica.client_port


class Round:
    def __init__(self, seed: str, extended: bool, arguments: argparse.Namespace, ensemble: MixedEnsemble) -> None:
        self.random = random.Random(f"{seed} faults")
        self.requests = arguments.requests
        self.restarts = arguments.restarts
        self.ensemble = ensemble
        self.leader = ensemble.wait_serving()
        self.workload = Workload(seed, extended, self.ports())
        self.checked = dict.fromkeys(ensemble.replicas, 0)  # Only snapshots after these zxids remain to be replayed.
        self.false_alarms = dict.fromkeys(ensemble.replicas, 0)

    def scratch(self, name: str) -> pathlib.Path:
        """Returns a new path, which is kept with the ensemble's files after a failure."""
        return pathlib.Path(tempfile.mkdtemp(prefix=f"{name}-", dir=self.ensemble.directory)) / "data"

    def ports(self, without: int = 0) -> list[int]:
        return [replica.client_port for number, replica in self.ensemble.replicas.items() if number != without]

    def followers(self) -> list[int]:
        return [number for number in self.ensemble.replicas if number != self.leader]

    def expect_no_complaint(self, number: int) -> None:
        if number not in self.ensemble.conclave:
            count = mismatches(self.ensemble, number) - self.false_alarms[number]
            expect(count == 0, f"ZooKeeper's server {number} has counted {count} digest mismatches")
        elif found := COMPLAINT.search(self.ensemble.replicas[number].log.read_text(errors="replace")):
            raise Failed(f"Conclave's server {number} logged: {found[0]}")

    def replay_snapshots(self, number: int) -> pathlib.Path:
        """Replays the log from each new snapshot of the server, and returns a copy of its files."""
        zxid, copy, older = self.workload.fill(), self.scratch(f"copy-{number}"), self.scratch(f"older-{number}")
        await_log(self.ensemble, number, zxid, copy)
        shutil.copytree(copy, older, copy_function=os.link)
        snapshots = snapshots_in(older)
        for newer in sorted((at for at in snapshots if at > self.checked[number]), reverse=True)[:-1]:
            snapshots[newer].unlink()
            expect((inspect(older) or 0) >= zxid, f"the files in {older} do not reach transaction {zxid:#x}")
            self.workload.counts["replays"] += 1
        shutil.rmtree(older)
        self.checked[number] = zxid
        return copy

    def pause(self, number: int) -> None:
        """The follower receives a backlog of proposals and commits at once, and applies them before it logs them."""
        self.workload.use(self.ports(without=number))
        with paused(self.ensemble, number):
            self.workload.run(self.requests)
        self.workload.use(self.ports())
        self.workload.run(self.requests)

    def restart(self, number: int, how: str) -> None:
        ensemble, data = self.ensemble, self.ensemble.replicas[number].data_dir
        shutil.rmtree(self.replay_snapshots(number))
        self.expect_no_complaint(number)
        self.workload.use(self.ports(without=number))
        self.workload.run(self.requests, midway=lambda: (ensemble.stop if how == "stop" else ensemble.kill)(number))
        inspect(data)
        if how == "wipe":
            shutil.rmtree(data / "version-2")
        self.rejoin(number)
        self.workload.run(self.requests)

    def rejoin(self, number: int) -> None:
        """ZooKeeper cannot reliably synchronize with ZooKeeper during writes (ZOOKEEPER-4394, 4712)."""
        under_load = bool(self.ensemble.conclave & {number, self.leader})
        if not under_load:
            self.workload.await_expiry()

        def serves() -> bool:
            expect(self.ensemble.replicas[number].running(), f"server {number} has exited")
            if under_load:
                self.workload.fill()
            return self.ensemble.mode(number) == "follower"

        if number not in self.ensemble.conclave:
            # ZooKeeper cannot start if it was killed before it wrote the header of a new log.
            for log in self.ensemble.replicas[number].data_dir.glob("version-2/log.*"):
                if log.stat().st_size == 0:
                    log.unlink()
        self.ensemble.start(number)
        wait_for(serves, self.ensemble.start_deadline_s, f"server {number} follows")
        if number not in self.ensemble.conclave:
            # ZooKeeper counts one mismatch if its own snapshot has a part of the transaction after the snapshot's
            # digest. A tree that really differs adds one with every transaction.
            self.false_alarms[number] = min(mismatches(self.ensemble, number), 1)
        self.checked[number] = self.workload.fill()  # A snapshot from the leader leaves a gap in the log before this.
        self.workload.use(self.ports())

    def disturb(self, restarts: list[tuple[int, str]]) -> None:
        self.workload.start_expiry()
        for number in self.followers():
            self.pause(number)
        for number, how in restarts:
            self.restart(number, how)
        self.workload.await_expiry()

    def random_restarts(self) -> list[tuple[int, str]]:
        return [(self.random.choice(self.followers()), self.random.choice(RESTARTS)) for _ in range(self.restarts)]

    def compare_digests(self) -> None:
        ensemble, zxid = self.ensemble, 1
        while zxid % DIGEST_EVERY:
            zxid = self.workload.fill()
        digests = {}
        for number, replica in ensemble.replicas.items():
            Session(replica.client_port).close()  # The server has applied `zxid` after this.
            digests[number] = ensemble.digests(number)
            is_optional = self.workload.model.extended and number in ensemble.conclave
            expect(is_optional or zxid in digests[number], f"server {number} has no digest for {zxid:#x}")
        for at in sorted(set().union(*digests.values())):
            found = {number: known[at] for number, known in digests.items() if at in known}
            expect(len(set(found.values())) == 1, f"the servers have different digests for {at:#x}: {found}")

    def compare(self) -> tuple[Tree, dict[int, pathlib.Path]]:
        """Returns the tree that all servers agree on, and a copy of the files of each."""
        self.compare_digests()
        tree = read_tree(self.ensemble.replicas[self.leader].client_port)
        self.workload.expect_modelled(tree, f"the tree of leader {self.leader}")
        for number in self.followers():
            expect_same(tree, read_tree(self.ensemble.replicas[number].client_port), f"the tree of follower {number}")
        for number in self.ensemble.replicas:
            self.expect_no_complaint(number)
        tree["/filler"] = {"data": b""}  # Copying the files writes to this node.
        copies = {number: self.replay_snapshots(number) for number in self.ensemble.replicas}
        expect(self.ensemble.master() == self.leader, f"server {self.leader} is no longer the leader")
        return tree, copies

    def start_zookeeper_on(self, data: pathlib.Path, tree: Tree, what: str) -> None:
        """A standalone server has no leader that could replace what it has misread."""
        with ZooKeeperEnsemble(replicas=1, settings=SETTINGS) as server:
            port = begin_on(server, data)
            expect_same(tree, read_tree(port), f"ZooKeeper's tree from {what}")
            expect(mismatches(server, 1) == 0, f"ZooKeeper has counted digest mismatches in {what}")
            session = Session(port)
            zxid = session.call(create("/new"))["zxid"]
            session.close()
            await_log(server, 1, zxid)

    @contextlib.contextmanager
    def imported(self, data: pathlib.Path) -> Iterator[Cell]:
        made = self.scratch("cell")
        said = conclave("migrate", "import", "--zookeeper-data", data, "--zookeeper-logs", data, "--data", made,
                        "--replica-ids", "1")
        settings = {"conclave.cell.incarnation": incarnation_in(said), "maxSessionTimeout": SESSION_MS,
                    "conclave.clients.zookeeper_release": ".".join(map(str, release()))}
        with Cell(replicas=1, settings=settings) as cell:
            begin_on(cell, made)
            yield cell

    def export(self, cell: Cell) -> None:
        """Writes to the cell with a fork of the workload, and moves the result to ZooKeeper."""
        port = cell.replicas[1].client_port
        workload = self.workload.fork([port])
        workload.run(2 * self.requests)
        workload.close()
        tree = read_tree(port)
        workload.expect_modelled(tree, "the cell's tree")
        cell.stop()
        backup, made = self.scratch("backup"), self.scratch("export")
        conclave("backup", "save", backup, "--from", cell.replicas[1].data_dir)
        conclave("migrate", "export", backup, "--zookeeper-data", made, "--server-ids", "1")
        self.start_zookeeper_on(made, tree, "the export")

    def zookeeper_alone(self) -> None:
        self.disturb(self.random_restarts())
        # A cell ends the imported sessions. Only /held has ephemeral nodes then, so that all other stats must match.
        self.workload.close()
        self.workload.use(self.ports())
        self.workload.sessions[0].call(create("/held/x", EPHEMERAL))
        tree, copies = self.compare()
        del tree["/held/x"]
        tree["/held"] = {"children": 0, "cversion": 2}
        for number, data in copies.items():
            with self.imported(data) as cell:
                expect_same(tree, read_tree(cell.replicas[1].client_port), f"the cell from server {number}")
                if number == self.leader:
                    self.export(cell)

    def conclave_follows(self) -> None:
        ours = max(self.followers())  # With equal histories, the highest ID wins the next election.
        self.workload.use(self.ports(without=ours))
        self.ensemble.stop(ours)
        self.ensemble.conclave.add(ours)
        self.workload.run(self.requests)
        self.rejoin(ours)
        self.disturb([(ours, how) for how in self.random.sample(RESTARTS, len(RESTARTS))])
        tree, copies = self.compare()
        self.start_zookeeper_on(copies[ours], tree, "the files of a Conclave follower")

    def conclave_leads(self) -> None:
        (ours,), former = self.ensemble.conclave, self.leader
        await_log(self.ensemble, ours, self.workload.fill())
        self.ensemble.kill(former)
        wait_for(lambda: self.ensemble.master() == ours, DEADLINE_S, "Conclave's server leads")
        self.leader = ours
        self.workload.use(self.ports(without=former))
        self.workload.run(self.requests)
        self.rejoin(former)
        self.disturb(self.random_restarts())
        tree, copies = self.compare()
        self.start_zookeeper_on(copies[ours], tree, "the files of a Conclave leader")


def rounds(arguments: argparse.Namespace, extended: bool) -> str:
    settings = SETTINGS | {"conclave.clients.zookeeper_release": ".".join(map(str, release()))}
    requests = replays = 0
    for seed in range(arguments.seed, arguments.seed + arguments.rounds):
        print(f"  seed {seed}", flush=True)
        with MixedEnsemble(settings=settings, java_options=JAVA_OPTIONS) as ensemble:
            ensemble.start()
            current = Round(f"{seed} {extended}", extended, arguments, ensemble)
            current.zookeeper_alone()
            current.conclave_follows()
            current.conclave_leads()
        requests += current.workload.counts["requests"]
        replays += current.workload.counts["replays"]
    return f"{requests} random requests, {replays} replays from older snapshots"


def main() -> int:
    cases = {"ascii": False, "extended": True}
    parser = options(cases, __doc__)
    parser.add_argument("--seed", type=int, default=random.randrange(10**9),
                        help="the seed of the first round; each further round adds one (random)")
    parser.add_argument("--rounds", type=int, default=1, help="rounds in each case (1)")
    parser.add_argument("--requests", type=int, default=120, help="requests during and after each fault (120)")
    parser.add_argument("--restarts", type=int, default=1, help="restarts of ZooKeeper followers in stages 1 and 3 (1)")
    arguments = parser.parse_args()
    if arguments.rounds < 1 or arguments.requests < 1 or arguments.restarts < 0:
        parser.error("--rounds and --requests must be positive, and --restarts must not be negative")
    return run_cases({name: functools.partial(rounds, arguments, extended) for name, extended in cases.items()},
                     arguments.only)


if __name__ == "__main__":
    sys.exit(main())
