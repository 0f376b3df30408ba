#!/usr/bin/python3
"""Runs clang-tidy on all C++ code that is newer than a fixed commit: sources, headers, tests and examples.

A finding counts only on a new or changed line. Results are cached by the contents of the files, for all clones of this
user.
"""

import argparse
import contextlib
import hashlib
import os
import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import changes
from units import Build, Unit

PROGRAM = "clang-tidy-22"
SINCE = "4397cfb8"  # Lines that have not changed since this commit predate the check.
EMPTY_TREE = "4b825dc642cb6eb9a060e54bf8d69288fbee4904"
FINDING = re.compile(r"^(.+?):(\d+):\d+: warning: (.*)$", re.MULTILINE)
CACHE_DAYS = 30


class Tidy:
    def __init__(self, root: Path, cache: Path, analyzer: bool) -> None:
        self.root, self.cache, self.analyzer = root, cache, analyzer
        version = subprocess.run([PROGRAM, "--version"], capture_output=True, check=True).stdout
        self.setup = version + (root / ".clang-tidy").read_bytes()
        self.suppressed = (root / "tools/dev/analyzer.supp").read_text(encoding="utf-8").splitlines()
        self.ran: list[Path] = []
        cache.mkdir(parents=True, exist_ok=True)
        for entry in cache.iterdir():
            with contextlib.suppress(FileNotFoundError):  # Another run may remove it first.
                if entry.stat().st_mtime < time.time() - CACHE_DAYS * 86400:
                    entry.unlink()

    def command(self, unit: Unit) -> list[str]:
        checks = [] if self.analyzer else ["--checks=-clang-analyzer-*"]
        return [PROGRAM, "--quiet", f"--config-file={self.root}/.clang-tidy", *checks, str(unit.path), "--",
                *unit.options]

    def entry(self, unit: Unit) -> Path:
        files = sorted(unit.files)
        names = "\0".join([*self.command(unit), *map(str, files)]).replace(f"{self.root}/", "")
        key = hashlib.sha256(self.setup + names.encode())
        for file in files:
            key.update(b"\0" + file.read_bytes())
        return self.cache / key.hexdigest()

    def output(self, unit: Unit) -> str:
        """Returns the findings on all lines of a unit. Raises CalledProcessError if it does not compile."""
        entry = self.entry(unit)
        with contextlib.suppress(FileNotFoundError):
            os.utime(entry)
            return entry.read_text(encoding="utf-8")
        self.ran.append(unit.path)
        ran = subprocess.run(self.command(unit), capture_output=True, text=True, errors="replace", check=True)
        found = "".join(f"{match[0]}\n" for match in FINDING.finditer(ran.stdout)).replace(f"{self.root}/", "")
        if entry == self.entry(unit):  # A file may have been edited meanwhile.
            with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir=self.cache, delete=False) as file:
                file.write(found)
            os.replace(file.name, entry)
        return found

    def is_suppressed(self, finding: re.Match[str]) -> bool:
        checker = re.search(r"\[clang-analyzer-(\S+)]$", finding[3])
        return checker is not None and f"{checker[1]} {finding[1]}" in self.suppressed

    def findings(self, unit: Unit, new: dict[Path, changes.Lines]) -> list[str]:
        try:
            output = self.output(unit)
        except subprocess.CalledProcessError as error:
            errors = [line for line in error.stdout.splitlines() if "error: " in line]
            return ["\n".join([f"{unit.path}: {PROGRAM} failed with status {error.returncode}", *errors, error.stderr])]
        return [match[0] for match in FINDING.finditer(output) if not self.is_suppressed(match)
                if any(first <= int(match[2]) <= last for first, last in new.get((self.root / match[1]).resolve(), []))]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("root", type=Path)
    parser.add_argument("build", type=Path)
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("--since", default=SINCE, metavar="COMMIT")
    parser.add_argument("--all", dest="since", action="store_const", const=EMPTY_TREE, help="check older lines too")
    parser.add_argument("--analyzer", action="store_true", help="also run clang's static analyzer, which is slow")
    options = parser.parse_args()
    root = options.root.resolve()
    try:
        new = {root / name: lines for name, lines in changes.changed(root, options.since, ".cc", ".h").items()}
    except changes.NoHistory as error:
        print(f"clang-tidy: cannot compare with commit {options.since}: {error}\n"
              "The check needs the git history. In a shallow clone, run: git fetch --unshallow", file=sys.stderr)
        return 1

    units = sorted(Build(root, options.build.resolve()).covering(new), key=lambda unit: -len(unit.files))
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "conclave/tidy"
    tidy = Tidy(root, cache, options.analyzer)
    reported: set[str] = set()
    with ThreadPoolExecutor(options.jobs) as pool:
        for findings in pool.map(lambda unit: tidy.findings(unit, new), units):
            for finding in findings:
                if finding not in reported:
                    reported.add(finding)
                    print(finding, flush=True)
    cached = len(units) - len(tidy.ran)
    print(f"clang-tidy: {len(new)} files in {len(units)} units ({cached} cached), {len(reported)} findings")
    return 1 if reported else 0


if __name__ == "__main__":
    sys.exit(main())
