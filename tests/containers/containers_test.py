#!/usr/bin/python3
"""docs/operate/containers.md, typed as it stands at Podman and at a Kubernetes of one node, while a client writes; and
what the page promises besides. Needs root and build/image/conclave.tar:
`./dev image --test [--only NAME]` runs it.

Prints the cases and `N passed, M failed`.
"""
import contextlib
import functools
import json
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tools/image"))

from kazoo.client import KazooClient
from kazoo.exceptions import EXCEPTIONS, ZookeeperError

import chart_cases
import manifests
from chart_cases import CHART
from cluster import Cluster, apply, get, run, until
from harness import sandbox
from harness.cases import Failed, expect, options, run_cases
from harness.cell import four_letter_word
from harness.manual.page import Page
from harness.steady_writer import SteadyWriter, connected
from peer_images import CONCLAVE, ZOOKEEPER, archive_of
from terminal import IDLE, WORK, Terminal

IMAGE = "localhost/conclave:0.4.0"
PAGE = "operate/containers.md"
taken: set[int] = set()  # lines of the page at which blocks begin


def section(heading: str) -> Callable[[], str]:
    """Each call types the next block below this heading of the page."""
    page, terminal = Page(PAGE), Terminal()
    first = (ROOT / "docs" / PAGE).read_text().splitlines().index(heading)
    page.blocks = [block for block in page.blocks if block.line > first]

    def type_next() -> str:
        taken.add(page.blocks[0].line)
        return page.type(terminal)
    return type_next


# ---------------------------------------------------------------- Podman

def inspect(name: str, field: str) -> str:
    return run("podman", "inspect", "--format", "{{" + field + "}}", name).strip()


def image() -> None:
    section("## The image")()
    expect(inspect("one", ".State.ExitCode") == "0", "SIGTERM did not end it")
    logs = subprocess.run(["podman", "logs", "one"], capture_output=True, text=True, check=True)
    expect("started" in logs.stdout and not logs.stderr, f"the log is not on standard output: {logs}")
    run("podman", "rm", "one")
    run("podman", "run", "--detach", "--name=one", "--volume=one:/var/lib/conclave", "--health-interval=disable",
        "--health-cmd=conclave pod ready", IMAGE)
    until("it is healthy", lambda: run("podman", "healthcheck", "run", "one") == "")
    kept = run("podman", "exec", "one", "conclave", "shell", "127.0.0.1", "get", "/greeting")
    expect(kept == "hello\n", f"after a restart it has {kept}")
    expect("Uid:\t1001" in run("podman", "exec", "one", "cat", "/proc/1/status"), "it does not run as user 1001")
    missing = run("podman", "exec", "one", "sh", "-c", "for p in /usr/bin/conclave*; do "
                  "LD_TRACE_LOADED_OBJECTS=1 $p; done | grep 'not found' || true")
    expect(not missing, missing)
    run("podman", "rm", "--force", "one")

    secret = WORK / "password"
    secret.write_text("secret\n")
    secret.chmod(0o644)
    refused = subprocess.run(["podman", "run", "--rm", f"--volume={secret}:/srv/password:ro", IMAGE, "pod", "run",
                              "--name=a-0", "--replicas=1", "--hosts=a-{}", "--password-file=/srv/password"],
                             capture_output=True, text=True, check=False, timeout=60)
    expect(refused.returncode == 2 and "mount the secret file below" in refused.stderr,
           f"a secret that all can reach: {refused}")


CONTAINERS = [f"conclave-{n}" for n in range(3)]


def container_addresses() -> list[str]:
    return [inspect(name, ".NetworkSettings.Networks.cell.IPAddress") for name in CONTAINERS]


def wait_ready(name: str) -> None:
    until(f"{name} is ready", lambda: run("podman", "exec", name, "conclave", "pod", "ready"))


@contextlib.contextmanager
def cell_of_containers() -> Iterator[None]:
    """The page's three, of 128 MiB each."""
    run("podman", "load", "--input", CONCLAVE)
    try:
        section("### A cell without Kubernetes")()
        for name in CONTAINERS:
            wait_ready(name)
        yield
    except Exception:
        print(subprocess.getoutput(f"podman ps --all; podman logs --names --tail 20 {' '.join(CONTAINERS)}"))
        raise
    finally:
        subprocess.getoutput(f"podman rm --force --time 0 {' '.join(CONTAINERS)}; podman volume prune --force; "
                             "podman secret rm super; podman network rm cell")


