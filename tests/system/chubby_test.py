#!/usr/bin/python3
"""The lock service of a real cell of three: the commands of `conclave` end to end, and a program that keeps its session,
lock, handles and cache while the master is killed again and again.

    chubby_test.py [--only NAME] [--kills 20]

Leases last four seconds, so that losing one does not take long. Prints the cases and `N passed, M failed`.
"""
import base64
import functools
import hashlib
import json
import pathlib
import re
import signal
import sys
import time

from harness.cases import expect, options, run_cases
from harness.cell import Cell, wait_for
from harness.kazoo_clients import Kazoo
from harness.lock_commands import LEASE_S, SHORT_LEASES, Commands
from harness.program import DEADLINE_S, Program
from harness.timing import expect_within

# ---- cases


def files(cell, c):
    c.good("put", "/files", "-d")
    c.good("put", "/files/a", "one")
    expect(c.good("cat", "/files/a") == "one", "cat after put")
    c.good("put", "/files/a", "-", text="two\n")
    expect(c.good("cat", "/ls/local/files/a") == "two\n", "from standard input, and by the name of a cell")
    c.good("put", "-p", "/files/b/c/d", "deep")
    expect(c.good("ls", "/files") == "a\nb/\n", c.good("ls", "/files"))
    expect(" 4 " in c.good("ls", "-l", "/files"), "length in ls -l")
    expect([e["name"] for e in json.loads(c.good("ls", "--json", "/files"))] == ["a", "b"], "ls --json")
    stat = json.loads(c.good("stat", "--json", "/files/a"))
    expect((stat["length"], stat["directory"], stat["ephemeral"]) == (4, False, False), f"stat {stat}")
    generation = stat["content_generation"]
    written = json.loads(c.good("put", "--json", "--generation", generation, "/files/a", "three"))
    expect(written["content_generation"] != generation, "a new generation")
    c.refused(1, "somebody else|generation", "put", "--generation", generation, "/files/a", "four")
    expect(json.loads(c.good("cat", "--json", "/files/a"))["contents"] == "three", "cat --json")
    c.refused(1, "exists", "put", "--new", "/files/a", "x")
    c.refused(1, "not a directory", "put", "-d", "/files/a")
    expect(c.good("cat", "/files/a") == "three", "put -d has changed a file")
    c.good("put", "-d", "/files")
    c.refused(2, "generation", "put", "-d", "--generation", generation, "/files")
    c.refused(1, "no such node", "cat", "/files/none")
    c.refused(1, "children", "rm", "/files/b")
    c.good("rm", "-r", "/files/b")
    c.good("rm", "-f", "/files/b")
    c.refused(1, "no such node", "rm", "/files/b")
    c.refused(1, "cell", "cat", "/ls/another/files/a")
    c.refused(2, "generation", "put", "--generation", "x", "/files/a", "y")
    c.refused(3, "no answer from the cell", "cat", "--servers", "127.0.0.1:1", "--timeout", "200", "/files/a")


def zookeeper(cell, c):
    client = Kazoo(cell.hosts())
    client.start()
    try:
        client.create("/from-zookeeper", b"z")
        expect(c.good("cat", "/from-zookeeper") == "z", "made by ZooKeeper")
        c.good("put", "/from-zookeeper", "zz")
        client.sync("/")
        expect(client.get("/from-zookeeper")[0] == b"zz", "changed from here")
        client.create("/from-zookeeper/a/b", makepath=True)
        for node in ("/", "/from-zookeeper"):
            c.good("put", "-d", node)
        client.create("/zookeeper/quota/kept")
        for node in ("/", "/ls/local", "/zookeeper"):
            c.refused(1, "", "rm", "-r", node)
        client.delete("/zookeeper/quota/kept")
        expect(c.good("cat", "/from-zookeeper") == "zz", "put -d has changed a ZooKeeper node")
        c.refused(1, "children", "rm", "/from-zookeeper")
        c.good("rm", "-r", "/from-zookeeper")
        c.refused(1, "no such node", "cat", "/from-zookeeper")
        c.good("put", "/from-chubby", "c")
        client.sync("/")
        expect(client.get("/from-chubby")[0] == b"c", "made here")
        with c.start("events", "/from-chubby") as events:
            events.until("watching")
            client.set("/from-chubby", b"cc")
            events.until("contents changed")
            expect(c.good("cat", "/from-chubby") == "cc", "changed by ZooKeeper")
            client.delete("/from-chubby")
            events.until("handle invalid|gone|removed")
            expect(events.code() == 1, "events of a removed node")
        c.refused(1, "no such node", "cat", "/from-chubby")
    finally:
        client.stop()
        client.close()


