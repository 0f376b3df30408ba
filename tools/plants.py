#!/usr/bin/python3
"""The planted bugs (src/base/plant.h): that they are where they should be, and which unit tests notice them.

usage: plants.py check [ROOT]              the catalogue, the sites, CMake and docs/internals/planted-bugs.md agree
       plants.py page                      generates the list in that page from the catalogue
       plants.py absent PROGRAM CONTROL    PROGRAM contains nothing of them; CONTROL, which holds the catalogue, does
       plants.py try BUILD [NAME...]       runs every planted unit test program under each bug; prints which tests fail
       plants.py verify BUILD [ROOT]       the tests in tools/plant_tests.toml fail with their bug on, pass without
       plants.py directed BUILD [ROOT]     like verify, but runs only the directed tests
       plants.py scenarios PROGRAM [ROOT]  each file of tests/scenarios fails with the bugs on that its header names;
                                           PROGRAM is conclave with all of them

What `check` holds:
1. A site names a bug of the catalogue, every bug has a site in the source that the catalogue names.
2. Only sources include base/plant.h, no header and no test does, and exactly those that their module has under PLANTED.
3. Nothing but base/plant.h looks at CONCLAVE_PLANTS.
4. The list in docs/internals/planted-bugs.md is current, and tools/plant_tests.toml names only bugs of the catalogue.
5. A bug with sites in several engines is noticed in each: by a test that this file names, or by the simulator
   (tools/plant_hunt.toml). One site that is noticed says nothing of the others.
6. A rare bug has a scenario or a directed unit test. For such a bug, random runs do not count in rule 5 either.
"""

import ctypes
import os
import re
import subprocess
import sys
import textwrap
import time
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

CATALOGUE = "src/base/plant/catalogue.h"
PAGE = "docs/internals/planted-bugs.md"
HUNT = "tools/plant_hunt.toml"
TESTS = "tools/plant_tests.toml"
GENERATED = "<!-- generated -->\n"
ROW = re.compile(r'X\(\s*(\w+),\s*"([^"]*)",\s*"([^"]*)",\s*"([^"]*)",\s*"([^"]*)"\s*\)')
SITE = re.compile(r"\bCONCLAVE_PLANT\((\w+)\)")
INCLUDE = re.compile(r'^#include "base/plant\.h"', re.MULTILINE)
MODULE = re.compile(r"conclave_module\(([^)]*)\)", re.DOTALL)
TWINS = re.compile(r"Planted twins?: ([^.]*)\.")
FAILED = re.compile(r"^\[  FAILED  \] (\S+\.\S+?)(?:, where .*)?(?: \(\d+ ms\))?$", re.MULTILINE)
RANDOM_TEST = re.compile(r"(RandomFaults|Trials?)\.")  # suites that inject random faults
TEST_CPU_SECONDS_MAX = 300


class Bug(NamedTuple):
    name: str
    bug: str
    source: str
    what: str
    caught_by: str


def read(path):
    return path.read_text(encoding="utf-8")


def catalogue(root):
    text = read(root / CATALOGUE).replace("\\\n", "")
    return [Bug(*row) for row in ROW.findall(text)]


def tested_rows(root: Path) -> list[tuple[Bug, list[str]]]:
    """Returns each bug with the unit tests that notice it."""
    tests = tomllib.loads(read(root / TESTS))
    return [(bug, tests.get(bug.name, [])) for bug in catalogue(root)]


def generated_page(root: Path) -> str:
    """Returns the page with a current list of the bugs, grouped by the top-level folder of their source."""
    sections: dict[str, list[str]] = {}
    for bug in catalogue(root):
        item = f"- `{bug.name}`{f' ({bug.bug})' if bug.bug else ''}: {bug.what}"
        sections.setdefault(bug.source.split("/")[0], []).append(
            textwrap.fill(item, 120, subsequent_indent="  ", break_on_hyphens=False) + "\n")
    listing = "".join(f"\n### {folder}\n\n{''.join(items)}" for folder, items in sections.items())
    return read(root / PAGE).partition(GENERATED)[0] + GENERATED + listing


