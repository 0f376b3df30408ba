"""Turns pods in JSON into the values that kube-apiserver stores for them, for `./dev bench capacity`."""
import base64
import contextlib
import datetime
import http.client
import json
import pathlib
import random
import re
import ssl
import subprocess
import uuid
from collections.abc import Iterator
from typing import Any

from capacity_sides import CapacityCell
from etcd_sides import ask
from harness.cell import HOST, free_ports, wait_for
from harness.certificates import Authority
from harness.children import child
from harness.conda import conda_package
from systems import InvalidRun

Pod = dict[str, Any]
TIME_FORMAT = "%Y-%m-%dT%H:%M:%SZ"
REDACTED = re.escape("***HIDDEN***")  # Support bundles have this in place of IP addresses.


def read_pods(directory: pathlib.Path) -> list[Pod]:
    """Each file holds a pod or a list, as `kubectl get pods --show-managed-fields -o json` prints it."""
    documents = [json.loads(path.read_text()) for path in sorted(directory.glob("*.json"))]
    return [pod for document in documents for pod in document.get("items", [document]) or []]


def replica_of(pod: Pod, rng: random.Random) -> Pod:
    """Returns another pod of the same workload, with its own name, node, addresses, times and container IDs."""
    def suffix() -> str:
        return "".join(rng.choices("bcdfghjklmnpqrstvwxz2456789", k=5))

    def address(network: int) -> str:
        return f"10.{network}.{rng.randrange(256)}.{rng.randrange(1, 255)}"

    def shifted(time: re.Match[str]) -> str:
        return (datetime.datetime.fromisoformat(time[0]) + shift).strftime(TIME_FORMAT)

    shift = datetime.timedelta(seconds=rng.randrange(30 * 86400))
    metadata, status, pod_ip, host_ip = pod["metadata"], pod["status"], address(32), address(128)
    name = metadata.get("generateName", metadata["name"] + "-") + suffix()
    text = json.dumps(pod).replace(json.dumps(metadata["name"]), json.dumps(name))
    if node := pod["spec"].get("nodeName"):
        text = text.replace(json.dumps(node), json.dumps(f"{node}-{suffix()}"))
    text = re.sub(re.escape(status.get("podIP", "")) or REDACTED, pod_ip, text)
    text = re.sub(REDACTED, lambda _: address(96), text)
    text = re.sub(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ", shifted, text)
    text = re.sub(r"kube-api-access-\w{5}", f"kube-api-access-{suffix()}", text)
    text = re.sub(r'("containerID": "[\w-]+://)\w+', lambda found: found[1] + rng.randbytes(32).hex(), text)
    replica: Pod = json.loads(text)
    replica["metadata"]["uid"] = str(uuid.UUID(bytes=rng.randbytes(16), version=4))
    if "hostIP" in status:
        host_ip = pod_ip if pod["spec"].get("hostNetwork") else host_ip
        replica["status"] |= {"hostIP": host_ip, "hostIPs": [{"ip": host_ip}]}
    return replica


class ApiServer:
    def __init__(self, store: str, port: int, authority: str) -> None:
        self.store = store
        self.connection = http.client.HTTPSConnection(HOST, port, timeout=60,
                                                      context=ssl.create_default_context(cafile=authority))

    def call(self, method: str, path: str, body: Pod | None = None) -> bytes:
        self.connection.request(method, path, json.dumps(body) if body else None,
                                {"Authorization": "Bearer token", "Content-Type": "application/json"})
        response = self.connection.getresponse()
        text = response.read()
        if response.status // 100 != 2:
            raise InvalidRun(f"kube-apiserver refuses {method} {path}: {text.decode()}")
        return text

    def is_ready(self) -> bool:
        try:
            return bool(self.call("GET", "/readyz"))
        except (OSError, InvalidRun):
            self.connection.close()
            return False

    def versions_of(self, pod: Pod) -> tuple[bytes, bytes]:
        """Stores the pod, and returns its value before and after the status update for a failed readiness probe."""
        def value() -> bytes:
            key = base64.b64encode(f"/registry/pods/{namespace}/{name}".encode()).decode()
            return base64.b64decode(ask(self.store, "kv/range", {"key": key})["kvs"][0]["value"])

        namespace, name = pod["metadata"]["namespace"], pod["metadata"]["name"]
        pods, fields = f"/api/v1/namespaces/{namespace}/pods", pod["metadata"].get("managedFields", [])
        stored = json.loads(self.call("POST", pods, pod | {"metadata": pod["metadata"] | {"resourceVersion": ""}}))
        # A create drops the status, and both calls add their own managed fields, which the third call removes.
        stored = json.loads(self.call("PUT", f"{pods}/{name}/status", stored | {"status": pod["status"]}))
        stored["metadata"]["managedFields"] = fields or [{}]
        stored = json.loads(self.call("PUT", f"{pods}/{name}", stored))
        before = value()
        containers = stored["status"].get("containerStatuses", [])
        for container in containers:
            container["ready"] = False
        for condition in stored["status"].get("conditions", []):
            if condition["type"] in ("Ready", "ContainersReady"):
                condition |= {"status": "False", "reason": "ContainersNotReady",
                              "lastTransitionTime": datetime.datetime.now(datetime.UTC).strftime(TIME_FORMAT),
                              "message": f"containers with unready status: [{' '.join(c['name'] for c in containers)}]"}
        owners = (one["manager"] for one in fields if "f:phase" in one["fieldsV1"].get("f:status", {}))
        self.call("PUT", f"{pods}/{name}/status?fieldManager={next(owners, 'kubelet')}", stored)
        return before, value()


@contextlib.contextmanager
def api_server() -> Iterator[ApiServer]:
    program = conda_package("kubernetes-server", "1.34.3") / "bin" / "kube-apiserver"
    with CapacityCell(replicas=1) as cell:
        cell.begin()
        authority, (port,) = Authority(cell.directory), free_ports(1)
        certificate, key = authority.sign("api")
        tokens, log = cell.directory / "tokens", cell.directory / "api.log"
        tokens.write_text("token,admin,admin,system:masters\n")
        flags = {"etcd-servers": f"http://{cell.endpoints()}", "bind-address": HOST, "advertise-address": HOST,
                 "secure-port": port, "endpoint-reconciler-type": "none", "token-auth-file": tokens,
                 "tls-cert-file": certificate, "tls-private-key-file": key, "allow-privileged": "true",
                 "service-cluster-ip-range": "10.96.0.0/24", "service-account-issuer": "https://test.example",
                 "service-account-key-file": certificate, "service-account-signing-key-file": key,
                 "disable-admission-plugins": "NamespaceLifecycle,ServiceAccount,Priority,RuntimeClass,"
                                              "DefaultTolerationSeconds,PodSecurity,LimitRanger,ResourceQuota"}
        command = [str(program), *(f"--{flag}={value}" for flag, value in flags.items())]
        with log.open("wb") as output, subprocess.Popen(child(command), stdout=output, stderr=output) as process:
            try:
                server = ApiServer(cell.endpoints(), port, authority.files("authority")[0])
                wait_for(server.is_ready, 60, lambda: f"kube-apiserver is ready\n{log.read_text()[-2000:]}", 0.2)
                yield server
            finally:
                process.kill()
