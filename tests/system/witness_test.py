#!/usr/bin/python3
"""Cells of two full replicas and a witness, as real processes (docs/operate/witnesses.md).

    witness_test.py [--only NAME] [--kills N]

Prints the cases and `N passed, M failed`.
"""
import contextlib
import functools
import socket
import subprocess
import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError
from kazoo.retry import KazooRetry

from harness.cases import Cases, expect, options, run_cases
from harness.cell import HOST, conclave_binary, wait_for
from harness.kazoo_clients import started
from harness.released import unpack
from harness.witness_cell import WitnessCell

ENGINES = ("paxos", "raft", "zab")
WITNESS = 3
DEADLINE_S = 60
RELEASED = "c20c01e"
OPEN = {"reconfigEnabled": "true", "skipACL": "yes"}


def conclave(*arguments: object) -> tuple[int, str]:
    done = subprocess.run([str(conclave_binary()), *map(str, arguments)], text=True, timeout=2 * DEADLINE_S,
                          check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.returncode, done.stdout


def refused(why: str, *arguments: object) -> None:
    code, said = conclave(*arguments)
    expect(code != 0 and why in said, f"{arguments}: {code}: {said}")


def session(hosts: str):
    return started(KazooClient(hosts, timeout=30, connection_retry=KazooRetry(max_tries=-1, delay=0.02, max_delay=0.1)))


class Writer(threading.Thread):
    """Creates one node after the other, and notes those that were acknowledged."""

    def __init__(self, client: KazooClient) -> None:
        super().__init__(daemon=True)
        self.client = client
        self.acknowledged: list[str] = []
        self.done = threading.Event()

    def run(self) -> None:
        while not self.done.wait(0.002):
            with contextlib.suppress(KazooException, KazooTimeoutError):  # in doubt: it may be there or not
                self.acknowledged.append(self.client.create_async("/w/n", sequence=True).get(timeout=DEADLINE_S))

    def wait_for_more(self) -> None:
        goal = len(self.acknowledged) + 20
        wait_for(lambda: len(self.acknowledged) >= goal, DEADLINE_S, "writes go on")


def kills(engine: str, rounds: int) -> str:
    """Each replica is killed under writes. Then the master is, while the other full replica is behind."""
    with WitnessCell(engine=engine) as cell:
        cell.start()
        cell.wait_in_step(1, 2, 3)
        with session(cell.hosts()) as client:  # it knows the witness too
            client.create("/w")
            writer = Writer(client)
            writer.start()
            for _ in range(rounds):
                for victim in (1, 2, WITNESS):
                    cell.kill(victim)
                    writer.wait_for_more()
                    cell.start(victim)
                    master = cell.wait_in_step(1, 2, 3)
                cell.kill(3 - master)
                writer.wait_for_more()
                cell.kill(master)
                cell.start(3 - master)
                writer.wait_for_more()
                cell.start(master)
                cell.wait_in_step(1, 2, 3)
            writer.done.set()
            writer.join()
        for number in (1, 2):
            with session(cell.hosts(number)) as client:
                client.sync("/w")
                lost = set(writer.acknowledged) - {f"/w/{name}" for name in client.get_children("/w")}
                expect(not lost, f"replica {number} lacks {sorted(lost)}")
    return f"{5 * rounds} kills, {len(writer.acknowledged)} acknowledged writes, none lost"


def waits() -> None:
    """The only replica with all writes dies, and the other one is behind the witness's log."""
    with WitnessCell(settings={"conclave.storage.witness_log_bytes": 65536}) as cell:
        cell.start()
        cell.wait_in_step(1, 2, 3)
        cell.kill(2)
        cell.wait_in_step(1, 3)
        with session(cell.hosts(1)) as client:
            for number in range(30):
                client.create(f"/n{number}", bytes(60_000))
        wait_for(lambda: int(cell.figure(WITNESS, "conclave_snapshot") or 0) > 15, DEADLINE_S, "its log is cut")
        cell.kill(1)
        cell.start(2)
        why = "replica 2 lacks committed entries up to index"
        wait_for(lambda: why in cell.figure(2, "zk_waits_for"), DEADLINE_S, "replica 2 says why it waits")
        wait_for(lambda: why in conclave("status", "--servers", cell.hosts())[1], DEADLINE_S, "status says why")
        expect(cell.master() is None and why in cell.replicas[2].log.read_text(), "no master, and a line in the log")
        recovery = ("site", "recover", "--zoo-cfg", cell.replicas[2].config, "--lost", 1, "--dry-run")
        for replica_is in "running", "stopped":
            code, said = conclave(*recovery)
            expect(code == 0 and "What may be lost" in said, f"site recover beside a {replica_is} replica: {said}")
            if replica_is == "running":
                cell.stop(2)
        cell.start(1, 2)
        cell.wait_in_step(1, 2, 3)
        with session(cell.hosts(2)) as client:
            expect(client.exists("/n29"), "the last write is there")


def joins() -> None:
    """A witness takes the place of a full replica; what commands show of it, and what is refused."""
    with WitnessCell(witnesses=[4], listed=[1, 2, 3], replicas=4, settings=OPEN) as cell:
        cell.start()
        cell.wait_in_step(1, 2, 3)
        servers = ("--servers", cell.hosts(1, 2))
        refused("4 is a witness, not a full replica", "member", "add", *servers, cell.spec(4))
        expect(conclave("member", "remove", *servers, 4)[0] == 0, "the observer that was left is removed")
        code, said = conclave("member", "replace", *servers, "--witness", 3, cell.spec(4))
        expect(code == 0 and "4 is a member now, as witness" in said, said)
        cell.kill(3)
        cell.wait_in_step(1, 2, 4)
        refused("witnesses alone would be a majority", "member", "remove", *servers, 1, 2)
        refused("Nothing was changed", "member", "replace", *servers, 4, cell.spec(4, ":participant"))

        def row(name: str, *command: object) -> list[str]:
            lines = conclave(*command)[1].splitlines()
            return next((line.split() for line in lines if line.startswith(f"{name} ")), [])

        witness = cell.replicas[4]
        wait_for(lambda: row("4", "member", "list", *servers)[1:3] == ["witness", "witness"], DEADLINE_S, "member list")
        status = ("status", "--servers", cell.hosts(1, 2, 4))
        wait_for(lambda: row(witness.address, *status)[1:2] == ["witness"], DEADLINE_S, "status")
        with session(cell.hosts(1)) as client:
            client.sync("/")
            shown = client.get("/zookeeper/config")[0].decode()
            expect(":participant\n#witness.4=" in shown, f"no role or address for ZooKeeper's clients: {shown}")
        with socket.create_connection((HOST, witness.client_port), timeout=DEADLINE_S) as connection:
            connection.sendall((45).to_bytes(4, "big") + bytes(12) + (10_000).to_bytes(4, "big") + bytes(8)
                               + (16).to_bytes(4, "big") + bytes(16) + b"\1")
            expect(connection.recv(100) == b"", "a witness opens no session")

        cell.kill()
        refused("data of a witness", "backup", "save", "--from", witness.data_dir, cell.directory / "backup")
        refused("data of a witness", "recover", "--from", witness.data_dir, "--data", cell.directory / "new", "--yes")
        cell.witnesses = {1}
        for number, why in ((4, "data of a witness"), (1, "data of a full replica")):
            cell.configure(cell.replicas[number])
            refused(why, "server", "--zoo-cfg", cell.replicas[number].config)


def released() -> None:
    """No witness is added while a member runs a release that cannot read such a membership."""
    with WitnessCell(witnesses=[4], listed=[1, 2, 3], replicas=4, settings=OPEN, engine="paxos") as cell:
        former = unpack(RELEASED, cell.directory / "released")
        today, cell.binary = cell.binary, former
        cell.start(3)
        cell.binary = today
        cell.start(1, 2, 4)
        cell.wait_serving(1, 2, 3)
        add = ("member", "add", "--servers", cell.hosts(1), "--witness", cell.spec(4))
        refused("release without witness support", *add)
        cell.stop(3)
        cell.start(3)
        cell.wait_serving(1, 2, 3)
        wait_for(lambda: conclave(*add)[0] == 0, DEADLINE_S, "the witness is added after the upgrade", 0.2)


def main() -> int:
    parser = options([*(f"kills_{engine}" for engine in ENGINES), "waits", "joins", "released"], __doc__)
    parser.add_argument("--kills", type=int, default=5, metavar="N", help="for each engine (%(default)s)")
    arguments = parser.parse_args()
    rounds = max(1, arguments.kills // 5)
    cases: Cases = {**{f"kills_{engine}": functools.partial(kills, engine, rounds) for engine in ENGINES},
                    "waits": waits, "joins": joins, "released": released}
    return run_cases(cases, arguments.only)


if __name__ == "__main__":
    sys.exit(main())
