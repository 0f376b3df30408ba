#!/usr/bin/python3
"""docs/develop/kubernetes.md, typed as it stands: a cell of three machines is the only store of a Kubernetes with one
node. It needs root, and `./dev test --long kubernetes` runs it.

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
from harness import sandbox
from harness.cases import expect, run_cases
from harness.cell import conclave_binary, four_letter_word
from harness.etcdctl import Etcdctl
from harness.keys_cell import running_etcd
from harness.manual.cells import start_cell
from harness.manual.machines import network
from harness.manual.page import Page
from peer_images import archive_of
from terminal import IDLE, WORK, Terminal

# The sandbox has no registry to pull images from, and its kernel is not the subject of this test.
SANDBOX_OPTIONS = """---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
nodeRegistration: {imagePullPolicy: Never, ignorePreflightErrors: [SystemVerification]}
"""


def plug_in(machines):
    """Connects the sandbox to the switch of the machines."""
    pid = run("pgrep", "-P", str(machines[0].shell.pid)).strip()
    for command in (f"ip link add uplink type veth peer name outside netns {pid}", "ip link set uplink up",
                    "ip address add 10.0.0.100/24 dev uplink",
                    f"nsenter --net --target {pid} ip link set outside master switch up"):
        run(*command.split())


class ClusterOnCell(Cluster):
    def __init__(self, machines):
        self.machines, self.page, self.terminal = machines, Page("develop/kubernetes.md"), Terminal()
        super().__init__(WORK, archive_of(IDLE))

    def start_store(self):
        page, terminal, files = self.page, self.terminal, pathlib.Path("/etc/kubernetes/pki/conclave")
        terminal.type(f"export KUBECONFIG={self.access} PATH={conclave_binary().parent}:$PATH")
        page.type(terminal)
        for machine in self.machines:
            machine.write("authority.pem", (files / "authority.pem").read_text())
            for suffix in ("pem", "key"):
                machine.write(f"replica.{suffix}", (files / f"{machine.address}.{suffix}").read_text())
        page.type(*self.machines)
        start_cell(self.machines, *page.take("toml").text.split("\n\n"))
        page.type(terminal)

        with running_etcd(WORK) as old:
            self.start_api_server([f"--etcd-servers={old.url}"])
            run("kubectl", "create", "configmap", "moved")
            self.moved = get("configmap", "moved")
            self.stop_api_server()
            Etcdctl(old.url)(f"snapshot save {files}/etcd.db")
        page.type(terminal)

        version = run("kubeadm", "version", "--output=short").strip().split("-")[0]
        terminal.write("kubeadm.yaml", f"{page.take('yaml').text}kubernetesVersion: {version}\n{SANDBOX_OPTIONS}")
        page.type(terminal)
        self.store = page.take("text").text.split()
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
        plug_in(machines)
        cluster = ClusterOnCell(machines)
        try:
            cluster.page.type(cluster.terminal)
            cluster.page.type(cluster.terminal)
            cluster.page.done()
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
