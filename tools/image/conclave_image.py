#!/usr/bin/python3
"""Makes Conclave's container image from its Debian package. Needs root. `./dev image` calls it."""
import argparse
import pathlib
import shutil
import subprocess
import sys

from debian_image import Image, build, output_of

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Simulators and benchmarks, what only a whole machine uses, and libraries that no program here loads.
PROGRAMS = ("sim", "explore", "scenario", "lab", "bench", "cells", "rollout", "flow")
LEFT_OUT = (*(f"usr/libexec/conclave/conclave-{name}" for name in PROGRAMS),
            "usr/lib/*/libprotoc.so*", "usr/lib/*/libgrpc*_*.so*", "usr/lib/*/libgrpcpp*",
            "lib/systemd", "usr/lib/sysusers.d", "etc/default/conclave*", "etc/conclave/cells",
            "usr/share/bash-completion", "usr/share/zsh", "usr/share/fish")


def configure(root: pathlib.Path) -> None:
    shutil.copyfile(ROOT / "packaging/image/conclave.toml", root / "etc/conclave/conclave.toml")


def image_of(package: pathlib.Path) -> Image:
    """Its tag is the version without date and commit, which the chart names."""
    version = output_of("dpkg-deb", "--field", package, "Version").strip()
    depends = [one.split()[0] for one in output_of("dpkg-deb", "--field", package, "Depends").split(",")]
    return Image(name=f"localhost/conclave:{version.partition('+')[0]}", user_name="conclave",
                 packages=[name for name in depends if "systemd" not in name], files=[package], without=LEFT_OUT,
                 owned=("var/lib/conclave", "run/conclave", "etc/conclave/secrets"), finish=configure,
                 entrypoint=["conclave"], command=["server", "--config", "/etc/conclave/conclave.toml"],
                 health=["conclave", "pod", "ready"], ports=(2181, 2190, 2888),
                 labels={"org.opencontainers.image.title": "Conclave", "org.opencontainers.image.version": version,
                         "org.opencontainers.image.licenses": "Apache-2.0"})


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("package", type=pathlib.Path, help="conclave_VERSION_ARCH.deb")
    parser.add_argument("archive", type=pathlib.Path, help="the file to write")
    arguments = parser.parse_args()
    try:
        image = image_of(arguments.package)
        build(image, arguments.archive)
    except (subprocess.CalledProcessError, OSError, RuntimeError) as error:
        print(f"no image was made: {error}", file=sys.stderr)
        return 1
    print(f"{arguments.archive.stat().st_size >> 10:7d} KiB  {arguments.archive}: {image.name}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
