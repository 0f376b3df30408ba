#!/usr/bin/python3
"""Makes the release archive from the programs of a build with the preset `archive`. `./dev release` calls it.

docs/internals/design/building.md describes its contents.
"""
import argparse
import datetime
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Sequence

import components

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = ("conclave", "conclave-gateway", "conclave-swarm", "conclave-txn")
ON_THE_PATH = PROGRAMS[:3]
SERVICE_FILES = ("*.service", "*.default", "conclave.sysusers", "conclave.toml")
# NSS modules and plugins of an older system link these. That system's own copies do not work with a newer libc.
GLIBC_STUBS = ("libanl.so.1", "libdl.so.2", "libpthread.so.0", "librt.so.1", "libutil.so.1")
LOADED = re.compile(r"^\s*(?:\S+ => )?(/\S+) \(0x", re.MULTILINE)  # a line of ldd
LINK = re.compile(r"!?\[([^\[\]]+)\]\(([\w./-]+)(?:#[\w-]+)?\)")  # a relative link in Markdown


def output_of(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                          env={"PATH": os.environ["PATH"], "LC_ALL": "C"}).stdout


def libraries_of(program: pathlib.Path) -> set[pathlib.Path]:
    listed = output_of("ldd", program)
    if "not found" in listed:
        raise RuntimeError(f"{program} needs libraries that are not installed:\n{listed}")
    return {pathlib.Path(path) for path in LOADED.findall(listed)}


def build_name(build: pathlib.Path) -> str:
    """The version with the commit, such as 0.2.0-93e2176925df."""
    return output_of(build / "conclave", "--version").split()[1]


def build_time(build: pathlib.Path) -> datetime.datetime:
    """That of the commit (cmake/commit.cmake)."""
    found = re.findall(r'kBuildDate = "(.+)"', (build / "commit/commit.cc").read_text())
    return datetime.datetime.fromisoformat(found[0]).replace(tzinfo=datetime.timezone.utc)


def copy(source: pathlib.Path, target: pathlib.Path, mode: int = 0o644) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, target)
    target.chmod(mode)


def stage_programs(build: pathlib.Path, programs: Sequence[str], top: pathlib.Path) -> list[components.Component]:
    """Copies the programs, their libraries and all licences below `top`. The container image has this part too."""
    libraries: set[pathlib.Path] = set()
    for name in programs:
        copy(build / name, top / "libexec/conclave" / name, 0o755)
        output_of("strip", top / "libexec/conclave" / name)
        libraries |= libraries_of(build / name)
    libraries |= {libc.with_name(stub) for libc in libraries if libc.name == "libc.so.6" for stub in GLIBC_STUBS}
    for library in libraries:
        if library.name.startswith("ld-linux"):
            copy(library, top / "lib/glibc/conclave", 0o755)
        else:
            is_glibc = components.owner(library).partition(":")[0] == "libc6"
            copy(library, top / ("lib/glibc" if is_glibc else "lib") / library.name)
        if library.name in components.GCC_LIBRARIES:
            output_of("strip", "--strip-unneeded", top / "lib" / library.name)
        if library.name.startswith("libcrypto"):  # key stores of older Java need this (src/security/tls/key_store.cc)
            copy(library.parent / "ossl-modules/legacy.so", top / "lib/ossl-modules/legacy.so")
    used = components.components_of(build, libraries)
    components.copy_licences(used, top / "licenses")
    copy(ROOT / "LICENSE", top / "LICENSE")
    created = f"{build_time(build):%Y-%m-%dT%H:%M:%SZ}"
    (top / "conclave.spdx.json").write_text(components.spdx(build_name(build), created, used))
    return used


def stage_launchers(top: pathlib.Path) -> None:
    minor = output_of("getconf", "GNU_LIBC_VERSION").split(".")[1].strip()
    launcher = (ROOT / "packaging/release/launcher").read_text().replace("@GLIBC_MINOR@", minor)
    (top / "bin").mkdir()
    for name in ON_THE_PATH:
        (top / "bin" / name).write_text(launcher.replace("@PROGRAM@", name))
        (top / "bin" / name).chmod(0o755)


def unlink_absent_files(page: pathlib.Path) -> None:
    """Replaces links to source files and other files that the archive lacks with their text."""
    page.write_text(LINK.sub(lambda link: link[0] if (page.parent / link[2]).exists() else link[1], page.read_text()))


def stage_manual(build: pathlib.Path, top: pathlib.Path) -> None:
    shutil.copytree(build / "share", top / "share")
    shutil.copytree(ROOT / "docs", top / "share/doc/conclave",
                    ignore=shutil.ignore_patterns("requirements", "adr", "plots", "*.toml"))
    copy(ROOT / "CHANGELOG.md", top / "share/doc/conclave" / "CHANGELOG.md")
    for page in (top / "share/doc/conclave").rglob("*.md"):
        unlink_absent_files(page)
    for pattern in SERVICE_FILES:
        for file in (ROOT / "packaging/debian").glob(pattern):
            copy(file, top / "share/conclave" / file.name)


def checksums(folder: pathlib.Path, files: Sequence[pathlib.Path]) -> str:
    """In the format of sha256sum."""
    return "".join(f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.relative_to(folder)}\n" for file in files)


def make_archive(build: pathlib.Path, out: pathlib.Path) -> pathlib.Path:
    """The archive appears in `out` only when it is complete."""
    version = build_name(build).partition("-")[0]
    name = f"conclave-{version}-linux-{output_of('dpkg', '--print-architecture').strip()}"
    archive = out / f"{name}.tar.gz"
    out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=out) as work:
        top, partial = pathlib.Path(work, name), pathlib.Path(work, archive.name)
        stage_programs(build, PROGRAMS, top)
        stage_launchers(top)
        stage_manual(build, top)
        (top / "SHA256SUMS").write_text(checksums(top, sorted(file for file in top.rglob("*") if file.is_file())))
        output_of("tar", "--create", "--file", partial, "--directory", work, "--sort=name", "--owner=0", "--group=0",
                  "--use-compress-program=libdeflate-gzip -12", "--numeric-owner", "--mode=u+w,go-w,a+rX",
                  f"--mtime=@{build_time(build).timestamp():.0f}", name)
        partial.rename(archive)
    (out / "SHA256SUMS").write_text(checksums(out, sorted(out.glob("*.tar.gz"))))
    return archive


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the build directory")
    parser.add_argument("out", type=pathlib.Path, help="the directory for the archive and its SHA256SUMS")
    arguments = parser.parse_args()
    try:
        archive = make_archive(arguments.build.resolve(), arguments.out.resolve())
    except (subprocess.CalledProcessError, OSError, RuntimeError) as error:
        print(f"no archive was made: {error}", file=sys.stderr)
        return 1
    print(f"{archive.stat().st_size / 2**20:.1f} MiB  {archive}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
