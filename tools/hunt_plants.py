#!/usr/bin/python3
"""The simulator against the planted bugs: each must be found within its bound of seeds, by a seed that passes without it.

usage: hunt_plants.py PROGRAM [--jobs N] [--rare | --undirected | --only NAME] [--measure SEEDS] [--escapes]

PROGRAM is conclave_planted. tools/plant_hunt.toml has the bounds, and for each bug that the simulator is not asked to
find the reason. The common bugs are hunted by default, and the others with --rare. --measure runs so many seeds without
stopping at the first find, and prints how many of them find each bug.
--undirected leaves out the bugs that a directed test catches, unless they are hunted on several engines.
--escapes shows what the checkers are for: it stops listening to the one that found a bug, hunts again, and so on, until
the bug escapes. N bugs are hunted at once, on a core each. Closes with `N passed, M failed`.
"""

import argparse
import re
import sys
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import plants

HUNT = Path(__file__).resolve().parent / "plant_hunt.toml"
FOUND = re.compile(r"^seed (\d+): (.+)$", re.MULTILINE)
WHY = re.compile(r"^  (\S[^\n]*)$", re.MULTILINE)
KEYS = {"seeds", "rare", "why", "engines", "profile", "safety"}
CPU_SECONDS_MAX = 1200


def simulate(program: str, bug: str, seeds: str, jobs: int, row: dict, *options: str) -> tuple[int | None, str]:
    """Returns the simulator's exit code, or None if it hangs, and its output. An empty `bug` turns no bug on."""
    run = plants.run_planted(
        [program, "sim", "--engine", row["engine"], "--profile", row.get("profile", "swarm"), "--seeds", seeds,
         "--safety", row.get("safety", "60s"), "--jobs", str(jobs), "--no-shrink",
         "--failures", f"build/sim/planted/{bug}", *options], bug, CPU_SECONDS_MAX)
    return (run.returncode, run.stdout + run.stderr) if run else (None, "the simulator hangs")


def hunt(program, name, seeds, jobs, row, without=()):
    """(seed that found it or None, what it said)"""
    code, output = simulate(program, name, f"1..{seeds}", jobs, row, "--failures-max", "1",
                            *(["--without", ",".join(without)] if without else []))
    found = FOUND.search(output)
    if code == 0 or not found:
        return None, f"exit code {code} {output[-300:] if code != 0 else ''}"
    why = WHY.search(output, found.end())
    return int(found.group(1)), f"{found.group(2)}; {why.group(1)[:140] if why else ''}"


def escape(program, name, seeds, jobs, row):
    """The checkers that find the bug, each when those before it are not listened to; and what still does in the end."""
    finders = []
    while True:
        seed, said = hunt(program, name, seeds, jobs, row, finders)
        if seed is None:
            return finders, "escapes"
        checker = re.search(r"; ([a-z]+): ", said)
        if not checker or checker.group(1) == "process":
            return finders, "the replica stops itself"
        finders.append(checker.group(1))


def check_table(table, names):
    """Every bug has a bound or a reason, and nothing else is in the table."""
    errors = [f"{name}: neither a bound nor a reason in {HUNT.name}" for name in names if name not in table]
    errors += [f"{name}: is no planted bug" for name in table if name not in names]
    errors += [f"{name}: needs either seeds or why" for name, row in table.items() if ("seeds" in row) == ("why" in row)]
    errors += [f"{name}: unknown key {key}" for name, row in table.items() for key in sorted(row.keys() - KEYS)]
    return errors


def rows_of(row):
    """One for each engine."""
    return [{**row, "engine": engine} for engine in row.get("engines", ["paxos"])]


def judge(arguments, name, row, jobs):
    """(was it found, a line that says by what)"""
    seeds = arguments.measure or row["seeds"]
    shown = name if row["engine"] == "paxos" else f"{name} ({row['engine']})"
    if arguments.escapes:
        finders, end = escape(arguments.program, name, seeds, jobs, row)
        return bool(finders) or end != "escapes", f"{shown}: found by {', then '.join(finders) or 'no checker'}; without: {end}"
    if arguments.measure:
        _, output = simulate(arguments.program, name, f"1..{seeds}", jobs, row, "--failures-max", str(seeds))
        finds = len(FOUND.findall(output))
        return finds > 0, f"{shown}: found by {finds} of {seeds} seeds"
    seed, said = hunt(arguments.program, name, seeds, jobs, row)
    if seed is None:
        return False, f"{shown}: not found within {seeds} seeds ({said.strip()})"
    code, output = simulate(arguments.program, "", f"{seed}..{seed}", 1, row)
    if code != 0:
        return False, f"{shown}: seed {seed} fails without the planted bug too: {output[:300]}"
    return True, f"{shown}: found by seed {seed}: {said}"


def is_chosen(arguments: argparse.Namespace, name: str, row: dict) -> bool:
    if arguments.only:
        return name == arguments.only and bool("seeds" in row or arguments.measure)
    return "seeds" in row and plants.is_common(row) != arguments.rare


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("program")
    parser.add_argument("--jobs", type=int, default=2)
    parser.add_argument("--rare", action="store_true")
    parser.add_argument("--undirected", action="store_true")
    parser.add_argument("--only")
    parser.add_argument("--measure", type=int)
    parser.add_argument("--escapes", action="store_true")
    arguments = parser.parse_args()
    root = Path(__file__).resolve().parent.parent
    names = [bug.name for bug in plants.catalogue(root)]
    table = tomllib.loads(HUNT.read_text(encoding="utf-8"))
    errors = [] if arguments.measure else check_table(table, names)
    if arguments.undirected:
        undirected = plants.undirected(root)
        names = [name for name in names if name in undirected or len(table.get(name, {}).get("engines", ())) > 1]
    hunts = [(name, row) for name in names for row in rows_of(table.get(name, {})) if is_chosen(arguments, name, row)]
    if not hunts:
        errors.append(f"no hunt in {HUNT.name} matches the arguments")
    for error in errors:
        print(f"error: {error}")
    hunts.sort(key=lambda hunt: -hunt[1].get("seeds", 0))  # the longest first
    jobs = max(1, arguments.jobs // max(1, len(hunts)))
    missed = set()
    with ThreadPoolExecutor(arguments.jobs) as pool:
        for (name, _), (found, line) in zip(hunts, pool.map(lambda hunt: judge(arguments, *hunt, jobs), hunts)):
            if not found:
                missed.add(name)
            print(line, flush=True)
    print(f"{len(dict(hunts)) - len(missed)} passed, {len(missed) + len(errors)} failed")
    return 1 if missed or errors else 0


if __name__ == "__main__":
    sys.exit(main())
