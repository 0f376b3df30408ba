#!/usr/bin/python3
"""`conclave pod` as processes in a network of their own, with a stand-in for the API of Kubernetes. Needs root.
`./dev image --test` has the real one.

    pod_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import http.server
import json
import os
import pathlib
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from harness.cases import expect, run_chosen
from harness.cell import conclave_binary, wait_for
from harness.curator_probe import curator
from harness.probed_cell import outrun_log, slow_loopback
from harness.steady_writer import SteadyWriter
from harness.timing import election_toml, expect_within

HOSTS = "127.0.1.1{}"
DEADLINE_S = 60
INSIDE = "CONCLAVE_POD_TEST_INSIDE"


class Api(http.server.ThreadingHTTPServer):
    def __init__(self, account: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), ApiHandler)
        self.replicas = 3
        self.record: dict[str, str] = {}
        self.down = False
        account.mkdir()
        (account / "token").write_text("token\n")
        (account / "namespace").write_text("here")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=api", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", account / "key",
                        "-out", account / "ca.crt"], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(account / "ca.crt", account / "key")
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_: object) -> None:
        """Pods are killed in the middle of requests."""


class ApiHandler(http.server.BaseHTTPRequestHandler):
    server: Api

    def do_GET(self) -> None:
        api = self.server
        scale = {"kind": "Scale", "spec": {"replicas": api.replicas}}
        known = {"/apis/apps/v1/namespaces/here/statefulsets/zk/scale": scale,
                 "/api/v1/namespaces/here/configmaps/zk-founded": {"kind": "ConfigMap", "data": api.record}}
        good = self.path in known and self.headers["Authorization"] == "Bearer token" and not api.down
        body = json.dumps(known[self.path] if good else {}).encode()
        self.send_response(200 if good else 403)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_PATCH(self) -> None:
        self.server.record.update(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["data"])
        self.do_GET()

    def log_message(self, *_: object) -> None:
        pass


class Pods:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.api = Api(folder / "account")
        self.running: dict[int, subprocess.Popen[bytes]] = {}
        (folder / "password").write_bytes(b"secret\r\n")
        (folder / "password").chmod(0o644)  # in a private directory
        (folder / "own.toml").write_text(f"[storage]\nsegment_bytes = 4194304\n[consensus]\n{election_toml()}")

    def start(self, *ordinals: int) -> None:
        for n in ordinals:
            (self.folder / f"run-{n}").mkdir(exist_ok=True)
            with open(self.folder / f"{n}.log", "wb") as log:
                self.running[n] = subprocess.Popen(
                    [conclave_binary(), "pod", "run", f"--name=zk-{n}", "--stateful-set=zk", f"--hosts={HOSTS}",
                     "--own-address-only", "--password-file=password", "--service-account=account", "--config=own.toml",
                     f"--data=data-{n}", f"--run-directory=run-{n}"], cwd=self.folder, stdout=log,
                    env=os.environ | {"KUBERNETES_SERVICE_HOST": "127.0.0.1",
                                      "KUBERNETES_SERVICE_PORT": str(self.api.server_port)})

    def stop(self, *ordinals: int) -> None:
        for n in ordinals:
            self.running[n].terminate()
        for n in ordinals:
            expect(self.running[n].wait(DEADLINE_S) == 0, f"pod {n} has ended badly")
            expect("stopping anyway" not in self.log(n), f"pod {n} has waited in vain")
            del self.running[n]

    def lose_volumes(self, *ordinals: int) -> None:
        for n in ordinals:
            shutil.rmtree(self.folder / f"data-{n}")

    def log(self, n: int) -> str:
        return (self.folder / f"{n}.log").read_text()

    def wait_logged(self, n: int, words: str, times: int = 1) -> None:
        wait_for(lambda: self.log(n).count(words) >= times, DEADLINE_S, f"pod {n} says '{words}'")

    def is_ready(self, n: int) -> bool:
        return subprocess.run([conclave_binary(), "pod", "ready", "--run-directory", self.folder / f"run-{n}"],
                              capture_output=True, check=False).returncode == 0

    def expect_voters(self, count: int) -> None:
        for n in range(count):
            self.wait_logged(n, "pod: ready")
            wait_for(lambda: self.is_ready(n), DEADLINE_S, f"pod {n} is ready", 0.1)
        command = [str(conclave_binary()), "member", "list", "--json", "--servers", HOSTS.format(0)]
        listed = wait_for(lambda: subprocess.run(command, capture_output=True, check=False).stdout, DEADLINE_S, "list")
        roles = [(member["id"], member["role"]) for member in json.loads(listed)["members"]]
        expect(roles == [(n + 1, "voter") for n in range(count)], f"the members are {roles}")


@contextmanager
def some_pods() -> Iterator[Pods]:
    with tempfile.TemporaryDirectory(prefix="conclave-pods-") as folder:
        pods = Pods(pathlib.Path(folder))
        try:
            yield pods
        except Exception:
            for n in pods.running:
                print(f"--- pod {n}", *pods.log(n).splitlines()[-25:], sep="\n")
            raise
        finally:
            for process in pods.running.values():
                process.terminate()
                process.send_signal(signal.SIGINT)  # a second signal: without waiting for the cell
                process.wait()


def members() -> str:
    """They follow the StatefulSet; a lost volume; a pod that the majority needs stays."""
    with some_pods() as pods:
        pods.start(0, 1, 2)
        pods.expect_voters(3)
        writer = SteadyWriter(",".join(HOSTS.format(n) for n in range(3)))
        pods.stop(1)
        pods.lose_volumes(1)  # before any membership is in the log
        pods.start(1)
        pods.expect_voters(3)
        with curator(f"{HOSTS.format(0)}:2181") as expect_hosts:
            expect_hosts()
            pods.api.replicas = 5
            pods.start(3, 4)
            pods.expect_voters(5)
            expect_hosts()
        pods.api.replicas = 3
        pods.stop(3, 4)
        pods.expect_voters(3)

        pods.stop(0)
        pods.lose_volumes(0)
        pods.running[2].terminate()
        pods.wait_logged(2, "a quorum needs 2 healthy")
        pods.start(0)
        pods.wait_logged(0, "pod: ready")  # by the vote of pod 2
        expect(pods.running[2].wait(DEADLINE_S) == 0 and "stopping anyway" not in pods.log(2), "pod 2 has ended badly")
        pods.api.down = True  # a pod with data does without
        pods.start(2)
        pods.expect_voters(3)
        found = writer.finish()
        writer.expect_all_at(*(HOSTS.format(n) for n in range(3)))
        return found


def no_second_cell() -> None:
    """The first one is founded after its size was corrected."""
    with some_pods() as pods:
        pods.api.replicas = 5
        pods.start(0)
        pods.wait_logged(0, "server: started")
        pods.api.replicas = 3
        expect(pods.running[0].wait(DEADLINE_S) == 0, "it has ended badly")
        pods.start(0, 1, 2)
        pods.expect_voters(3)
        pods.api.replicas = 0
        pods.stop(0, 1, 2)
        pods.lose_volumes(0, 1, 2)
        pods.api.replicas = 1
        pods.start(0)
        pods.wait_logged(0, "restore a backup")
        pods.api.replicas = 3
        pods.start(1, 2)
        wait_for(lambda: all("a different member list than this replica" in subprocess.getoutput(
            f"curl -s --noproxy '*' {HOSTS.format(n)}:8080/ready") for n in range(3)), DEADLINE_S, "they disagree", 0.1)
        expect(not any(pods.is_ready(n) for n in range(3)), "an empty pod is ready")


def changed_objects() -> None:
    """The record of the bootstrap is emptied, and the password is changed before a pod loses its volume."""
    with some_pods() as pods:
        pods.start(0, 1, 2)
        pods.expect_voters(3)
        pods.api.record.clear()
        (pods.folder / "password").write_text("another\n")
        wait_for(lambda: pods.api.record, DEADLINE_S, "the pods record the cell again")
        pods.stop(1)
        pods.lose_volumes(1)
        pods.start(1)
        pods.expect_voters(3)


def rolling_restart() -> str:
    """As the StatefulSet does it, while the first pod needs a snapshot that takes about five seconds to send."""
    with some_pods() as pods:
        (pods.folder / "own.toml").write_text(
            "[storage]\nsegment_bytes = 1048576\nsnapshot_bytes = 1048576\nlog_bytes_in_memory = 1048576\n"
            f"entries_kept_in_memory = 10\nsnapshot_share_percent = 0\n[consensus]\n{election_toml()}")
        pods.start(0, 1, 2)
        pods.expect_voters(3)
        hosts = ",".join(HOSTS.format(n) for n in range(3))
        pods.stop(2)
        outrun_log(hosts, 24)
        writer = SteadyWriter(hosts)
        with slow_loopback(40):
            for n in (2, 1, 0):
                if n in pods.running:
                    pods.stop(n)
                pods.start(n)
                wait_for(lambda: pods.is_ready(n), DEADLINE_S, f"pod {n} is ready", 0.1)
                expect(n != 2 or "state replaced by a snapshot" in pods.log(n), "it is ready without the snapshot")
            found = writer.finish()
        expect_within(writer.longest_wait_s, 2, "a write")
        return found


CASES = {case.__name__: case for case in (members, no_second_cell, changed_objects, rolling_restart)}

if __name__ == "__main__":
    if INSIDE not in os.environ:
        os.execvpe("unshare", ["unshare", "--net", "--pid", "--fork", "--mount-proc", "--kill-child", sys.executable,
                               "-u", *sys.argv], os.environ | {INSIDE: "1"})
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    sys.exit(run_chosen(CASES, __doc__))
