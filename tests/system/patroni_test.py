#!/usr/bin/python3
"""Debian's Patroni, unmodified, with `etcd3` on a cell of three: two PostgreSQL servers through fail-overs of the
database and of the cell, while a client writes.

    patroni_test.py [--from-etcd]

Patroni logs in as a user that may use its own keys only. Replication is synchronous, so no acknowledged row may be
lost. Both servers are asked all the time whether they are a primary: two at once fail the test. The cases follow each
other on one cluster, and take three minutes; `./dev setup patroni` installs what they need. With `--from-etcd` the
cluster begins on Debian's etcd, and is moved as docs/migrate/from-etcd.md tells it.

Prints the cases and `N passed, M failed`.
"""
import argparse
import contextlib
import functools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable

import psycopg2

from harness.cache import SERVERS, package_file
from harness.cases import expect, run_cases
from harness.cell import HOST, free_ports, wait_for
from harness.children import child
from harness.databases import children_of
from harness.keys_cell import Api, KeysCell, running_etcd

TTL_S = 20  # the shortest that Patroni's manual allows
DEADLINE_S = 120
SCOPE = "shop"
USER = "nobody" if os.geteuid() == 0 else None  # PostgreSQL refuses to run as root
ENVIRONMENT = os.environ | {"PYTHONPATH": str(SERVERS / "usr/lib/python3/dist-packages")}


class Node:
    """One Patroni and its PostgreSQL."""

    def __init__(self, name: str, cell: KeysCell) -> None:
        self.name, self.directory = name, cell.directory / name
        self.port, self.rest_port = free_ports(2)
        self.config = self.directory / "patroni.yml"
        self.process: subprocess.Popen[bytes] | None = None
        self.directory.mkdir()
        if USER:
            shutil.chown(self.directory, USER)

    def configure(self, etcd_ports: list[int]) -> None:
        self.config.write_text(json.dumps({
            "scope": SCOPE, "name": self.name,
            "restapi": {"listen": f"{HOST}:{self.rest_port}", "connect_address": f"{HOST}:{self.rest_port}"},
            "etcd3": {"hosts": [f"{HOST}:{port}" for port in etcd_ports], "username": "patroni", "password": "secret"},
            "bootstrap": {"dcs": {"ttl": TTL_S, "loop_wait": 2, "retry_timeout": 6, "synchronous_mode": True,
                                  "postgresql": {"use_pg_rewind": True, "parameters": {"shared_buffers": "16MB"}}},
                          "initdb": ["no-sync", {"auth": "trust"}]},
            "postgresql": {"listen": f"{HOST}:{self.port}", "connect_address": f"{HOST}:{self.port}",
                           "data_dir": str(self.directory / "data"), "pgpass": str(self.directory / "pgpass"),
                           "bin_dir": str(package_file("usr/lib/postgresql/*/bin")),
                           "basebackup": {"checkpoint": "fast"},
                           "authentication": {"superuser": {"username": "postgres", "password": "one"},
                                              "replication": {"username": "standby", "password": "two"}},
                           "parameters": {"unix_socket_directories": str(self.directory), "fsync": "off"}},
            "watchdog": {"mode": "off"}}))

    def start(self) -> None:
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen(child(["patroni", self.config], USER), cwd=self.directory, stdout=log,
                                            env=ENVIRONMENT, stderr=log, stdin=subprocess.DEVNULL)

    def stop_patroni(self) -> None:
        assert self.process is not None
        self.process.terminate()
        self.process.wait(DEADLINE_S)

    def kill(self) -> None:
        """Patroni, and then its database, which is not its child."""
        if self.process is not None:
            self.process.kill()
            self.process.wait()
        with contextlib.suppress(OSError, IndexError):
            data = self.directory / "data"
            postmaster = int((data / "postmaster.pid").read_text().split()[0])
            if pathlib.Path(f"/proc/{postmaster}/cwd").resolve() == data.resolve():
                for pid in [postmaster, *children_of(postmaster)]:
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(pid, signal.SIGKILL)

    def sql(self, statement: str) -> list[tuple[object, ...]] | None:
        """None if it fails, or warns: a commit that the standby has not confirmed only warns."""
        try:
            db = psycopg2.connect(host=HOST, port=self.port, user="postgres", connect_timeout=3)
            with contextlib.closing(db):
                db.autocommit = True
                cursor = db.cursor()
                cursor.execute(statement)
                return None if db.notices else list(cursor.fetchall()) if cursor.description else []
        except psycopg2.Error:
            return None

    def is_primary(self) -> bool:
        return self.sql("SELECT pg_is_in_recovery()") == [(False,)]

    def life(self) -> object:
        """Another one after each restart or promotion."""
        return self.sql("SELECT pg_postmaster_start_time(), substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)")

    def log(self) -> str:
        return (self.directory / "log").read_text(errors="replace")


