#!/usr/bin/python3
"""Tests that every ZooKeeper request that succeeds on an earlier release also succeeds on this program.

    zk_regression_test.py [--only COMMIT] [--seed N] [--operations N]

Both run the script of differential_test.py, the four-letter words, and a change of the members.
tests/system/releases/README.md has more.
"""
import collections
import functools
import os
import pathlib
import random
import sys
import tempfile

from harness.cases import expect, options, run_cases
from harness.cell import Cell, conclave_binary, four_letter_word
from harness.released import COMPARED, unpack
from runner import Entry, Runner
from script import SUPER, SUPER_PASSWORD, Step, digest, make_script

SETTINGS = {"extendedTypesEnabled": "true", "znode.container.checkIntervalMs": 86_400_000, "reconfigEnabled": "true"}
SUPERUSER = {"DigestAuthenticationProvider.superDigest": digest(SUPER_PASSWORD)}
MODES = {"off": {}, "optional": SUPERUSER,
         "required": SUPERUSER | {"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"}}
WORDS = "conf cons crst dirs dump envi gtmk hash isro mntr ruok srst srvr stat wchc wchp wchs".split()

Outcomes = dict[str, collections.Counter[str]]  # This has the successes of each step.


class LoggedInRunner(Runner):
    def open(self, slot, **kwargs):
        if connection := super().open(slot, **kwargs):
            self.call(slot, "auth", {"type": 0, "scheme": "digest", "auth": b"application:secret"})
        return connection


def successes(entry: Entry) -> collections.Counter[str]:
    """Names the sessions that a step has opened, and its successful replies with their positions."""
    found: collections.Counter[str] = collections.Counter()
    kinds = [frame.kind for frame in entry.frames]
    own = entry.frames[kinds.index("step") + 1:] if "step" in kinds else []
    for position, frame in enumerate(frame for frame in own if frame.kind != "event"):
        if frame.kind == "hello" and frame.value["session"] != "none":
            found["session"] += 1
        elif frame.kind == "reply" and not frame.error:
            found[f"{frame.operation} {position}"] += 1
            found.update(f"{frame.operation} {position}, part {number}"
                         for number, part in enumerate((frame.value or {}).get("results", []))
                         if part["result"] != "error")
    return found


def administer(cell: Cell) -> Outcomes:
    port = cell.replicas[1].client_port
    outcomes = {word: collections.Counter(answer=bool(four_letter_word(port, word))) for word in WORDS}
    member = max(cell.followers())
    unchanged = {"joining": None, "leaving": None, "members": None, "config": -1}
    steps = {
        "log in": Step(SUPER, "request", "auth", {"type": 0, "scheme": "digest", "auth": SUPER_PASSWORD.encode()}),
        "read the members": Step(SUPER, "request", "getData", {"path": "/zookeeper/config", "watch": False}),
        "remove a member": Step(SUPER, "request", "reconfig", unchanged | {"leaving": str(member)}),
    }
    runner = Runner(cell, [])
    for name, step in steps.items():
        runner.entry(0, name, step.operation, runner.slots[SUPER], functools.partial(runner.run_step, step))
    return outcomes | {entry.text: successes(entry) for entry in runner.trace}


def record(program: pathlib.Path, mode: str, steps: list[Step]) -> Outcomes:
    memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
    with Cell(binary=program, settings=SETTINGS | MODES[mode], directory=memory) as cell:
        cell.start()
        cell.wait_serving()
        trace = (LoggedInRunner if mode == "required" else Runner)(cell, steps).run()
        return {f"step {entry.step}: {entry.text}": successes(entry) for entry in trace} | administer(cell)


def compare(release: str, mode: str, seed: int, operations: int) -> str:
    steps = [step for step in make_script(seed, operations, (3, 8, 0)) if mode != "off" or step.operation != "auth"]
    with tempfile.TemporaryDirectory() as folder:
        before = record(unpack(release, pathlib.Path(folder, "conclave")), mode, steps)
    now = record(conclave_binary(), mode, steps)
    nothing: collections.Counter[str] = collections.Counter()
    lost = [f"{step:.400}: {list(missing)}" for step in before if (missing := before[step] - now.get(step, nothing))]
    gained = [f"{step:.400}" for step in now if now[step] - before.get(step, nothing)]
    # A write that only this program accepts changes the state, and can be the cause of later refusals.
    expect(not lost, "\n  ".join([f"with seed {seed}, {len(lost)} steps succeed only on {release}:", *lost[:10],
                                  f"{len(gained)} steps succeed only on this program:", *gained[:3]]))
    succeeded = sum(found.total() > 0 for found in before.values())
    expect(succeeded > len(steps) / 4, f"only {succeeded} of {len(steps)} steps succeed on {release}")
    expect(mode == "off" or before["remove a member"], f"the superuser cannot remove a member on {release}")
    return f"seed {seed}, {succeeded} steps succeed on both, and {len(gained)} only on this program"


def main() -> int:
    runs = {f"{release} with authentication {mode}": (release, mode) for release in COMPARED for mode in MODES}
    parser = options(runs, __doc__)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.add_argument("--operations", type=int, default=6000)
    arguments = parser.parse_args()
    return run_cases({name: functools.partial(compare, *run, arguments.seed, arguments.operations)
                      for name, run in runs.items()}, arguments.only)


if __name__ == "__main__":
    sys.exit(main())
