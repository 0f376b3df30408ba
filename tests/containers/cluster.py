"""Kubernetes on one node, in the sandbox: etcd, API server, controllers, scheduler, kubelet, kube-proxy, containerd and
CoreDNS, as their makers built them. Volumes are directories of the node."""
import ipaddress
import json
import os
import pathlib
import secrets
import subprocess
import time
from collections.abc import Callable
from typing import Any, TypeVar

from harness.cache import package_file
from harness.cases import Failed
from harness.manual import machines
from harness.sandbox import ADDRESS

PODS = "10.78.0.0/24"
SERVICES = "10.79.0.0/24"
API_SERVICE = ipaddress.ip_network(SERVICES)[1]
PAUSE = "localhost/pause:1"
VOLUMES = 50
T = TypeVar("T")


def run(*command: str | pathlib.Path, stdin: str = "", seconds: float = 300) -> str:
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=seconds, check=False)
    if done.returncode:
        raise Failed(f"{' '.join(map(str, command))}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def until(what: str, look: Callable[[], T | None], seconds: float = 120) -> T:
    """What `look` returns once that is true. It may fail until then."""
    deadline, last = time.monotonic() + seconds, ""
    while time.monotonic() < deadline:
        try:
            if found := look():
                return found
        except (Failed, machines.Failed) as error:
            last = f": {error}"
        time.sleep(0.5)
    raise Failed(f"not within {seconds} s: {what}{last}")


def get(*what: str) -> Any:
    return json.loads(run("kubectl", "get", "--output=json", *what))


def apply(*objects: dict[str, Any]) -> None:
    run("kubectl", "apply", "--filename=-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def configure_containerd(folder: pathlib.Path) -> str:
    """Writes the settings of containerd and of the pods' network, and returns the path of the former."""
    (folder / "cni").mkdir()
    (folder / "cni/pods.conflist").write_text(json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [
        {"type": "ptp", "ipam": {"type": "host-local", "subnet": PODS, "routes": [{"dst": "0.0.0.0/0"}]}}]}))
    (folder / "containerd.toml").write_text(f"""version = 2
        [plugins."io.containerd.grpc.v1.cri"]
        sandbox_image = "{PAUSE}"
        restrict_oom_score_adj = true
        cni = {{ bin_dir = "{package_file('usr/lib/cni')}", conf_dir = "{folder / 'cni'}" }}
        [plugins."io.containerd.internal.v1.opt"]
        path = "/var/lib/containerd/opt"
        """)
    return str(folder / "containerd.toml")


