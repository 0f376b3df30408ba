#!/usr/bin/python3
"""Agents of the registry as real processes on loopback: they meet, watch services, notice who is killed, change their
keys, and feed a name server.

    registry_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import contextlib
import http.server
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

from harness.agent import Agent
from harness.cases import expect, run_chosen
from harness.cell import HOST, Cell, Replica, conclave_binary, free_ports, wait_for
from harness.timing import expect_within, hang_guard, is_latency_run

DEADLINE_S = 20
OLD_KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
NEW_KEY = "ff" * 32


def run(*arguments: object) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([conclave_binary(), *map(str, arguments)], capture_output=True, text=True,
                          timeout=hang_guard(30), check=False)


@contextlib.contextmanager
def agents(*arguments: object, names: str = "abcd") -> Iterator[list[Agent]]:
    """A group that has met."""
    group: list[Agent] = []
    try:
        for name in names:
            group.append(Agent(name, *arguments, join=group[0] if group else None))
        alive = {name: "alive" for name in names}
        wait_for(lambda: all(agent.members() == alive for agent in group), DEADLINE_S,
                 lambda: str([agent.members() for agent in group]))
        yield group
    finally:
        for agent in group:
            agent.stop(signal.SIGKILL)


def hear_each_other(group: list[Agent]) -> None:
    """Each has a sign of life of each, from now on."""
    began = time.monotonic()

    def silent() -> list[str]:
        since_ms = (time.monotonic() - began) * 1000
        return [f"{agent.name} of {row['name']}" for agent in group for row in agent.rows("members")
                if float(str(row["heard_ms"])) >= since_ms]

    wait_for(lambda: not silent(), DEADLINE_S, lambda: f"not heard: {silent()}")


# ---- cases


def meet() -> None:
    with agents() as group:
        answer = group[1].get("members")
        silence = answer["silence_ms"]
        expect(answer["agent"] == "b" and isinstance(silence, int), str(answer))
        expect_within(silence / 1000, 5, "hearing from another member")
        shown = run("registry", "members", "--agent", f"{HOST}:{group[2].http_port}")
        expect(shown.returncode == 0 and re.search(r"^a +alive +127\.0\.0\.1:\d+", shown.stdout, re.M), str(shown))
        events = run("registry", "events", "--json", "--agent", f"{HOST}:{group[0].http_port}")
        seen = [(event["member"], event["what"]) for event in json.loads(events.stdout)["events"]]
        if not is_latency_run():  # A member that a busy machine holds up is suspected, and then alive again.
            seen = list({event for event in seen if event[1] != "suspected"})
        expect(sorted(seen) == [(name, "alive") for name in "abcd"], events.stdout)
        expect(group[3].stop() == 0, "SIGTERM")
        wait_for(lambda: group[0].members()["d"] == "left", DEADLINE_S, "d has said good-bye")


def killed() -> None:
    """A member that is killed is noticed, and nobody else is suspected. It can be forgotten."""
    with agents() as group:
        group[3].stop(signal.SIGKILL)
        began = time.monotonic()
        missed = ("suspected", "dead")
        wait_for(lambda: all(agent.members()["d"] in missed for agent in group[:3]), 30, "d is missed", 0.1)
        print(f"  noticed by all after {time.monotonic() - began:.1f} s", flush=True)
        wait_for(lambda: all(agent.members()["d"] == "dead" for agent in group[:3]), 60, "d is held for dead", 0.2)
        wrong = missed if is_latency_run() else ("dead",)  # A busy machine can make a live member late.
        others = {str(event["member"]) for event in group[0].rows("events") if event["what"] in wrong}
        expect(others == {"d"}, f"suspected: {others}")
        forget = [run("registry", "forget", name, "--agent", f"{HOST}:{group[1].http_port}") for name in "adx"]
        expect([done.returncode for done in forget] == [1, 0, 1], str(forget))
        expect("a is still alive" in forget[0].stderr and "no member named x" in forget[2].stderr, str(forget))
        wait_for(lambda: all(set(agent.members()) == set("abc") for agent in group[:3]), DEADLINE_S, "d is forgotten")


class Health(http.server.BaseHTTPRequestHandler):
    status = 200

    def do_GET(self) -> None:
        self.send_response(self.status)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        pass


def services() -> None:
    """Each kind of check, a file of services that is read again, and what the name server makes of it."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="conclave-registry-"))
    ready = directory / "it's ready; really"
    ready.touch()
    server = http.server.ThreadingHTTPServer((HOST, 0), Health)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    port = server.server_address[1]
    file = directory / "services.toml"
    file.write_bytes(f"""\ufeff[[service]]\r
name = "web"\r
port = {port}\r
check = [{{ http = "http://{HOST}:{port}/", every_ms = 200 }}, {{ tcp = "{HOST}:{port}", every_ms = 200 }}]\r
[[service]]\r
name = "worker"\r
check = [{{ command = ["test", "-e", "{ready}"], every_ms = 200 }}]\r
[[service]]\r
name = "batch"\r
check = [{{ ttl_ms = 2000 }}]\r
""".encode())
    first = Agent("a", "--services", file, "--state", directory / "state")
    second = Agent("b", join=first)
    try:
        def healthy(**expected: bool) -> None:
            wait_for(lambda: second.services() == {f"{name} of a": well for name, well in expected.items()}, DEADLINE_S,
                     lambda: f"{expected}, not {second.services()}")

        all_well = {"web of a": True, "worker of a": True, "batch of a": True}
        wait_for(lambda: first.get("services/batch/pass", "PUT") == {} and second.services() == all_well, DEADLINE_S,
                 lambda: f"all are well: {second.services()}")
        ready.unlink()
        healthy(web=True, worker=False, batch=False)

        def has_reasons() -> bool:
            reasons = {str(row["service"]): str(row["reason"]) for row in second.rows("services")}
            return reasons["worker"] == "exit code 1" and "has sent no heartbeat" in reasons["batch"]

        wait_for(has_reasons, DEADLINE_S, lambda: str(second.rows("services")))

        stranger = run("registry", "members", "--agent", f"{HOST}:{port}")
        expect(stranger.returncode == 3 and "not a registry agent" in stranger.stderr, str(stranger))

        dns_port = free_ports(1)[0]
        with subprocess.Popen([conclave_binary(), "dns", "--listen", f"{HOST}:{dns_port}", "--registry",
                               f"reg.example={HOST}:{second.http_port}"], stderr=subprocess.DEVNULL) as dns:
            def dig(name: str, kind: str) -> list[str]:
                command = ["dig", f"@{HOST}", "-p", str(dns_port), "+short", "+tries=1", "+time=2", name, kind]
                done = subprocess.run(command, capture_output=True, text=True, timeout=hang_guard(30), check=False)
                return done.stdout.splitlines()

            wait_for(lambda: dig("web.reg.example", "A") == [HOST], DEADLINE_S, "web has an address in DNS")
            place = f"0 10 {port} a.member.reg.example."
            wait_for(lambda: dig("_web._tcp.reg.example", "SRV") == [place], DEADLINE_S, "the port of web in DNS")
            Health.status = 503
            healthy(web=False, worker=False, batch=False)
            wait_for(lambda: dig("web.reg.example", "A") == [], DEADLINE_S, "web has gone from DNS")
            dns.terminate()

        file.write_text("[[service]]\nname = 'web'\nprot = 1\n")
        first.process.send_signal(signal.SIGHUP)
        wait_for(lambda: "did you mean port" in first.said(), DEADLINE_S, "it says what is wrong")
        healthy(web=False, worker=False, batch=False)
        file.write_text("[[service]]\nname = 'plain'\n")
        first.process.send_signal(signal.SIGHUP)
        healthy(plain=True)

        before = first.rows("members")[0]["id"]
        expect(first.stop() == 0, first.said())
        first = Agent("a", "--services", file, "--state", directory / "state", join=second)
        expect(first.rows("members")[0]["id"] == before, "it is the same member after a restart")
        healthy(plain=True)
    finally:
        for agent in (first, second):
            agent.stop(signal.SIGKILL)
        server.shutdown()


