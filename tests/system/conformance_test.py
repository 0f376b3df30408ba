#!/usr/bin/python3
"""Drives the C++, Python (threads and asyncio) and Go clients of the lock service through the same failures.

    conformance_test.py [--only NAME]

The Go client runs under the race detector. A case that names an issue of kazoo, Curator or etcd replays its scenario.
The folder conformance/ has more cases.
"""
import concurrent.futures
import functools
import signal
import socket
import sys
import threading
import time

from conformance import churn, connections, library, releases
from conformance.stage import CASES, SHORT_S, case, eventually, play, start_the_rest
from harness.cases import expect, options, run_cases
from harness.cell import HOST, Cell, wait_for
from harness.drivers import DIRECT, KINDS, driver_command
from harness.lock_cell import LockCell
from harness.lock_commands import SHORT_LEASES, Commands
from harness.proxy_process import TRUSTED, Proxy
from harness.released import PREVIOUS, RECENT, unpack
from harness.timing import expect_within, hang_guard


@case()
def files(stage, path):
    client = stage.client()
    client("mkdir", path)
    client("read", f"{path}/a", fails="no_node")
    first, = client("write", f"{path}/a", "one")
    second, = client("write", f"/ls/local{path}/a", "twö", first)
    client("write", f"{path}/a", "three", first, fails="generation_mismatch")
    stage.rival()("read", f"{path}/a", gives=f"{second} twö")
    client("write", f"{path}/é", "x" * (256 << 10))
    for size in (256 << 10) + 1, 2 << 20:
        client("write", f"{path}/é", "x" * size, fails="too_large")
    client("children", path, gives="a é")
    client("children", f"{path}/a", fails="not_a_directory")
    client("read", path, fails="not_a_file")
    client("delete", path, fails="not_empty")
    for name in "relative", f"{path}/", f"{path}//a", "/" + "x" * (2 << 20):
        client("read", name, fails="bad_argument")
    client("delete", f"{path}/a")
    client("children", path, gives="é")


@case(DIRECT)
def creation(stage, path):
    client = stage.client()
    client("write", f"{path}/a/b", "one", 7, fails="generation_mismatch")
    generation, = client("write", f"{path}/a/b", "one", 0)
    client("write", f"{path}/a/b", "two", 0, fails="generation_mismatch")
    client("read", f"{path}/a/b", gives=f"{generation} one")
    client("mkdir", f"{path}/a/b", fails="not_a_directory")
    client("mkdir", f"{path}/a")
    client("lock", f"{path}/c/d/e", "x")
    client("children", path, gives="a c")


@case()
def fencing(stage, path):
    """kazoo 315: a second attempt without waiting hangs. etcd 6278: a name waits for another that begins with it."""
    client, rival = stage.client(), stage.rival()
    rival("lock", f"{path}z", "x")
    first, *former = client("try", path, "x")
    client("try", path, "x", fails="lock_held")
    rival("try", path, "s", fails="lock_held")
    client("check", *former, gives=1)
    client("verify", path, *former, gives=1)
    client("unlock", path)
    second, *current = rival("lock", path, "x")
    expect(int(second) > int(first), f"the generation went from {first} to {second}")
    client("check", *former, gives=0)
    client("verify", path, *current, gives=1)
    client("verify", path, *former, gives=0)
    client("verify", f"{path}z", *current, gives=0)
    for forged in "s ffffffffffffffff", "x 0", "x 1ffffffffffffffff", "x -1":
        client("verify", path, "conclave-lock/1", forged, path, gives=0)
    client("verify", path, *current, gives=1)


@case()
def readers_and_writers(stage, path):
    """kazoo 649: a reader between two writers deadlocks with the second one."""
    first, reader, second = stage.client(), stage.client(), stage.rival()
    first("lock", path, "x")
    for waiters, (client, mode) in enumerate([(reader, "s"), (second, "x")], 1):
        client.send("lock", path, mode)
        stage.await_line(1, waiters)
    for former, following in (first, reader), (reader, second):
        former("unlock", path)
        following.result()
    second("unlock", path)
    first("lock", path, "s")
    reader("try", path, "s")


@case()
def threads_of_one_session(stage, path):
    """etcd 10756: goroutines that share a session do not exclude each other. Here the connection also breaks often."""
    client, relay = stage.relayed()
    client.send("count", path, 8, 15)
    for _ in range(5):
        time.sleep(0.05)
        relay.reset()
    client.result()
    expect(client("read", path)[1] == "120", "an increment was lost")
    stage.await_line(0, 0)