def hunts(root: Path) -> dict[str, dict]:
    return tomllib.loads(read(root / HUNT))


def is_common(hunt: dict) -> bool:
    """Returns whether the simulator finds the bug so often that CI can hunt it."""
    return "seeds" in hunt and not hunt.get("rare")


def directed_rows(root: Path) -> list[tuple[Bug, list[str]]]:
    """Returns each bug with its directed unit tests."""
    return [(bug, [test for test in tests if not RANDOM_TEST.search(test)]) for bug, tests in tested_rows(root)]


def undirected(root: Path) -> list[str]:
    """Returns the bugs that have neither a scenario nor a directed unit test."""
    in_scenarios = {bug for scenario in (root / "tests/scenarios").rglob("*.txt") for bug in twins(scenario)}
    return [bug.name for bug, tests in directed_rows(root) if not tests and bug.name not in in_scenarios]


def cpu_seconds(pid: int) -> float:
    clock = ctypes.c_int()
    if error := ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(error, os.strerror(error))
    return time.clock_gettime(clock.value)


def run_planted(command: list, bug: str, limit: float = TEST_CPU_SECONDS_MAX) -> subprocess.CompletedProcess | None:
    """Runs a program with the bug on, or with no bug if the name is empty. Returns None if the program hangs.

    A program hangs if it uses `limit` seconds of CPU time, or uses none at all for that long, as in a deadlock.
    The CPU time of its children does not count: the simulator limits each seed of its workers itself.
    """
    environment = {**os.environ, "CONCLAVE_PLANT": bug, "GTEST_COLOR": "no"}
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                          errors="replace") as process:
        used = idle = 0.0
        interval = limit / 10
        while max(used, idle) < limit:
            try:
                output = process.communicate(timeout=interval)
                return subprocess.CompletedProcess(command, process.returncode, *output)
            except subprocess.TimeoutExpired:
                before, used = used, cpu_seconds(process.pid)
                idle = idle + interval if used == before else 0
        process.kill()
        return None


# --- check

def declared(root):
    """The sources under PLANTED of any conclave_module, as paths below src/."""
    found = set()
    for path in (root / "src").rglob("CMakeLists.txt"):
        for call in MODULE.findall(read(path)):
            words = call.split()
            if "PLANTED" not in words:
                continue
            for word in words[words.index("PLANTED") + 1:]:
                if word.isupper():
                    break
                found.add(f"{words[0]}/{word}")
    return found


def engines_noticed(root, tests, hunt):
    """Where the bug is noticed by these tests: those of one engine, or of the suite that runs over all (`.../raft`)."""
    found = set(hunt.get("engines", ["paxos"])) if is_common(hunt) else set()
    found |= {test.rsplit("/", 1)[1] for test in tests if "/" in test}
    alone = [f"({test.replace('.', ', ')})" for test in tests if "/" not in test]
    for path in (root / "src/consensus").glob("*/**/*_test.cc"):
        if any(test in read(path) for test in alone):
            found.add(path.relative_to(root / "src/consensus").parts[0])
    return found


def check_engines(root, sites):
    table = hunts(root)
    errors = []
    for bug, tests in directed_rows(root):
        engines = {name.split("/")[1] for name in sites.get(bug.name, ()) if name.startswith("consensus/")} - {"parts"}
        for engine in sorted(engines - engines_noticed(root, tests, table.get(bug.name, {})) if len(engines) > 1 else ()):
            errors.append(f"{TESTS}: {bug.name} has a site in {engine}, and no test or hunt that notices it there")
    return errors


def check_rare(root: Path) -> list[str]:
    table = hunts(root)
    return [f"{TESTS}: CI does not hunt {name}, so it needs a scenario or a directed unit test"
            for name in undirected(root) if not is_common(table.get(name, {}))]