def locks(cell, c):
    with c.start("lock", "/lock", "--", "sh", "-c", "echo $CONCLAVE_SEQUENCER; echo $CONCLAVE_LOCK; cat; exit 7") as holder:
        sequencer = holder.line()
        expect(re.match(r"conclave-lock/1 .*/lock$", sequencer), f"sequencer {sequencer}")
        expect(holder.line() == "/lock", "CONCLAVE_LOCK")
        c.refused(123, "held", "lock", "/lock", "--try", "--", "true")
        c.refused(123, "held", "lock", "/lock", "--try", "--shared", "--", "true")
        c.refused(123, "not acquired within 3000 ms", "lock", "/lock", "--timeout", "3000", "--", "true")
        with c.start("lock", "/lock", "--", "echo", "mine now") as waiter:
            def listed():
                found = [x for x in json.loads(c.good("locks", "--json"))["locks"] if x["path"] == "/lock"]
                return found if found and found[0]["waiters"] else None
            lock = wait_for(listed, DEADLINE_S, "a waiter in the list")[0]
            expect(len(lock["holders"]) == 1 and len(lock["waiters"]) == 1, f"locks: {lock}")
            expect("waited for" in c.good("locks"), "the waiter in the text")
            expect(len(json.loads(c.good("sessions", "--json"))) >= 3, "sessions: holder, waiter and who asks")
            holder.finish()
            expect(holder.code() == 7, f"the command's exit code, not {holder.code()}")
            expect(waiter.line() == "mine now", "the waiter's turn")
            expect(waiter.code() == 0, "the waiter's end")
    with c.start("lock", "/lock", "--shared", "--", "sh", "-c", "echo in; cat") as one:
        one.line()
        c.good("lock", "/lock", "--shared", "--try", "--", "true")
        c.refused(123, "held", "lock", "/lock", "--try", "--", "true")
        one.finish()
        expect(one.code() == 0, "the end of the shared holder")
    code, _, errors = c.run("lock", "/lock", "--timeout", "60000", "--", "/no/such/program")
    expect(code == 127 and "No such file" in errors, f"no such command: {code} {errors}")
    expect(c.run("lock", "/lock", "--", "sh", "-c", "kill -9 $$")[0] == 137, "a command that is killed")
    expect(c.run("lock", "/lock")[0] == 2, "without a command")


TRAP = 'trap "echo told; exit 9" TERM; echo in; while :; do sleep 0.05; done'
DEAF = 'trap "echo told" TERM; echo in; while :; do sleep 0.05; done'


