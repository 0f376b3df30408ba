"""Finds the lines of the sources that are new since a commit, including those that are not committed yet.

A file that was only moved has no changes, nor has one where only comments, includes or names of namespaces differ.
"""

import re
import subprocess
from pathlib import Path

NO_CONTENT = ("^ *//", "^ *#include ", "^(using )?namespace ", "^} +// namespace")
HUNK = re.compile(r"@@ -\S+ \+(\d+)(?:,(\d+))? @@")
WHOLE = (1, 1_000_000)

Lines = list[tuple[int, int]]  # the first and the last of each part


class NoHistory(Exception):
    """The directory is not a git checkout, or it lacks the commit."""


def git(root: Path, *arguments: str) -> list[str]:
    command = ["git", "-C", str(root), "-c", "core.quotePath=off", *arguments]
    ran = subprocess.run(command, capture_output=True, text=True, errors="replace")
    if ran.returncode != 0:
        raise NoHistory(ran.stderr.strip())
    return ran.stdout.splitlines()


def changed(root: Path, since: str, *suffixes: str) -> dict[str, Lines]:
    """Returns the new and changed lines of each file that has one of these suffixes."""
    patterns = [f"*{suffix}" for suffix in suffixes]
    lines = {name: [WHOLE] for name in git(root, "ls-files", "--others", "--exclude-standard", "--", *patterns)}
    options = ["--unified=0", "--find-renames", "-l0", "--diff-filter=d", "--ignore-blank-lines",
               *(f"--ignore-matching-lines={pattern}" for pattern in NO_CONTENT)]
    name = ""
    # Unlike `git diff`, diff-index ignores the user's settings for the output.
    for line in git(root, "diff-index", *options, since, "--", *patterns):
        if line.startswith("+++ b/"):
            name = line.removeprefix("+++ b/").rstrip("\t")
        elif (hunk := HUNK.match(line)) and hunk[2] != "0":
            lines.setdefault(name, []).append((int(hunk[1]), int(hunk[1]) + int(hunk[2] or 1) - 1))
    return lines
