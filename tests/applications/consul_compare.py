#!/usr/bin/python3
"""Compares the agent's Consul API with Consul from conda-forge, and runs Consul's command line against both.

    consul_compare.py [--seed N] [--operations N] [--only NAME]

Needs micromamba. Prints the cases and `N passed, M failed`.
"""
import concurrent.futures
import contextlib
import json
import pathlib
import random
import signal
import socket
import sys
import tempfile
from collections.abc import Callable, Iterator
from typing import Any

from application import conda_package
from harness.agent import Agent
from harness.cases import expect, options, run_cases
from harness.cell import HOST, free_ports, wait_for
from harness.consul_api import ConsulClient
from processes import Processes, output

VERSION = "1.7.3"
DEADLINE_S = 20
NAMES = ["web", "db", "Mixed-Case_1"]
IDS = ["web", "web-1", "10.0.0.1:80", "_nomad-task-" + "0f" * 40, "a b/ü"]
TAGS = ["v1", "V2", "traefik.http.routers.web.rule=Host(`example.com`) && PathPrefix(`/a,b`)", "größe \"x\""]
# These fields are compared wherever they occur. The others are IDs, indexes, free text, or belong to Consul Connect.
COMPARED = {"Node", "Address", "Datacenter", "Service", "ID", "Tags", "Meta", "Port", "Weights", "Passing", "Warning",
            "EnableTagOverride", "Checks", "CheckID", "Name", "Status", "Notes", "ServiceID", "ServiceName", "Type",
            "ServiceAddress", "ServicePort", "ServiceMeta"}
READS = ["catalog/services", "catalog/nodes", "catalog/datacenters", "agent/services", "agent/checks",
         "health/state/any", "health/state/critical", "health/state/warning", "health/service/unknown",
         "health/service/WEB", "health/service/web?tag=v2", "health/service/web?tag=v1&tag=V2",
         "health/service/web?passing=false&stale&dc=dc1", "health/service/db?node-meta=rack:r1",
         "health/service/db?node-meta=rack:r2", "catalog/service/web?tag=v1",
         *(f"{call}/{name}{query}" for name in NAMES for call, query in (
             ("health/service", ""), ("health/service", "?passing"), ("health/checks", ""), ("catalog/service", "")))]
Request = tuple[str, str, object]


class Pair(contextlib.ExitStack):
    """A Consul agent and a Conclave agent with the same name and metadata."""

    def __init__(self) -> None:
        super().__init__()
        self.program = conda_package("consul", VERSION) / "bin/consul"
        self.processes = Processes(pathlib.Path(self.enter_context(tempfile.TemporaryDirectory())))
        self.callback(self.processes.close)
        http, serf, server = free_ports(3)
        config = self.processes.write("consul", "config.json", json.dumps({
            "node_name": "m1", "bind_addr": HOST, "disable_update_check": True, "node_meta": {"rack": "r1"},
            "check_update_interval": "0s",
            "ports": {"http": http, "serf_lan": serf, "server": server, "serf_wan": -1, "dns": -1, "grpc": -1}}))
        self.processes.spawn("consul", self.program, "agent", "-dev", "-config-file", config)
        agent = Agent("m1", "--tag", "rack=r1")
        self.callback(agent.stop, signal.SIGKILL)
        self.clients = ConsulClient(http), ConsulClient(agent.http_port)
        wait_for(lambda: "Synced node info" in self.processes.log("consul"), DEADLINE_S, "Consul starts")

    def expect_equal(self, history: object) -> None:
        """Consul copies an agent's changes to its catalog in the background."""
        def difference() -> str:
            for path in READS:
                theirs, ours = (comparable(path, client.get(path).json) for client in self.clients)
                if theirs != ours:
                    return f"after {history}, {path}:\nConsul:   {theirs}\nConclave: {ours}"
            return ""
        wait_for(lambda: not difference(), DEADLINE_S, difference)


def projected(value: Any) -> Any:
    if isinstance(value, list):
        return sorted(map(projected, value), key=lambda one: json.dumps(one, sort_keys=True))
    if not isinstance(value, dict):
        return value
    kept = {key: item if key.endswith("Tags") else projected(item) for key, item in value.items()
            if key in COMPARED and not key.endswith("Meta")}
    for key in {"Meta", "ServiceMeta"} & value.keys():
        kept[key] = {name: text for name, text in (value[key] or {}).items() if name != "consul-network-segment"}
    if "Datacenter" in value:
        expect(len(kept.pop("ID")) == 36, f"a node's ID is a UUID: {value}")
    return kept


