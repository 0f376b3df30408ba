#!/usr/bin/python3
"""Makes Conclave's container images from the build of the release archive. Needs root. `./dev image` calls it."""
import argparse
import functools
import pathlib
import shutil
import subprocess
import sys
from collections.abc import Sequence

from debian_image import Image, build

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools/release"))
import bundle
import components

PROGRAMS = ("conclave", "conclave-gateway")
ETCD_VERSION = "3.5.24"  # The server reports this version, and kubeadm chooses etcd's flags by the image's tag.


def install_programs(built: pathlib.Path, programs: Sequence[str], root: pathlib.Path) -> None:
    """The image has the glibc of this machine's Debian release, so the programs need no launcher."""
    used = bundle.stage_programs(built, programs, root / "opt/conclave")
    shutil.rmtree(root / "opt/conclave/lib/glibc")
    for name in programs:
        (root / "usr/bin" / name).symlink_to(f"/opt/conclave/libexec/conclave/{name}")
    status = root / "var/lib/dpkg/status"  # vulnerability scanners read it
    listed = status.read_text()
    more = [f"{one.name}:{one.architecture}" for one in used
            if one.name != components.GCC_RUNTIME and f"Package: {one.name}\n" not in listed]
    status.write_text(f"{listed}\n{components.dpkg_query('--status', *more)}")


def install(built: pathlib.Path, root: pathlib.Path) -> None:
    install_programs(built, PROGRAMS, root)
    bundle.copy(ROOT / "packaging/image/conclave.toml", root / "etc/conclave/conclave.toml")


def install_as_etcd(built: pathlib.Path, programs: Sequence[str], root: pathlib.Path) -> None:
    """etcd's own image has its programs in /usr/local/bin."""
    install_programs(built, programs, root)
    (root / "usr/local/bin").mkdir(parents=True, exist_ok=True)
    (root / "usr/local/bin/etcd").symlink_to("/usr/bin/conclave")
    (root / "usr/local/bin/etcdctl").symlink_to("/usr/bin/etcdctl")


def labels_of(version: str) -> dict[str, str]:
    return {"org.opencontainers.image.title": "Conclave", "org.opencontainers.image.version": version,
            "org.opencontainers.image.licenses": "Apache-2.0"}


def image_of(built: pathlib.Path) -> Image:
    """Its tag is the version without the commit, which the chart names."""
    version = bundle.build_name(built)
    return Image(name=f"localhost/conclave:{version.partition('-')[0]}", user_name="conclave", packages=[],
                 owned=("var/lib/conclave", "run/conclave", "etc/conclave/secrets"),
                 finish=functools.partial(install, built),
                 entrypoint=["conclave"], command=["server", "--config", "/etc/conclave/conclave.toml"],
                 health=["conclave", "pod", "ready"], ports=(2181, 2190, 2379, 2888), labels=labels_of(version))


def etcd_image_of(built: pathlib.Path) -> Image:
    """Returns the image that replaces etcd's. kubeadm requires the name `etcd`, and a semantic version as the tag.

    Tests may pass a build of another preset, which has a separate program for `conclave etcd` and no RPATH.
    """
    version, is_split = bundle.build_name(built), (built / "conclave-etcd").exists()
    programs = ("conclave", "conclave-etcd") if is_split else ("conclave",)
    return Image(name=f"localhost/conclave/etcd:{ETCD_VERSION}-conclave-{version.partition('-')[0]}",
                 user_name="conclave", runs_as_root=True, packages=["etcd-client"],
                 finish=functools.partial(install_as_etcd, built, programs), entrypoint=[], command=["etcd"],
                 variables=["LD_LIBRARY_PATH=/opt/conclave/lib"] if is_split else [], ports=(2379, 2380),
                 labels=labels_of(version))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the build directory of the preset archive")
    parser.add_argument("out", type=pathlib.Path, help="the directory for conclave.tar and conclave-etcd.tar")
    arguments = parser.parse_args()
    try:
        for name, image in (("conclave", image_of(arguments.build)), ("conclave-etcd", etcd_image_of(arguments.build))):
            archive = arguments.out / f"{name}.tar"
            build(image, archive)
            print(f"{archive.stat().st_size >> 10:7d} KiB  {archive}: {image.name}")
    except (subprocess.CalledProcessError, OSError, RuntimeError) as error:
        print(f"cannot make the images: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