class Cluster:
    def __init__(self, work: pathlib.Path, pause: pathlib.Path) -> None:
        """`pause`: the archive of an image PAUSE, whose program does nothing. Sets KUBECONFIG."""
        self.folder = work / "cluster"
        self.folder.mkdir()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.access = self.write_access()
        os.environ.update(KUBECONFIG=self.access, KUBECACHEDIR=str(self.folder / "cache"))
        self.start("containerd", "--config", configure_containerd(self.folder))
        self.start_control_plane()
        self.load(pause)
        self.start_node()
        self.make_volumes()
        until("the node is ready", lambda: "True" in run("kubectl", "get", "node", "node", "--output",
                                                         'jsonpath={.status.conditions[?(@.type=="Ready")].status}'))
        until("pods can be made", lambda: get("configmap", "kube-root-ca.crt"))

    def write(self, name: str, content: str | dict[str, Any]) -> str:
        (self.folder / name).write_text(content if isinstance(content, str) else json.dumps(content))
        return str(self.folder / name)

    def start(self, program: str, *arguments: str) -> None:
        with open(self.folder / f"{program}.log", "wb") as log:
            self.processes[program] = subprocess.Popen([program, *arguments], stdin=subprocess.DEVNULL, stdout=log,
                                                       stderr=log, cwd=self.folder)

    def write_access(self) -> str:
        certificate, token = self.folder / "api.pem", secrets.token_hex()
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
            "-subj", "/CN=api", "-addext", f"subjectAltName=IP:{ADDRESS},IP:{API_SERVICE}",
            "-keyout", self.folder / "api.key", "-out", certificate)
        self.write("tokens", f"{token},admin,admin,system:masters\n")
        return self.write("access", {
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://{ADDRESS}:6443",
                                                      "certificate-authority": str(certificate)}}],
            "users": [{"name": "admin", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}]})

    def start_store(self) -> list[str]:
        """Returns the API server's flags for it."""
        self.start("etcd", "--data-dir=etcd", "--unsafe-no-fsync")
        return ["--etcd-servers=http://127.0.0.1:2379"]

    def start_api_server(self, store: list[str]) -> None:
        self.start("kube-apiserver", *store, f"--advertise-address={ADDRESS}",
                   "--tls-cert-file=api.pem", "--tls-private-key-file=api.key", "--token-auth-file=tokens",
                   "--authorization-mode=RBAC", f"--service-cluster-ip-range={SERVICES}",
                   "--service-account-issuer=test", "--service-account-key-file=api.pem",
                   "--service-account-signing-key-file=api.key", "--kubelet-preferred-address-types=InternalIP")
        until("the API server is ready", lambda: run("kubectl", "get", "--raw=/readyz"))

    def start_control_plane(self) -> None:
        self.start_api_server(self.start_store())
        alone = (f"--kubeconfig={self.access}", "--leader-elect=false", "--secure-port=0")
        self.start("kube-controller-manager", *alone, "--root-ca-file=api.pem", "--pvclaimbinder-sync-period=2s",
                   "--flex-volume-plugin-dir=/var/lib/kubelet/flex", "--controllers=*,-node-lifecycle-controller")
        self.start("kube-scheduler", *alone)

    def start_node(self) -> None:
        self.start("kubelet", f"--kubeconfig={self.access}", f"--node-ip={ADDRESS}", "--config", self.write("kubelet", {
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "failSwapOn": False,
            "failCgroupV1": False, "clusterDNS": [ADDRESS], "clusterDomain": "cluster.local", "resolvConf": "",
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
            "authorization": {"mode": "AlwaysAllow"}, "volumePluginDir": "/var/lib/kubelet/flex",
            "evictionHard": {"memory.available": "1Mi"}, "imageGCHighThresholdPercent": 100, "oomScoreAdj": 0}))
        self.start("kube-proxy", f"--kubeconfig={self.access}", "--conntrack-max-per-core=0", "--oom-score-adj=0",
                   "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0")
        names = f"kubernetes cluster.local {{\nkubeconfig {self.access} test\n}}"
        self.start("coredns", "-conf", self.write("Corefile", f".:53 {{\nbind {ADDRESS}\n{names}\n}}\n"))
        until("the node is known", lambda: get("node", "node"))
        run("kubectl", "patch", "node", "node", "--patch", '{"spec":{"taints":null}}')

    def make_volumes(self) -> None:
        """Each is used once."""
        objects: list[dict[str, Any]] = [{
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubernetes.io/no-provisioner",
            "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": True,
            "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}}]
        here = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["node"]}]}
        for number in range(VOLUMES):
            path = pathlib.Path(f"/var/lib/volumes/volume-{number}")
            path.mkdir(parents=True)
            objects.append({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": path.name}, "spec": {
                "capacity": {"storage": "100Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "local",
                "local": {"path": str(path)}, "nodeAffinity": {"required": {"nodeSelectorTerms": [here]}}}})
        apply(*objects)

    @staticmethod
    def load(archive: pathlib.Path) -> None:
        run("ctr", "--namespace=k8s.io", "images", "import", archive)

    def evidence(self) -> str:
        """The state of all pods and their last lines; what a part of Kubernetes said that has ended."""
        said = [f"--- {name} has ended\n{(self.folder / f'{name}.log').read_text()[-2000:]}"
                for name, process in self.processes.items() if process.poll() is not None]
        said.append(subprocess.getoutput("kubectl get pods,pvc -A; kubectl get events -A --field-selector type=Warning "
                                         "--sort-by lastTimestamp | tail -n 15"))
        for log in sorted(pathlib.Path("/var/log/pods").glob("*/*/*.log")):
            said += [f"--- {log}", *(line.split(" ", 3)[-1] for line in log.read_text().splitlines()[-20:])]
        return "\n".join(said)