def keys() -> None:
    """The key changes while all run; who has none is not heard."""
    with tempfile.TemporaryDirectory(prefix="conclave-registry-") as directory:
        file = pathlib.Path(directory) / "keys"
        file.write_text(OLD_KEY + "\n")
        file.parent.chmod(0o755)  # in a private directory a secret may have any mode
        open_file = run("agent", "--keys", file)
        expect(open_file.returncode == 2 and "chmod" in open_file.stderr, str(open_file))
        file.chmod(0o600)
        with agents("--keys", file, names="abc") as group:
            stranger = Agent("x", join=group[0])
            for content in (f"{OLD_KEY}\n{NEW_KEY}\n", f"{NEW_KEY}\n{OLD_KEY}\n", f"{NEW_KEY}\n"):
                file.write_text(content)
                for agent in group:
                    agent.read_files_again()
            refused = group[0].refused()
            hear_each_other(group)
            wait_for(lambda: group[0].refused() > refused, DEADLINE_S, "the stranger goes on asking")
            for agent in group:
                wait_for(lambda: agent.members() == dict.fromkeys("abc", "alive"), DEADLINE_S, agent.members)
            expect(stranger.members() == {"x": "alive"}, str(stranger.members()))
            expect("with another key, or is not encrypted" in group[0].said(), group[0].said())
            stranger.stop(signal.SIGKILL)


