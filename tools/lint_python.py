#!/usr/bin/python3
"""Checks Python files with flake8, and those that are not tests with mypy; their functions need annotations.

usage: lint_python.py [ROOT]

Which files are left out, and what is asked of the others, stands in python.cfg.
"""

import configparser
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

CONFIG = Path(__file__).resolve().parent / "python.cfg"


def is_python(path: Path) -> bool:
    """By its suffix, or by its first line when it has none."""
    if path.suffix or not path.is_file():
        return path.suffix == ".py" and path.is_file()
    with path.open("rb") as file:
        first = file.readline(100)
    return first.startswith(b"#!") and b"python" in first


def checked_files(root: Path, older: set[str]) -> list[str]:
    """Tracked and new Python files whose paths are not in `older`."""
    command = ["git", "-C", str(root), "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.run(command, capture_output=True, text=True).stdout.split("\0")
    return sorted({name for name in names if name and name not in older and is_python(root / name)})


def is_test(path: Path) -> bool:
    return "tests" in path.parts or path.name.endswith("_test.py")


def passes(root: Path, files: list[str]) -> bool:
    """A run of mypy for each folder, since two may have files of one name, and for each script."""
    runs = defaultdict(list)
    for name in files:
        path = Path(name)
        if not is_test(path):
            runs[path.parent if path.suffix else path].append(name)
    commands = [["flake8", f"--config={CONFIG}", *files]]
    commands += [["mypy", f"--config-file={CONFIG}", "--cache-dir=build/mypy", "--no-error-summary", *names]
                 for names in runs.values()]
    return not any([subprocess.run(command, cwd=root).returncode for command in commands])


def lint(root: Path, older: set[str]) -> int:
    if missing := sorted(name for name in older if not (root / name).is_file()):
        print(f"python: {CONFIG.name} exempts files that do not exist: {', '.join(missing)}", file=sys.stderr)
        return 1
    files = checked_files(root, older)
    if not files:
        print(f"python: git lists no Python files in {root}; the check needs a git checkout", file=sys.stderr)
        return 1
    print(f"python: {len(files)} files", flush=True)
    return 0 if passes(root, files) else 1


def main(argv: list[str]) -> int:
    root = Path(argv[1] if len(argv) > 1 else CONFIG.parent.parent).resolve()
    config = configparser.ConfigParser()
    config.read(CONFIG)
    return lint(root, set(config["older"]["paths"].split()))


if __name__ == "__main__":
    sys.exit(main(sys.argv))
