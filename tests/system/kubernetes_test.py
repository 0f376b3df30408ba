#!/usr/bin/python3
"""Kubernetes' API server and controller manager, and CoreDNS with its plugin `etcd`, unmodified, by gRPC on a cell of
three. There is no node: pods are made, and never run.

    kubernetes_test.py [--only NAME]

The programs come from the PATH or from build/kubernetes, where this puts them:

    micromamba create -p build/kubernetes -c conda-forge kubernetes-server coredns

Prints the cases and `N passed, M failed`.
"""
import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import sys
from collections.abc import Iterator

from harness.cases import expect, run_chosen
from harness.cell import HOST, ROOT, free_ports, wait_for
from harness.certificates import Authority
from harness.children import child
from harness.keys_cell import Api, Json, running_etcd
from harness.relayed_cell import RelayedCell

DEADLINE_S = 90
MAPS = "/api/v1/namespaces/default/configmaps"


@contextlib.contextmanager
def running(folder: pathlib.Path, program: str, *arguments: str) -> Iterator[None]:
    path = shutil.which(program, path=f"{os.environ['PATH']}:{ROOT}/build/kubernetes/bin")
    expect(path, f"no {program}: see --help")
    with open(folder / f"{program}.log", "ab") as log:
        with subprocess.Popen(child([path, *arguments]), cwd=folder, stdin=subprocess.DEVNULL, stdout=log,
                              stderr=log) as process:
            try:
                yield
            finally:
                process.kill()


class Kubernetes:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.port = folder, free_ports(1)[0]
        authority = Authority(folder)
        authority.sign("api", f"subjectAltName=IP:{HOST}")
        trusted = authority.files("authority")[0]
        self.tls = ssl.create_default_context(cafile=trusted)
        (folder / "tokens").write_text("token,admin,admin,system:masters\n")
        (folder / "access").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://{HOST}:{self.port}",
                                                      "certificate-authority": trusted}}],
            "users": [{"name": "admin", "user": {"token": "token"}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}]}))

    @contextlib.contextmanager
    def api_server(self, endpoints: str, *options: str) -> Iterator[None]:
        urls = ",".join(f"http://{endpoint}" for endpoint in endpoints.split(","))
        with running(self.folder, "kube-apiserver", f"--etcd-servers={urls}", f"--bind-address={HOST}",
                     f"--secure-port={self.port}", f"--advertise-address={HOST}", "--endpoint-reconciler-type=none",
                     "--tls-cert-file=api.pem", "--tls-private-key-file=api.key", "--token-auth-file=tokens",
                     "--authorization-mode=RBAC", "--service-cluster-ip-range=10.96.0.0/24",
                     "--service-account-issuer=test", "--service-account-key-file=api.pem",
                     "--service-account-signing-key-file=api.key", *options):
            wait_for(lambda: self.attempt("GET", "/readyz")[0] == 200, DEADLINE_S, "the API server is ready", 0.3)
            yield

    @contextlib.contextmanager
    def request(self, method: str, path: str, body: Json | None = None) -> Iterator[http.client.HTTPResponse]:
        https = http.client.HTTPSConnection(HOST, self.port, context=self.tls, timeout=DEADLINE_S)
        with contextlib.closing(https):
            https.request(method, path, json.dumps(body) if body else None,
                          {"Authorization": "Bearer token", "Content-Type": "application/json"})
            yield https.getresponse()

    def attempt(self, method: str, path: str, body: Json | None = None) -> tuple[int, str]:
        try:
            with self.request(method, path, body) as response:
                return response.status, response.read().decode()
        except OSError as error:
            return 0, str(error)

    def call(self, method: str, path: str, body: Json | None = None) -> Json:
        status, text = self.attempt(method, path, body)
        expect(status // 100 == 2, f"{method} {path}: {status} {text}")
        answer: Json = json.loads(text)
        return answer

    def add_map(self, name: str) -> None:
        """Again after a failure, as clients do; 409: the attempt before has made it."""
        body = {"metadata": {"name": name, "labels": {"of": "test"}}, "data": {"name": name}}
        wait_for(lambda: self.attempt("POST", MAPS, body)[0] in (201, 409), DEADLINE_S, f"{name} is made")

    def maps(self, query: str = "") -> Json:
        return self.call("GET", f"{MAPS}?labelSelector=of%3Dtest&{query}")


@contextlib.contextmanager
def begun_cell() -> Iterator[RelayedCell]:
    with RelayedCell(relayed=False) as cell:
        cell.begin()
        yield cell


def names_in(objects: list[Json]) -> list[str]:
    return [one["metadata"]["name"] for one in objects]


def objects(kube: Kubernetes) -> None:
    """Pages of one revision while others write; a stale update; a list from the cache, which needs progress."""
    names = [f"map-{number:03}" for number in range(120)]
    for name in names:
        kube.add_map(name)
    page = kube.maps("limit=50")
    listed = page["items"]
    kube.add_map("map-later")
    while page["metadata"].get("continue"):
        page = kube.maps(f"limit=50&continue={page['metadata']['continue']}")
        listed += page["items"]
    expect(names_in(listed) == names, f"pages: {names_in(listed)}")
    kube.call("PUT", f"{MAPS}/map-000", listed[0] | {"data": {"name": "new"}})
    expect(kube.attempt("PUT", f"{MAPS}/map-000", listed[0])[0] == 409, "a stale update is taken")
    kube.call("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "of-another-kind"}})
    expect(kube.maps()["items"][0]["data"] == {"name": "new"}, "a list is stale")
    figures = kube.attempt("GET", "/metrics")[1]
    reads = re.findall(r'^apiserver_watch_cache_consistent_read_total\{.*"configmaps".*', figures, re.MULTILINE)
    expect(reads and all('fallback="false"' in line and 'success="true"' in line for line in reads), f"{reads}")


def fail_over(kube: Kubernetes, cell: RelayedCell) -> None:
    """A watch gets each object once and in order, while each replica is killed in turn."""
    version, names = kube.maps()["metadata"]["resourceVersion"], []
    with kube.request("GET", f"{MAPS}?labelSelector=of%3Dtest&watch=1&resourceVersion={version}") as events:
        for number in cell.replicas:
            for count in range(40):
                if count == 10:
                    cell.kill(number)
                names.append(f"during-{number}-{count}")
                kube.add_map(names[-1])
            cell.start(number)
            cell.wait_healthy()
        told = [json.loads(events.readline()) for _ in names]
    expect([(event["type"], event["object"]["metadata"].get("name")) for event in told]
           == [("ADDED", name) for name in names], f"events: {told!r:.2000}")


def controllers(kube: Kubernetes) -> None:
    """After their election a deployment gets its pods, and goes with its name space."""
    with running(kube.folder, "kube-controller-manager", "--kubeconfig=access", "--secure-port=0"):
        kube.call("POST", "/api/v1/namespaces", {"metadata": {"name": "shop"}})
        labels = {"app": "shop"}
        kube.call("POST", "/apis/apps/v1/namespaces/shop/deployments", {"metadata": {"name": "shop"}, "spec": {
            "replicas": 20, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "a", "image": "a"}]}}}})
        wait_for(lambda: len(kube.call("GET", "/api/v1/namespaces/shop/pods")["items"]) == 20, DEADLINE_S, "pods", 0.3)
        kube.call("DELETE", "/api/v1/namespaces/shop")
        wait_for(lambda: kube.attempt("GET", "/api/v1/namespaces/shop")[0] == 404, DEADLINE_S, "it is gone", 0.3)