def halves() -> None:
    """Two halves that do not hear each other, since their keys differ: both go on answering, and are one again."""
    with tempfile.TemporaryDirectory(prefix="conclave-registry-") as directory:
        group: list[Agent] = []
        files = [pathlib.Path(directory) / name for name in ("left", "right")]

        def use_on_the_right(key: str) -> None:
            files[1].write_text(key + "\n")
            for agent in (one for one in group[1::2] if one.process.poll() is None):
                agent.read_files_again()

        def agree(side: list[Agent], **expected: str) -> None:
            wait_for(lambda: all(agent.members() == expected for agent in side), 90,
                     lambda: f"{expected}, not {[agent.members() for agent in side]}", 0.2)

        for file in files:
            file.write_text(OLD_KEY + "\n")
            file.chmod(0o600)
        try:
            for i, name in enumerate("abcdef"):
                group.append(Agent(name, "--keys", files[i % 2], join=group[0] if group else None))
            agree(group, **dict.fromkeys("abcdef", "alive"))
            use_on_the_right(NEW_KEY)
            expect(group[5].stop() == 0, "f leaves, and only its half hears of it")
            agree(group[0::2], a="alive", c="alive", e="alive", b="dead", d="dead", f="dead")
            agree(group[1:5:2], a="dead", c="dead", e="dead", b="alive", d="alive", f="left")
            use_on_the_right(OLD_KEY)
            healed = time.monotonic()
            while any(agent.members()[name] != "alive" for agent in group[:5] for name in "abcde"):
                expect(time.monotonic() < healed + hang_guard(90), str([agent.members() for agent in group[:5]]))
                expect(all(agent.members()["f"] != "alive" for agent in group[:5]), "f is back")
                time.sleep(0.1)
            print(f"  one again after {time.monotonic() - healed:.1f} s", flush=True)
        finally:
            for agent in group:
                agent.stop(signal.SIGKILL)


def told_at_once() -> None:
    """Whoever sees that it runs may have it read its files again."""
    for _ in range(5):
        port, http_port = free_ports(2)
        command = [conclave_binary(), "agent", "--listen", f"{HOST}:{port}", "--http", f"{HOST}:{http_port}"]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
            assert process.stderr
            for wanted in ("gossips", "reloaded the gossip keys"):
                expect(any(wanted in line for line in process.stderr), f"it has ended before it {wanted}")
                process.send_signal(signal.SIGHUP)
            process.kill()


