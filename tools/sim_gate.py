#!/usr/bin/python3
"""Checks the statistics of the simulations against the minimums of the long test tier.

usage: sim_gate.py FOLDER

The folder has what `conclave sim --json` wrote for each campaign of tools/dev/sim.sh, as PROFILE-ENGINE.json.
Prints every value that is too low, and exits with 1 if there is one.
"""

import json
import sys
from pathlib import Path

AT_LEAST = {
    "seeds": 600,
    "simulated_hours": 20,
    "fault_kinds": 14,
    "linear_checked": 200_000,
    "order_blind_checked": 20_000,
    "watch_events": 20_000,
    "recoveries": 5_000,
}
# Of cells of Raft, a fifth as many seeds: as much of everything for each.
AT_LEAST_RAFT = {
    "seeds": 150,
    "simulated_hours": 5,
    "fault_kinds": 14,
    "linear_checked": 50_000,
    "order_blind_checked": 5_000,
    "watch_events": 5_000,
    "recoveries": 1_250,
    "masters": 750,
}
# Of cells of Zab few seeds: none may fail, and each must have had its faults.
AT_LEAST_ZAB = {
    "seeds": 12,
    "masters": 12,
    "recoveries": 12,
    "linear_checked": 1_000,
}
AT_LEAST_LOCKS = {
    "fail_overs_seen": 1_000,
    "datagram_leases": 100,
    "killed_at_least_at_each_step": 1,
    "grants": 5_000,
    "files_judged": 1_000_000,
    "cached_reads": 100_000,
    "guarded_writes": 3_000,
}
AT_LEAST_MEMBERS = {
    "memberships": 5_000,
    "masters": 1_500,
    "fault_kinds": 14,
    "linear_checked": 50_000,
    "recoveries": 2_000,
}
AT_LEAST_MEETINGS = {
    "masters": 80,
    "recoveries": 200,
    "fault_kinds": 6,
    "linear_checked": 50_000,
}
AT_LEAST_DISASTERS = {
    "restored": 5,
    "recovered": 5,
    "linear_checked": 5_000,
}
AT_LEAST_ARCHIVES = {
    "archive_restores": 500,
    "archive_gaps": 2,
    "archiver_faults": 5,
}
AT_LEAST_TRANSACTIONS = {
    "transfers_committed": 500,
    "transfers_aborted": 200,
    "readings_of_all": 20,
    "sites_struck": 100,
}
AT_LEAST_KEYS = {
    "key_answers": 3_000,
    "key_events": 3_000,
    "key_progress": 200,
    "watches_resumed": 100,
    "watches_compacted": 30,
    "restored": 1,
}
MINIMUMS = [  # profile, engines, figures
    ("swarm", ["paxos"], AT_LEAST),
    ("swarm", ["raft"], AT_LEAST_RAFT),
    ("swarm", ["zab"], AT_LEAST_ZAB),
    ("locks", ["paxos"], AT_LEAST_LOCKS),
    ("members", ["paxos", "raft"], AT_LEAST_MEMBERS),
    ("members", ["zab"], AT_LEAST_ZAB),
    ("meetings", ["paxos", "raft"], AT_LEAST_MEETINGS),
    ("disasters", ["paxos", "raft"], AT_LEAST_DISASTERS),
    ("archives", ["paxos", "raft", "zab"], AT_LEAST_ARCHIVES),
    ("transactions", ["paxos"], AT_LEAST_TRANSACTIONS),
    ("keys", ["paxos", "raft", "zab"], AT_LEAST_KEYS),
]
AT_MOST = {"failed": 0}
REPEATED_SHARE_MIN = 0.1
SIMULATED_PER_CORE_SECOND_MIN = 100


def short_falls(figures, at_least=AT_LEAST):
    """What is missing, in words; empty when all is well."""
    found = []
    for name, bound in at_least.items():
        if figures[name] < bound:
            found.append(f"{name}: {figures[name]}, at least {bound} wanted")
    for name, bound in AT_MOST.items():
        if figures[name] > bound:
            found.append(f"{name}: {figures[name]}, at most {bound} wanted")
    if figures["repeated"] < figures["seeds"] * REPEATED_SHARE_MIN:
        found.append(f"repeated: {figures['repeated']} of {figures['seeds']} seeds, at least a tenth wanted")
    return found


def too_slow(standard):
    """Of the profile `standard`: failed seeds, and a speed that is too low; empty when all is well."""
    speed = standard["simulated_hours"] * 3600 / max(standard["core_seconds"], 0.1)
    found = [f"profile standard: {standard['failed']} failed"] if standard["failed"] else []
    if speed < SIMULATED_PER_CORE_SECOND_MIN:
        found.append(f"{speed:.0f} simulated seconds a core-second, at least {SIMULATED_PER_CORE_SECOND_MIN} wanted")
    return found


def main():
    if len(sys.argv) != 2:
        print(__doc__.strip(), file=sys.stderr)
        return 2

    def figures(name):
        return json.loads((Path(sys.argv[1]) / f"{name}.json").read_text(encoding="utf-8"))

    found = too_slow(figures("standard-paxos"))
    for profile, engines, at_least in MINIMUMS:
        for name in (f"{profile}-{engine}" for engine in engines):
            found += [f"{name}: {line}" for line in short_falls(figures(name), at_least)]
    for line in found:
        print(f"simulation: {line}")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
