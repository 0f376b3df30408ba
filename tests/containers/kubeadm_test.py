#!/usr/bin/python3
"""Real kubeadm, kubelets and containerd on up to three control plane nodes, with the commands of
docs/develop/kubernetes.md. The etcd image is made from the build that CONCLAVE names. It needs root, and
`./dev test --long kubernetes` runs it.

Prints the cases and `N passed, M failed`.
"""
import json
import os
import pathlib
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tools/image"))

import yaml

import conclave_image
from cluster import until
from external_cell import FILES, ExternalCell, halves
from harness import sandbox
from harness.cases import expect, options, run_cases
from harness.cell import conclave_binary
from harness.debian_packages import etcd_program
from harness.manual.machines import at_once, network
from nodes import NEW, OLD, REGISTRY, etcd_image, nodes, prepare
from peer_images import archive_of

ARCHIVE = "CONCLAVE_ETCD_IMAGE"  # This variable passes the path of the image into the sandbox.
MANIFESTS = "/etc/kubernetes/manifests"
PKI = "/etc/kubernetes/pki/etcd"
ETCDCTL = (f"etcdctl --endpoints https://127.0.0.1:2379 --command-timeout 60s --cacert {PKI}/ca.crt "
           f"--cert {PKI}/healthcheck-client.crt --key {PKI}/healthcheck-client.key")
# The nodes have no registry, and no images for CoreDNS, kube-proxy or the Job with which `upgrade` tests the cluster.
IGNORED = ["SystemVerification", "NumCPU", "Swap", "ImagePull", "CoreDNSUnsupportedPlugins", "CoreDNSMigration",
           "CreateJob"]
REGISTRATION = {"imagePullPolicy": "Never", "ignorePreflightErrors": IGNORED}
KUBELET = {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "cgroupDriver": "cgroupfs",
           "failSwapOn": False, "failCgroupV1": False, "resolvConf": "", "oomScoreAdj": 0,
           "evictionHard": {"memory.available": "1Mi"}, "imageGCHighThresholdPercent": 100}


def document(kind, **fields):
    return {"apiVersion": "kubeadm.k8s.io/v1beta4", "kind": kind, **fields}


def conclave_image_name():
    return conclave_image.etcd_image_of(conclave_binary().parent).name


def debian_etcd():
    """Returns kubeadm's section for the real etcd."""
    return {"local": {"imageTag": etcd_image().name.partition(":")[2]}}


def wait(what, look):
    return until(what, look, 400)


def kubectl(node, words):
    """Asks the node's own API server, which reads from the node's own member."""
    return node.type(f"kubectl --server https://{node.address}:6443 --request-timeout 20s {words} 2>~/errors "
                     "|| { cat ~/errors; false; }")


def etcdctl(node, words):
    return json.loads(node.type(f"{ETCDCTL} --write-out json {words} 2>/dev/null"))


def members(node):
    listed = etcdctl(node, "member list")
    return listed["header"]["cluster_id"], sorted(listed["members"], key=lambda member: member.get("name", ""))


def expect_voters(node, cluster):
    found = [(member.get("name"), member.get("isLearner", False)) for member in members(node)[1]]
    expect(found == [(one.host, False) for one in cluster], f"the members are {found}")


def container(node, name):
    """Returns containerd's description of the running container with this name, if there is one."""
    tasks = [line.split() for line in node.type("ctr --namespace k8s.io tasks list").splitlines()]
    named = node.type(f"ctr --namespace k8s.io containers list -q 'labels.\"io.kubernetes.container.name\"=={name}'")
    for task in tasks:
        if task[0] in named.split() and task[-1] == "RUNNING":
            return json.loads(node.type(f"ctr --namespace k8s.io containers info {task[0]}"))
    return None


def wait_for_image(cluster, image):
    for node in cluster:
        wait(f"{node.host} runs {image}", lambda: (container(node, "etcd") or {}).get("Image") == image)
    for node in cluster:
        wait(f"the API server of {node.host} is ready", lambda: kubectl(node, "get --raw /readyz"))


def stop_pods(node, *names):
    for name in names:
        node.type(f"mv {MANIFESTS}/{name}.yaml /etc/kubernetes")
        wait(f"{name} stops", lambda: not container(node, name))


def start_pods(node, *names):
    for name in names:
        node.type(f"mv /etc/kubernetes/{name}.yaml {MANIFESTS}")


class Objects:
    """ConfigMaps that the test has created. Every API server must return exactly these, with the same versions."""

    def __init__(self):
        self.known = {}

    def create(self, node, name):
        self.known[name] = json.loads(kubectl(node, f"create configmap {name} --from-literal step={name} -o json"))

    def check(self, cluster):
        for node in cluster:
            listed = json.loads(wait(f"{node.host} lists", lambda: kubectl(node, "get configmaps -o json")))["items"]
            found = {one["metadata"]["name"]: one for one in listed if "step" in one["data"]}
            expect(found == self.known, f"{node.host} has {found} instead of {self.known}")


