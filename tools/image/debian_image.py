"""An OCI image of Debian packages, made by mmdebstrap and umoci: without a daemon, and without running anything in it.

The packages are unpacked, not installed. So the image has them and what they depend on, and no package manager;
/var/lib/dpkg/status lists them for scanners. BusyBox is its shell.
"""
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

USER = 1001
BASE = ("base-files", "busybox")
UNUSED = ("usr/share/man", "usr/share/info", "usr/share/locale", "usr/share/lintian", "usr/share/bug", "usr/share/gdb",
          "usr/share/gcc", "usr/lib/*/gconv", "etc/apt", "etc/dpkg", "var/cache/*", "var/lib/apt", "var/log/*", "dev/*",
          "etc/hostname", "etc/resolv.conf")
NANOSECONDS = 10**9


@dataclass
class Image:
    name: str  # with its tag
    user_name: str
    packages: Sequence[str]  # from the archive that this machine's apt uses
    entrypoint: Sequence[str]
    command: Sequence[str] = ()
    owned: Sequence[str] = ()  # directories that only the user can enter
    health: Sequence[str] = ()
    ports: Sequence[int] = ()
    runs_as_root: bool = False
    variables: Sequence[str] = ()  # NAME=VALUE
    labels: dict[str, str] = field(default_factory=dict)
    finish: Callable[[pathlib.Path], None] = lambda root: None


def output_of(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True).stdout


def debian_sources() -> list[str]:
    """With security updates, if this machine has them."""
    return output_of("apt-get", "indextargets", "--format", "deb $(REPO_URI) $(RELEASE) $(COMPONENT)",
                     "Created-By: Packages", "Origin: Debian").splitlines()


def unpack(image: Image, root: pathlib.Path) -> None:
    sources, kept = debian_sources(), root.with_name("packages")
    if not sources:
        raise RuntimeError("apt knows no archive of Debian: run apt-get update")
    kept.mkdir()
    subprocess.run(["mmdebstrap", "--quiet", "--variant=extract", f"--include={','.join([*BASE, *image.packages])}",
                    '--extract-hook=cp "$1"/var/cache/apt/archives/*.deb "$KEPT"', sources[0].split()[2], root,
                    *sources], check=True, stdin=subprocess.DEVNULL, env=os.environ | {"KEPT": str(kept)})
    status = [output_of("dpkg-deb", "--field", package).replace("\n", "\nStatus: install ok installed\n", 1)
              for package in sorted(kept.iterdir())]
    (root / "var/lib/dpkg/status").write_text("\n".join(status))


def remove(path: pathlib.Path) -> None:
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink()


def trim(root: pathlib.Path) -> None:
    """The licences stay."""
    for pattern in UNUSED:
        for path in list(root.glob(pattern)):
            remove(path)
    for path in list(root.glob("usr/share/doc/*/*")):
        if path.name != "copyright" and os.path.lexists(path):
            remove(path)


def furnish(image: Image, root: pathlib.Path) -> None:
    """What the packages' scripts would have done."""
    (root / "etc/passwd").write_text(f"root:x:0:0::/root:/bin/sh\n{image.user_name}:x:{USER}:{USER}::/:/bin/sh\n")
    (root / "etc/group").write_text(f"root:x:0:\n{image.user_name}:x:{USER}:\n")
    (root / "etc/nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files dns\n")
    for applet in output_of("chroot", root, "/bin/busybox", "--list").split():
        if not os.path.lexists(root / "bin" / applet):
            (root / "bin" / applet).symlink_to("busybox")
    for name in image.owned:
        (root / name).mkdir(parents=True, exist_ok=True)
        (root / name).chmod(0o700)
        os.chown(root / name, USER, USER)


def amend(layout: pathlib.Path, image: Image) -> None:
    """What umoci has no options for: the health command, as Docker writes it, and the name that containerd reads."""
    blobs = layout / "blobs/sha256"

    def change(descriptor: dict[str, Any], how: Callable[[dict[str, Any]], None]) -> None:
        content = json.loads((blobs / descriptor["digest"].removeprefix("sha256:")).read_text())
        how(content)
        text = json.dumps(content).encode()
        digest = hashlib.sha256(text).hexdigest()
        (blobs / digest).write_bytes(text)
        descriptor.update(digest=f"sha256:{digest}", size=len(text))

    index = json.loads((layout / "index.json").read_text())
    manifest = index["manifests"][0]
    if image.health:
        check = {"Test": ["CMD", *image.health], "Interval": 10 * NANOSECONDS, "Timeout": 5 * NANOSECONDS}
        change(manifest, lambda parts: change(parts["config"], lambda whole: whole["config"].update(Healthcheck=check)))
    manifest["annotations"] = {"org.opencontainers.image.ref.name": image.name, "io.containerd.image.name": image.name}
    (layout / "index.json").write_text(json.dumps(index))


def build(image: Image, archive: pathlib.Path) -> None:
    """Needs root. `archive`, a tar file of an OCI layout, appears when it is whole."""
    archive.parent.mkdir(parents=True, exist_ok=True)
    umask = os.umask(0o022)
    with tempfile.TemporaryDirectory(prefix="conclave-image-", dir="/var/tmp") as folder:
        root, layout = pathlib.Path(folder, "root"), pathlib.Path(folder, "layout")
        unpack(image, root)
        trim(root)
        furnish(image, root)
        image.finish(root)
        tagged = f"--image={layout}:image"
        output_of("umoci", "init", f"--layout={layout}")
        output_of("umoci", "new", tagged)
        output_of("umoci", "insert", tagged, root, "/")
        user = 0 if image.runs_as_root else USER
        output_of("umoci", "config", tagged, f"--config.user={user}:{user}",
                  *(f"--config.env={one}" for one in ("PATH=/usr/local/bin:/usr/bin:/bin", *image.variables)),
                  *(f"--config.entrypoint={word}" for word in image.entrypoint),
                  *(f"--config.cmd={word}" for word in image.command),
                  *(f"--config.exposedports={port}/tcp" for port in image.ports),
                  *(f"--config.label={key}={value}" for key, value in image.labels.items()))
        amend(layout, image)
        output_of("umoci", "gc", f"--layout={layout}")
        half = archive.with_suffix(".half")
        output_of("tar", "--create", "--file", half, "--directory", layout, "oci-layout", "index.json", "blobs")
        half.rename(archive)
    os.umask(umask)