def come_back_empty(name: str) -> None:
    run("podman", "stop", name)
    volume = run("podman", "volume", "inspect", "--format={{.Mountpoint}}", name).strip()
    run("find", volume, "-mindepth", "1", "-delete")
    run("podman", "start", name)
    wait_ready(name)


def podman_cell() -> str:
    with cell_of_containers():
        writer = SteadyWriter(",".join(container_addresses()))
        come_back_empty(CONTAINERS[0])
        found = writer.finish()
        writer.expect_all_at(*container_addresses())
        return found


class QuotaExceededError(ZookeeperError):
    """Debian's kazoo is older than this error."""


EXCEPTIONS[-125] = QuotaExceededError


def fill(client: KazooClient, size: int) -> list[str]:
    """Until a write is refused. Returns the nodes."""
    made: list[str] = []
    while True:
        calls = [client.create_async("/full/", os.urandom(size), sequence=True) for _ in range(200)]
        for call in calls:
            with contextlib.suppress(QuotaExceededError):
                made.append(call.get(timeout=60))
        if not calls[-1].successful():
            return made


def small_memory() -> str:
    """Clients at all replicas fill the containers. None is killed; each starts again, one of them empty."""
    def expect_alive() -> None:
        for name in CONTAINERS:
            state = inspect(name, ".State.Status")
            expect(state == "running", f"{name} is {state}, with {inspect(name, '.State.ExitCode')}")

    with cell_of_containers(), ThreadPoolExecutor() as pool:
        clients = [connected(address) for address in container_addresses()]
        clients[0].create("/full")
        made = [path for paths in pool.map(fill, clients, (100, 2_000, 100_000)) for path in paths]
        for client in clients:
            client.stop()
        expect_alive()
        for name in CONTAINERS:
            run("podman", "kill", name)
            run("podman", "wait", name)
            run("podman", "start", name)
            wait_ready(name)
        come_back_empty(CONTAINERS[0])
        client = connected(container_addresses()[0])
        client.sync("/full")
        expect(client.exists("/full").numChildren == len(made), "acknowledged nodes are missing")
        expect(len(fill(client, 100_000)) == 0, "the full tree takes writes")
        for path in made[-10:]:  # writes that were under way together may have passed the limit by a few of them
            client.delete(path)
        client.create("/again", bytes(50_000))
        client.stop()
        expect_alive()
        return f"refused after {len(made)} nodes"


# ---------------------------------------------------------------- Kubernetes

@functools.cache
def cluster() -> Cluster:
    made = Cluster(WORK, archive_of(IDLE))
    made.load(CONCLAVE)
    run("ctr", "--namespace=k8s.io", "images", "tag", IMAGE, "localhost/conclave:next")
    return made


def evidence() -> str:
    return cluster().evidence() if cluster.cache_info().currsize else ""


def pods(name: str, *where: str) -> dict[str, dict[str, str]]:
    """Address and identity of each pod of a StatefulSet."""
    return {pod["metadata"]["name"]: {"address": pod["status"].get("podIP", ""), "uid": pod["metadata"]["uid"]}
            for pod in get("pods", *where)["items"] if pod["metadata"].get("generateName") == f"{name}-"}


def addresses(name: str, *where: str) -> list[str]:
    return [pod["address"] for pod in pods(name, *where).values()]


def writer_at(service: str, *where: str) -> SteadyWriter:
    return SteadyWriter(get("service", service, *where)["spec"]["clusterIP"])


def expect_members(name: str, voters: int, observers: int = 0, *where: str) -> None:
    """At once: a pod is ready only when it has its role."""
    listed = json.loads(run("kubectl", "exec", *where, f"{name}-0", "--", "conclave", "member", "list", "--json"))
    roles = [(member["id"], member["role"]) for member in listed["members"]]
    expect(roles == list(enumerate(["voter"] * voters + ["observer"] * observers, 1)), f"the members are {roles}")