def check(root):
    errors = []
    bugs = catalogue(root)
    names = {bug.name for bug in bugs}
    if not bugs:
        errors.append(f"{CATALOGUE}: no planted bug was found in it")
    sites, including = {}, set()
    for path in sorted((root / "src").rglob("*")):
        if path.suffix not in (".cc", ".h") or not path.is_file():
            continue
        name = path.relative_to(root / "src").as_posix()
        if name == "base/plant.h" or name.startswith("base/plant/"):
            continue
        text = read(path)
        if re.search(r"\bCONCLAVE_PLANTS\b", text):
            errors.append(f"src/{name}: only base/plant.h may look at CONCLAVE_PLANTS")
        if INCLUDE.search(text):
            including.add(name)
            if path.suffix == ".h" or name.endswith("_test.cc"):
                errors.append(f"src/{name}: no header and no test may include base/plant.h")
        for site in SITE.findall(text):
            sites.setdefault(site, set()).add(name)
            if site not in names:
                errors.append(f"src/{name}: {site} is not in {CATALOGUE}")
    for bug in bugs:
        if bug.source not in sites.get(bug.name, ()):
            errors.append(f"{CATALOGUE}: {bug.name} has no site in src/{bug.source}")
    for name in sorted(including - declared(root)):
        errors.append(f"src/{name}: includes base/plant.h, but its module does not have it under PLANTED")
    for name in sorted(declared(root) - including):
        errors.append(f"src/{name}: stands under PLANTED and does not include base/plant.h")
    for name in sorted(tomllib.loads(read(root / TESTS)).keys() - names):
        errors.append(f"{TESTS}: {name} is not in {CATALOGUE}")
    if read(root / PAGE) != generated_page(root):
        errors.append(f"{PAGE} is out of date: run tools/plants.py page")
    return errors + check_engines(root, sites) + check_rare(root)


# --- absent

def traces(program, names):
    """What a program holds of planted bugs: their names, their symbols, the variable that selects one."""
    markers = [name.encode() for name in names] + [b"conclave5plant", b"CONCLAVE_PLANT"]
    search = subprocess.run(["grep", "-azF", "-e", b"\n".join(markers), program], stdout=subprocess.PIPE,
                            env=os.environ | {"LC_ALL": "C"})
    if search.returncode != 1:  # 1 means that nothing was found.
        search.check_returncode()
    return {marker.decode() for marker in markers if marker in search.stdout}


def absent(program, control, names):
    errors = [f"{program}: holds {trace}" for trace in sorted(traces(program, names))]
    missing = set(names) - traces(control, names)
    if missing:
        errors.append(f"{control}: should hold every planted bug and lacks {', '.join(sorted(missing))}")
    return errors


# --- try, verify

def programs(build):
    found = sorted(Path(build).rglob("planted_*_test"))
    if not found:
        sys.exit(f"{build}: no planted test program was built (ninja planted_tests)")
    return found


def failures(program, bug, tests=()):
    """The tests of `program` that fail under `bug`; "crash" and "hang" are failures too."""
    command = [program] + ([f"--gtest_filter={':'.join(tests)}"] if tests else [])
    run = run_planted(command, bug)
    if run is None:
        return ["hang"]
    failed = list(dict.fromkeys(FAILED.findall(run.stdout)))
    if run.returncode != 0 and not failed:
        running = re.findall(r"^\[ RUN      \] (\S+)", run.stdout, re.MULTILINE)
        return [running[-1] if running else "crash"]
    return failed


def try_all(root, build, wanted):
    for program in programs(build):
        if failed := failures(program, ""):
            sys.exit(f"{program.name}: fails without any bug on: {', '.join(failed)}")
    unseen = []
    for bug in catalogue(root):
        if wanted and bug.name not in wanted:
            continue
        found = [test for program in programs(build) for test in failures(program, bug.name)]
        print(f"{bug.name}: {' '.join(f'`{test}`' for test in found) or 'none'}", flush=True)
        if not found:
            unseen.append(bug.name)
    print(f"{len(unseen)} bugs are noticed by no unit test: {', '.join(unseen) or 'none'}")
    return 0