def lost(cell, c):
    """The command of a lock that is lost is ended."""
    with c.start("lock", "/lost", "--", "sh", "-c", TRAP) as holder:
        holder.until("in")
        holder.process.send_signal(signal.SIGTERM)
        expect(holder.until("told") and holder.code() == 9, "a signal goes to the command, and its code comes back")
    with c.start("lock", "/lost", "--", "sh", "-c", TRAP) as holder:
        holder.until("in")
        c.good("rm", "/lost")
        expect(holder.line() is None, "the command was not killed at once, although its lock is free")
        expect(holder.code() == 124 and "lock is lost" in holder.error_text(), f"a lost lock: {holder.code()} {holder.errors}")
    with c.start("lock", "/lost", "--kill-after", "3000", "--", "sh", "-c", DEAF) as holder:
        holder.until("in")
        c.good("rm", "/lost")
        holder.until("told")
        expect(holder.code() == 124, "a command that does not listen")
    # One that sleeps longer than its lease loses the lock, and finds out when it wakes up.
    with c.start("lock", "/lost", "--", "sh", "-c", TRAP) as sleeper:
        sleeper.until("in")
        sleeper.process.send_signal(signal.SIGSTOP)
        with c.start("lock", "/lost", "--", "echo", "mine now") as waiter:
            expect(waiter.line() == "mine now" and waiter.code() == 0, "the lock of a sleeper")
        sleeper.process.send_signal(signal.SIGCONT)
        expect(sleeper.line() is None, "the command ran after its successor")
        expect(sleeper.code() == 124 and "expired" in sleeper.error_text(), f"the sleeper: {sleeper.code()} {sleeper.errors}")
    # It does not outlive who holds the lock for it.
    with c.start("lock", "/lost", "--", "sh", "-c", "echo $$; cat") as holder:
        command = int(holder.line())
        holder.process.kill()
        wait_for(lambda: not pathlib.Path(f"/proc/{command}").exists(), DEADLINE_S, "the end of an orphan")


def rm_under_a_handle_limit(_cell, _c):
    with Cell(settings={"conclave.chubby.handles_per_session_max": 4}) as cell:
        cell.start()
        cell.wait_serving()
        c = Commands(cell)
        for number in range(20):
            c.good("put", "-p", f"/tree/{number % 2}/{number}", "x")
        c.good("rm", "-r", "/tree")
        c.refused(1, "no such node", "ls", "/tree")


def election(cell, c):
    c.refused(1, "no such node", "elect", "/leader")
    with c.start("elect", "/leader", "--id", "one", "--", "sh", "-c", "echo $CONCLAVE_SEQUENCER; cat") as one:
        expect("/leader" in one.line(), "the sequencer of the primary")
        expect(c.good("elect", "/leader") == "one\n", "who is primary")
        with c.start("elect", "/leader", "--id", "two", "--", "sh", "-c", "echo primary; cat") as two, \
                c.start("elect", "/leader", "--follow") as follower:
            expect(follower.line() == "one", "the first that is told")
            one.process.kill()
            expect(two.line() == "primary", "the next one, when the lease of the first has ended")
            follower.until("two")
            expect(json.loads(c.good("elect", "--json", "/leader")) == {"primary": "two"}, "elect --json")
            two.finish()
            expect(two.code() == 0, "the end of the second")
            follower.process.send_signal(signal.SIGINT)
            expect(follower.code() == 0, "the end of the follower")
    c.refused(1, "there is no primary", "elect", "/leader")


def events(cell, c):
    c.good("put", "-d", "/watched")
    with c.start("events", "/watched", "--json") as watch:
        expect(json.loads(watch.line())["event"] == "watching", "the first line")
        c.good("put", "/watched/a", "x")
        event = json.loads(watch.line())
        expect((event["event"], event["child"]) == ("child added", "a"), f"{event}")
        c.good("put", "/watched/a", "y")
        expect(json.loads(watch.line())["event"] == "child changed", "a changed child")
        c.good("rm", "/watched/a")
        expect(json.loads(watch.line())["event"] == "child removed", "a removed child")
        watch.process.send_signal(signal.SIGINT)
        expect(watch.code() == 0, "interrupted")


def rights(cell, c):
    c.good("put", "-d", "/acl")
    digest = "jane:" + base64.b64encode(hashlib.sha1(b"jane:secret").digest()).decode()
    c.good("put", "/acl/jane", f"digest:{digest}\n")
    for node in "/acl/jane", "/acl":  # from now on she alone changes lists
        c.good("acl", node, "set", "--write", "jane", "--change-acl", "jane")
    c.good("put", "/private", "hers")
    c.good("acl", "/private", "set", "--read", "jane", "--write", "jane")
    names = json.loads(c.good("acl", "--json", "--user", "jane:secret", "/private"))
    expect(names["read"] == names["write"] == "jane", f"acl: {names}")
    expect(c.good("cat", "--user", "jane:secret", "/private") == "hers", "she may read")
    c.refused(1, "permission denied", "cat", "/private")
    c.refused(1, "permission denied", "cat", "--user", "jane:wrong", "/private")
    c.refused(125, "permission denied", "lock", "--user", "joe:x", "/private", "--", "true")
    c.refused(2, "password is missing for --user: set CONCLAVE_PASSWORD_FILE", "cat", "--user", "jane", "/private")