def comparable(path: str, value: Any) -> Any:
    if path == "catalog/services":
        return {name: sorted(tags) for name, tags in value.items() if name != "consul"}
    if path == "agent/checks":
        return {key: (projected(check), check["Type"] == "ttl" and check["Output"]) for key, check in value.items()}
    return {key: projected(one) for key, one in value.items()} if path == "agent/services" else projected(value)


def quoted(text: str) -> str:
    return "".join(f"%{byte:02X}" for byte in text.encode())


def random_requests(draw: random.Random, open_port: int, closed_port: int) -> Iterator[Request]:
    def check(check_id: str = "") -> dict[str, object]:
        fields = {"TTL": "1h", "Status": draw.choice(["", "passing", "warning"]), "Notes": draw.choice(["", "a note"])}
        return {**fields, "CheckID": check_id, "Name": draw.choice(["", "a name"]) if check_id else ""}

    while True:
        service = draw.choice(IDS)
        check_id = quoted(draw.choice([f"service:{service}", f"service:{service}:1", f"own:{service}"]))
        probe = {"CheckID": f"probe:{service}", "TCP": f"{HOST}:{draw.choice([open_port, closed_port])}",
                 "Interval": "200ms"}
        definition = {"ID": service, "name": NAMES[IDS.index(service) % len(NAMES)], "Port": draw.choice([0, 80]),
                      "Tags": draw.sample(TAGS, draw.randrange(4)), "Meta": draw.choice([None, {"k": "v w", "K2": ""}]),
                      "Address": draw.choice(["", "10.1.1.1", "fd00::1", "db.example.com"]),
                      **draw.choice([{}, {"Check": {}}, {"Check": check()}, {"Checks": [check()]},
                                     {"Checks": [check(), check(f"own:{service}"), probe]}])}
        enable = draw.choice(["true", "false", "false"])
        yield draw.choice([
            ("PUT", "agent/service/register", definition), ("PUT", "agent/service/register", definition),
            ("PUT", f"agent/service/deregister/{quoted(service)}", None),
            ("PUT", f"agent/check/{draw.choice(['pass', 'warn', 'fail'])}/{check_id}?note=n{draw.randrange(2)}", None),
            ("PUT", f"agent/check/update/{check_id}", {"Status": "passing", "Output": "fine"}),
            ("PUT", "agent/check/register", {"ID": f"own:{service}", "Name": "own", "ServiceID": service, "TTL": "1h"}),
            ("PUT", f"agent/check/deregister/{check_id}", None),
            ("PUT", f"agent/service/maintenance/{quoted(service)}?enable={enable}&reason=deploy", None),
            ("PUT", f"agent/maintenance?enable={enable}&reason=reboot", None)])


# ---- cases


def random_operations(seed: int, count: int) -> str:
    """Both accept the same changes, and then give the same answers."""
    succeeded = 0
    with Pair() as pair, socket.create_server((HOST, 0), backlog=4096) as listener:
        history: list[Request] = []
        requests = random_requests(random.Random(seed), listener.getsockname()[1], free_ports(1)[0])
        for _, request in zip(range(count), requests):
            history.append(request)
            theirs, ours = (client.call(*request) for client in pair.clients)
            # Consul 1.7 answers 500 for an unknown check, and later releases 404.
            expect(theirs.status == ours.status or (theirs.status, ours.status) == (500, 404),
                   f"seed {seed}, {request}: {theirs}, but {ours}")
            succeeded += ours.status == 200
            pair.expect_equal(f"seed {seed}, {history[-5:]}")
    expect(succeeded > count / 2, f"only {succeeded} of {count} changes succeeded")
    return f"seed {seed}: {succeeded} changes and {count - succeeded} refusals, each followed by {len(READS)} reads"


