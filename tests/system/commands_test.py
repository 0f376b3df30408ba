#!/usr/bin/python3
"""Tests commands that see or change a whole cell through one replica, JSON results, units and error messages."""
import contextlib
import functools
import json
import os
import signal
import sys
import threading

from kazoo.security import make_digest_acl_credential

from harness.cases import expect, run_chosen
from harness.cell import HOST, Cell, free_ports, wait_for
from harness.commands import run
from harness.superuser import AS_SUPER
from harness.witness_cell import WitnessCell


@contextlib.contextmanager
def serving(engine=None):
    settings = {"DigestAuthenticationProvider.superDigest": make_digest_acl_credential("super", "secret"),
                "conclave.replica.patience_ms": "2s"}
    with Cell(3, settings, engine=engine, client_addresses=True) as cell:
        cell.start()
        cell.wait_serving()
        yield cell


def result(*words, code=0):
    return json.loads(run("--json", *words, code=code).stdout)


def status():
    with serving() as cell:
        master, (asked, dead) = cell.master(), cell.followers()
        by_name = f"localhost:{cell.replicas[asked].client_port}"
        listed = [replica["address"] for replica in result("status", by_name)["replicas"]]
        expect(sorted(listed) == sorted([by_name, cell.hosts(master), cell.hosts(dead)]), str(listed))
        cell.kill(dead)
        wait_for(lambda: result("status", by_name)["voters_up"] == 2, 20, "the master misses the voter", 0.1)
        table = run("status", cell.hosts(master)).stdout
        expect(f"{cell.hosts(dead)}: not reachable" in table and "2 of 3 voters" in table, table)
        expect(result("status", by_name, cell.hosts(asked))["voters_up"] == 2, "a replica is counted twice")
        cell.kill(master)
        wait_for(lambda: not cell.mode(asked), 20, "the last replica stops serving")
        expect(run("status", by_name, code=1).stdout.count("not reachable") == 2, "no list without a quorum")
        expect(result("status", by_name, code=1)["voters_up"] == 0, "voters are up without a master")


def witness():
    with WitnessCell() as cell:
        cell.start()
        cell.wait_in_step(1, 2, 3)
        for asked in (1, 3):
            listed = [replica["address"] for replica in result("status", cell.hosts(asked))["replicas"]]
            expect(sorted(listed) == sorted(cell.hosts().split(",")), f"replica {asked} lists {listed}")


def transfer(engine):
    with serving(engine=engine) as cell:
        first, (wanted, other) = cell.master(), cell.followers()
        command = ("member", "transfer", "--servers", cell.hosts(other))
        expect("super user" in run(*command, wanted, code=1).stderr and cell.master() == first, "anyone may transfer")
        expect("not a member" in run(*command, 9, *AS_SUPER, code=1).stderr, "a stranger is accepted")
        expect(result(*command, wanted, *AS_SUPER) == {"master": wanted, "changed": True}, "wrong result")
        expect(cell.master() == wanted, "the master is another replica")
        expect(not result(*command, wanted, *AS_SUPER)["changed"], "a repeated transfer changes something")
        os.kill(cell.replicas[other].pid, signal.SIGSTOP)  # for longer than the master tries
        threading.Timer(4, os.kill, (cell.replicas[other].pid, signal.SIGCONT)).start()
        result("member", "transfer", "--servers", cell.hosts(wanted), other, *AS_SUPER)
        expect(cell.master() == other, "the transfer to a paused replica was not repeated")
        cell.kill(first)
        run(*command, first, *AS_SUPER, "--timeout", "3s", code=1)


def json_results():
    with serving() as cell:
        folder, data = cell.replicas[1].directory, cell.replicas[1].data_dir
        result("backup", "save", folder / "backup", "--servers", cell.hosts(), *AS_SUPER)
        made = result("backup", "restore", folder / "backup", "--data", folder / "new", "--replicas", "4,5")
        expect(made["replicas"] == [{"id": n, "directory": f"{folder}/new/{n}"} for n in (4, 5)], str(made))
        expect(result("backup", "archive", folder / "archive", "--from", data)["bytes"] > 0, "nothing was archived")
        exported = result("migrate", "export", folder / "backup", "--zookeeper-data", folder / "zookeeper")
        expect(exported["transaction"] == made["transaction"], str(exported))
        cell.stop()
        asked = run("recover", "--json", "--from", data, "--data", folder / "recovered", code=1)
        expect(asked.stdout == "" and "[y/N]" in asked.stderr, str(asked))
        recovered = result("recover", "--yes", "--from", data, "--data", folder / "recovered")
        expect(recovered["nodes"] == made["nodes"] and recovered["incarnation"] != made["incarnation"], str(recovered))


def files():
    with serving() as cell:
        locks = ("--servers", cell.chubby_hosts())
        for name in ("/jobs/b", "/jobs/a/deep/file"):
            run("put", "-p", name, "x", *locks)
        expect(run("ls", "/jobs/", *locks).stdout == "a/\nb\n", "a trailing slash is refused")
        expect(run("ls", "-R", "/jobs", *locks).stdout == "a/\na/deep/\na/deep/file\nb\n", "ls -R")
        for name in ("/nodes", "/nodes/a", "/nodes/a/b"):
            run("shell", cell.hosts(), "create", name, "x")
        expect(run("ls", "-R", "/nodes", *locks).stdout == "a\na/b\n", "ls -R skips the children of ZooKeeper's nodes")
        expect("must begin with /" in run("put", "greeting", "x", *locks, code=1).stderr, "the rule is missing")
        expect("a file of the lock service" in run("shell", cell.hosts(), "create", "/jobs/b/c", code=1).stderr,
               "a file is called an ephemeral node")


def mistakes():
    expect("--json" in run("status", "-w", "json", code=2).stderr, "json is taken for a host")
    for command in (("ls", "/"), ("member", "list")):
        errors = run(*command, "--servers", f"{HOST}:{free_ports(1)[0]}", "--timeout", "1.5s", code=None).stderr
        expect(errors.count("refused") == 2, f"the refused connection is not reported before the timeout: {errors}")


CASES = {case.__name__: case for case in (status, witness, json_results, files, mistakes)}
CASES |= {f"transfer_{engine}": functools.partial(transfer, engine) for engine in ("paxos", "raft", "zab")}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