def holder_program(cell):
    return cell.binary.parent / "chubby_holder"


def deadlock(cell, c):
    """Two that wait for each other are named."""
    directories = ["/dead-1", "/dead-2"]
    for directory in directories:
        c.good("put", "-d", directory)
    command = [holder_program(cell), cell.chubby_hosts()]
    with Program([*command, directories[0]], c.environment) as one, Program([*command, directories[1]], c.environment) as two:
        for program in (one, two):
            expect(program.until("FAILED|ready")[-1].startswith("ready"), "a lock each")
        expect(json.loads(c.good("locks", "--json"))["deadlocks"] == [], "none yet")
        one.say("lock /dead-2/locked")
        two.say("lock /dead-1/locked")
        wait_for(lambda: c.run("locks")[0] == 1, DEADLINE_S, "a deadlock that is found")
        deadlocks = json.loads(c.run("locks", "--json")[1])["deadlocks"]
        expect(len(deadlocks) == 1 and {w["waits_for"] for w in deadlocks[0]} == {"/dead-1/locked", "/dead-2/locked"}, f"{deadlocks}")
        expect("DEADLOCK of 2 sessions" in c.run("locks")[1], "its text")
        two.say("give-way /dead-1/locked")
        gave_way = two.until("FAILED")[-1]
        expect("to break a deadlock" in gave_way and "waits for /dead-2/locked behind" in gave_way, gave_way)
        two.finish()
        expect("locked /dead-2/locked" in one.until("^(locked|FAILED)"), "the other one goes on when one gives up")
        one.finish()
        expect(one.code() == 0 and two.code() == 0, "the end of both")
    wait_for(lambda: c.run("locks")[0] == 0, DEADLINE_S, "the end of the deadlock")


def several(cell, c):
    """TP-11: all locks or none, in one order whatever order they are named in."""
    print_both = 'echo "$CONCLAVE_LOCK"; echo "$CONCLAVE_SEQUENCER"; cat'
    with c.start("lock", "-p", "/several/b", "/ls/local/several/a", "/several/b", "--", "sh", "-c", print_both) as holder:
        lines = [holder.line() for _ in range(4)]
        expect(lines[:2] == ["/ls/local/several/a", "/several/b"], f"names {lines}")
        expect([line.split(" ")[3] for line in lines[2:]] == ["/several/a", "/several/b"], f"sequencers {lines}")
        c.refused(123, "/several/b: .*held", "lock", "/several/b", "/several/0", "--try", "--", "true")
        c.refused(123, "not acquired within 3000 ms", "lock", "/several/b", "/several/0", "--timeout", "3000", "--", "true")
        c.good("lock", "/several/0", "--try", "--", "true")
        holder.finish()
        expect(holder.code() == 0, "the end of the holder")
    c.good("lock", "/several/b", "/several/a", "--try", "--shared", "--", "true")


def process_state(pid):
    """R, S, T ... as ps shows it."""
    return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0]


