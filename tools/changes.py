"""What is new in the sources: the lines that the last twelve hours of history changed, and what is not committed yet.

The hours are counted back from the commit that is checked out, so that a commit gives the same answer for ever. A file
that was only moved has no changes, nor has one where only comments, includes or names of namespaces differ.
"""

import re
import subprocess
from pathlib import Path

HOURS = 12
EMPTY_TREE = "4b825dc642cb6eb9a060e54bf8d69288fbee4904"
NO_CONTENT = ("^ *//", "^ *#include ", "^(using )?namespace ", "^} +// namespace")
HUNK = re.compile(r"@@ -\S+ \+(\d+)(?:,(\d+))? @@")
WHOLE = (1, 1_000_000)

Lines = list[tuple[int, int]]  # the first and the last of each part


def git(root: Path, *arguments: str) -> str:
    """What git prints; nothing when it fails, as where there is no repository."""
    command = ["git", "-C", str(root), "-c", "core.quotePath=off", *arguments]
    return subprocess.run(command, capture_output=True, text=True, errors="replace").stdout


def base(root: Path) -> str | None:
    """The tree to compare with; None without a history."""
    head = git(root, "show", "--no-patch", "--format=%ct", "HEAD").strip()
    if not head:
        return None
    before = int(head) - HOURS * 3600 - 1
    older = git(root, "rev-list", "--first-parent", "--max-count=1", f"--min-age={before}", "HEAD").strip()
    if older:
        return older
    if git(root, "rev-parse", "--is-shallow-repository").strip() == "true":
        # What its oldest commit changed is not known here.
        return git(root, "rev-list", "--first-parent", "HEAD").split()[-1]
    return EMPTY_TREE


def patches(root: Path, suffixes: tuple[str, ...], *what: str) -> list[tuple[str, str, Lines]]:
    """Of each file in a diff or log: its name before, its name after, its changed lines."""
    command = [*what, "--unified=0", "--find-renames", "-l0", "--no-color", "--diff-filter=d", "--ignore-blank-lines"]
    command += [f"--ignore-matching-lines={pattern}" for pattern in NO_CONTENT]
    found: list[tuple[str, str, Lines]] = []
    moved_from = ""
    for line in git(root, *command, "--", *(f"*{suffix}" for suffix in suffixes)).splitlines():
        if line.startswith("diff --git "):
            moved_from = ""
        elif line.startswith("rename from "):
            moved_from = line.removeprefix("rename from ")
        elif line.startswith("rename to "):
            found.append((moved_from, line.removeprefix("rename to "), []))
        elif line.startswith("+++ b/") and not moved_from:
            found.append((line[6:].rstrip("\t"), line[6:].rstrip("\t"), []))
        elif hunk := HUNK.match(line):
            first, count = max(int(hunk[1]), 1), int(hunk[2] or 1)  # a deletion at the top is at line 0
            found[-1][2].append((first, first + max(count, 1) - 1))
    return found


def changed(root: Path, *suffixes: str) -> dict[str, Lines]:
    """The changed lines of each file with one of these suffixes, what was changed last first."""
    since = base(root)
    if since is None:
        return {}
    untracked = git(root, "ls-files", "--others", "--exclude-standard", "--", *(f"*{suffix}" for suffix in suffixes))
    lines: dict[str, Lines] = {name: [WHOLE] for name in untracked.splitlines()}
    lines |= {name: parts for _, name, parts in patches(root, suffixes, "diff", since) if parts}

    order = dict.fromkeys(untracked.splitlines())
    today: dict[str, str] = {}  # of names that files had
    steps = patches(root, suffixes, "diff", "HEAD")
    if since != EMPTY_TREE:
        steps += patches(root, suffixes, "log", "--format=", f"{since}..HEAD")
    for before, after, parts in steps:
        name = today.get(after, after)
        if parts:
            order.setdefault(name)
        if before != after:
            today[before] = name
    return {name: lines[name] for name in [*order, *lines] if name in lines}