def owners(build: str) -> dict[str, Path]:
    """Returns the planted test program of each test."""
    owner = {}
    for program in programs(build):
        listing = subprocess.run([program, "--gtest_list_tests"], capture_output=True, text=True, check=True).stdout
        suite = ""
        for line in listing.splitlines():
            word = line.split("#")[0].strip()
            if line.startswith("  "):
                owner[suite + word] = program
            else:
                suite = word
    return owner


def verify(rows: list[tuple[Bug, list[str]]], build: str) -> int:
    """Checks that each test fails with its bug on and passes without it. Each bug counts as one test case."""
    owner = owners(build)
    cases = {bug.name: tests for bug, tests in rows if tests}
    runs = sorted({(bug, test) for name, tests in cases.items() for test in tests if test in owner
                   for bug in ("", name)})
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        fails = dict(zip(runs, pool.map(lambda run: failures(owner[run[1]], run[0], [run[1]]), runs)))
    failed = set()
    for name, tests in cases.items():
        for test in tests:
            if test not in owner:
                print(f"error: {TESTS}: {name} names {test}, which no planted test program has")
            elif fails["", test]:
                print(f"error: {test}: fails without any bug on")
            elif not fails[name, test]:
                print(f"error: {test}: does not notice {name}")
            else:
                continue
            failed.add(name)
    print(f"{len(cases) - len(failed)} passed, {len(failed)} failed")
    return 1 if failed or not cases else 0


def twins(scenario):
    """The bugs that the header of a scenario says it notices."""
    header = []
    for line in read(scenario).splitlines():
        if not line.startswith("#"):
            break
        header.append(line.lstrip("# "))
    return [name for said in TWINS.findall(" ".join(header)) for name in re.findall(r"\b[a-z]+(?:_[a-z]+)+\b", said)]


def unnoticed(program, scenario, bug):
    """Does the scenario pass with the bug on, hang, or not run at all?"""
    run = run_planted([program, "scenario", scenario], bug)
    return run is None or run.returncode in (0, 2)


def scenarios(root, program):
    errors, pairs = [], []
    known = {bug.name for bug in catalogue(root)}
    for scenario in sorted((root / "tests/scenarios").rglob("*.txt")):
        name = scenario.relative_to(root).as_posix()
        for bug in twins(scenario):
            if bug not in known:
                errors.append(f"{name}: names {bug}, which is not in the catalogue")
                continue
            pairs.append((scenario, bug))
    with ThreadPoolExecutor(os.cpu_count()) as pool:  # a run uses one core
        passed = list(pool.map(lambda pair: unnoticed(program, *pair), pairs))
    errors += [f"{scenario.relative_to(root).as_posix()}: does not notice {bug}" for (scenario, bug), bad in zip(pairs, passed) if bad]
    print(f"planted bugs: noticed {len(pairs) - sum(passed)} times by scenarios that say so")
    return errors


def main(argv):
    here = Path(__file__).resolve().parent.parent
    what, rest = (argv[1], argv[2:]) if len(argv) > 1 else ("", [])
    if what == "page" and not rest:
        (here / PAGE).write_text(generated_page(here), encoding="utf-8")
        return 0
    if what == "try" and rest:
        return try_all(here, rest[0], rest[1:])
    if what in ("verify", "directed") and rest:
        root = Path(rest[1]).resolve() if len(rest) > 1 else here
        return verify(tested_rows(root) if what == "verify" else directed_rows(root), rest[0])
    if what == "check":
        errors = check(Path(rest[0]).resolve() if rest else here)
    elif what == "absent" and len(rest) == 2:
        errors = absent(*rest, [bug.name for bug in catalogue(here)])
    elif what == "scenarios" and rest:
        errors = scenarios(Path(rest[1]).resolve() if len(rest) > 1 else here, rest[0])
    else:
        sys.exit(__doc__)
    for error in errors:
        print(f"error: {error}", file=sys.stderr)
    print(f"planted bugs: {'ok' if not errors else f'{len(errors)} errors'}")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv))
