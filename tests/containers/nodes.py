"""Machines for kubeadm, in the sandbox. Each has its own namespaces, cgroups, containerd and kubelet.

There is no registry, so the images of the control plane and of etcd are built from conda-forge's and Debian's programs.
"""
import contextlib
import functools
import pathlib
import shutil
import subprocess
import tempfile

from cluster import configure_containerd, run, until
from debian_image import Image
from harness import sandbox
from harness.cache import cached
from harness.debian_packages import etcd_program
from harness.manual.machines import Machine
from peer_images import archive_of
from terminal import IDLE, WORK

OLD, NEW = "1.33.4", "1.34.3"
CONTROL_PLANE = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
REGISTRY = "localhost"

# The shell runs this in its new namespaces, in the node's directory.
FURNISH = """(set -e
grep -E '^[^ ]+ [^ ]+ cgroup2? ' /proc/self/mounts >cgroups
while read -r _ place kind options _; do umount $place; mount -t $kind -o $options $kind $place; done <cgroups
for place in /etc /usr/libexec; do
  mkdir -p upper$place work$place
  mount -t overlay overlay -o lowerdir=$place,upperdir=$PWD/upper$place,workdir=$PWD/work$place $place
done
for name in lib log; do mkdir $name; mount --bind $name /var/$name; done
mount -t tmpfs tmpfs /run
for copy in {work}/vm.* {work}/kernel.*; do mount --bind $copy /proc/sys/$(basename $copy | tr . /); done
mount --make-rshared /
hostname {host}
echo 127.0.0.1 localhost {host} >/etc/hosts
ip link set lo up
ip link set card up
ip address add {address}/24 dev card
ip route add default via {gateway}
echo 1 >/proc/sys/net/ipv4/ip_forward)"""

# kubeadm controls the kubelet through systemctl. This script stands in for systemd and for the unit of the package.
SYSTEMCTL = """#!/bin/bash
stop() { [ ! -e /run/kubelet.pid ] || { kill $(</run/kubelet.pid); flock /run/kubelet.lock rm /run/kubelet.pid; }; }
case $1 in
  stop) stop ;;
  start | restart)
    stop
    . /var/lib/kubelet/kubeadm-flags.env
    setsid flock --no-fork /run/kubelet.lock kubelet --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \\
      --kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS \\
      &>>/var/log/kubelet.log </dev/null &
    echo $! >/run/kubelet.pid ;;
  is-active) [ -e /run/kubelet.pid ] && echo active ;;
esac
"""


def programs_of(version):
    """Returns the directory with kubeadm, the kubelet and the control plane of a release of Kubernetes."""
    def fill(folder):
        folder.rmdir()
        run("micromamba", "create", "-y", "-q", "-p", folder, "-c", "conda-forge", f"kubernetes-server={version}")
    return cached(f"kubernetes/{version}", fill) / "bin"


def copy_programs(programs, root):
    for program in programs:
        shutil.copy(program, root / "usr/bin")


def image_with(name, user_name, programs):
    return Image(name=name, user_name=user_name, packages=[], entrypoint=[], runs_as_root=True,
                 finish=functools.partial(copy_programs, programs))


def control_plane_image(version):
    """One image has all three programs. Each node gives it their three names."""
    return image_with(f"{REGISTRY}/kubernetes:v{version}", f"kubernetes-{version}",
                      [programs_of(version) / name for name in CONTROL_PLANE])


def etcd_image():
    version = run(etcd_program(), "--version").split()[2]
    return image_with(f"{REGISTRY}/etcd:{version}", f"etcd-{version}", [etcd_program()])


def prepare():
    """Downloads and builds everything. Call it outside the sandbox, which has no network."""
    for image in (IDLE, control_plane_image(OLD), control_plane_image(NEW), etcd_image()):
        archive_of(image)


class Node(Machine):
    """A root shell on a machine with kubeadm of release OLD, a running containerd, and no kubelet yet."""

    def __init__(self, number):
        self.host, self.address = f"cp{number}", f"10.77.0.1{number}"
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{self.host}-", dir=WORK))
        self.groups = sandbox.make_cgroups(self.folder.name)
        join = "".join(f"echo 0 >{group}/cgroup.procs; " for group in self.groups)
        self.open(["sh", "-c", f"{join} exec unshare --net --mount --uts --ipc --cgroup --pid --fork --mount-proc "
                   "--kill-child catatonit -- bash --noprofile --norc"])
        self.type(f"cd {self.folder} && export HOME=$PWD PATH=$PWD/bin:$PATH KUBECONFIG=/etc/kubernetes/admin.conf")
        self.pid = run("pgrep", "-P", str(self.shell.pid)).strip()
        run(*f"ip link add {self.host} master card up type veth peer name card netns {self.pid}".split())
        self.type(FURNISH.format(work=WORK, host=self.host, address=self.address, gateway=sandbox.ADDRESS))
        self.write("bin/systemctl", SYSTEMCTL)
        self.type("chmod +x bin/systemctl")
        self.type(f"containerd --config {configure_containerd(self.folder)} &>/var/log/containerd.log &")
        until("containerd answers", lambda: self.type("ctr version"))
        self.load(archive_of(IDLE))
        self.install(OLD)

    def type(self, command, deadline_s=200):
        return super().type(command, deadline_s)

    def load(self, archive):
        self.type(f"ctr --namespace k8s.io images import {archive}")

    def install(self, version):
        image = control_plane_image(version)
        self.load(archive_of(image))
        names = " ".join(f"{REGISTRY}/{name}:v{version}" for name in CONTROL_PLANE)
        self.type(f"ctr --namespace k8s.io images tag {image.name} {names}")
        self.type(f"ln -sf {programs_of(version)}/kubeadm {programs_of(version)}/kubelet ~/bin")

    def evidence(self):
        """Returns the last lines of the logs of the kubelet, of etcd's pod and of the API server."""
        return subprocess.getoutput(f"cd {self.folder}/log; echo '--- {self.host}'; "
                                    "tail -n 25 kubelet.log pods/*_etcd-*/*/*.log pods/*apiserver*/*/*.log "
                                    "| cut -c -400")

    def close(self):
        run("ip", "link", "delete", self.host)
        super().close()
        for group in self.groups:
            sandbox.remove_cgroup(group)
        shutil.rmtree(self.folder)


@contextlib.contextmanager
def nodes(count):
    with contextlib.ExitStack() as stack:
        made = [stack.enter_context(contextlib.closing(Node(number))) for number in range(1, count + 1)]
        try:
            yield made
        except Exception:
            print(*(node.evidence() for node in made), sep="\n")
            raise