def survives(cell, c, kills):
    """Kill -9 of the master, again and again."""
    c.good("put", "-d", "/held")
    times = []
    with Program([holder_program(cell), cell.chubby_hosts(), "/held"], c.environment) as held:
        first = held.until("^(ready|FAILED)")[-1]
        expect(first.startswith("ready"), first)
        fail_overs = 0
        for kill in range(1, kills + 1):
            c.good("put", "/held/shared", str(kill))
            held.until("shared: contents changed")
            held.say(f"check {kill}")
            before = held.until("^(checked|FAILED|expired)")[-1]
            expect(f"checked {kill} shared={kill} sequencer=valid handles=23/23" in before, before)
            master = cell.wait_serving()
            at = time.monotonic()
            cell.kill(master)
            held.say(f"check {kill}0")
            after = held.until("^(checked|FAILED|expired)")
            times.append(time.monotonic() - at)
            cell.start(master)
            expect(f"checked {kill}0 shared={kill} sequencer=valid handles=23/23" in after[-1], "\n".join(after))
            expect(before.split("session=")[1].split()[0] == after[-1].split("session=")[1].split()[0], "the same session")
            fail_overs = int(re.search(r"fail_overs=(\d+)", after[-1])[1])
            expect(fail_overs >= kill, f"{fail_overs} fail-overs after {kill} kills")
            c.refused(123, "held", "lock", "/held/locked", "--try", "--", "true")
        jeopardies = re.search(r"jeopardies=(\d+)", after[-1])[1]
        expect(c.good("cat", "/held/locked") == f"{kills}0", "what was written last")
        expect(c.good("ls", "/held").count("ephemeral") == 1, "the ephemeral file")
        times.sort()
        print(f"  {kills} kills: a session, a lock, 23 handles kept; next answers after {times[0] * 1000:.0f} to "
              f"{times[-1] * 1000:.0f} ms, median {times[len(times) // 2] * 1000:.0f} ms; {jeopardies} times in jeopardy")

        # No quorum for longer than a lease: jeopardy, and then it was kept all the same.
        master = cell.wait_serving()
        other = next(n for n in cell.replicas if n != master)
        with c.start("lock", "/held/paused", "--jeopardy", "pause", "--", "sh", "-c", "echo $$; cat") as paused, \
                c.start("lock", "/held/stopped", "--jeopardy", "stop", "--", "sh", "-c", TRAP) as stopped:
            command = int(paused.line())
            stopped.until("in")
            at = cell.kill(master, other)
            held.until("^jeopardy")
            expect_within(time.monotonic() - at, LEASE_S + 3, "noticing the lost quorum")
            wait_for(lambda: process_state(command) == "T", DEADLINE_S, "a command that is paused in jeopardy")
            stopped.until("told")
            time.sleep(LEASE_S)
            held.say("check 99")
            cell.start(master, other)
            seen = held.until("^(checked|FAILED|expired)")
            expect("safe" in seen and "checked 99" in seen[-1] and "sequencer=valid handles=23/23" in seen[-1], "\n".join(seen))
            wait_for(lambda: process_state(command) == "S", DEADLINE_S, "a command that goes on when the lock was kept")
            paused.finish()
            expect(paused.code() == 0 and "safe again" in paused.error_text(), f"the end of the paused one: {paused.errors}")
            expect(stopped.code() == 124, "the end of the one stopped in jeopardy")
        cell.wait_serving()

        # A master that is told to stop hands over.
        master = cell.master()
        expect(cell.stop(master)[master] == 0, "the end of a master that is told to stop")
        held.say("check 100")
        expect("sequencer=valid handles=23/23" in held.until("^(checked|FAILED|expired)")[-1], "after a stop")
        cell.start(master)
        cell.wait_serving()
        held.finish()
        expect(held.code() == 0, "the end of the holder")
    c.good("lock", "/held/locked", "--try", "--", "true")
    wait_for(lambda: "ephemeral" not in c.good("ls", "/held"), DEADLINE_S, "the end of the ephemeral file")


CASES = {
    "files": files,
    "zookeeper": zookeeper,
    "locks": locks,
    "lost": lost,
    "rm_under_a_handle_limit": rm_under_a_handle_limit,
    "election": election,
    "deadlock": deadlock,
    "several": several,
    "events": events,
    "rights": rights,
    "survives": survives,
}


def main():
    parser = options(CASES, __doc__)
    parser.add_argument("--kills", type=int, default=20)
    arguments = parser.parse_args()
    with Cell(settings=SHORT_LEASES) as cell:
        cell.start()
        cell.wait_serving()
        cases = {name: functools.partial(case, cell, Commands(cell)) for name, case in CASES.items()}
        cases["survives"] = functools.partial(cases["survives"], arguments.kills)
        return run_cases(cases, arguments.only, cell.evidence)


if __name__ == "__main__":
    sys.exit(main())
