"""A cell with the etcd v3 API, and optionally a `conclave etcd grpc` beside each replica, for tests and benchmarks."""
import json
import pathlib
import subprocess
import urllib.request
from collections.abc import Sequence
from typing import Any

from harness.cell import HOST, Cell, EnsembleError, Replica, free_ports, wait_for
from harness.children import child


def is_healthy(address: str) -> bool:
    try:
        with urllib.request.urlopen(f"http://{address}/health", timeout=5) as answer:
            return bool(json.load(answer).get("health") == "true")
    except (OSError, ValueError):
        return False


class Relay:
    """`conclave etcd grpc` as a process. It listens once it is made, and is killed at the end of a `with`."""

    def __init__(self, cell: Cell, server: str, port: int, options: Sequence[str] = ()) -> None:
        self.address = f"{HOST}:{port}"
        self.log: pathlib.Path = cell.directory / f"relay-{port}.log"
        command = [str(cell.binary), "etcd", "grpc", "--server", server, "--listen", self.address, *options]
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(child(command), stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.wait_until_logged("listens")

    def wait_until_logged(self, text: str, times: int = 1) -> None:
        def logged() -> bool:
            if self.process.poll() is not None:
                raise EnsembleError(f"the relay ended with {self.process.returncode}:\n{self.log.read_text()}")
            return self.log.read_text().count(text) >= times

        wait_for(logged, 60, lambda: f"'{text}' in the log of the relay:\n{self.log.read_text()}")

    def __enter__(self) -> "Relay":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()


class RelayedCell(Cell):
    def __init__(self, replicas: int = 3, relayed: bool = True, **options: Any) -> None:
        self.relayed = relayed
        self.json_ports = dict(enumerate(free_ports(replicas), 1))
        self.grpc_ports = dict(enumerate(free_ports(replicas), 1)) if relayed else self.json_ports
        self.relays: dict[int, Relay] = {}
        super().__init__(replicas=replicas, **options)

    def configure(self, replica: Replica) -> None:
        super().configure(replica)
        with replica.config.open("a") as config:
            config.write(f"conclave.etcd.address={HOST}\nconclave.etcd.port={self.json_ports[replica.number]}\n"
                         f"conclave.etcd.url=http://{self.endpoints(replica.number)}\n")

    def json_address(self, number: int) -> str:
        return f"{HOST}:{self.json_ports[number]}"

    def endpoints(self, *numbers: int) -> str:
        """HOST:PORT,... for gRPC clients of the named replicas (of all when none is named)."""
        return ",".join(f"{HOST}:{self.grpc_ports[number]}" for number in numbers or self.grpc_ports)

    def begin(self) -> None:
        self.start()
        for number, port in self.grpc_ports.items() if self.relayed else ():
            self.relays[number] = Relay(self, self.json_address(number), port)
        self.wait_healthy()

    def wait_healthy(self) -> None:
        wait_for(lambda: all(is_healthy(self.json_address(number)) for number in self.replicas), 60,
                 lambda: f"the etcd v3 API at every replica\n{self.describe()}")

    def describe(self) -> str:
        logs = (f"--- relay {number}\n{relay.log.read_text()}" for number, relay in self.relays.items())
        return "\n".join([super().describe(), *logs])

    def close(self) -> None:
        for relay in self.relays.values():
            relay.__exit__()
        super().close()