def create_cluster(cluster, section):
    """Runs `kubeadm init` on the first node, with this section `etcd`, and joins the others."""
    first = cluster[0]
    first.write("kubeadm.yaml", yaml.safe_dump_all([
        document("ClusterConfiguration", etcd=section, kubernetesVersion=f"v{OLD}", imageRepository=REGISTRY,
                 controlPlaneEndpoint=f"{first.address}:6443"),
        document("InitConfiguration", nodeRegistration=REGISTRATION, skipPhases=["addon"]), KUBELET]))
    first.type("kubeadm init --config kubeadm.yaml")
    for node in cluster[1:]:
        join(node, first)
    expect_voters(first, cluster)


def join(node, first):
    key = first.type("kubeadm init phase upload-certs --upload-certs --config kubeadm.yaml").split()[-1]
    token = {"token": first.type("kubeadm token create").split()[-1], "apiServerEndpoint": f"{first.address}:6443",
             "unsafeSkipCAVerification": True}
    node.write("join.yaml", yaml.safe_dump(document(
        "JoinConfiguration", nodeRegistration=REGISTRATION, discovery={"bootstrapToken": token},
        controlPlane={"certificateKey": key})))
    node.type("kubeadm join --config join.yaml")


def import_image(page, cluster):
    for node in cluster:
        node.type(f"ln -s {os.environ[ARCHIVE]} conclave-etcd.tar")
    page.type(*cluster)


def prepare_editor(node, section):
    """The next `kubectl edit` of kubeadm-config replaces the section `etcd`."""
    stored = json.loads(kubectl(node, "-n kube-system get configmap kubeadm-config -o json"))
    edited = yaml.safe_load(stored["data"]["ClusterConfiguration"]) | {"etcd": section}
    stored["data"]["ClusterConfiguration"] = yaml.safe_dump(edited)
    node.write(f"{node.folder}/edited", json.dumps(stored))
    node.type(f"export KUBE_EDITOR='cp {node.folder}/edited'")


def edit_configuration(node, section):
    prepare_editor(node, section)
    kubectl(node, "-n kube-system edit configmap kubeadm-config")


def upgrade(node, command):
    """kubeadm reads the nodes' states and the hashes of their static pods from the API server."""
    node.install(NEW)
    wait("all nodes are ready", lambda: kubectl(node, "wait --for condition=Ready nodes --all --timeout 0"))
    wait("the static pods are ready", lambda: kubectl(node, "-n kube-system wait --for condition=Ready --timeout 0 "
         + " ".join(f"pod/kube-{name}-{node.host}" for name in ("apiserver", "controller-manager", "scheduler"))))
    node.type(f"kubeadm upgrade {command} --ignore-preflight-errors {','.join(IGNORED)}", 400)
    version = json.loads(wait("the API server answers", lambda: kubectl(node, "get --raw /version")))["gitVersion"]
    expect(version == f"v{NEW}", f"the API server of {node.host} has version {version}")


def upgrade_stacked(node, command):
    before = container(node, "etcd")["ID"]
    upgrade(node, command)
    expect(f"image: {conclave_image_name()}\n" in node.read(f"{MANIFESTS}/etcd.yaml"), "the upgrade changed the image")
    expect(container(node, "etcd")["ID"] != before, "the upgrade did not restart the member")


def renew_certificates(node):
    def served(port):
        return node.type(f"openssl s_client -connect {node.address}:{port} 2>/dev/null | openssl x509")

    before = served(2379), served(2380)
    node.type("kubeadm certs renew all")
    stop_pods(node, "etcd")
    start_pods(node, "etcd")
    wait_for_image([node], conclave_image_name())
    wait("the member is healthy", lambda: etcdctl(node, "endpoint health"))
    renewed = node.read(f"{PKI}/server.crt"), node.read(f"{PKI}/peer.crt")
    expect((served(2379), served(2380)) == renewed and not set(before) & set(renewed), "an old certificate is in use")


def restore(cluster, snapshot):
    """Follows the procedure of Kubernetes' manual."""
    etcdutl = pathlib.Path(etcd_program()).with_name("etcdutl")
    peers = ",".join(f"{node.host}=https://{node.address}:2380" for node in cluster)
    at_once(cluster, lambda node: stop_pods(node, "kube-apiserver"))
    at_once(cluster, lambda node: stop_pods(node, "etcd"))
    for node in cluster:
        node.type(f"mv /var/lib/etcd /var/lib/etcd.old && {etcdutl} snapshot restore {snapshot} --name {node.host} "
                  f"--data-dir /var/lib/etcd --initial-cluster {peers} --bump-revision 1000000000 --mark-compacted "
                  f"--initial-advertise-peer-urls https://{node.address}:2380")
        start_pods(node, "etcd", "kube-apiserver")
    wait_for_image(cluster, conclave_image_name())