def mistakes() -> None:
    register = "agent/service/register"
    requests: list[Request] = [
        *(("GET", f"health/service/{rest}", None) for rest in ("", "a?passing=x", "a?index=x", "a?wait=5",
                                                               "a?stale&consistent", "a?ns=x")),
        *(("PUT", register, body) for body in (
            "{", {}, {"Name": "a", "Colour": "red"}, {"Name": "a", "Port": "80"}, {"Name": "a", "Address": "0.0.0.0"},
            {"Name": "a", "Meta": {"a.b": "c"}}, {"Name": "a", "Check": {"TCP": f"{HOST}:1"}},
            {"Name": "a", "Check": {"TTL": "soon"}}, {"Name": "a", "Check": {"TTL": "1s", "Status": "fine"}})),
        ("GET", register, None), ("PUT", "catalog/services", None), ("GET", "agent/service/unknown", None),
        ("PUT", "agent/maintenance", None), ("PUT", "agent/service/maintenance/unknown?enable=true", None),
        ("PUT", "agent/check/update/a", {"Status": "fine"})]
    with Pair() as pair:
        for request in requests:
            theirs, ours = (client.call(*request) for client in pair.clients)
            expect(400 <= theirs.status == ours.status, f"{request}: {theirs}, but {ours}")
        pair.expect_equal("refused requests")


def blocking() -> None:
    """A query waits for its own service, and both send the headers that Consul's client library requires."""
    with Pair() as pair, concurrent.futures.ThreadPoolExecutor() as threads:
        for client in pair.clients:
            client.register(Name="web")
            wait_for(lambda: client.passing("web"), DEADLINE_S, "web is listed")
            before = client.get("health/service/web")
            expect(before.headers["x-consul-knownleader"] == "true" and before.headers["x-consul-lastcontact"] == "0",
                   str(before))
            waiting = threads.submit(client.get, f"health/service/web?index={before.consul_index}&wait=50s")
            client.register(Name="db")
            timed_out = client.get(f"health/service/web?index={before.consul_index}&wait=1s")
            expect(timed_out.consul_index == before.consul_index and not waiting.done(), str(timed_out))
            client.register(Name="web", Port=81)
            after = waiting.result()
            expect(after.consul_index > before.consul_index and after.json[0]["Service"]["Port"] == 81, str(after))


def command_line() -> None:
    """`consul watch`, `consul services` and `consul maint` work on both."""
    watches = {"services": "catalog/services", "nodes": "", "checks": "", "checks -service web": "",
               "service -service web -tag v1 -passingonly true": ""}
    with Pair() as pair:
        file = pair.processes.write("consul", "web.json", json.dumps(
            {"service": {"name": "web", "port": 80, "tags": ["v1"], "check": {"ttl": "1h", "status": "passing"}}}))
        for number, client in enumerate(pair.clients):
            for i, watch in enumerate(watches):
                pair.processes.spawn(f"{number}-{i}", pair.program, "watch", f"-http-addr={HOST}:{client.port}",
                                     "-type", *watch.split(), "cat")

        def difference() -> str:
            for i, (watch, path) in enumerate(watches.items()):
                logs = [pair.processes.log(f"{number}-{i}") for number in range(2)]
                if not all(log.endswith("\n") for log in logs):
                    return f"{watch}: {logs}"
                theirs, ours = (comparable(path, json.loads(log.splitlines()[-1])) for log in logs)
                if theirs != ours:
                    return f"{watch}:\nConsul:   {theirs}\nConclave: {ours}"
            return ""

        for command, arguments, passing in (
                ("services register", [file], ["web"]), ("maint", ["-enable", "-service=web", "-reason=deploy"], []),
                ("maint", [], []), ("maint", ["-disable", "-service=web"], ["web"]),
                ("services deregister", [file], [])):
            said = [output(pair.program, *command.split(), f"-http-addr={HOST}:{client.port}", *arguments)
                    for client in pair.clients]
            expect(said[0] == said[1], f"{command} {arguments}: {said}")
            pair.expect_equal(command)
            expect(pair.clients[1].passing("web") == passing, f"{command} {arguments}")
            wait_for(lambda: not difference() and len(json.loads(pair.processes.log("1-4").splitlines()[-1]))
                     == len(passing), DEADLINE_S, difference)


def main() -> int:
    cases: dict[str, Callable[[], str | None]] = {
        "random_operations": lambda: random_operations(arguments.seed, arguments.operations), "mistakes": mistakes,
        "blocking": blocking, "command_line": command_line}
    parser = options(cases, __doc__)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--operations", type=int, default=1000)
    arguments = parser.parse_args()
    return run_cases(cases, arguments.only)


if __name__ == "__main__":
    sys.exit(main())
