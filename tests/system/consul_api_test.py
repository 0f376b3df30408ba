#!/usr/bin/python3
"""Consul's HTTP API on real agents: registrations spread, survive a restart, and pass through agents of 0.3.0.

    consul_api_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
tests/applications/consul_compare.py compares the calls with Consul's.
"""
import concurrent.futures
import contextlib
import hashlib
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from typing import Any

from harness import released
from harness.agent import Agent
from harness.cases import expect, run_chosen
from harness.cell import HOST, conclave_binary, free_ports, wait_for
from harness.consul_api import ConsulClient
from harness.timing import hang_guard

DEADLINE_S = 30
# Hashes do not compress, so these tags need several gossip values.
TAGS = ["v2", *(f"traefik.http.routers.r{i}.rule=Host(`{hashlib.sha256(bytes(i)).hexdigest()}`) && Path(`/ä,\"`)"
                for i in range(30))]
WEB = {"Name": "web", "ID": "web-10.1.1.1:80", "Address": "10.1.1.1", "Port": 80, "Tags": TAGS, "Meta": {"a": "b c"}}


class Machines(contextlib.ExitStack):
    """Ends the processes and removes the files of one case."""

    def __init__(self) -> None:
        super().__init__()
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="conclave-consul-")))

    def start(self, name: str, *arguments: object, **settings: Any) -> tuple[Agent, ConsulClient]:
        agent = Agent(name, *arguments, **settings)
        self.callback(agent.stop, signal.SIGKILL)
        return agent, ConsulClient(agent.http_port)

    def name_server(self, agent: Agent, program: pathlib.Path | None = None) -> Callable[..., list[str]]:
        """Returns a function that gives the status of a query, followed by the data of its records."""
        port, = free_ports(1)
        process = self.enter_context(subprocess.Popen(
            [program or conclave_binary(), "dns", "--listen", f"{HOST}:{port}", "--registry",
             f"reg.example={HOST}:{agent.http_port}"], stderr=subprocess.DEVNULL))
        self.callback(process.kill)

        def dig(name: str, kind: str = "A") -> list[str]:
            command = ["dig", f"@{HOST}", "-p", str(port), "+tries=1", "+time=2", f"{name}.reg.example", kind]
            text = subprocess.run(command, capture_output=True, text=True, timeout=hang_guard(30), check=False).stdout
            return re.findall(r"status: (\w+)", text) + re.findall(r"^[^;].*\sIN\s+(?:A|SRV)\s+(.*)", text, re.M)
        return dig


def becomes(read: Callable[[], object], expected: object) -> None:
    wait_for(lambda: read() == expected, DEADLINE_S, lambda: f"{expected}, not {read()}")


def described(client: ConsulClient) -> Iterator[dict[str, object]]:
    for entry in client.get("health/service/web").json:
        yield {field: entry["Service"]["Service" if field == "Name" else field] for field in WEB}


# ---- cases


def deploy() -> None:
    """A service is registered, reports its health, is drained and is deregistered. Another agent and DNS follow."""
    with Machines() as machines, concurrent.futures.ThreadPoolExecutor() as threads:
        first, local = machines.start("a")
        second, remote = machines.start("b", join=first)
        dig = machines.name_server(second)
        local.register(**WEB, Check={"TTL": "10m"})
        expect(list(described(local)) == [WEB] and not local.passing("web"), "the agent knows its own change at once")
        becomes(lambda: list(described(remote)), [WEB])

        before = remote.get("health/service/web?passing")
        waiting = threads.submit(remote.get, f"health/service/web?passing&index={before.consul_index}&wait=50s")
        local.put(f"agent/check/pass/service:{WEB['ID']}")
        after = waiting.result()
        expect(len(after.json) == 1 and after.consul_index > before.consul_index, f"{before}, then {after}")
        becomes(lambda: dig("web"), ["NOERROR", "10.1.1.1"])
        becomes(lambda: dig("_web._tcp", "SRV"), ["NOERROR", "0 10 80 ip-10-1-1-1.addr.reg.example.", "10.1.1.1"])
        expect([row["host"] for row in second.rows("services/web")] == ["10.1.1.1"], "the agent's own API")

        for path in (f"agent/service/maintenance/{WEB['ID']}", "agent/maintenance"):
            local.put(f"{path}?enable=true&reason=deploy")
            becomes(lambda: remote.passing("web"), [])
            local.put(f"{path}?enable=false")
            becomes(lambda: remote.passing("web"), [WEB["ID"]])
        local.put(f"agent/service/deregister/{WEB['ID']}")
        becomes(lambda: remote.get("catalog/services").json, {})
        becomes(lambda: dig("web"), ["NXDOMAIN"])