def new_cluster():
    """kubeadm creates a cluster with Conclave's image, and manages it."""
    page, objects = halves()[0], Objects()
    with nodes(3) as cluster:
        first, second, third = cluster
        import_image(page, cluster)
        create_cluster(cluster, yaml.safe_load(page.take("yaml").text)["etcd"])
        wait_for_image(cluster, conclave_image_name())
        objects.create(third, "joined")
        objects.check(cluster)

        for node in cluster:
            renew_certificates(node)
        objects.create(second, "renewed")
        upgrade_stacked(first, f"apply v{NEW} --yes")
        upgrade_stacked(second, "node")
        objects.create(first, "upgraded")
        objects.check(cluster)

        kubectl(first, f"-n kube-system exec etcd-cp1 -- {ETCDCTL} snapshot save /var/lib/etcd/saved.db")
        first.type("mv /var/lib/etcd/saved.db .")
        Objects().create(first, "after-the-snapshot")
        restore(cluster, first.folder / "saved.db")
        objects.check(cluster)

        third.type("kubeadm reset --force")
        expect_voters(first, [first, second])
        objects.create(second, "reset")
        objects.check([first, second])
        kubectl(first, f"delete node {third.host}")
        third.install(NEW)
        join(third, first)
        expect_voters(first, cluster)
        objects.check(cluster)


def moved_cluster():
    """kubeadm creates a cluster with etcd, which moves to Conclave, is upgraded, and returns to etcd."""
    page, objects = halves()[0], Objects()
    with nodes(3) as cluster:
        first, second, third = cluster
        for node in cluster:
            node.load(archive_of(etcd_image()))
        create_cluster(cluster, debian_etcd())
        objects.create(first, "on-etcd")
        identity = members(first)

        import_image(page, cluster)
        prepare_editor(first, yaml.safe_load(page.take("yaml").text)["etcd"])
        page.type(first)
        page.type(*cluster)
        wait_for_image(cluster, conclave_image_name())
        expect(members(third) == identity, f"the move changed {identity} to {members(third)}")
        objects.create(second, "moved")
        upgrade_stacked(first, f"apply v{NEW} --yes")
        objects.create(third, "upgraded")
        objects.check(cluster)

        edit_configuration(first, debian_etcd())
        page.type(first)
        page.done()
        for node in cluster:
            node.type(f"sed -i 's|image: .*|image: {etcd_image().name}|' {MANIFESTS}/etcd.yaml")
        wait_for_image(cluster, etcd_image().name)
        expect(members(third) == identity, f"the rollback changed {identity} to {members(third)}")
        objects.create(first, "rolled-back")
        objects.check(cluster)


def external_cell():
    """A cluster moves from its stacked etcd to an external cell, and stays there when it is upgraded."""
    objects = Objects()
    with nodes(1) as cluster, network(3) as machines:
        node = cluster[0]
        node.load(archive_of(etcd_image()))
        create_cluster(cluster, debian_etcd())
        objects.create(node, "on-etcd")
        cell = ExternalCell(machines, node)

        edit_configuration(node, cell.section)
        stop_pods(node, "kube-apiserver")
        node.type(f"{ETCDCTL} snapshot save {FILES}/etcd.db")
        cell.import_snapshot()
        node.type(f"rm {MANIFESTS}/etcd.yaml && mv /var/lib/etcd /var/lib/etcd.old")
        for flag in cell.flags():
            node.type(f"sed -i 's|{flag.partition('=')[0]}=.*|{flag}|' /etc/kubernetes/kube-apiserver.yaml")
        start_pods(node, "kube-apiserver")
        wait("the API server is ready", lambda: kubectl(node, "get --raw /readyz"))
        objects.create(node, "moved")

        upgrade(node, f"apply v{NEW} --yes")
        expect(cell.flags()[0] in node.read(f"{MANIFESTS}/kube-apiserver.yaml"), "the API server has left the cell")
        expect(not container(node, "etcd"), "etcd runs again")
        objects.check(cluster)


CASES = {"new_cluster": new_cluster, "moved_cluster": moved_cluster, "external_cell": external_cell}

if __name__ == "__main__":
    only = options(CASES, __doc__).parse_args().only
    if sandbox.WORK not in os.environ:
        prepare()
        with tempfile.TemporaryDirectory(prefix="conclave-kubeadm-") as folder:
            os.environ[ARCHIVE] = f"{folder}/conclave-etcd.tar"
            image = conclave_image.etcd_image_of(conclave_binary().parent)
            conclave_image.build(image, pathlib.Path(os.environ[ARCHIVE]))
            sandbox.enter()  # It exits when the cases have run inside.
    sandbox.enter()
    sys.exit(run_cases(CASES, only))