@case()
def lost_replies(stage, path):
    """CURATOR-45: the reply to an acquisition is lost, and the lock stays behind without an owner."""
    client, relay = stage.relayed()
    generation, = client("write", f"{path}-file", "one")
    for kinds, command in [(["set_contents"], ["write", f"{path}-file", "two", generation]),
                           (["delete"], ["delete", f"{path}-file"]),
                           (["open"], ["lock", f"{path}-new", "x"]),
                           (["acquire"], ["lock", path, "x"])]:
        relay.lose_reply(*kinds)
        client(*command)
        expect(relay.sprung.is_set(), f"no reply to {kinds} was lost")
    relay.lose_reply("close", "release")
    client("unlock", path)
    stage.await_line(0, 0)


@case()
def overwritten_creation(stage, path):
    """Another client writes before the creator gets its reply. The creator's generation must not match that write."""
    (client, relay), rival = stage.relayed(), stage.rival()
    relay.lose_reply("open", then_cut=True)
    client.send("write", path, "first", 0)
    expect(relay.sprung.wait(hang_guard(5)), "the file was not created")
    rival("write", path, "second")
    relay.heal()
    client("write", path, "third", *client.result(), fails="generation_mismatch")


@case()
def abandoned_acquisitions(stage, path):
    """CURATOR-79: an acquisition is interrupted after the server has granted it."""
    (client, relay), rival = stage.relayed(), stage.rival()
    rival("lock", path, "x")
    client("timeout", 300)
    client("lock", path, "x", fails="timeout")
    stage.await_line(1, 0)
    rival("unlock", path)
    relay.lose_reply("acquire", then_cut=True)
    while not relay.sprung.is_set():
        client("lock", path, "x", fails="timeout")
    relay.heal()
    rival("lock", path, "x")


@case()
def release_while_disconnected(stage, path):
    """CURATOR-678: the client forgets a lock that it could not release, and the server keeps it."""
    client, relay = stage.relayed()
    client("lock", path, "x")
    client("timeout", 300)
    relay.is_cut = True
    client.send("unlock", path)
    client.receive()
    stage.await_line(1, 0)
    relay.heal()
    stage.await_line(0, 0)


@case()
def cut_off_holder(stage, path):
    """A client checks its clock when it is asked, so this holds however slow the machine is."""
    rival, (client, relay) = stage.rival(), stage.relayed(SHORT_S)
    client("lock", path, "x")
    relay.is_cut = True
    rival("lock", path, "x")
    client.send("held", path)
    expect(client.result() == ["0"], f"{stage.kind} believes that it holds the lock that its rival has")
    client("told", path)
    relay.heal()
    client("held", path, gives=0)


def time_of(client, *words):
    client(*words)
    return time.monotonic()


@case(DIRECT)
def notice_before_takeover(stage, path):
    """A busy machine can delay one notice, but a client that notifies too late does so every time."""
    margins = []
    while len(margins) < 5 and max(margins, default=0) < SHORT_S / 12:
        name = f"{path}-{len(margins)}"
        rival, (client, relay) = stage.rival(), stage.relayed(SHORT_S)
        client("lock", name, "x")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            takeover = pool.submit(time_of, rival, "lock", name, "x")
            relay.is_cut = True
            told = time_of(client, "told", name)
            margins.append(takeover.result() - told)
        relay.heal()
    expect(max(margins) >= SHORT_S / 12, f"{stage.kind} was told only {margins} s before its rival had the lock")


@case()
def paused_holder(stage, path):
    rival, (client, relay) = stage.rival(), stage.relayed(SHORT_S)
    client("lock", path, "x")
    client.process.send_signal(signal.SIGSTOP)
    relay.is_cut = True  # Only the clock can tell the client.
    rival("lock", path, "x")
    client.send("held", path)
    client.process.send_signal(signal.SIGCONT)
    expect(client.result() == ["0"], f"{stage.kind} believes that it still holds the lock")
    client.send("write", path, "text")
    relay.heal()
    if stage.kind in DIRECT:
        client.result()  # The write was never sent in the old session, so it moves to the new one.