def expiry(kube: Kubernetes, api: Api) -> None:
    """An event ends with its lease, and the API server compacts."""
    events = "/api/v1/namespaces/default/events"
    kube.call("POST", events, {"metadata": {"name": "brief"}, "involvedObject": {"namespace": "default"}})
    wait_for(lambda: kube.attempt("GET", f"{events}/brief")[0] == 404, DEADLINE_S, "the event ends", 0.3)
    wait_for(lambda: "compacted" in str(api.answer("kv/range", key=b"a", revision=2)), DEADLINE_S, "a compaction", 0.3)


def kubernetes() -> None:
    with begun_cell() as cell:
        kube = Kubernetes(cell.directory)
        with kube.api_server(cell.endpoints(), "--event-ttl=2s", "--lease-reuse-duration-seconds=1",
                             "--etcd-compaction-interval=15s"):
            objects(kube)
            fail_over(kube, cell)
            controllers(kube)
            expiry(kube, Api(cell.json_ports[1]))


def moved() -> str:
    """From Debian's etcd by `conclave etcd import`: objects keep their versions, and can be updated by them."""
    with begun_cell() as cell, running_etcd(cell.directory) as etcd:
        kube = Kubernetes(cell.directory)
        with kube.api_server(f"{HOST}:{etcd.port}"):
            for number in range(20):
                kube.add_map(f"map-{number}")
            before = kube.maps()["items"]
        etcd.put(b"/behind the last write of the API server")
        done = subprocess.run([cell.binary, "etcd", "import", "--from", etcd.url, "--to", cell.endpoints()],
                              capture_output=True, text=True, check=False)
        expect(done.returncode == 0, done.stderr)
        with kube.api_server(cell.endpoints()):
            expect(kube.maps()["items"] == before, "the objects have changed")
            kube.call("PUT", f"{MAPS}/map-0", before[0] | {"data": {"name": "new"}})
        return done.stdout.splitlines()[1]


def coredns() -> None:
    """Records by name and below a name; one with a lease; and after the loss of the master."""
    with begun_cell() as cell:
        port, api = free_ports(1)[0], Api(cell.json_ports[cell.followers()[0]])
        urls = " ".join(f"http://{cell.endpoints(number)}" for number in cell.replicas)
        (cell.directory / "Corefile").write_text(
            f"shop.test:{port} {{\nbind {HOST}\netcd {{\nendpoint {urls}\n}}\n}}\n")

        def answers(name: str, *addresses: str) -> None:
            dig = ["dig", f"@{HOST}", "-p", str(port), "+short", "+time=1", name]
            wait_for(lambda: sorted(subprocess.run(dig, capture_output=True, text=True, check=False).stdout.split())
                     == list(addresses), DEADLINE_S, f"{name} is {addresses}")

        with running(cell.directory, "coredns"):
            api.call("lease/grant", ID=1, TTL=600)
            api.put(b"/skydns/test/shop/web/one", b'{"host": "192.0.2.1"}')
            api.put(b"/skydns/test/shop/web/two", b'{"host": "192.0.2.2"}', lease=1)
            answers("one.web.shop.test", "192.0.2.1")
            answers("web.shop.test", "192.0.2.1", "192.0.2.2")
            cell.kill(cell.wait_serving())
            api.answer("lease/revoke", ID=1)
            answers("web.shop.test", "192.0.2.1")


if __name__ == "__main__":
    sys.exit(run_chosen({case.__name__: case for case in (kubernetes, moved, coredns)}, __doc__))
