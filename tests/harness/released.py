"""The data and the programs of earlier releases (tests/system/releases/README.md)."""
import lzma
import os
import pathlib

from harness.cache import CACHE, CODENAME
from harness.cases import Failed
from harness.cell import ROOT

RELEASES = ROOT / "tests/system/releases"
PROGRAMS = pathlib.Path(os.environ.get("CONCLAVE_OLD_RELEASES") or CACHE / "releases" / CODENAME)
COMMITS = sorted(path.name for path in RELEASES.iterdir() if path.is_dir())
# The regression tests compare this program with every release since the first one that had the etcd API.
COMPARED = [commit for commit in COMMITS if commit not in ("c20c01e", "6440b4b7")]
PREVIOUS = "c6ea0ef4"  # the release before this one, 0.3.0
RECENT = ("6f3f721e", PREVIOUS)  # 0.2.0 and later


def stored_program(release: str) -> pathlib.Path | None:
    return next(filter(pathlib.Path.is_file, (PROGRAMS / release / name for name in ("conclave", "conclave.xz"))), None)


def unpack(release: str, program: pathlib.Path) -> pathlib.Path:
    """Writes the release's program to that path."""
    stored = stored_program(release)
    if not stored:
        raise Failed(f"there is no conclave in {PROGRAMS / release}: ./dev test --long releases builds it")
    program.write_bytes(lzma.decompress(stored.read_bytes()) if stored.suffix == ".xz" else stored.read_bytes())
    program.chmod(0o755)
    return program
