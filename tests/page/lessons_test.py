#!/usr/bin/python3
"""Checks what each step of each lesson claims against the state at that step, on every engine that the lesson runs on.

The lessons are in tests/scenarios/lab. Prints the cases and `N passed, M failed`.
"""
import functools
import sys
from collections.abc import Callable

from harness.cases import Cases, expect, options, run_cases
from laboratory import laboratory
from steps import Step, lessons, steps_of

# Each step has a part of its title, and the conditions that its title and caption state.
Claims = dict[str, Callable[[Step], list[bool]]]
ALL = "1 2 3"


def new_leader(s: Step) -> list[bool]:
    leader = s.title.split()[1]
    return [leader != "1", s.looks[leader] == "lead", s.round("2") == s.round("3") > s.previous.round("2")]


def holder(s: Step, lock: str = "/leader") -> str:
    return s.locks[lock].get("holder", "")


def generation(s: Step) -> str:
    return s.locks["/leader"]["generation"]


def susceptible(s: Step) -> int:
    return len(s.who("susceptible").split())


def lost_steps(s: Step, done: int) -> bool:
    return f"{done - sum(map(len, s.logs.values()))} steps are lost" in s.text


def first_write(proposed: str, committed: str, applied: str, message: str) -> Claims:
    return {
        proposed: lambda s: [s.having("v1") == "1", s.received(message) == "2 3", not s.committed("v1")],
        committed: lambda s: [s.having("v1") == "1 2", s.committed("v1") == "1"],
        applied: lambda s: [s.committed("v1") == ALL],
    }


COMMITS_V1: Claims = {"1 leads, and commits v1": lambda s: [s.who("lead") == "1", s.committed("v1") == ALL]}
ASKS_BOTH: Claims = {"May this be": lambda s: [s.who("WAIT") == s.sent("request") == "coordinator"]}
BOTH_READY: Claims = {"Both are ready": lambda s: [s.who("READY") == s.sent("ready") == "1 2"]}
TIMES_OUT: Claims = {
    "All replicas are": lambda s: [s.who("follower") == ALL, not s.logs],
    "1 times out": lambda s: [s.sent("PreVote") == s.who("candidate") == "1", s.ballots["1"] == "1.1",
                              s.sent("PreVoteReply", "granted=yes") == "2 3"],
}

