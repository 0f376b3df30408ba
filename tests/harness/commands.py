"""Runs `conclave` commands and reads their output."""
import re
import subprocess

from harness.cases import Failed, expect
from harness.cell import conclave_binary
from harness.timing import hang_guard


def run(*words, code=0):
    """Expects this exit code, or any if it is None."""
    done = subprocess.run([conclave_binary(), *map(str, words)], capture_output=True, text=True, input="",
                          timeout=hang_guard(60))
    expect(code in (None, done.returncode), f"expected exit code {code}: {done}")
    return done


def conclave(*words: object, code: int | None = 0) -> str:
    """Returns all that the command prints."""
    done = run(*words, code=code)
    return done.stdout + done.stderr


def incarnation_in(text: str) -> str:
    found = re.search(r"conclave\.cell\.incarnation=([0-9a-f]{16})", text)
    if not found:
        raise Failed(f"no incarnation is printed:\n{text}")
    return found[1]
