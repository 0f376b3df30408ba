#!/usr/bin/python3
"""The longer check against Apache ZooKeeper 3.9: the differential test, and migrations in both ways.

    zookeeper_39.py [--suite trixie] [--fetch-only]

The first run downloads ZooKeeper's jars of a later Debian release into the tests' cache, from the archive that this
machine's apt uses. It installs nothing and does not need root. Each test can then be run alone:

    ZOOKEEPER_JARS=CACHE/zookeeper/trixie/usr/share/java tests/system/ensemble_test.py --only takeover
"""
import argparse
import os
import pathlib
import subprocess
import sys

from harness.debian_packages import fetch_zookeeper

HERE = pathlib.Path(__file__).resolve().parent
TESTS = [["differential/differential_test.py", "--operations", "20000", "--seed", "108638297"], ["migrate_test.py"],
         ["ensemble_test.py"], ["finish_test.py"], ["formats_test.py", "--seed", "20260101", "--rounds", "2"]]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--suite", default="trixie", help="the Debian release to take ZooKeeper from")
    parser.add_argument("--fetch-only", action="store_true", help="print the directory of the jars, and run no test")
    arguments = parser.parse_args()
    jars = fetch_zookeeper(arguments.suite)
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
