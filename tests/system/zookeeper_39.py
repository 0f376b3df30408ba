#!/usr/bin/python3
"""The longer check against Apache ZooKeeper 3.9: the differential test, and migrations in both ways.

    zookeeper_39.py [--suite trixie] [--fetch-only]

The first run downloads ZooKeeper's jars of a later Debian release into build/zookeeper, from the archive that this
machine's apt uses. It installs nothing and does not need root. Each test can then be run alone:

    ZOOKEEPER_JARS=build/zookeeper/trixie/usr/share/java tests/system/ensemble_test.py --only takeover
"""
import argparse
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from cell import ROOT

HERE = pathlib.Path(__file__).resolve().parent
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
PACKAGES = ["libzookeeper-java", "libslf4j-java"]
TESTS = [["differential/differential_test.py", "--operations", "20000"], ["migrate_test.py"], ["ensemble_test.py"]]


def debian_archive() -> str:
    """Returns the address of the main Debian archive in this machine's apt sources."""
    found = subprocess.run(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages",
                            "Origin: Debian", "Label: Debian"], check=True, stdout=subprocess.PIPE, text=True).stdout
    if not found:
        sys.exit("apt knows no Debian archive: run apt-get update")
    return found.split()[0]


def fetch(suite: str) -> pathlib.Path:
    """Returns the directory with the jars. apt runs with lists and a cache of its own."""
    root = ROOT / "build" / "zookeeper" / suite
    if not root.exists():
        root.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=root.parent) as name:
            work = pathlib.Path(name)
            for folder in ("lists/partial", "archives/partial", "parts"):
                (work / folder).mkdir(parents=True)
            (work / "status").touch()
            (work / "sources.list").write_text(f"deb [signed-by={KEYRING}] {debian_archive()} {suite} main\n")
            places = {"Dir::Etc::SourceList": "sources.list", "Dir::Etc::SourceParts": "parts", "Dir::Cache": ".",
                      "Dir::State::Lists": "lists", "Dir::State::Status": "status"}
            apt = ["apt-get", "-qq", *(f"-o{key}={work / place}" for key, place in places.items())]
            subprocess.run([*apt, "update", "--error-on=any"], check=True)
            subprocess.run([*apt, "install", "--download-only", "--no-install-recommends", *PACKAGES], check=True)
            for package in (work / "archives").glob("*-java_*.deb"):
                subprocess.run(["dpkg-deb", "--extract", package, work / "root"], check=True)
            shutil.move(work / "root", root)
    return root / "usr" / "share" / "java"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--suite", default="trixie", help="the Debian release to take ZooKeeper from")
    parser.add_argument("--fetch-only", action="store_true", help="print the directory of the jars, and run no test")
    arguments = parser.parse_args()
    jars = fetch(arguments.suite)
    if arguments.fetch_only:
        print(jars)
        return 0
    failed = 0
    for program, *options in TESTS:
        print(f"== {program}", flush=True)
        failed += subprocess.run([sys.executable, HERE / program, *options], check=False,
                                 env=os.environ | {"ZOOKEEPER_JARS": str(jars)}).returncode != 0
    print(f"{len(TESTS) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