def restart() -> None:
    """What the agent has confirmed survives kill -9, and indexes do not go back."""
    with Machines() as machines:
        file = machines.directory / "services.toml"
        file.write_text("[[service]]\nname = 'batch'\ncheck = [{ ttl_ms = 600000 }]\n")
        arguments = ("--services", file, "--state", machines.directory / "state")
        agent, client = machines.start("a", *arguments)
        client.register(**WEB, Check={"TTL": "10m"})
        client.register(Name="web", ID="drained")
        client.register(Name="web", ID="gone")
        client.put(f"agent/check/pass/service:{WEB['ID']}")
        agent.get("services/batch/pass", "PUT")
        client.put("agent/service/maintenance/drained?enable=true&reason=deploy")
        client.put("agent/service/deregister/gone")
        before = [client.get(path) for path in ("agent/services", "agent/checks", "health/service/web")]
        agent.stop(signal.SIGKILL)

        agent, client = machines.start("a", *arguments)
        after = [client.get(path) for path in ("agent/services", "agent/checks", "health/service/web")]
        expect([one.json for one in after[:2]] == [one.json for one in before[:2]], f"{before}, then {after}")
        expect(after[2].consul_index > before[2].consul_index, "the index has gone back")
        expect(client.passing("web") == [WEB["ID"]] and client.passing("batch") == ["batch"], str(after))
        client.put("agent/maintenance?enable=true")
        expect(agent.stop() == 0, agent.said())
        agent, client = machines.start("a", *arguments)
        expect(client.passing("batch") == [], "the machine is still in maintenance")

        agent.stop()
        (machines.directory / "state/services.json").write_text("{}")
        ports = free_ports(2)
        done = subprocess.run([conclave_binary(), "agent", "--listen", f"{HOST}:{ports[0]}", "--http",
                               f"{HOST}:{ports[1]}", *map(str, arguments)], capture_output=True, text=True,
                              timeout=hang_guard(30), check=False)
        expect(done.returncode == 1 and "services.json is damaged" in done.stderr, str(done))


def not_joined() -> None:
    """An agent that cannot reach the others yet answers for its own services, and denies no other."""
    with Machines() as machines:
        ports = free_ports(2)
        agent, client = machines.start("b", "--join", f"{HOST}:{ports[0]}")
        client.register(Name="own")
        dig = machines.name_server(agent)
        becomes(lambda: dig("own"), ["NOERROR", HOST])
        expect(dig("web") == ["SERVFAIL"], str(dig("web")))
        expect(client.call("GET", "services/web").status == 503, "the agent's own API")

        _, other = machines.start("a", ports=ports)
        other.register(Name="web")
        becomes(lambda: dig("web"), ["NOERROR", HOST])
        becomes(lambda: dig("unknown"), ["NXDOMAIN"])


def no_room() -> None:
    """An agent refuses to start rather than lose registrations to a larger services file."""
    with Machines() as machines:
        file = machines.directory / "services.toml"
        file.write_text("")
        arguments = ("--services", file, "--state", machines.directory / "state")
        agent, client = machines.start("a", *arguments)
        for number in range(31):
            client.register(Name=f"web{number}")
        agent.stop()
        file.write_text("[[service]]\nname = 'one'\n[[service]]\nname = 'two'\n")
        ports = free_ports(2)
        done = subprocess.run([conclave_binary(), "agent", "--listen", f"{HOST}:{ports[0]}", "--http",
                               f"{HOST}:{ports[1]}", *map(str, arguments)], capture_output=True, text=True,
                              timeout=hang_guard(10), check=False)
        expect(done.returncode == 1 and "at most 32 services" in done.stderr, str(done))
        file.write_text("[[service]]\nname = 'one'\n")
        _, client = machines.start("a", *arguments)
        expect(len(client.get("agent/services").json) == 32, "all registrations are kept")


