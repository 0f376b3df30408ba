#!/usr/bin/python3
"""Checks that every reference to the manual resolves, and that the index is complete.

usage: check_links.py [ROOT]

1. The anchor of each relative Markdown link is a heading of its target.
2. Each page that a message, a help text, a service unit or a comment names exists, with its anchor.
3. The index lists each page, or the README of its folder does.
"""
import functools
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from outline import LINK, anchors, parts, prose

NAMED_PAGE = re.compile(r"(?:(?<![\w/])docs|doc/conclave)/([\w/-]+\.md)(?:#([\w-]+))?")
UNIT_TEST = re.compile(r"(src|tools)/.*_test\.\w+")  # these invent pages


@functools.cache
def anchors_in(page: Path) -> set[str]:
    return anchors(page.read_text(encoding="utf-8"))


def broken_references(root: Path, name: str) -> Iterator[str]:
    path = root / name
    text = path.read_text(encoding="utf-8", errors="replace")
    targets = {(root / "docs" / file, anchor) for file, anchor in NAMED_PAGE.findall(text)}
    if path.suffix == ".md":
        targets |= {((path.parent / (file or path.name)).resolve(), anchor)
                    for _, file, anchor in LINK.findall(prose(text)) if anchor and "://" not in file}
    for page, anchor in sorted(targets):
        if not page.is_file():
            yield f"{name}: {page.relative_to(root)} does not exist"
        elif anchor and anchor not in anchors_in(page):
            yield f"{name}: {page.relative_to(root)} has no heading #{anchor}"


def unlisted_pages(docs: Path) -> Iterator[str]:
    index = docs / "README.md"
    listed = {docs / file for pages in parts(index.read_text(encoding="utf-8")).values() for file in pages}
    for readme in [page for page in listed if page.name == "README.md" and page.is_file()]:
        listed |= {readme.parent / file for _, file, _ in LINK.findall(readme.read_text(encoding="utf-8"))}
    for page in sorted(set(docs.rglob("*.md")) - listed - {index}):
        yield f"docs/README.md: {page.relative_to(docs)} is not listed"


def check(root: Path, names: list[str]) -> list[str]:
    return [*(error for name in names if not UNIT_TEST.fullmatch(name) for error in broken_references(root, name)),
            *unlisted_pages(root / "docs")]


def main() -> int:
    root = Path(sys.argv[1]).resolve() if len(sys.argv) > 1 else Path(__file__).resolve().parents[2]
    found = subprocess.run(["grep", "-rlIE", r"\.md|\]\(#", "--exclude-dir=build", "--exclude-dir=node_modules",
                            "--exclude-dir=.?*"], cwd=root, stdout=subprocess.PIPE, text=True, check=True)
    errors = check(root, sorted(found.stdout.splitlines()))
    for error in errors:
        print(f"error: {error}", file=sys.stderr)
    print(f"links to the manual: {f'{len(errors)} errors' if errors else 'ok'}")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