class Cluster:
    def __init__(self, cell: KeysCell, etcd: Api | None) -> None:
        self.cell, self.etcd = cell, etcd  # None: Patroni uses the cell
        self.nodes = [Node(name, cell) for name in ("one", "two")]
        self.acknowledged: list[int] = []
        self.rows_tried = self.looks = self.two_primaries = 0
        self.ended = threading.Event()
        self.token = ""

    def repeat(self, step: Callable[[], None]) -> None:
        def run() -> None:
            while not self.ended.wait(0.1):
                step()
        threading.Thread(target=run, daemon=True).start()

    def write(self) -> None:
        for node in self.nodes:
            self.rows_tried += 1
            if node.sql(f"INSERT INTO rows VALUES ({self.rows_tried})") is not None:
                self.acknowledged.append(self.rows_tried)

    def look(self) -> None:
        one, two = self.nodes
        self.looks += 1
        self.two_primaries += one.is_primary() and two.is_primary() and one.is_primary()

    def value(self, name: str) -> str:
        api = self.etcd or self.cell.api()
        api.token = self.token
        return (api.get(f"/service/{SCOPE}/{name}".encode()) or b"").decode()

    def wait_pair(self) -> tuple[Node, Node]:
        """Until there are a primary with the leader key and a synchronous standby."""
        def pair() -> tuple[Node, Node] | None:
            sync = json.loads(self.value("sync") or "{}")
            for primary, standby in (self.nodes, self.nodes[::-1]):
                if (self.value("leader") == primary.name and sync.get("sync_standby") == standby.name
                        and primary.sql("SELECT sync_state FROM pg_stat_replication") == [("sync",)]):
                    return primary, standby
            return None
        found: tuple[Node, Node] = wait_for(pair, DEADLINE_S, "a primary and a synchronous standby", 0.2)
        return found

    def check_rows(self, primary: Node) -> str:
        """Writes go on, and all that were acknowledged are there."""
        goal = len(self.acknowledged) + 5
        wait_for(lambda: len(self.acknowledged) >= goal, DEADLINE_S, "the client writes")
        acknowledged: set[object] = set(self.acknowledged)
        lost = acknowledged - {row[0] for row in primary.sql("SELECT n FROM rows") or []}
        expect(not lost, f"{len(lost)} of {len(acknowledged)} rows are lost")
        return f"{len(acknowledged)} rows, none lost"

    def patronictl(self, *arguments: str) -> str:
        done = subprocess.run(["patronictl", "-c", self.nodes[0].config, *arguments], capture_output=True, text=True,
                              env=ENVIRONMENT, timeout=DEADLINE_S, check=False)
        expect(done.returncode == 0, f"patronictl {arguments}: {done.stdout}{done.stderr}")
        return done.stdout

    def evidence(self) -> str:
        return "\n".join([self.cell.evidence(), *(f"--- {node.name}\n{node.log()[-3000:]}" for node in self.nodes)])


def bootstrap(cluster: Cluster) -> str:
    api = cluster.etcd or cluster.cell.api()
    api.add_user("patroni", "secret", "databases",
                 {"permType": "READWRITE", "key": b"/service/", "range_end": b"/service0"})
    api.enable_authentication("of root")
    cluster.token = api.token
    cluster.repeat(cluster.look)
    for node in cluster.nodes:  # both race for the key `initialize`
        node.configure([api.port] if cluster.etcd else cluster.cell.api_ports)
        node.start()
    primary, _ = cluster.wait_pair()
    expect(primary.sql("CREATE TABLE rows (n int)") is not None, "no table")
    cluster.repeat(cluster.write)
    wait_for(lambda: "Sync Standby" in cluster.patronictl("list"), DEADLINE_S, "patronictl lists the standby")
    print(cluster.patronictl("list"), end="")
    return cluster.check_rows(primary)