@case()
def expired_waiter(stage, path):
    """etcd 9921: a waiter whose lease has expired is told that it has the lock."""
    rival, (client, relay) = stage.rival(), stage.relayed(SHORT_S)
    rival("lock", path, "x")
    client.send("lock", path, "x")
    stage.await_line(1, 1)
    relay.lose_reply("acquire", then_cut=True)
    rival("unlock", path)
    expect(relay.sprung.wait(hang_guard(5)), "the waiter was not offered the lock")
    rival("lock", path, "x")
    relay.heal()
    if stage.kind not in DIRECT:
        return client.result("session_expired")
    stage.await_line(1, 1)
    rival("unlock", path)
    rival("check", *client.result()[1:], gives=1)


@case()
def eviction_and_deletion(stage, path):
    client = stage.client()
    client("lock", path, "x")
    with stage.commands.start("evict", path) as eviction:
        client("told", path)
        client("unlock", path, fails="lock_not_held")
        expect(eviction.code() == 0, eviction.error_text)
    client("lock", path, "x")
    stage.commands.good("rm", path)
    client("told", path)
    client("unlock", path, fails="lock_not_held")
    client("lock", path, "x")


@case(DIRECT)
def recreated_file(stage, path):
    """kazoo 58: a watch ends with the first deletion of its file."""
    client, rival, file = stage.client(), stage.rival(), f"{path}/deep/config"
    client("watch", file)
    for text in "one", "two":
        eventually(client, "latest", file, gives=0)
        for version in text, text.upper():
            rival("write", file, version)
            eventually(client, "latest", file, gives=version)
        for name in file, f"{path}/deep", path:
            rival("delete", name)


@case(DIRECT)
def expired_leader(stage, path):
    """CURATOR-16: a candidate whose session has expired never stands again. Its watch has to continue too."""
    rival, (client, relay) = stage.rival(), stage.relayed(SHORT_S)
    rival("write", f"{path}-config", "old")
    client("watch", f"{path}-config")
    client("elect", path, "first")
    eventually(rival, "leader", path, gives="first")
    relay.is_cut = True
    eventually(rival, "leader", path, gives="")
    client("term", path, gives=0)
    rival("elect", path, "second")
    eventually(rival, "leader", path, gives="second")
    rival("write", f"{path}-config", "new")
    relay.heal()
    eventually(client, "latest", f"{path}-config", gives="new")
    rival("close")
    eventually(client, "leader", path, gives="first")
    expect(stage.commands.good("elect", path) == "first\n", "the command line sees another leader")


@case(DIRECT)
def temporary_refusals(stage, path):
    """A watch and an election outlast a time in which the cell refuses them, here because the file is a directory."""
    rival, (client, relay) = stage.rival(), stage.relayed(SHORT_S)
    client("watch", path)
    client("elect", path, "me")
    wait_for(lambda: client("term", path) != ["0"], 10, "the first term")
    relay.is_cut = True
    rival("delete", path, "force")
    rival("mkdir", path)
    relay.heal()
    wait_for(lambda: "".join(client.errors).count("retrying in 1") >= 2, 10, client.error_text)
    rival("delete", path)
    eventually(client, "latest", path, gives="me")


@case(DIRECT)
def closed_client(stage, path):
    """kazoo 482: an acquisition on a closed client hangs."""
    client = stage.client(ttl_s=SHORT_S)
    client("lock", path, "x")
    client("close")
    client("held", path, gives=0)
    client("lock", path, "x", fails="session_expired")
    stage.await_line(0, 0)


@case()
def rolling_restart(stage, path):
    """The client knows one address. All replicas are restarted, the master is killed, and then that replica too."""
    cell, client, rival = stage.cell, stage.client(stage.cell.chubby_hosts(1)), stage.rival()
    _, *sequencer = client("lock", path, "x")
    rival.send("lock", path, "x")
    if stage.kind in DIRECT:
        client("watch", f"{path}-config")
    for step, (end, number) in enumerate([*((cell.stop, n) for n in cell.replicas), (cell.kill, 0), (cell.kill, 1)]):
        stage.once(lambda: end(number or cell.master()))
        client("write", f"{path}-config", f"v{step}")
        if stage.kind in DIRECT:
            eventually(client, "latest", f"{path}-config", gives=f"v{step}")
        stage.once(lambda: start_the_rest(cell))
        client("held", path, gives=1)
        client("check", *sequencer, gives=1)
    client("unlock", path)
    rival.result()