LESSONS: dict[str, Claims] = {
    "first_raft": {
        **TIMES_OUT,
        "requests votes": lambda s: [s.sent("RequestVote", "last_index") == s.who("candidate") == "1"],
        "A majority votes": lambda s: [s.sent("Vote", "granted=yes") == "2 3", s.received("Vote") == "1"],
        "leader of term 1": lambda s: [s.who("leader") == "1", s.round("1") == 1, s.committed("no-op") == ALL],
        **first_write("writes v1", "v1 is committed", "apply v1", "Append"),
    },
    "first_paxos": {
        **TIMES_OUT,
        "Prepare": lambda s: [s.received("Prepare", "1") == "2 3", not s.who("master")],
        "A majority promises": lambda s: [s.sent("Promise") == "2 3", s.who("master") == "1", not s.logs],
        **first_write("Accept", "v1 is chosen", "learn v1", "Accept"),
    },
    "first_zab": {
        "look for a leader": lambda s: [not s.who("leader"), not s.logs],
        "Election": lambda s: [s.sent("Notification") == "1", s.sent("Vote", "granted=yes") == "2 3"],
        "Discovery": lambda s: [s.sent("EpochAccepted") == "2 3", s.round("2") == 1, not s.who("leader")],
        "Synchronization": lambda s: [s.sent("Ack") == "2 3", s.who("leader") == "1", not s.logs],
        **first_write("writes v1", "v1 is committed", "deliver v1", "Proposals"),
    },
    "crash": {
        **COMMITS_V1,
        "1 crashes": lambda s: [s.who("down") == "1", not s.who("lead")],
        "leads": lambda s: [*new_leader(s), s.who("down") == "1"],
        "v2 is committed": lambda s: [s.committed("v2") == "2 3", s.who("down") == "1"],
        "catches up": lambda s: [s.states["1"] == "follower", s.committed("v2") == ALL, s.logs_agree()],
    },
    "cut_off": {
        **COMMITS_V1,
        "receives v2": lambda s: [s.isolated() == s.who("lead") == s.having("v2") == "1", not s.committed("v2"),
                                  not s.marked("chosen")],
        "leads": lambda s: [*new_leader(s), s.isolated() == s.having("v2") == "1", not s.committed("v2")],
        "commits v3": lambda s: [s.committed("v3") == "2 3", s.isolated() == s.having("v2") == "1",
                                 not s.committed("v2"), s.index("1", "v2") <= s.applied["2"], s.looks["1"] == "lead"],
        "The partition": lambda s: [not s.cuts, s.states["1"] == "follower", s.logs_agree(),
                                    s.index("1", "v2") > s.index("1", "v3"), s.marked("chosen", "v2") == "1"],
    },
    "duel": {
        "P asks": lambda s: [s.sent("Prepare") == "P", s.ballots["P"] in s.text],
        "Q asks": lambda s: [s.round("Q") > s.round("P"), s.ballots["Q"] in s.text],
        "red, too late": lambda s: [s.who("proposing red") == "P", *(s.round(at) > s.round("P") for at in "123")],
        "P tries again": lambda s: [s.marked("refused") == "P", s.round("P") > s.round("Q")],
        "Q was too late": lambda s: ["Q" in s.marked("refused"), s.who("promised") == ALL],
        "P waits": lambda s: [s.who("refused") == "P"],
        "Blue is chosen": lambda s: [s.who("accepted blue") == ALL, s.marked("chosen", "blue") == "Q"],
        "proposes blue": lambda s: [s.who("proposing blue") == "P"],
    },
    "flp": {
        "The schedule": lambda s: [s.who("free") == ALL],
        "Two proposers": lambda s: [s.who("asking") == "P Q", s.round("Q") > s.round("P")],
        "P is refused": lambda s: [s.marked("refused") == "P", s.round("P") > s.round("Q")],
        "Q is refused": lambda s: ["Q" in s.marked("refused"), s.who("asking") == "P Q", s.round("Q") > s.round("P")],
        "as it was": lambda s: [s.states == s.previous.states, s.round("P") > s.previous.round("P")],
        "One more round": lambda s: [s.states == s.previous.states, not s.marked("chosen")],
    },
    "flood": {
        "Each tells": lambda s: [s.sent("values") == ALL],
        "1 decides amber": lambda s: [s.who("decided amber") == "1"],
        "for dead": lambda s: [s.marked("suspect", "1") == s.who("round 2") == "2 3", not s.who("down")],
        "decide blue": lambda s: [s.who("decided blue") == "2 3", s.who("decided amber") == "1"],
        "arrives": lambda s: [s.received("values", "1") == "2 3", s.states == s.previous.states],
        "true detector": lambda s: [s.who("round 1") == ALL],
        "All decide amber": lambda s: [s.who("decided amber") == ALL, not s.marked("suspect")],
    },
    "raft": {
        "1 leads": lambda s: [s.who("leader") == "1", s.round("1") == 1, s.having("no-op") == "1 2 3 4 5"],
        "two disks": lambda s: [s.having("v1") == "1 2", s.index("1", "v1") == 2],
        "5 leads in term 2": lambda s: [s.who("down") == "1", s.sent("Vote", "granted=yes") == "3 4",
                                        s.who("join") == "5", s.round("5") == 2, s.logs["5"][2] != "v1"],
        "again, in term 3": lambda s: [s.who("down") == "5", s.who("join") == "1", s.round("1") == 3],
        "three disks": lambda s: [s.having("v1") == ALL, not s.committed("v1"),
                                  [at for at in "12345" if 3 in s.logs[at]] == ["1", "3"]],
        "5 is elected": lambda s: [s.who("leader") == "5", s.sent("Vote", "granted=yes") == "2 4",
                                   s.having("v1") == s.who("down") == "1"],
        "v1 is gone": lambda s: [not s.having("v1"), s.logs_agree()],
    },
    "zab": {
        "is committed": lambda s: [s.who("leader") == "1", s.round("1") == 1, s.committed("v1") == ALL],
        "one disk": lambda s: [s.having("v2") == s.having("v3") == "1", not s.committed("v2")],
        "epoch 2": lambda s: [s.who("down") == "1", s.who("leader") == "2", s.round("2") == 2, len(s.logs["2"]) == 1],
        "may not": lambda s: [s.sent("Vote", "granted=no") == "3", s.having("v3") == "1", s.who("leader") == "2"],
        "cut off": lambda s: [not s.having("v2"), not s.having("v3"), s.logs_agree()],
        "are equal": lambda s: [s.logs_agree(), s.index("1", "v4") == 2],
    },
    "2pc": {
        **ASKS_BOTH,
        **BOTH_READY,
        "crashes": lambda s: [s.who("down") == "coordinator", not all(s.received("ready", at) for at in "12")],
        "They ask it": lambda s: [s.sent("ask") == "1 2", not s.received("ask")],
        "each other": lambda s: [s.received("ask") == s.who("READY") == "1 2"],
        "Blocked": lambda s: [s.sent("ask") == s.who("READY") == "1 2",
                              *(bool(holder(s, f"data of {at}")) for at in "12")],
        "is back": lambda s: [s.who("WAIT") == s.sent("request") == "coordinator"],
        "Commit": lambda s: [s.who("COMMIT") == "coordinator", s.time > 3_000_000],
    },
    "3pc": {
        **ASKS_BOTH,
        "All are ready": lambda s: [s.who("READY") == "1 2", s.sent("precommit") == "coordinator"],
        "network parts": lambda s: [s.isolated() == "2", not s.who("down")],
        "1 knows": lambda s: [s.received("precommit") == s.sent("precommitted") == "1"],
        "2 hears nothing": lambda s: [s.sent("ask") == s.who("READY") == s.isolated() == "2"],
        "commits": lambda s: [s.who("COMMIT") == "1 coordinator"],
        "aborts": lambda s: [s.who("ABORT") == s.isolated() == "2"],
        "meet again": lambda s: [not s.cuts, s.states == s.previous.states],
    },
    "pc": {
        **ASKS_BOTH,
        **BOTH_READY,
        "coordinator proposes": lambda s: [s.sent("propose", "commit") == "coordinator"],
        "crashes": lambda s: [s.who("down") == "coordinator", s.who("empty") == "cell"],
        "The cell has it": lambda s: [s.who("committed") == "cell", s.who("READY") == "1 2"],
        "A participant proposes to abort": lambda s: [s.sent("propose", "abort") in ("1", "2")],
        "They commit": lambda s: [s.who("COMMIT") == "1 2", s.who("down") == "coordinator"],
    },
    "failover": {
        "a gets the lock": lambda s: [holder(s) == s.who("hold") == "a", generation(s) in s.text,
                                      f"Replica {s.who('lead')} is" in s.text],
        "b waits": lambda s: [s.locks["/leader"]["waiting"] == ["b"], s.who("wait") == "b"],
        "a writes": lambda s: [s.sent("good?") == "store", s.received("done", "store") == "a"],
        "master dies": lambda s: [s.who("down") == s.previous.who("lead"), not s.who("lead"),
                                  not s.locks["/leader"].get("waiting")],
        "leads": lambda s: [*new_leader(s), s.ballots[s.who("lead")] in s.text],
        "still a's": lambda s: [holder(s) == "a", s.sent("reopen") == "a b", s.sent("wait") == "b",
                                s.locks["/leader"]["waiting"] == ["b"]],
        "a stands still": lambda s: [s.who("paused") == holder(s) == "a"],
        "lease is over": lambda s: [not holder(s), s.who("belief") == "a", s.who("wait") == "b"],
        "b gets the lock": lambda s: [holder(s) == "b", s.time - s.previous.time >= 2_000_000, generation(s) in s.text],
        "a wakes": lambda s: [s.sent("write") == s.who("belief") == "a"],
        "store refuses": lambda s: [s.received("refused", "store") == "a", holder(s) == "b"],
    },
    "gossip": {
        "One member": lambda s: [s.who("infected") == "1", susceptible(s) == 39],
        "It grows": lambda s: [s.text.startswith(f"{40 - susceptible(s)} have"), 20 < susceptible(s) < 39],
        "Most have heard": lambda s: [susceptible(s) < 20, bool(s.who("removed"))],
        "Nobody tells": lambda s: [not s.who("infected"), s.text.startswith(f"{susceptible(s)} of 40")],
    },
    "domino": {
        "They work": lambda s: [s.who("working") == "1"],
        "1 crashes": lambda s: [s.who("down") == "1", s.marked("saved") == ALL],
        "It goes back": lambda s: [len(s.logs["1"]) == len(s.previous.logs["1"]) - 1, s.sent("undone") == "1"],
        "at the start": lambda s: [s.who("back at the start") == ALL, lost_steps(s, done=9)],
        "save together": lambda s: [s.who("working") == "1", not any(s.logs.values())],
        "asks all to save": lambda s: [s.sent("save now") == s.marked("saved") == "1"],
        "crashes again": lambda s: [s.marked("kill") == s.who("back at checkpoint 1") == s.sent("undone") == "1"],
        "back once": lambda s: [s.who("back at checkpoint 1") == ALL, lost_steps(s, done=9)],
    },
}


def check(url: str, name: str) -> str:
    lesson, claims = lessons(url)[name], LESSONS[name]
    count = 0
    for engine in lesson["engines"] or [""]:
        steps = steps_of(url, lesson["script"], engine)
        expect(len(steps) == len(claims), f"{engine} has {len(steps)} steps, but {len(claims)} have claims")
        for step, (title, claim) in zip(steps, claims.items()):
            what = f'{engine} "{step.title}"'
            expect(title in step.title, f'{what} has the claims of "{title}"')
            expect(step.previous is step or step.previous.time < step.time, f"{what} hides the previous step")
            results = claim(step)
            expect(all(results), f"{what}: the conditions are {results} with {step}")
            count += len(results)
    return f"{count} conditions"


def complete(url: str) -> None:
    missing = lessons(url).keys() - LESSONS.keys()
    expect(not missing, f"these lessons have no claims: {missing}")


def main() -> int:
    only = options([*LESSONS, "complete"], __doc__).parse_args().only
    with laboratory() as url:
        cases: Cases = {name: functools.partial(check, url, name) for name in LESSONS}
        return run_cases({**cases, "complete": functools.partial(complete, url)}, only)


if __name__ == "__main__":
    sys.exit(main())