def move(cluster: Cluster) -> str:
    cell, api, password = cluster.cell, cluster.cell.api(), cluster.cell.directory / "password"
    primary, standby = cluster.wait_pair()
    life = primary.life()
    cluster.patronictl("pause", "--wait")
    for node in cluster.nodes:
        node.stop_patroni()
    password.touch(0o600)
    password.write_text("of root")
    assert cluster.etcd is not None
    print(cell.conclave("etcd", "import", "--from", cluster.etcd.url, "--to", api.url, "--from-user", "root",
                        "--from-password-file", password), end="")
    api.call("auth/user/changepw", name="root", password="of root")
    api.call("auth/user/changepw", name="patroni", password="secret")
    api.call("auth/enable")
    api.log_in("root", "of root")
    cluster.etcd, cluster.token = None, api.token
    imported = api.revision()
    for node in cluster.nodes:
        node.configure(cell.api_ports)
        node.start()
    wait_for(lambda: all(node.log().count("Selected new etcd server") > 1 for node in cluster.nodes)
             and api.revision() > imported + 2, DEADLINE_S, "Patroni writes to the cell", 0.2)
    cluster.patronictl("resume", "--wait")
    expect(cluster.wait_pair() == (primary, standby) and primary.life() == life, "the primary has changed")
    return cluster.check_rows(primary)


def primary_killed(cluster: Cluster) -> str:
    old, new = cluster.wait_pair()
    old.kill()
    began = time.monotonic()
    wait_for(new.is_primary, DEADLINE_S, "the standby takes over", 0.1)
    seconds = time.monotonic() - began
    expect(seconds > TTL_S / 2, f"the lease of the leader key has ended after {seconds:.1f} s")
    rows = cluster.check_rows(new)
    old.start()
    expect(cluster.wait_pair() == (new, old), "the former primary is not the standby")
    return f"the standby is primary after {seconds:.1f} s with a TTL of {TTL_S} s; {rows}"


def cell_faults(cluster: Cluster) -> str:
    """Each lasts longer than the TTL, and each replica has its turn, so that of the primary's Patroni has too."""
    cell = cluster.cell
    primary, standby = cluster.wait_pair()
    life, demotions = primary.life(), primary.log().count("demot")

    def stays() -> None:
        until = time.monotonic() + TTL_S + 3
        while time.monotonic() < until:
            expect(primary.life() == life and not standby.is_primary(), "the primary has changed")
            time.sleep(0.5)

    master = cell.wait_serving()
    cell.kill(master)
    stays()
    cell.start(master)
    for number in set(cell.replicas) - {master}:
        cell.wait_serving()
        os.kill(cell.replicas[number].pid, signal.SIGSTOP)
        try:
            stays()
        finally:
            os.kill(cell.replicas[number].pid, signal.SIGCONT)
    cell.wait_serving()
    cell.kill()
    cell.start()
    stays()
    expect(cluster.wait_pair() == (primary, standby) and primary.log().count("demot") == demotions, "it was demoted")
    return f"master killed, each other replica stopped, all killed and started; {cluster.check_rows(primary)}"


def switchover(cluster: Cluster) -> str:
    old, new = cluster.wait_pair()
    began = time.monotonic()
    said = cluster.patronictl("switchover", "--master", old.name, "--candidate", new.name, "--force")
    seconds = time.monotonic() - began
    expect(f'Successfully switched over to "{new.name}"' in said, said)
    expect(cluster.wait_pair() == (new, old), "the former primary is not the standby")
    return f"patronictl took {seconds:.1f} s; {cluster.check_rows(new)}"


def one_primary(cluster: Cluster) -> str:
    expect(cluster.looks > 100 and not cluster.two_primaries, f"in {cluster.two_primaries} of {cluster.looks} looks")
    return f"{cluster.looks} looks"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--from-etcd", action="store_true", help="begin on etcd, and move to the cell")
    moves = parser.parse_args().from_etcd
    if not shutil.which("patroni"):
        sys.exit("no patroni: ./dev setup patroni")
    steps = {"bootstrap with a login": bootstrap} | ({"the move from etcd": move} if moves else {}) | {
        "the primary is killed": primary_killed, "the primary stays through faults of the cell": cell_faults,
        "switchover": switchover, "never two primaries": one_primary}
    with KeysCell() as cell, running_etcd(cell.directory) if moves else contextlib.nullcontext() as etcd:
        cell.directory.chmod(0o755)
        cell.start()
        cell.wait_open()
        cluster = Cluster(cell, etcd)
        try:
            return run_cases({name: functools.partial(step, cluster) for name, step in steps.items()},
                             evidence=cluster.evidence)
        finally:
            cluster.ended.set()
            for node in cluster.nodes:
                node.kill()


if __name__ == "__main__":
    sys.exit(main())