@case()
def no_quorum(stage, path):
    """etcd 18082: a lock call outlasts its timeout. CURATOR-653: there are two leaders after the outage."""
    cell, client = stage.cell, stage.client()
    candidates = [stage.client(ttl_s=SHORT_S) for _ in range(2 if stage.kind in DIRECT else 0)]

    def leaders():
        return sum(candidate("term", f"{path}-leader") != ["0"] for candidate in candidates)

    for number, candidate in enumerate(candidates):
        candidate("elect", f"{path}-leader", number)
    wait_for(lambda: leaders() == len(candidates) // 2, 10, "one leader")
    stage.once(lambda: cell.kill(*cell.followers()))
    client("timeout", 300)
    for command in ("lock", path, "x"), ("write", f"{path}-file", "text"), ("mkdir", f"{path}-directory"):
        began = time.monotonic()
        client(*command, fails="timeout")
        expect_within(time.monotonic() - began, 0.5, command[0])
    wait_for(lambda: leaders() == 0, 10, "no leader", 0.1)
    stage.once(lambda: start_the_rest(cell))
    wait_for(lambda: leaders() == len(candidates) // 2, 20, "one leader", 0.1)
    stage.rival()("lock", path, "x")
    expect(leaders() <= 1, "there are two leaders")


@case()
def unreachable_members(stage, path):
    """Behind NAT, the addresses that the cell advertises never answer."""
    silent = [stage.enter_context(socket.create_server((HOST, 0))).getsockname() for _ in range(3)]
    client, relay = stage.relayed(advertised=silent)
    _, *sequencer = client("lock", path, "x")
    began = time.monotonic()
    for _ in range(3):
        relay.reset()
        client("check", *sequencer, gives=1)
    expect_within(time.monotonic() - began, 4, "reconnecting three times")
    client("held", path, gives=1)


@case()
def failed_proxy(stage, path):
    proxy = stage.enter_context(Proxy(stage.cell))
    proxy.wait_until_logged()
    client = stage.client(proxy.address)
    _, *sequencer = client("lock", path, "x")
    proxy.kill()
    client("check", *sequencer, gives=1)
    client("unlock", path)


@case()
def refused_lease(stage, _):
    stage.client(ttl_s=60.001, fails="session_expired")
    stage.client(ttl_s=60)


def security(_, steps):
    def scene(stage, path):
        client = stage.client(security=[*certificate, "alice", "right password"])
        stage.once(lambda: None)
        with one_at_a_time:  # The master checks wrong passwords slowly, and allows few for each user.
            stage.client(security=[*certificate, stage.kind, "right password"], fails="session_expired")
        client("lock", path, "x")
        client("write", path, "x" * (256 << 10))
        stage.once(lambda: cell.kill(cell.master()))
        expect(len(client("read", path)[1]) == 256 << 10, "the file was truncated")
        client("unlock", path)

    one_at_a_time = threading.Lock()
    with LockCell("only") as cell:
        Commands(cell).run("user", "add", "alice", "--file", cell.directory / "users", text="right password\n")
        certificate = cell.sign("client")
        cell.begin()
        play(scene, KINDS, cell, steps)


def previous_release(current, steps):
    for release in RECENT:
        with Cell(binary=unpack(release, current.directory / release), settings=SHORT_LEASES) as cell:
            cell.begin()
            for scene in files, fencing, lost_replies, overwritten_creation, paused_holder, recreated_file:
                play(scene, DIRECT, cell, steps)
            if release == PREVIOUS:
                for scene in (library.safe_deletion, library.registration, library.semaphore, library.followed_leader,
                              releases.missing_guards):
                    play(scene, DIRECT, cell, steps)
    releases.released_clients(current, steps, files, fencing, lost_replies, recreated_file, rolling_restart)


def main():
    cases = CASES | connections.OWN_CELLS | {"security": security, "previous_release": previous_release,
                                             "million_locks": churn.million_locks}
    only = options(cases, __doc__).parse_args().only
    driver_command("go")
    # A replica ends with the thread that has started it.
    with concurrent.futures.ThreadPoolExecutor(1) as steps, Cell(settings=TRUSTED) as cell:
        cell.begin()
        return run_cases({name: functools.partial(run, cell, steps) for name, run in cases.items()}, only,
                         cell.evidence)


if __name__ == "__main__":
    sys.exit(main())
