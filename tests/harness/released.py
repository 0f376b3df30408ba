"""The programs of earlier releases (tests/system/releases/README.md)."""
import lzma
import pathlib
import subprocess

from harness.cases import Skipped
from harness.cell import ROOT

RELEASES = ROOT / "tests/system/releases"


def unpack(release: str, program: pathlib.Path) -> pathlib.Path:
    """Writes the release's program to that path. They were linked with the libraries of Debian 12 for x86-64."""
    program.write_bytes(lzma.decompress((RELEASES / release / "conclave.xz").read_bytes()))
    program.chmod(0o755)
    listed = subprocess.run(["ldd", program], capture_output=True, text=True, check=False)
    if listed.returncode != 0 or "not found" in listed.stdout:
        raise Skipped(f"the program of release {release} needs the libraries of Debian 12 for x86-64")
    return program
