#!/usr/bin/python3
"""Types the second half of docs/develop/kubernetes.md: an external cell of three machines is the only store of a
Kubernetes with one node. It needs root, and `./dev test --long kubernetes` runs it.

Prints the cases and `N passed, M failed`.
"""
import contextlib
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tools/image"))

from cluster import PAUSE, Cluster, apply, get, run, until
from external_cell import FILES, ExternalCell
from harness import sandbox
from harness.cases import expect, run_cases
from harness.cell import four_letter_word
from harness.etcdctl import Etcdctl
from harness.keys_cell import running_etcd
from harness.manual.machines import network
from peer_images import archive_of
from terminal import IDLE, WORK, Terminal

# The sandbox has no registry to pull images from, and its kernel is not the subject of this test.
SANDBOX_OPTIONS = """---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
nodeRegistration: {imagePullPolicy: Never, ignorePreflightErrors: [SystemVerification]}
"""


class ClusterOnCell(Cluster):
    def __init__(self, machines):
        self.machines, self.terminal = machines, Terminal()
        super().__init__(WORK, archive_of(IDLE))

    def start_store(self):
        self.terminal.type(f"export KUBECONFIG={self.access}")
        cell = ExternalCell(self.machines, self.terminal)
        version = run("kubeadm", "version", "--output=short").strip().split("-")[0]
        self.terminal.write("kubeadm.yaml", f"{cell.configuration}kubernetesVersion: {version}\n{SANDBOX_OPTIONS}")
        self.terminal.type("kubeadm init phase preflight --config kubeadm.yaml")

        with running_etcd(WORK) as old:
            self.start_api_server([f"--etcd-servers={old.url}"])
            run("kubectl", "create", "configmap", "moved")
            self.moved = get("configmap", "moved")
            self.stop_api_server()
            Etcdctl(old.url)(f"snapshot save {FILES}/etcd.db")
        cell.import_snapshot()
        self.store = cell.flags()
        return self.store

    def stop_api_server(self):
        process = self.processes.pop("kube-apiserver")
        process.kill()
        process.wait()


def scale_to(count):
    """Returns the IDs of the pods, once so many run."""
    labels = {"app": "idle"}
    apply({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "idle"}, "spec": {
        "replicas": count, "selector": {"matchLabels": labels}, "template": {
            "metadata": {"labels": labels}, "spec": {"containers": [{"name": "idle", "image": PAUSE}]}}}})
    until(f"{count} pods run", lambda: get("deployment", "idle")["status"].get("readyReplicas") == count)
    pods = get("pods")["items"]
    expect(all(pod["status"]["containerStatuses"][0]["restartCount"] == 0 for pod in pods), "a pod has restarted")
    return {pod["metadata"]["uid"] for pod in pods}


def store():
    with network(3) as machines:
        cluster = ClusterOnCell(machines)
        try:
            expect(run("kubectl", "get", "--raw=/readyz/etcd") == "ok", "the API server's store is not ready")
            expect(get("configmap", "moved") == cluster.moved, "an object has changed in the import")
            first = scale_to(2)
            master = next(one for one in machines if "leader" in (four_letter_word(2181, "srvr", 5, one.address) or ""))
            master.close()
            second = scale_to(4)
            cluster.stop_api_server()
            cluster.start_api_server(cluster.store)
            expect(first < second < scale_to(6), "a pod was replaced")
        except Exception:
            print(cluster.evidence())
            for machine in machines:
                if machine.shell.poll() is None:
                    print(f"--- {machine.host}\n{machine.type('tail -n 20 /var/log/conclave.log')}")
            raise


if __name__ == "__main__":
    archive_of(IDLE)
    sandbox.enter()
    with contextlib.suppress(FileExistsError):
        os.mkdir("/etc/kubernetes")
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/etc/kubernetes"], check=True)
    sys.exit(run_cases({"store": store}, None))
