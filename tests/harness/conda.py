"""Installs programs from conda-forge into the test cache."""
import pathlib
import shutil
import subprocess

from harness.cache import cached
from harness.cases import expect


def conda_package(name: str, version: str) -> pathlib.Path:
    def fill(folder: pathlib.Path) -> None:
        expect(shutil.which("micromamba"), f"micromamba is needed to install {name} from conda-forge")
        folder.rmdir()
        done = subprocess.run(["micromamba", "create", "-y", "-q", "--no-deps", "-p", str(folder), "-c", "conda-forge",
                               f"{name}={version}"], capture_output=True, text=True, check=False)
        expect(done.returncode == 0, f"cannot install {name} {version}: {done.stdout}{done.stderr}")
    return cached(f"applications/{name}-{version}", fill)