def last_member() -> None:
    """An agent does not wait after a restart for a member that was removed just before."""
    with Machines() as machines:
        state = machines.directory / "state"
        first, _ = machines.start("a", "--state", state)
        second, _ = machines.start("b", join=first)

        def remembers() -> bool:
            return (state / "member").exists() and f":{second.port}" in (state / "member").read_text()
        becomes(remembers, True)
        second.stop()
        becomes(lambda: first.members()["b"], "left")
        first.get("members/b/forget", "PUT")
        wait_for(lambda: not remembers(), 5, "the agent saves that it is the last member")
        first.stop(signal.SIGKILL)
        _, client = machines.start("a", "--state", state)
        expect(client.get("catalog/services").json == {}, "the agent has joined at once")


def bodies() -> None:
    """Clients send a body in chunks, or ask before they send it."""
    with Machines() as machines:
        agent, client = machines.start("a")
        head = b"PUT /v1/agent/service/register HTTP/1.1\r\nHost: localhost\r\n"
        stream = socket.create_connection((HOST, agent.http_port), hang_guard(30))
        with stream, stream.makefile("rb") as lines:
            stream.sendall(head + b"Expect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n")
            expect(lines.readline().startswith(b"HTTP/1.1 100") and lines.readline() == b"\r\n", "100 Continue")
            stream.sendall(b'8\r\n{"Name":\r\n6\r\n"web"}\r\n0\r\n\r\n')
            expect(lines.readline().startswith(b"HTTP/1.1 200"), "the registration")
        page = client.call("PUT", "agent/service/deregister/web", headers={"Origin": "http://example.com"})
        expect(page.status == 403 and client.passing("web") == ["web"], str(page))


def previous_release() -> None:
    """An agent of 0.3.0 passes new services on, never sends clients to a wrong address, and announces its own."""
    with Machines() as machines:
        program = released.unpack(released.PREVIOUS, machines.directory / "conclave")
        file = machines.directory / "services.toml"
        file.write_text("[[service]]\nname = 'old'\nport = 1\ntags = ['v1']\ncheck = [{ ttl_ms = 600000 }]\n")
        old, _ = machines.start("old", "--services", file, program=program)
        state = machines.directory / "state"
        first, local = machines.start("a", "--state", state, join=old)
        local.register(**WEB)
        local.register(Name="plain", Port=81, Tags=TAGS)
        seen = {"web of a": False, "plain of a": True}
        becomes(old.services, seen)
        rows = {row["service"]: row for row in old.rows("services")}
        expect("upgrade this agent" in str(rows["web"]["reason"]) and rows["plain"]["tags"] == ["v2"], str(rows))
        old_dig, new_dig = machines.name_server(first, program), machines.name_server(old)
        becomes(lambda: old_dig("web"), ["NOERROR", "10.1.1.1"])
        becomes(lambda: new_dig("plain"), ["NOERROR", HOST])

        # The second new agent can learn only from the old one, since the first is paused.
        def learns_from_old() -> bool:
            first.process.send_signal(signal.SIGSTOP)
            probe, client = machines.start("probe", join=old)
            learned = list(described(client)) == [WEB]
            probe.stop()
            first.process.send_signal(signal.SIGCONT)
            return learned
        wait_for(learns_from_old, DEADLINE_S, "the old agent passes the whole service on", 2)

        for verb, status in (("pass", None), ("fail?reason=full", "critical")):
            old.get(f"services/old/{verb}", "PUT")
            becomes(lambda: [[check["Status"] for check in entry["Checks"] if check["ServiceID"]]
                             for entry in local.get("health/service/old?tag=v1").json], [[status] if status else []])
        local.put("agent/maintenance?enable=true")
        becomes(old.services, {"web of a": False, "plain of a": False, "old of old": False})

        member = first.get("agent")["id"]
        expect(first.stop() == 0, first.said())
        rolled_back, _ = machines.start("a", "--state", state, join=old, program=program)
        expect(rolled_back.get("agent")["id"] == member, "0.3.0 opens the state directory")


CASES: dict[str, Callable[[], None]] = {"deploy": deploy, "restart": restart, "not_joined": not_joined,
                                        "no_room": no_room, "last_member": last_member, "bodies": bodies,
                                        "previous_release": previous_release}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
