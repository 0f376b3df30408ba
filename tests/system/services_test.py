#!/usr/bin/python3
"""Tests what all long-running commands share: signals, the log, private memory, systemd, monitoring, certificates."""
import contextlib
import functools
import http.client
import os
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import sys

from harness.cases import expect, options, run_cases
from harness.cell import HOST, Cell, free_ports, wait_for
from harness.certificates import Authority
from harness.children import child
from harness.timing import hang_guard

COMMANDS = {
    "agent": "agent --name one --listen {first} --http {second}",
    "archive": "backup archive {folder}/archive --from {data} --every 1s",
    "dns": "dns --servers {locks} --listen {first} --zone test.=/",
    "follow": "swarm follow /releases --name one --into {folder}/follow --listen {first} --servers {locks}",
    "gateway": "gateway --servers {locks} --listen {first}",
    "mirror": "mirror --from {clients} --servers {clients} --path /source --into /copy",
    "proxy": "proxy --servers {locks} --listen {first}",
    "relay": "etcd grpc --server {second} --listen {first}",
    "seed": "swarm seed /releases --into {folder}/seed --listen {first} --tracker-port 0 --servers {locks}",
    "txn": "txn recover --every 100ms --timeout 3s --servers {locks}",
}


class Service:
    def __init__(self, cell, name, *more, **addresses):
        self.port, second, self.metrics_port = free_ports(3)
        folder = cell.replicas[1].directory
        self.log = folder / f"{self.port}.log"
        self.systemd = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.systemd.bind(f"\0conclave-{os.getpid()}-{self.port}")
        self.systemd.settimeout(hang_guard(20))
        places = {"first": f"{HOST}:{self.port}", "second": f"{HOST}:{second}", "folder": folder,
                  "data": cell.replicas[1].data_dir, "locks": cell.chubby_hosts(), "clients": cell.hosts()} | addresses
        command = [cell.binary, *(word.format(**places) for word in COMMANDS[name].split()), *more, "--log-level=info",
                   "--log-file", self.log, "--metrics-listen", f"{HOST}:{self.metrics_port}"]
        # The kernel gives the /proc files of a private process to root:root, so root needs another group to see that.
        self.process = subprocess.Popen(child(command), group=1 if os.getuid() == 0 else None,
                                        env=os.environ | {"NOTIFY_SOCKET": f"@conclave-{os.getpid()}-{self.port}"})

    def __enter__(self):
        expect(b"READY=1" in self.systemd.recv(1000), "the first notification is not READY=1")
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.systemd.close()

    def get(self, path):
        connection = http.client.HTTPConnection(HOST, self.metrics_port, timeout=hang_guard(20))
        with contextlib.closing(connection):
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def is_private(self):
        return os.stat(f"/proc/{self.process.pid}/mem").st_gid == 0


def life_cycle(cell, name):
    with Service(cell, name) as service:
        expect(service.is_private(), "core files and debuggers are allowed")
        expect(service.get("/health")[0] == 200, "/health fails")
        wait_for(lambda: service.get("/ready")[0] == 200, 20, "/ready succeeds")
        metrics = service.get("/metrics")[1]
        expect("\nconclave_ready 1\n" in metrics and "\nprocess_resident_memory_bytes " in metrics, metrics)
        service.log.unlink()
        service.process.send_signal(signal.SIGHUP)
        wait_for(service.log.exists, 20, "SIGHUP reopens the log")
        service.process.terminate()
        expect(b"STOPPING=1" in service.systemd.recv(1000), "systemd is not told of the stop")
        expect(service.process.wait(hang_guard(20)) == 0, f"exit code {service.process.returncode}")
        expect("SIGTERM" in service.log.read_text(), "the new log does not have the signal")


def without_a_cell(cell):
    nowhere = f"{HOST}:{free_ports(1)[0]}"
    for name in ("dns", "mirror", "txn"):
        with Service(cell, name, "--core-files", locks=nowhere, clients=nowhere) as service:
            expect(not service.is_private(), f"{name} ignores --core-files")
            expect((service.get("/health")[0], service.get("/ready")[0]) == (200, 503), f"{name} claims to be ready")
            if name == "txn":
                wait_for(lambda: "a run of the periodic task failed" in service.log.read_text(), 20,
                         "the error is in the log file")


def renewed_certificate(cell, name):
    authority = Authority(cell.replicas[1].directory)
    certificate, key = authority.sign("first")
    with Service(cell, name, "--listen-cert", certificate, "--listen-key", key) as service:
        def shown():
            return ssl.get_server_certificate((HOST, service.port), timeout=hang_guard(20))

        first = shown()
        pathlib.Path(certificate).write_text("half a file")
        wait_for(lambda: "cannot load the new certificate files" in service.log.read_text(), 20,
                 "the damaged file is reported")
        expect(shown() == first, "the previous certificate is gone")
        for new, old in zip(authority.sign("second"), (certificate, key)):
            shutil.copy(new, old)
        wait_for(lambda: shown() != first, 20, "the new certificate is shown without a signal", 0.2)


def gateway_without_client_ca(cell):
    certificate, key = Authority(cell.replicas[1].directory).sign("gateway")
    with Service(cell, "gateway", "--listen-cert", certificate, "--listen-key", key) as service:
        shown = ssl.get_server_certificate((HOST, service.port), timeout=hang_guard(20))
        expect(shown in pathlib.Path(certificate).read_text(), "the gateway shows another certificate")


def main():
    cases = {name: functools.partial(life_cycle, name=name) for name in COMMANDS} | {"no_cell": without_a_cell}
    cases |= {f"{name}_renews": functools.partial(renewed_certificate, name=name) for name in ("proxy", "relay")}
    cases["no_client_ca"] = gateway_without_client_ca
    arguments = options(cases, __doc__).parse_args()
    with Cell() as cell:
        cell.start()
        cell.wait_serving()
        for directory in ("/source", "/releases"):
            subprocess.run([cell.binary, "put", "-d", directory, "--servers", cell.chubby_hosts()], check=True)
        return run_cases({name: functools.partial(case, cell) for name, case in cases.items()}, arguments.only)


if __name__ == "__main__":
    sys.exit(main())
