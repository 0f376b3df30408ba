#!/usr/bin/python3
"""A few seconds of `./dev consistency`, so that it keeps working: it passes a correct cell and finds a planted bug.

    consistency_test.py [--only NAME]

Needs root. Prints the cases and `N passed, M failed`.
"""
import re
import subprocess
import sys
import tempfile

from harness.cases import expect, run_chosen
from harness.cell import ROOT, conclave_binary


def command() -> list[str]:
    return [str(ROOT / "tests" / "consistency" / "run"), "--programs", str(conclave_binary().parent)]


def consistency(*arguments: str) -> tuple[int, str]:
    done = subprocess.run([*command(), *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return done.returncode, done.stdout


def correct_cell() -> None:
    """It would run for ten minutes: SIGTERM ends it."""
    with tempfile.TemporaryDirectory(prefix="consistency-") as out, \
            subprocess.Popen([*command(), "--round", "0.5", "--faults", "clock", "--seed", "1", "--out", out],
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        assert process.stdout
        said = process.stdout.readline() + process.stdout.readline()  # the seed, and the first round
        process.terminate()
        said += process.stdout.read()
        expect(process.wait() == 0 and re.search(r"operations: .*etcd \d.*locks \d.*zookeeper \d", said), said)


def planted_bug() -> None:
    with tempfile.TemporaryDirectory(prefix="consistency-") as out:
        code, said = consistency("--plant", "stale_version_accepted", "--minutes", "10", "--round", "1", "--faults",
                                 "none", "--rate", "1000", "--seed", "1", "--out", out)
        expect(code == 0 and "found after" in said, said)
        code, again = consistency("--judge", out)
        expect(code == 1 and re.findall("violations: .*", again) == re.findall("violations: .*", said), again)


CASES = {"correct cell": correct_cell, "planted bug": planted_bug}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
