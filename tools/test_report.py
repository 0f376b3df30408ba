#!/usr/bin/python3
"""Counts test cases of one run of ctest or pytest: prints "PASSED FAILED SKIPPED LISTED", then a line for each skipped
case. LISTED is the number of those that were skipped for one of LISTED_REASONS.

Input: pytest's XML report, or a folder with ctest.junit (one entry per test program) and the XML file that each GoogleTest
program wrote there. A program whose XML is missing counts as one test: a plain program, a crash, or one that was not
built. A program that failed although all its cases passed (a sanitizer report at exit, a time-out) counts one failure
more. A GoogleTest program that exits too early leaves NAME.unfinished beside the folder, and counts as failed.
"""

import sys
import xml.etree.ElementTree as ElementTree
from pathlib import Path

# A unit test may skip only what no package can provide. In CI, a skip whose reason begins differently is a failure.
LISTED_REASONS = ("no IPv6 ", "qemu-user ", "the C library's allocator is not in use")


def count_cases(xml_file):
    """(passed, failed, skipped) of one GoogleTest XML file, or None if it is not one."""
    try:
        root = ElementTree.parse(xml_file).getroot()
    except (ElementTree.ParseError, OSError):
        return None
    passed = failed = skipped = 0
    for case in root.iter("testcase"):
        if case.get("status") == "notrun":
            skipped += "DISABLED_" in f"{case.get('classname')}.{case.get('name')}"  # Others were filtered out.
        elif case.find("failure") is not None or case.find("error") is not None:
            failed += 1
        elif case.get("result") == "skipped" or case.find("skipped") is not None:
            skipped += 1
        else:
            passed += 1
    return passed, failed, skipped


def count(folder):
    folder = Path(folder)
    if not folder.is_dir():
        return count_cases(folder) or (0, 1, 0)
    passed = failed = skipped = 0
    for entry in ElementTree.parse(folder / "ctest.junit").getroot().iter("testcase"):
        status = entry.get("status")
        if status == "disabled":
            skipped += 1
            continue
        ok = status == "run" and entry.find("failure") is None
        if (folder.parent / f"{entry.get('name')}.unfinished").exists():
            print(f"{entry.get('name')}: the test program ended before its last case", file=sys.stderr)
            ok = False
        candidates = [folder / f"{entry.get('name')}_test.xml", folder / f"{entry.get('name')}.xml"]
        cases = next((c for c in map(count_cases, candidates) if c is not None), None)
        if cases is None:
            cases = (1, 0, 0) if ok else (0, 1, 0)
        elif not ok and cases[1] == 0:
            cases = (cases[0], 1, cases[2])
        passed, failed, skipped = passed + cases[0], failed + cases[1], skipped + cases[2]
    return passed, failed, skipped


def skip_reasons(folder: str) -> list[str]:
    """GoogleTest puts the file and line of GTEST_SKIP() before the reason."""
    return [f"skipped {case.get('classname')}.{case.get('name')}: " + skipped.get("message", "").strip().split("\n")[-1]
            for report in [folder, *sorted(Path(folder).glob("*.xml"))] if count_cases(report)
            for case in ElementTree.parse(report).getroot().iter("testcase") for skipped in case.iter("skipped")]


def count_listed(lines: list[str]) -> int:
    return sum(line.partition(": ")[2].startswith(LISTED_REASONS) for line in lines)


if __name__ == "__main__":
    reasons = skip_reasons(sys.argv[1])
    print(*count(sys.argv[1]), count_listed(reasons))
    for line in reasons:
        print(line)
