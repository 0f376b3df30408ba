"""The machines of discovery.py, with the agents of Conclave or Consul."""
import base64
import http.client
import json
import os
import pathlib
import subprocess
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import Any, TypeVar

from harness.cell import wait_for
from harness.dns_clients import WEB_PORT, Programs, WebServers
from harness.network import Network, address, run

T = TypeVar("T")
MACHINES_MAX = 20  # that run instances. The addresses up to 200 are those of the instances.
FIRST_MACHINE = 201
SERVERS = (221, 222, 223)  # Only Consul uses them.
FRONT = 230  # runs the clients, an agent and the name server
ZONE = "service.consul"


def card(machine: int) -> str:
    return f"02:00:00:00:00:{machine:02x}"


class Site:
    """Each instance of the service `web` has its own address, and is registered with the agent of its machine."""
    api_port: int

    def __init__(self, program: pathlib.Path, instances: int, directory: pathlib.Path) -> None:
        self.program, self.directory = program, directory
        self.machines = list(range(FIRST_MACHINE, FIRST_MACHINE + min(instances, MACHINES_MAX)))
        self.homes = {address(n + 1): self.machines[n % len(self.machines)] for n in range(instances)}
        self.key = base64.b64encode(os.urandom(32)).decode()
        self.network = Network([*self.machines, *SERVERS, FRONT])
        self.web = WebServers()
        self.agents: dict[int, subprocess.Popen[bytes]] = {}
        self._wire()

    def _wire(self) -> None:
        """ARP entries are static: all namespaces share a small table, and a lost machine must be silent."""
        run("ip", "-batch", "-", script="link add island type bridge\nlink set island up\n")
        machines = {address(machine): machine for machine in (*self.machines, *SERVERS, FRONT)}
        for machine in machines.values():
            lines = [f"link set card address {card(machine)}"]
            lines += [f"address add {host}/24 dev card" for host in self.instances([machine])]
            lines += [f"neighbour add {host} lladdr {card(home)} dev card"
                      for host, home in (machines | self.homes).items() if home != machine]
            run(*self.network.on(machine), "ip", "-batch", "-", script="\n".join(lines) + "\n")

    def instances(self, machines: Iterable[int]) -> list[str]:
        chosen = set(machines)
        return [host for host, home in self.homes.items() if home in chosen]

    def programs(self, machine: int) -> Programs:
        return Programs(self.directory / str(machine), self.network.on(machine))

    def within(self, machine: int, work: Callable[[], T]) -> T:
        with ThreadPoolExecutor(1, initializer=self.network.enter, initargs=(machine,)) as thread:
            return thread.submit(work).result()

    def call(self, machine: int, method: str, path: str, body: object = None, port: int | None = None) -> Any:
        """Returns the parsed response of the machine's agent, or None after an error."""
        def send() -> Any:
            connection = http.client.HTTPConnection("127.0.0.1", port or self.api_port, timeout=10)
            try:
                connection.request(method, path, None if body is None else json.dumps(body).encode())
                response = connection.getresponse()
                return json.loads(response.read() or "{}") if response.status == 200 else None
            except OSError:
                return None
            finally:
                connection.close()
        return self.within(machine, send)

    def start_agents(self) -> None:
        raise NotImplementedError

    def start(self) -> None:
        self.start_agents()
        for host, home in self.homes.items():
            self.start_instance(host)
            service = {"Name": "web", "ID": self._id(host), "Address": host, "Port": WEB_PORT,
                       "Check": {"HTTP": f"http://{host}:{WEB_PORT}/", "Interval": "10s"}}
            wait_for(lambda: self.call(home, "PUT", "/v1/agent/service/register", service) is not None, 60,
                     lambda: f"{host} is registered\n{self.programs(home).log('agent')}")
        self.wait_until_healthy()

    @staticmethod
    def _id(host: str) -> str:
        return f"web-{host.rpartition('.')[2]}"

    def start_instance(self, host: str) -> None:
        self.within(self.homes[host], lambda: self.web.start(host))

    def set_maintenance(self, host: str, enable: bool) -> None:
        path = f"/v1/agent/service/maintenance/{self._id(host)}?enable={json.dumps(enable)}"
        wait_for(lambda: self.call(self.homes[host], "PUT", path) is not None, 60, f"PUT {path} succeeds")

    def wait_until_healthy(self) -> None:
        def healthy() -> int:
            return len(self.call(FRONT, "GET", "/v1/health/service/web?passing") or [])
        wait_for(lambda: healthy() == len(self.homes), 180, lambda: f"all instances pass, not {healthy()}", 0.5)

    def plug(self, machines: Iterable[int], switch: str) -> None:
        """Moves the machines to `switch` or `island`, between which no packet passes."""
        run("ip", "-batch", "-", script="".join(f"link set port{machine} master {switch}\n" for machine in machines))

    def power_off(self, machine: int) -> None:
        self.plug([machine], "island")
        self.agents[machine].kill()


class Conclave(Site):
    api_port = 7980

    def start_agents(self) -> None:
        for machine in (FRONT, *self.machines):
            programs = self.programs(machine)
            keys = programs.write("gossip.keys", self.key)
            keys.chmod(0o600)
            join = ",".join(address(other) for other in (FRONT, *self.machines[:2]) if other != machine)
            self.agents[machine] = programs.start("agent", self.program, "agent", "--name", f"m{machine}", "--listen",
                                                  address(machine), "--join", join, "--keys", keys, "--state", "state")
        self.programs(FRONT).start("dns", self.program, "dns", "--listen", "127.0.0.1", "--registry", ZONE)


class Consul(Site):
    api_port = 8500

    def start_agents(self) -> None:
        for machine in (*SERVERS, FRONT, *self.machines):
            programs = self.programs(machine)
            config = {"node_name": f"m{machine}", "bind_addr": address(machine), "data_dir": "state",
                      "encrypt": self.key, "retry_join": [address(server) for server in SERVERS],
                      "retry_interval": "2s", "ports": {"dns": 53}, "disable_update_check": True,
                      **({"server": True, "bootstrap_expect": len(SERVERS)} if machine in SERVERS else {})}
            self.agents[machine] = programs.start("agent", self.program, "agent", "-config-file",
                                                  programs.write("consul.json", json.dumps(config)))