def wait_for_pods(name: str, count: int, *where: str) -> None:
    until(f"{count} pods are left", lambda: len(pods(name, *where)) == count)
    run("kubectl", "rollout", "status", *where, f"statefulset/{name}")


def uninstall(release: str) -> None:
    run("helm", "uninstall", release, "--wait")


def chart() -> None:
    cluster()
    run("helm", "lint", "--strict", CHART)
    for name in manifests.VALUES:
        expect((ROOT / "packaging/kubernetes" / name).read_text() == manifests.rendered(name),
               f"{name} is not what the chart gives: ./dev image --manifests")
    odd = '# {{ .Values }} $(HOME) "\n---\nkind: Secret\n'
    values = json.dumps({"configuration": odd, "podAnnotations": {"a": odd}, "tls": {"enabled": True}, "secrets": ["a"],
                         "backup": {"enabled": True}, "restore": {"file": "a.backup"}, "spread": "required"})
    run("kubectl", "create", "namespace", "strict")
    run("kubectl", "label", "namespace", "strict", "pod-security.kubernetes.io/warn=restricted")
    text = run("helm", "template", "a", CHART, "--namespace=strict", "--values=-", stdin=values)
    made = json.loads(run("kubectl", "apply", "--dry-run=server", "--warnings-as-errors", "--output=json",
                          "--filename=-", stdin=text))
    expect({"conclave.toml": odd} in [one.get("data") for one in made["items"]], "the configuration was changed")
    for wrong, words in (("replicaCount=5", "replicaCount"), ("replicas=-1", "replicas"),
                         ("tls.secret=a", "tls.enabled"), ("restore.file=a b", "file")):
        done = subprocess.run(["helm", "template", CHART, "--set", wrong], capture_output=True, text=True, check=False)
        expect(done.returncode and words in done.stderr, f"{wrong} is not refused: {done.stderr}")


def upgrades() -> None:
    cluster()
    chart_cases.upgrades()


def openshift() -> None:
    """The page's values leave the IDs to the cluster. The pods run with such IDs as OpenShift assigns."""
    cluster()
    section("## OpenShift")()
    context = get("statefulset", "open-conclave")["spec"]["template"]["spec"]["securityContext"]
    expect(not {"runAsUser", "runAsGroup", "fsGroup"} & set(context), f"the chart still sets IDs: {context}")
    uninstall("open")
    assigned = {"runAsUser": 1000650000, "runAsGroup": 0, "fsGroup": 1000650000}
    run("helm", "install", "any", CHART, "--wait", "--values=-", stdin=json.dumps({"podSecurityContext": assigned}))
    expect_members("any-conclave", 3)
    uninstall("any")


def mounted_secret() -> None:
    """With the mode that Kubernetes gives it."""
    cluster()
    run("kubectl", "create", "secret", "generic", "mounted", "--from-literal=password=secret")
    file = "/etc/conclave/secrets/mounted/password"
    apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "alone-0"}, "spec": {
        "containers": [{"name": "conclave", "image": IMAGE,
                        "args": ["pod", "run", "--replicas=1", "--hosts=alone-{}", f"--password-file={file}"],
                        "volumeMounts": [{"name": "secret", "mountPath": os.path.dirname(file)}]}],
        "volumes": [{"name": "secret", "secret": {"secretName": "mounted"}}]}})
    until("it is ready", lambda: run("kubectl", "exec", "alone-0", "--", "conclave", "pod", "ready"))
    mode = run("kubectl", "exec", "alone-0", "--", "stat", "-Lc%a", file)
    expect(mode == "644\n", f"the mode is {mode}")
    run("kubectl", "delete", "pod", "alone-0")


