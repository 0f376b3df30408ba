#!/usr/bin/python3
"""What a server shows over HTTP: the same figures as its four-letter words, and the fields of ZooKeeper's AdminServer.

    monitoring_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import contextlib
import json
import pathlib
import select
import socket
import sys
import time

from harness import readers
from harness.cases import expect, run_chosen
from harness.cell import HOST, Cell, Ensemble, Replica, wait_for
from harness.console import get
from harness.kazoo_clients import Kazoo, started
from harness.timing import expect_within
from harness.zk_ensemble import ZooKeeperEnsemble

SOON_S = 10
JARS = pathlib.Path("/usr/share/java")
# Of its AdminServer; the manifest of ZooKeeper's own jar does not name them all.
ADMIN_JARS = ["servlet-api", "jackson-core", "jackson-annotations", "jackson-databind"] + [
    f"jetty9-{part}" for part in ("http", "io", "server", "servlet", "security", "util", "util-ajax")
]
COMMANDS = ("conf", "cons", "dirs", "dump", "isro", "lead", "lsnp", "ruok", "srvr", "stat", "voting_view", "wchc",
            "wchp", "wchs", "nope")
# Fields of what is not offered here: TLS, lists of addresses, a count of slow syncs.
WITHOUT_MEANING = {"provider_null", "fsync_threshold_exceed_count"} | {
    f"non_mtls{where}_conn_count" for where in ("remote", "local")
}
# Of sessions ZooKeeper's master tells when they expire, and a replica their time-outs.
WITHOUT_MEANING |= {"expiry_time_to_session_ids", "session_id_to_timeout"}


class WatchedZooKeeper(ZooKeeperEnsemble):
    def command(self, replica: Replica) -> list[str]:
        command: list[str] = super().command(replica)
        command[command.index("-cp") + 1] += "".join(f":{JARS / name}.jar" for name in ADMIN_JARS)
        return command


def client_of(replica: Replica):
    return started(Kazoo(replica.address))


def metrics(port: int) -> dict[str, float]:
    """By name and labels, as they stand there."""
    rows = [line.rsplit(" ", 1) for line in get(port, "/metrics")[1].splitlines() if not line.startswith("#")]
    return {name: float(value) for name, value in rows}


def shape(value: object) -> object:
    """An answer without its values, but for the names of fields. Where ids of sessions stand for these: one of them."""
    if isinstance(value, dict):
        named = {"ID" if key.lstrip("-").isdigit() else key: inner for key, inner in value.items()}
        return {key: shape(inner) for key, inner in named.items() if key not in WITHOUT_MEANING}
    if isinstance(value, list):
        return [shape(inner) for inner in value[:1]]
    return float if isinstance(value, (int, float)) and not isinstance(value, bool) else type(value)


def answers(kind: type[Ensemble], replicas: int) -> dict[str, dict[str, object]]:
    """The shape of each command's answer, by the mode of who gives it."""
    with kind(replicas, http=True) as ensemble:
        ensemble.start()
        wait_for(lambda: all(ensemble.mode(n) for n in ensemble.replicas), 40, ensemble.describe, 0.1)
        out = {}
        for number, replica in ensemble.replicas.items():
            port = replica.http_port
            wait_for(lambda p=port: get(p, "/commands")[0] == 200, SOON_S, ensemble.describe, 0.1)
            with client_of(replica) as client:
                client.create("/mine", ephemeral=True)
                client.exists("/mine", watch=print)
                out[ensemble.mode(number)] = {c: shape(json.loads(get(port, f"/commands/{c}")[1])) for c in COMMANDS}
        return out


# ---- cases


