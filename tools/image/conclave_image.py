#!/usr/bin/python3
"""Makes Conclave's container image from the build of the release archive. Needs root. `./dev image` calls it."""
import argparse
import functools
import pathlib
import shutil
import subprocess
import sys

from debian_image import Image, build

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools/release"))
import bundle
import components

PROGRAMS = ("conclave", "conclave-gateway")


def install(built: pathlib.Path, root: pathlib.Path) -> None:
    """The image has the glibc of this machine's Debian release, so the programs need no launcher."""
    used = bundle.stage_programs(built, PROGRAMS, root / "opt/conclave")
    shutil.rmtree(root / "opt/conclave/lib/glibc")
    for name in PROGRAMS:
        (root / "usr/bin" / name).symlink_to(f"/opt/conclave/libexec/conclave/{name}")
    bundle.copy(ROOT / "packaging/image/conclave.toml", root / "etc/conclave/conclave.toml")
    status = root / "var/lib/dpkg/status"  # vulnerability scanners read it
    listed = status.read_text()
    more = [f"{one.name}:{one.architecture}" for one in used if f"Package: {one.name}\n" not in listed]
    status.write_text(f"{listed}\n{components.dpkg_query('--status', *more)}")


def image_of(built: pathlib.Path) -> Image:
    """Its tag is the version without the commit, which the chart names."""
    version = bundle.build_name(built)
    return Image(name=f"localhost/conclave:{version.partition('-')[0]}", user_name="conclave", packages=[],
                 owned=("var/lib/conclave", "run/conclave", "etc/conclave/secrets"),
                 finish=functools.partial(install, built),
                 entrypoint=["conclave"], command=["server", "--config", "/etc/conclave/conclave.toml"],
                 health=["conclave", "pod", "ready"], ports=(2181, 2190, 2379, 2888),
                 labels={"org.opencontainers.image.title": "Conclave", "org.opencontainers.image.version": version,
                         "org.opencontainers.image.licenses": "Apache-2.0"})


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the build directory of the preset archive")
    parser.add_argument("archive", type=pathlib.Path, help="the file to write")
    arguments = parser.parse_args()
    try:
        image = image_of(arguments.build)
        build(image, arguments.archive)
    except (subprocess.CalledProcessError, OSError, RuntimeError) as error:
        print(f"no image was made: {error}", file=sys.stderr)
        return 1
    print(f"{arguments.archive.stat().st_size >> 10:7d} KiB  {arguments.archive}: {image.name}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