def life() -> str:
    """Install, five and three pods, upgrade, a lost volume, larger ones, a new password, backup;
    all volumes lost, restore."""
    cluster()
    section("## Install the chart")()
    writer, first = writer_at("conclave"), pods("conclave")
    section("## Scale")()
    wait_for_pods("conclave", 3)
    expect_members("conclave", 3)
    expect(pods("conclave") == first, "scaling has restarted pods")
    section("## Upgrade")()
    expect(all(pods("conclave")[name]["uid"] != pod["uid"] for name, pod in first.items()), "not all pods are upgraded")
    volume = get("pvc", "data-conclave-1")["spec"]["volumeName"]
    section("## A lost volume")()
    expect(get("pvc", "data-conclave-1")["spec"]["volumeName"] != volume, "the pod has kept its volume")
    expect_members("conclave", 3)
    before = pods("conclave")
    section("## Grow the volumes")()
    claim = get("statefulset", "conclave")["spec"]["volumeClaimTemplates"][0]
    expect(claim["spec"]["resources"]["requests"]["storage"] == "16Gi", f"new pods would get {claim}")
    expect(pods("conclave") == before, "growing the volumes has restarted pods")
    section("## Change the password")()
    expect_members("conclave", 3)
    found = writer.finish()
    writer.expect_all_at(*addresses("conclave"))

    backups = section("## Back up and restore")
    backups()
    run("kubectl", "scale", "statefulset/conclave", "--replicas=0")
    run("kubectl", "delete", "pvc", *(f"data-conclave-{n}" for n in range(3)))
    run("kubectl", "scale", "statefulset/conclave", "--replicas=3")
    for n in range(3):
        until("they have met", lambda: run("kubectl", "logs", f"conclave-{n}").count("connected to a peer") > 1)
    time.sleep(3)  # a cell is founded in milliseconds
    for address in addresses("conclave"):
        expect("not currently serving" in four_letter_word(2181, "srvr", host=address), "a second cell was founded")
    backups()
    expect_members("conclave", 3)
    writer.expect_all_at(*addresses("conclave"))
    uninstall("conclave")
    return found


def plain() -> str:
    """The plain manifests, scaled by kubectl: to five, to one, and again to three with the volumes of before."""
    cluster()
    where = ("--namespace=conclave",)
    section("## Without Helm")()
    writer = writer_at("conclave", *where)
    for count in (5, 1, 3):
        run("kubectl", "scale", *where, "statefulset/conclave", f"--replicas={count}")
        wait_for_pods("conclave", count, *where)
        expect_members("conclave", count, 0, *where)
    run("kubectl", "exec", *where, "conclave-2", "--", "conclave", "lock", "/a-lock", "--", "true")
    metrics = run("curl", "-sS", "--noproxy", "*", f"{addresses('conclave', *where)[0]}:7000/metrics")
    expect("conclave_serving 1" in metrics, metrics)
    found = writer.finish()
    writer.expect_all_at(*addresses("conclave", *where))
    run("kubectl", "delete", "namespace", "conclave")
    return found


def tls() -> None:
    """Then only TLS, with an observer that gets its vote when it is asked for."""
    cluster()
    section("## TLS")()
    upgrade = ("helm", "upgrade", "safe", CHART, "--reuse-values", "--wait", "--values=-")
    strict = '[tls]\nonly = true\nlock_service = "only"\nclient_certificates = "need"\n'
    run(*upgrade, stdin=json.dumps({"configuration": strict, "replicas": 4, "voters": 3, "backup": {"enabled": True}}))
    expect_members("safe-conclave", 3, 1)
    expect(four_letter_word(2181, "srvr", host=addresses("safe-conclave")[0]) is None, "the plain port is open")
    run("kubectl", "create", "job", "safe", "--from=cronjob/safe-conclave-backup")
    run("kubectl", "wait", "--for=condition=complete", "job/safe", "--timeout=2m")
    run(*upgrade, stdin=json.dumps({"voters": 0}))
    expect_members("safe-conclave", 4)
    uninstall("safe")


