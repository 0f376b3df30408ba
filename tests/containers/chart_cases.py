"""Cases of containers_test.py about the chart's objects. `rendering` needs only Helm, `upgrades` also an API server."""
import base64
import json
import pathlib
import shutil
import subprocess
import tempfile
from typing import Any

import yaml  # type: ignore[import]

from cluster import get, run
from harness.cases import expect

CHART = str(pathlib.Path(__file__).resolve().parents[2] / "packaging/helm/conclave")


def rendered(values: dict[str, Any], chart: str = CHART) -> list[dict[str, Any]]:
    text = run("helm", "template", "a", chart, "--values=-", stdin=json.dumps(values))
    return [one for one in yaml.safe_load_all(text) if one]


def expect_refused(words: str, *arguments: str) -> None:
    done = subprocess.run(["helm", *arguments], capture_output=True, text=True, check=False)
    expect(done.returncode and words in done.stderr, f"{arguments} is not refused for '{words}': {done.stderr}")


def jobs_of(objects: list[dict[str, Any]]) -> list[dict[str, Any]]:
    return [one["spec"].get("jobTemplate", one)["spec"] for one in objects if one["kind"] in ("Job", "CronJob")]


def subchart() -> None:
    with tempfile.TemporaryDirectory() as parent:
        shutil.copytree(CHART, f"{parent}/charts/conclave")
        pathlib.Path(parent, "Chart.yaml").write_text(json.dumps({
            "apiVersion": "v2", "name": "parent", "version": "1.0.0",
            "dependencies": [{"name": "conclave", "version": "*", "condition": "conclave.enabled"}]}))
        expect(not rendered({"conclave": {"enabled": False}}, parent), "a disabled subchart is rendered")
        shared = {"imageRegistry": "registry.example:5000", "imagePullSecrets": ["a", {"name": "b"}], "other": 1}
        objects = rendered({"conclave": {"enabled": True}, "global": shared}, parent)
    pod = next(one for one in objects if one["kind"] == "StatefulSet")["spec"]["template"]["spec"]
    expect(pod["containers"][0]["image"].startswith("registry.example:5000/conclave:") and
           pod["imagePullSecrets"] == [{"name": "a"}, {"name": "b"}], f"the global values are ignored: {pod}")
    expect_refused("condition", "template", CHART, "--set=enabled=false")


def addresses_in_certificates() -> None:
    tls = {"enabled": True, "names": ["10.0.0.5", "fd00::5", "more.example"]}
    own = next(one for one in rendered({"tls": tls}) if one.get("type") == "kubernetes.io/tls")
    names = run("openssl", "x509", "-noout", "-ext", "subjectAltName",
                stdin=base64.b64decode(own["data"]["tls.crt"]).decode())
    expect("DNS:more.example, IP Address:10.0.0.5, IP Address:FD00:" in names, f"the certificate has {names}")
    asked = next(one for one in rendered({"tls": tls | {"issuer": {"name": "a"}}}) if one["kind"] == "Certificate")
    expect(asked["spec"].get("ipAddresses") == ["10.0.0.5", "fd00::5"], f"cert-manager is asked for {asked}")


def rendering() -> None:
    subchart()
    addresses_in_certificates()
    restore = {"restore": {"file": "a.backup"}}
    jobs = jobs_of(rendered(restore | {"backup": {"enabled": True}, "podAnnotations": {"a": "pods", "b": "pods"},
                                       "jobs": {"deadlineSeconds": 2_000_000, "podAnnotations": {"b": "jobs"}}}))
    expect([(job["activeDeadlineSeconds"], job["template"]["metadata"]["annotations"]) for job in jobs] ==
           [(2_000_000, {"a": "pods", "b": "jobs"})] * 3, f"the Jobs are {jobs}")
    for settings, engine in (("", "paxos"), ('[consensus]\r\n# engine = "zab"\r\nengine = "Raft" # new\r\n', "raft"),
                             ("consensus.engine='zab'", "zab"), ('# engine = "raft"', "paxos")):
        job = str(jobs_of(rendered(restore | {"configuration": settings})))
        expect(f"--engine {engine})" in job, f"{settings!r} does not restore for {engine}: {job}")
    expect_refused("consensus.engine", "template", CHART, "--set=restore.file=a,restore.engine=raft")


def secret(name: str) -> dict[str, str]:
    return {key: base64.b64decode(value).decode() for key, value in get("secret", name)["data"].items()}


def upgrades() -> None:
    """Upgrades after changes outside Helm, and with a further name of the certificate. No pod has to start."""
    upgrade = ("helm", "upgrade", "up", CHART, "--reuse-values")

    def size() -> int:
        return int(get("statefulset", "up")["spec"]["replicas"])

    run("helm", "install", "up", CHART, "--set=name=up,tls.enabled=true,nodeSelector.no=where")
    first = secret("up-tls")
    run("kubectl", "scale", "statefulset/up", "--replicas=5")
    expect("was not applied" in run(*upgrade, "--set=stopTimeoutSeconds=40") and size() == 5, "the size is not kept")
    expect(secret("up-tls") == first, "the certificate has changed without a reason")
    run(*upgrade, "--set=replicas=4", "--force-conflicts")
    expect(size() == 4, "a new value of replicas is not applied")

    run(*upgrade, "--set=tls.names={more.example}")
    second = secret("up-tls")
    names = run("openssl", "x509", "-noout", "-ext", "subjectAltName", stdin=second["tls.crt"])
    expect("DNS:more.example" in names and second["ca.crt"] == first["ca.crt"], f"the name is not added: {names}")
    run("kubectl", "delete", "secret", "up-authority")  # earlier releases of the chart had none
    expect_refused("lacks the name more.exam,", *upgrade[1:], "--set=tls.names={more.exam}")
    run(*upgrade)
    expect(secret("up-tls") == second, "the certificate has changed without its CA's key")

    run("kubectl", "patch", "configmap", "up-founded", "--patch", '{"data":{"founded":"true"}}')
    run(*upgrade, "--force-replace", "--server-side=false")
    expect(get("configmap", "up-founded").get("data") == {"founded": "true"}, "the record of the bootstrap is gone")
    run("helm", "uninstall", "up")
