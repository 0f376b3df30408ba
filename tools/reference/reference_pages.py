"""Generates the manual's pages of commands, settings and metrics from the programs in BUILD_DIR.

The build must include all optional parts. Exit codes: 0 success; 1 --check found an outdated page; 2 bad arguments, or
a program failed.
"""
import argparse
import difflib
import json
import subprocess
import sys
from pathlib import Path

from command_help import read_groups
from commands_page import developers_page, users_page
from metrics_page import metrics_page
from page_text import REGENERATE
from scraping import scrape_all
from settings_page import settings_page

ROOT = Path(__file__).resolve().parents[2]


def generate(program: Path) -> dict[str, str]:
    """Returns the text of each page by its path in the source tree."""
    groups = read_groups(program)
    settings = json.loads(subprocess.check_output([program, "server", "--settings", "--json"], timeout=30))
    return {"docs/reference/commands.md": users_page(groups),
            "docs/internals/commands.md": developers_page(groups),
            "docs/reference/settings.md": settings_page(settings),
            "docs/reference/metrics.md": metrics_page(*scrape_all(program))}


def update(root: Path, pages: dict[str, str], check: bool) -> int:
    """Writes the pages that have changed, or with `check` prints the differences. Returns the exit code."""
    status = 0
    for name, text in pages.items():
        path = root / name
        old = path.read_text(encoding="utf-8") if path.exists() else ""
        if old == text:
            continue
        if check:
            sys.stdout.writelines(difflib.unified_diff(old.splitlines(True), text.splitlines(True), name, "generated"))
            print(f"{name} is out of date: run {REGENERATE}")
            status = 1
        else:
            path.write_text(text, encoding="utf-8")
            print(f"wrote {name}")
    return status


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, metavar="BUILD_DIR")
    parser.add_argument("--check", action="store_true", help="report outdated pages without changing them")
    arguments = parser.parse_args(argv)
    try:
        return update(ROOT, generate(arguments.build.resolve() / "conclave"), arguments.check)
    except (OSError, RuntimeError, ValueError, subprocess.SubprocessError) as error:
        print(f"cannot generate the reference: {error}", file=sys.stderr)
        return 2
