#!/usr/bin/python3
"""Checks that the generated pages of commands, settings and metrics match the built programs."""
import subprocess
import sys

from harness.cases import expect, options, run_cases
from harness.cell import ROOT, conclave_binary


def pages_are_current() -> None:
    done = subprocess.run([sys.executable, "-B", ROOT / "tools/reference/run", conclave_binary().parent, "--check"],
                          capture_output=True, text=True)
    expect(done.returncode == 0, done.stdout + done.stderr)


def main() -> int:
    cases = {"current": pages_are_current}
    return run_cases(cases, options(cases, __doc__).parse_args().only)


if __name__ == "__main__":
    sys.exit(main())