def through_a_cell() -> None:
    """They find each other by a file of a cell, and go on without it."""
    with Cell() as cell:
        cell.start()
        cell.wait_serving()
        meeting = ["--meet", "/agents", "--servers", cell.chubby_hosts()]
        first = Agent("a", *meeting)
        wait_for(lambda: run("cat", "/agents", "--servers", cell.chubby_hosts()).stdout == f"{HOST}:{first.port}\n",
                 DEADLINE_S, "a is in the file")
        second = Agent("b", *meeting)
        try:
            both = {"a": "alive", "b": "alive"}
            wait_for(lambda: first.members() == second.members() == both, DEADLINE_S, "they have met")
            cell.kill()
            hear_each_other([first, second])
            wait_for(lambda: first.members() == both, DEADLINE_S, "without the cell")
        finally:
            for agent in (first, second):
                agent.stop(signal.SIGKILL)


def outdated_meeting_file() -> None:
    """An agent joins the group although the file lists only agents that are gone."""
    with Cell() as cell, contextlib.ExitStack() as running:
        cell.start()
        cell.wait_serving()

        def start(name: str) -> Agent:
            agent = Agent(name, "--meet", "/agents", "--servers", cell.chubby_hosts())
            running.callback(agent.stop, signal.SIGKILL)
            return agent

        first, second = start("a"), start("b")
        wait_for(lambda: len(first.members()) == len(second.members()) == 2, DEADLINE_S, "they have met")
        time.sleep(31)  # Both have then done the read that they planned while they were alone.
        gone = "".join(f"{HOST}:{port}\n" for port in free_ports(16))
        expect(run("put", "/agents", gone, "--servers", cell.chubby_hosts()).returncode == 0, "the file is replaced")
        late = start("c")
        wait_for(lambda: len(late.members()) == 3, 40, "the group contacts the new agent")


def client_address() -> None:
    """A replica announces its services at the address on which they listen."""
    agent = Agent("a")
    try:
        with MemberCell(agent, replicas=1) as cell:
            replica = cell.replicas[1]
            replica.config.write_text(replica.config.read_text().replace(f"clientPortAddress={HOST}",
                                                                         "clientPortAddress=127.0.3.2"))
            cell.start()
            wait_for(lambda: [row["host"] for row in agent.rows("services/zookeeper")] == ["127.0.3.2"], DEADLINE_S,
                     lambda: str(agent.rows("services")))
    finally:
        agent.stop(signal.SIGKILL)


class MemberCell(Cell):
    """A cell whose replicas are members of the registry, too."""

    def __init__(self, join: Agent, replicas: int = 3) -> None:
        self.join = join
        super().__init__(replicas)

    def configure(self, replica: Replica) -> None:
        super().configure(replica)
        port, http_port = free_ports(2)
        with replica.config.open("a") as file:
            file.write(f"conclave.registry.enabled=true\nconclave.registry.port={port}\n"
                       f"conclave.registry.http_port={http_port}\nconclave.registry.join={HOST}:{self.join.port}\n")

    def move(self, replica: Replica) -> None:
        """Its peers reach it by other ports from now on, which they are not told."""
        old, replica.peer_ports = replica.peer_ports, free_ports(2)
        text = replica.config.read_text()
        line = f"server.{replica.number}={HOST}:"
        moved = text.replace(f"{line}{old[0]}:{old[1]}", f"{line}{replica.peer_ports[0]}:{replica.peer_ports[1]}")
        expect(moved != text, text)
        replica.config.write_text(moved)