def etcd_api() -> None:
    """Keys survive a lost volume, the member list names the pods, and the port follows tls.enabled."""
    cluster()
    section("## The etcd API")()
    service = get("service", "keys-conclave")["spec"]["clusterIP"]
    plain = ("etcdctl", f"--endpoints=http://{service}:2379")
    until("a put through the Service", lambda: run(*plain, "put", "greeting", "hello"))
    urls = [member["clientURLs"] for member in json.loads(run(*plain, "member", "list", "-w=json"))["members"]]
    expect(urls == [[f"http://keys-conclave-{n}.keys-conclave-headless.default.svc.cluster.local:2379"]
                    for n in range(3)], f"the member list has {urls}")
    run("kubectl", "delete", "pvc", "data-keys-conclave-1", "--wait=false")
    run("kubectl", "delete", "pod", "keys-conclave-1")
    wait_for_pods("keys-conclave", 3)
    for address in addresses("keys-conclave"):
        value = run("etcdctl", f"--endpoints=http://{address}:2379", "get", "greeting", "--print-value-only")
        expect(value == "hello\n", f"the pod at {address} has {value}")
    uninstall("keys")

    values = {"replicas": 1, "etcd": {"enabled": True}, "tls": {"enabled": True}}
    run("helm", "install", "secure-keys", CHART, "--wait", "--values=-", stdin=json.dumps(values))
    authority = WORK / "secure-keys.crt"
    authority.write_text(chart_cases.secret("secure-keys-conclave-tls")["ca.crt"])
    address = addresses("secure-keys-conclave")[0]
    until("the etcd port with TLS", lambda: '"true"' in run(
        "curl", "-sS", "--noproxy", "*", "--cacert", authority, "--resolve", f"secure-keys-conclave:2379:{address}",
        "https://secure-keys-conclave:2379/health"))
    uninstall("secure-keys")


def settings() -> str:
    """Wrong ones stop an upgrade at its first pod, and right ones go on. Then the running cell moves to TLS."""
    cluster()
    run("helm", "install", "moved", CHART, "--set=name=moved", "--wait")
    writer, first = writer_at("moved"), pods("moved")
    upgrade = ("helm", "upgrade", "moved", CHART, "--reuse-values", "--values=-")
    run(*upgrade, stdin=json.dumps({"configuration": "[clients]\nprot = 1\n"}))
    until("the pod names the line", lambda: "conclave.toml:2: error" in run("kubectl", "logs", "moved-2"))
    expect(all(pods("moved")[name] == first[name] for name in ("moved-0", "moved-1")), "the upgrade went on")
    for lines in ("peers = false\npeers_plain_too = true", "peers_plain_too = true", ""):
        run(*upgrade, "--wait", stdin=json.dumps({"configuration": f"[tls]\n{lines}", "tls": {"enabled": True}}))
    expect_members("moved", 3)
    found = writer.finish()
    writer.expect_all_at(*addresses("moved"))
    uninstall("moved")
    return found


def take_over() -> str:
    cluster().load(archive_of(ZOOKEEPER))
    run("kubectl", "apply", "--filename", ROOT / "tests/containers/zookeeper.yaml")
    wait_for_pods("zookeeper", 3)
    writer = writer_at("zookeeper")

    def expect_servers(of_conclave: bool) -> None:
        for address in addresses("zookeeper"):
            said = four_letter_word(2181, "srvr", host=address)
            expect("Mode:" in said and ("conclave" in said) == of_conclave, f"{address}: {said}")

    blocks = section("## Take over a ZooKeeper ensemble")
    blocks()
    expect_servers(of_conclave=True)
    blocks()
    expect_servers(of_conclave=False)
    found = writer.finish()
    writer.expect_all_at(*addresses("zookeeper"))
    blocks()
    expect_members("new-conclave", 3)
    writer.expect_all_at(*addresses("new-conclave"))
    uninstall("new")
    return found


def whole_page() -> None:
    left = [block.line for block in Page(PAGE).blocks if block.line not in taken]
    if left:
        raise Failed(f"nobody has typed the blocks at the lines {left}")


CASES = {"image": image, "podman_cell": podman_cell, "small_memory": small_memory, "chart": chart,
         "rendering": chart_cases.rendering, "upgrades": upgrades, "openshift": openshift,
         "mounted_secret": mounted_secret, "life": life, "plain": plain, "tls": tls, "etcd_api": etcd_api,
         "settings": settings, "take_over": take_over, "whole_page": whole_page}

if __name__ == "__main__":
    only = options(CASES, __doc__).parse_args().only
    for needed in (IDLE, ZOOKEEPER):
        archive_of(needed)
    sandbox.enter()
    os.environ["HOME"] = str(WORK)  # for what Helm keeps
    sys.exit(run_cases(CASES, only, evidence))