def figures_are_those_of_mntr() -> None:
    with Cell(settings={"syncLimit": 1}, http=True) as cell:
        cell.start()
        master = cell.wait_serving()
        for number, replica in cell.replicas.items():
            port = replica.http_port
            expect(get(port, "/health") == (200, "ok\n"), f"health of {number}")
            wait_for(lambda: get(port, "/ready") == (200, "ready\n"), SOON_S, f"readiness of {number}")
            expect(get(port, "/nothing")[0] == 404, "a path that there is not")
            seen, word = metrics(port), cell.mntr(number)
            known = [key for key in word if key.startswith("zk_") and key[3:] in seen]
            expect(len(known) > (35 if number == master else 25), f"only {known}")
            for key in ("znode_count", "quorum_size", "global_sessions", "max_file_descriptor_count"):
                expect(seen[key] == float(word[f"zk_{key}"]), f"{key} of {number}: {seen[key]}, {word[f'zk_{key}']}")
            readers.zabbix(get(port, "/commands/monitor")[1], get(port, "/commands/connections")[1])
        port = cell.replicas[master].http_port
        wait_for(lambda: metrics(port)["diff_count"] >= 2, 10, "both are brought into step by the log")
        wait_for(lambda: metrics(port)["synced_followers"] == 2, SOON_S, "both follow")
        before = metrics(port)
        expect(before["snap_count"] == 0, f"by a snapshot: {before['snap_count']}")
        with client_of(cell.replicas[master]) as client:
            for n in range(10):
                client.create(f"/{n}")
                client.exists(f"/{n}")
                # The followers alone are a quorum, so a slow master could sync several writes at once.
                wait_for(lambda: metrics(port)["fsynctime_count"] > before["fsynctime_count"] + n, SOON_S, "a sync")
        latencies = ("readlatency", "updatelatency", "fsynctime")

        def counted() -> dict[str, float] | None:
            seen = metrics(port)
            return seen if all(seen[f"{name}_count"] >= before[f"{name}_count"] + 10 for name in latencies) else None

        after = wait_for(counted, SOON_S, "ten writes and reads are counted")
        for name in latencies:
            added = after[f"{name}_count"] - before[f"{name}_count"]
            expect(added <= 30, f"{name}: {added} more after ten writes and reads")
            expect(after[f"{name}_sum"] > before[f"{name}_sum"], f"{name} takes time")
            median, slow = (after[f'{name}{{quantile="{q}"}}'] for q in ("0.5", "0.99"))
            expect(0 < median <= slow, f"quantiles of {name}: {median}, {slow}")
        with client_of(cell.replicas[master]) as client:  # whose session goes on elsewhere
            client.set_hosts(cell.hosts(*(n for n in cell.replicas if n != master)))
            cell.kill(master)
            client.retry(client.exists, "/")
            others = [n for n in cell.replicas if n != master]
            cell.wait_serving(*others)
            later = {n: json.loads(get(cell.replicas[n].http_port, "/commands/monitor")[1]) for n in others}
            expect(sum(seen["connection_revalidate_count"] for seen in later.values()) == 1, f"one came back: {later}")
        for seen in later.values():
            elections = seen["cnt_election_time"], seen["avg_election_time"]
            expect(elections[0] >= 1 and elections[1] > 0, f"number and length of elections: {elections}")
            expect_within(elections[1] / 1000, 5, "the average election")
        cell.start(master)
        cell.wait_serving()
        port = cell.replicas[master].http_port
        cell.kill(*others)
        wait_for(lambda: get(port, "/ready")[0] == 503, SOON_S, "one of three is not ready", 0.1)
        expect(get(port, "/health")[0] == 200, "and works")


def who_is_slow_holds_up_nobody() -> None:
    with Cell(1, http=True) as cell:
        cell.start()
        port = cell.replicas[1].http_port
        wait_for(lambda: get(port, "/ready")[0] == 200, SOON_S, cell.describe, 0.1)
        slow = [socket.create_connection((HOST, port)) for _ in range(10)]
        for client in slow:
            client.sendall(b"GET /metrics HTTP/1.1\r\n")

        def trickle() -> None:
            """Keeps the slow requests from timing out, so that a server that waited for them would hang."""
            for client in slow:
                with contextlib.suppress(OSError):
                    client.sendall(b"x")

        began = time.monotonic()
        for _ in range(200):
            trickle()
            expect(get(port, "/metrics")[0] == 200, "answered beside them")
        expect_within(time.monotonic() - began, 10, "answering 200 requests")
        expect(not select.select(slow, [], [], 0)[0], "the answers came only after a slow connection was closed")
        began, server = time.monotonic(), cell.replicas[1].process
        server.terminate()
        wait_for(lambda: trickle() or server.poll() is not None, SOON_S, "the server ends while they are open", 0.1)
        expect_within(time.monotonic() - began, 5, "stopping the server")
        expect(server.returncode == 0, f"the server exited with {server.returncode}")
        for client in slow:
            client.close()


def a_taken_port_is_told_and_does_without() -> None:
    with Cell(1, http=True) as cell, socket.socket() as taken:
        replica = cell.replicas[1]
        taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # A reserved port can still be in TIME_WAIT.
        taken.bind((HOST, replica.http_port))
        taken.listen()
        cell.start()
        wait_for(lambda: cell.mode(1), SOON_S, cell.describe)
        expect("cannot open the HTTP port" in replica.log.read_text(), cell.describe())


def commands_have_the_fields_of_zookeepers() -> None:
    theirs, ours = answers(WatchedZooKeeper, 2), answers(Cell, 2)
    expect(theirs.keys() == ours.keys(), f"modes {ours.keys()} instead of {theirs.keys()}")
    for mode, commands in theirs.items():
        for command, expected in commands.items():
            got = ours[mode][command]
            expect(got == expected, f"{command} of a {mode}: {got}\ninstead of {expected}")


CASES = {
    "figures": figures_are_those_of_mntr,
    "slow": who_is_slow_holds_up_nobody,
    "taken": a_taken_port_is_told_and_does_without,
    "commands": commands_have_the_fields_of_zookeepers,
}


if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