def replicas() -> None:
    """Replicas say where they are and whether they serve, and find each other when all of them have moved."""
    agent = Agent("a")
    try:
        with MemberCell(agent) as cell:
            serve = {f"{service} of conclave-{number}": True
                     for service in ("zookeeper", "locks") for number in cell.replicas}
            cell.start()
            cell.wait_serving()
            wait_for(lambda: agent.services() == serve, DEADLINE_S, lambda: str(agent.services()))
            cell.stop()
            wait_for(lambda: agent.services() == {}, DEADLINE_S, lambda: str(agent.services()))
            for replica in cell.replicas.values():
                cell.move(replica)
            cell.start()
            cell.wait_serving()
            wait_for(lambda: agent.services() == serve, DEADLINE_S, lambda: str(agent.services()))
    finally:
        agent.stop(signal.SIGKILL)


class LossyRelay:
    """Forwards datagrams between one peer and `port`. It drops the next `losses` datagrams of the peer."""

    def __init__(self) -> None:
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((HOST, 0))
        self.port = self.socket.getsockname()[1]
        self.losses = 0

    def forward(self, port: int) -> None:
        peer = None
        while True:
            datagram, sender = self.socket.recvfrom(2048)
            if sender != (HOST, port):
                peer = sender
                if self.losses > 0:
                    self.losses -= 1
                else:
                    self.socket.sendto(datagram, (HOST, port))
            elif peer:
                self.socket.sendto(datagram, peer)


def farewell() -> None:
    """A stopping replica repeats its farewell, so that it is not taken for dead if datagrams are lost."""
    relay = LossyRelay()
    agent = Agent("a", "--advertise", f"{HOST}:{relay.port}")
    threading.Thread(target=relay.forward, args=(agent.port,), daemon=True).start()
    agent.port = relay.port
    try:
        with MemberCell(agent, replicas=1) as cell:
            cell.start()
            wait_for(lambda: agent.services().get("zookeeper of conclave-1"), DEADLINE_S, lambda: str(agent.services()))
            relay.losses = 2
            expect(cell.stop() == {1: 0}, "the replica exits with 0")
            wait_for(lambda: agent.members()["conclave-1"] == "left", DEADLINE_S, lambda: str(agent.members()))
    finally:
        agent.stop(signal.SIGKILL)


def refused() -> None:
    taken = socket.create_server((HOST, 0))
    here = ["--listen", f"{HOST}:{free_ports(1)[0]}"]
    cases: list[tuple[list[object], int, str]] = [
        (["agent", *here, "--http", f"{HOST}:{taken.getsockname()[1]}"], 1, "--http: listen"),
        (["agent", *here, "--advertise", "here.example"], 2, "--advertise: here.example is a host name"),
        (["agent", *here, "--meet", "agents"], 2, "--meet"),
        (["agent", "--name", "A b"], 2, "--name"),
        (["agent", "--http", "8080"], 2, "--http: 8080 is a port without a host"),
        (["agent", "--listen", "0.0.0.0:0x"], 2, "--listen"),
        (["agent", "--listen", f"0.0.0.0:{free_ports(1)[0]}"], 1, "every address"),
        (["agent", "--services", "/does/not/exist"], 2, "/does/not/exist"),
        (["agent", "--tag", "role"], 2, "KEY=VALUE"),
        (["registry", "members", "--agent", f"{HOST}:{free_ports(1)[0]}"], 3, "refused"),
        (["registry", "services", "A/B"], 2, "is not a valid name"),
        (["registry", "forget"], 2, "member"),
        (["registry", "forget", "a.example.com"], 2, "is not a valid name"),
    ]
    for arguments, code, reason in cases:
        done = run(*arguments)
        expect(done.returncode == code and reason in done.stderr, f"{arguments}: {done}")
    taken.close()


CASES: dict[str, Callable[[], None]] = {"meet": meet, "killed": killed, "services": services, "keys": keys,
                                        "halves": halves, "told_at_once": told_at_once,
                                        "through_a_cell": through_a_cell, "replicas": replicas, "farewell": farewell,
                                        "refused": refused, "client_address": client_address,
                                        "outdated_meeting_file": outdated_meeting_file}

if __name__ == "__main__":
    os.environ.pop("CONCLAVE_AGENT", None)
    sys.exit(run_chosen(CASES, __doc__))
