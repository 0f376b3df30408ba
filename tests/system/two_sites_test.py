#!/usr/bin/python3
"""A cell over two sites, in network namespaces: one is cut off, the other goes on by `conclave site recover`, and what
was lost is what the command named. The steps are those of docs/operate/two-sites.md. Needs root.

    two_sites_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import contextlib
import functools
import itertools
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "consistency"))

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException

from cluster import CLIENT_PORT, SERVERS, Cluster
from faults import member
from harness.cases import expect, options, run_cases
from harness.cell import conclave_binary, four_letter_word, wait_for
from harness.network import Network, address, between, isolate
from harness.timing import election_settings
from history import History

DEADLINE_S = 60
NORTH_CLIENT, SOUTH_CLIENT = 101, 102
SOUTH = [3, 4]  # the site that goes on
SUPERSEDED = 5  # exit code of a server


class Writer:
    """A client on one machine that knows all replicas, and creates one node after the other."""

    def __init__(self, network: Network, machine: int, replicas: list[int]) -> None:
        self.machine = machine
        self.acknowledged: dict[str, int] = {}  # the transaction of each node
        self.states: list[str] = []
        self.numbers = itertools.count()
        self.client = KazooClient(",".join(f"{address(at)}:{CLIENT_PORT}" for at in replicas), timeout=DEADLINE_S,
                                  randomize_hosts=False, connection_retry={"max_tries": -1, "max_delay": 0.2})
        self.client.add_listener(self.states.append)
        with ThreadPoolExecutor(1, initializer=network.enter, initargs=(machine,)) as thread:
            thread.submit(self.client.start, DEADLINE_S).result()  # its threads are on that machine too

    def write(self) -> bool:
        with contextlib.suppress(KazooException):
            path, stat = self.client.create(f"/w{self.machine}-{next(self.numbers)}", include_data=True)
            self.acknowledged[path[1:]] = stat.czxid
            return True
        return False

    @contextlib.contextmanager
    def writing(self) -> Iterator[None]:
        stop = threading.Event()

        def work() -> None:
            while not stop.wait(0.002):
                self.write()

        threading.Thread(target=work, daemon=True).start()  # its last write may wait for as long as the cell does
        try:
            yield
        finally:
            stop.set()

    def wait_for_writes(self, count: int) -> None:
        wanted = len(self.acknowledged) + count
        wait_for(lambda: len(self.acknowledged) >= wanted, DEADLINE_S, f"{count} more writes are acknowledged")


class Sites:
    def __init__(self, cluster: Cluster, north: list[int]) -> None:
        self.cluster = cluster
        self.north = north
        self.members = {machine: machine for machine in [*north, *SOUTH]}
        cluster.members = dict(self.members)
        for machine in self.members:
            cluster.add_replica(machine, self.members)
        wait_for(cluster.serves, DEADLINE_S, "the cell serves")

    def cut_off(self, machines: list[int]) -> contextlib.AbstractContextManager[None]:
        return self.cluster.network.dropping(between([*self.north, NORTH_CLIENT], machines))

    def recover(self, machine: int, *arguments: str, answer: str = "", until: str) -> tuple[int, str]:
        """Exit code and output. On a busy machine a running replica may miss the time-out: then it is typed again."""
        command = [*self.cluster.network.on(machine), str(self.cluster.program), "site", "recover", "--timeout", "2s",
                   "--config", str(self.cluster.config(machine)), "--lost", ",".join(map(str, self.north)), *arguments]
        tried = []

        def says_it() -> bool:
            tried.append(subprocess.run(command, input=answer, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                        text=True))
            return bool(re.search(until, tried[-1].stdout))

        wait_for(says_it, DEADLINE_S, lambda: f"'{until}' in:\n{tried[-1].stdout}")
        return tried[-1].returncode, tried[-1].stdout

    def go_on(self) -> int:
        """With the replica of the longest log, and then the other one. Returns the transaction that was named."""
        cluster = self.cluster
        for first, second in (SOUTH, SOUTH[::-1]):
            with cluster.down([cluster.replicas[first]], signal.SIGTERM):
                new = cluster.disk(first) / "alone"
                arguments = ["--data", str(new)]
                code, said = self.recover(first, *arguments, answer="y\n", until="made |has the longest log")
                if code:
                    expect(f"replica {second} " in said.splitlines()[-1] and not new.exists(), said)
                    continue
                print(said)
                code, _ = self.recover(first, "--data", f"{new}-2", "--yes", until="was recovered without")
                expect(code == 1, "a second incarnation was made of the same directory")
                cluster.settings["cell.incarnation"] = re.findall(r'incarnation = ("\w+")', said)[0]
                cluster.settings["replica.data_directory"] = f'"{new}"'
                cluster.configure(first, {at: at for at in SOUTH})
                del cluster.settings["replica.data_directory"]
            self.source = first
            cluster.members = {first: first}
            wait_for(lambda: cluster.mode(first), DEADLINE_S, "the site serves alone")
            self.wait_until_superseded([second], times=1)
            self.join(second)
            return int(re.findall(r"later transaction than (0x\w+)", said)[0], 16)
        raise AssertionError("each replica says that the other has the longest log")

    def wait_until_superseded(self, machines: list[int], times: int) -> None:
        """The supervisor starts each again after it has ended."""
        def ended(machine: int) -> bool:
            return times <= sum(op.kind == "exit" and op.key == f"machine-{machine}" and op.value["code"] == SUPERSEDED
                                for op in self.cluster.history.ops)

        wait_for(lambda: all(map(ended, machines)), DEADLINE_S, f"replicas {machines} end as superseded")
        for machine in machines:
            log = (self.cluster.directory / f"machine-{machine}.log").read_text()
            expect(f"set cell.incarnation to {self.cluster.settings['cell.incarnation'][1:-1]}" in log, log)

    def join(self, machine: int) -> None:
        cluster = self.cluster
        cluster.remove_replica(machine)
        cluster.add_replica(machine, cluster.members | {machine: machine})
        wait_for(lambda: cluster.command("member", "add", member(machine, machine)).returncode == 0, DEADLINE_S,
                 f"replica {machine} is added", 0.2)
        cluster.members[machine] = machine
        wait_for(cluster.serves, DEADLINE_S, "all members serve")


@contextlib.contextmanager
def two_sites(network: Network, north: list[int], tls: bool = False) -> Iterator[Sites]:
    directory = pathlib.Path(tempfile.mkdtemp(prefix="two-sites-"))
    settings = {"consensus.engine": f'"{os.environ.get("CONCLAVE_ENGINE", "paxos")}"', "replica.patience_ms": "300",
                "sessions.timeout_max_ms": "120000"}
    settings |= {key.removeprefix("conclave."): str(value) for key, value in election_settings().items()}
    if tls:
        names = ",".join(f"IP:{address(machine)}" for machine in SERVERS)
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=replica", "-addext", f"subjectAltName={names}", "-keyout", directory / "key",
                        "-out", directory / "crt"], check=True, capture_output=True)
        settings |= {"tls.peers": "true", "tls.peer_key": f'"{directory}/key"',
                     "tls.peer_certificate": f'"{directory}/crt"', "tls.peer_authorities": f'"{directory}/crt"'}
    cluster = Cluster(network, History({}), directory, conclave_binary(), settings)
    try:
        yield Sites(cluster, north)
    except Exception:
        print(f"kept: {directory}")
        raise
    finally:
        cluster.close(keep_disks=False)
    shutil.rmtree(directory)


def missing(sites: Sites, before: Writer) -> tuple[Writer, set[str]]:
    """A new client of the site that went on, which has written there; and the acknowledged writes that it lacks."""
    after = Writer(sites.cluster.network, SOUTH_CLIENT, SOUTH)
    with after.writing():
        after.wait_for_writes(20)
    expect(min(after.acknowledged.values()) > max(before.acknowledged.values()), "transactions do not keep rising")
    return after, set(before.acknowledged) - set(after.client.get_children("/"))


def answer_of(machine: int, word: str) -> str:
    return four_letter_word(CLIENT_PORT, word, host=address(machine)) or ""


def nodes_at(machine: int) -> int:
    found = re.search(r"Node count: (\d+)", answer_of(machine, "srvr"))
    return int(found[1]) if found else 0


def larger_site(network: Network) -> str:
    """Three replicas are cut off from two, still run, and go on acknowledging writes. Much later they come back."""
    with two_sites(network, north=[1, 2, 5]) as sites:
        cluster = sites.cluster
        writer = Writer(network, NORTH_CLIENT, sites.north + SOUTH)
        code, _ = sites.recover(3, "--dry-run", until="the cell has a quorum")
        expect(code == 1, "a cell with a quorum is given up")
        with contextlib.ExitStack() as cut:
            with cluster.down([cluster.replicas[3]]), writer.writing():
                wait_for(lambda: nodes_at(4) >= 50, DEADLINE_S, "replica 4 has writes that replica 3 misses")
                cut.enter_context(sites.cut_off([*SOUTH, SOUTH_CLIENT]))
                writer.wait_for_writes(50)
                wait_for(lambda: "conclave_serving\t0" in answer_of(4, "cell"), DEADLINE_S, "replica 4 is alone")
            named = sites.go_on()
            expect(sites.source == 4, "the shorter log was the source")
            after, lost = missing(sites, writer)
            later = {name for name, zxid in writer.acknowledged.items() if zxid > named}
            expect(lost <= later, f"lost and not named: {lost - later}")
            # The one write that was under way at the cut may be in both logs.
            expect(len(later - lost) <= 1, f"named and not lost: {later - lost}")
            expect(0 < len(lost) < len(writer.acknowledged), "the cut is not in the middle of the writes")
            found = f"{len(writer.acknowledged)} writes acknowledged, {len(later)} after {named:#x}, {len(lost)} lost"

        sites.wait_until_superseded(sites.north, times=2)
        wait_for(lambda: KazooState.LOST in writer.states, DEADLINE_S, "the other site's client is told of its expiry")
        wait_for(writer.write, DEADLINE_S, "that client writes to the cell that went on")
        expect(set(after.acknowledged) <= set(writer.client.get_children("/")), "it sees another tree")
        journals = "".join(subprocess.run([cluster.program, "journal", "dump", "--payload", cluster.data(machine)],
                                          capture_output=True, text=True).stdout for machine in sites.north)
        expect(lost <= set(re.findall(r"w101-\d+", journals)), "the lost writes are not in the former site's journals")
        for client in (writer, after):
            client.client.stop()
        return found


def equal_sites(network: Network) -> str:
    """Two and two, with TLS between the replicas: neither site goes on by itself, and no acknowledged write is lost."""
    with two_sites(network, north=[1, 5], tls=True) as sites:
        cluster = sites.cluster
        writer = Writer(network, NORTH_CLIENT, sites.north)
        with contextlib.ExitStack() as cut:
            with writer.writing():
                writer.wait_for_writes(100)
                cut.enter_context(sites.cut_off([*SOUTH, SOUTH_CLIENT]))
            sites.recover(3, "--dry-run", until="stop this replica and run|has the longest log")
            code, _ = sites.recover(3, "--data", str(cluster.disk(3) / "no"), "--yes",
                                    until="stop it first, and leave|has the longest log")
            expect(code == 1 and not (cluster.disk(3) / "no").exists(), "the directory of a running replica is used")
            sites.go_on()
            after, lost = missing(sites, writer)
            expect(not lost, f"lost: {lost}")
            found = f"{len(writer.acknowledged)} writes acknowledged, none lost"
        sites.wait_until_superseded(sites.north, times=2)
        for machine in sites.north:
            sites.join(machine)
        wait_for(writer.write, DEADLINE_S, "the other site's client writes again")
        expect(KazooState.LOST in writer.states, "its former session goes on")
        for client in (writer, after):
            client.client.stop()

        # Once more, answered with no. The configuration now lists two of the members, and the log all four.
        with sites.cut_off(SOUTH), cluster.down([cluster.replicas[sites.source]], signal.SIGTERM):
            code, said = sites.recover(sites.source, "--data", str(cluster.disk(3) / "no"), answer="n\n",
                                       until="nothing was changed|has the longest log")
            expect(code == 1 and len(re.findall(r"^replica \d +voter", said, re.M)) == 4, said)
        wait_for(cluster.serves, DEADLINE_S, "the cell serves as before")
        return found


CASES = {"larger site": larger_site, "equal sites": equal_sites}


def main() -> int:
    only = options(CASES, __doc__).parse_args().only
    isolate()
    network = Network([*SERVERS, NORTH_CLIENT, SOUTH_CLIENT])
    return run_cases({name: functools.partial(case, network) for name, case in CASES.items()}, only)


if __name__ == "__main__":
    sys.exit(main())
