"""Cases for what the Python and Go libraries add to locks and files. A rival always uses the other language."""
import json
import time

from conformance.stage import SHORT_S, case, eventually, settles, start_the_rest
from harness.cases import expect
from harness.cell import wait_for
from harness.drivers import DIRECT
from harness.timing import expect_within


@case(DIRECT)
def guarded_writes(stage, path):
    client, rival, file = stage.client(), stage.rival(), f"{path}-data/file"
    _, *former = client("lock", path, "x")
    for text in "created", "replaced":
        generation, = client("guarded", path, file, text)
        rival("read", file, gives=f"{generation} {text}")
    rival("fenced", *former, file, "delegated")
    client("unlock", path)
    _, *shared = rival("lock", path, "s")
    for sequencer in former, ["nonsense"], []:
        for name in file, f"{path}-data/new", f"{path}-data/missing/new":
            client("fenced", *sequencer, name, "late", fails="lock_not_held")
    client("lock", path, "s")  # The sequencer of one reader stays valid while another reader holds the lock.
    for guard in ["fenced", *shared], ["guarded", path]:
        message = " ".join(client(*guard, f"{path}-data/missing/new", "shared", fails="bad_argument"))
        expect("exclusive" in message, f"{stage.kind} does not say what a guard needs: {message}")
    client("children", f"{path}-data", gives="file")
    eventually(client, "read", file, gives="delegated")
    for reader in client, rival:
        reader("unlock", path)
    client("fenced", *rival("lock", path, "x")[1:], file, "current")


@case(DIRECT)
def guarded_write_after_loss(stage, path):
    """The write is issued while the client believes in its lock, and reaches the cell after the successor's write."""
    rival, (client, relay), file = stage.rival(), stage.relayed(SHORT_S), f"{path}-data"
    client("lock", path, "x")
    relay.is_cut = True
    client.send("guarded", path, file, "late")
    rival("lock", path, "x")
    generation, = rival("guarded", path, file, "successor")
    relay.heal()
    client.result("lock_not_held")
    client("guarded", path, file, "later", fails="lock_not_held")
    rival("read", file, gives=f"{generation} successor")


@case(DIRECT)
def guarded_write_with_lost_reply(stage, path):
    """The repetition gets the answer of the first attempt, although the lock is gone by then."""
    rival, (client, relay), file = stage.rival(), stage.relayed(), f"{path}-data"
    _, *sequencer = rival("lock", path, "x")
    rival("write", file, "old")
    relay.lose_reply("set_contents", then_cut=True)
    client.send("fenced", *sequencer, file, "new")
    wait_for(relay.sprung.is_set, 10, "the write")
    rival("unlock", path)
    relay.heal()
    rival("read", file, gives=f"{client.result()[0]} new")


@case(DIRECT)
def ephemeral_locks(stage, path):
    client, rival, name = stage.client(), stage.rival(), f"{path}/order"
    client("write", f"{path}/permanent", "kept")
    client("try", f"{path}/permanent", "x", "ephemeral")
    client("unlock", f"{path}/permanent")
    first, *_ = client("lock", name, "x", "ephemeral")
    rival("try", name, "x", "ephemeral", fails="lock_held")
    rival.send("lock", name, "x", "ephemeral")
    stage.await_line(1, 1, "/order")
    client("unlock", name)
    generations = [int(first), int(rival.result()[0])]
    client("try", name, "s", "ephemeral", fails="lock_held")
    for holder, successor in [(rival, client), (client, rival)] * 10:  # The acquisition races with the file's removal.
        holder.send("unlock", name)
        generations.append(int(successor("lock", name, "x", "ephemeral")[0]))
        holder.result()
    expect(generations == sorted(set(generations)), f"the generations do not increase: {generations}")
    rival("unlock", name)
    settles(client, "children", path, on="permanent")


@case(DIRECT)
def safe_deletion(stage, path):
    client, rival, name = stage.client(), stage.rival(), f"{path}/lock"
    for mode in "x", "s":
        _, *sequencer = rival("lock", name, mode)
        client("delete", name, fails="lock_held")
        client("check", *sequencer, gives=1)
        rival("unlock", name)
    client("delete", path, fails="not_empty")
    rival("lock", path, "x")  # The failed deletion has left no lock behind.
    rival("unlock", path)
    client("delete", name)
    client("lock", name, "x")
    client("delete", name)
    client("told", name)
    rival("lock", name, "x")
    client("delete", name, "force")
    rival("told", name)
    client("delete", name, fails="no_node")
    client("delete", path)
    stage.commands.run("shell", stage.cell.hosts(), "create", path, "text")
    client("delete", path)


@case(DIRECT)
def concurrent_deletion(stage, path):
    """The loser meets the lock that the winner takes. It may report that lock only if the winner is stalled."""
    clients, outcomes = [stage.client(), stage.client()], []
    for _ in range(20):
        clients[0]("write", path, "text")
        for client in clients:
            client.send("delete", path)
        outcomes.append(sorted(client.receive()[0] for client in clients))
    expect(outcomes.count(["no_node", "ok"]) >= 18, f"{stage.kind}: {outcomes}")


@case(DIRECT)
def registration(stage, path):
    client, rival, directory = stage.client(), stage.rival(), f"{path}/web"
    client("follow", directory)
    client("members", directory, gives="")
    client("register", f"{directory}/a", "10.0.0.1")
    rival("follow", directory)
    rival("members", directory, gives="a=10.0.0.1")
    rival("mkdir", f"{directory}/subdirectory")
    rival("register", f"{directory}/b", "10.0.0.2")
    rival("write", f"{directory}/static", "one")
    client("register", f"{directory}/static", "two", fails="node_exists")
    settles(client, "members", directory, on="a=10.0.0.1 b=10.0.0.2 static=one")
    rival("write", f"{directory}/static", "three")
    rival("unregister", f"{directory}/b")
    settles(client, "members", directory, on="a=10.0.0.1 static=three")
    rival("delete", f"{directory}/a")
    settles(rival, "children", directory, on="a static subdirectory")
    client("unregister", f"{directory}/a")
    for name in "static", "subdirectory":
        rival("delete", f"{directory}/{name}")
    settles(rival, "children", directory, on="")
    rival("delete", directory)
    settles(client, "members", directory, on="")
    rival("register", f"{directory}/c", "10.0.0.3")
    settles(client, "members", directory, on="c=10.0.0.3")


@case(DIRECT)
def expired_registration(stage, path):
    """The registration comes back, and the observers must not keep the file of a failed instance."""
    rival, (client, relay) = stage.rival(), stage.relayed(SHORT_S)
    client("register", f"{path}/a", "one")
    client("follow", path)
    rival("follow", path)
    rival("watch", f"{path}/a")
    relay.is_cut = True
    settles(rival, "members", path, on="")
    eventually(rival, "latest", f"{path}/a", gives=0)
    rival("register", f"{path}/b", "two")
    relay.heal()
    for observer in client, rival:
        settles(observer, "members", path, on="a=one b=two")


@case(DIRECT)
def restarted_instance(stage, path):
    """The first instance crashes, and the second one stops in order while the third one is already running."""
    first, second, third, name = stage.client(ttl_s=SHORT_S), stage.client(), stage.rival(), f"{path}/web"

    def instance():
        return json.loads(stage.commands.good("stat", name, "--json"))["instance"]

    first("register", name, "first")
    first("lock", f"{path}-alive", "x")
    first.crash()
    second("register", name, "second")
    before = instance()
    second("lock", f"{path}-alive", "x")  # The former session has now expired.
    third("follow", path)
    third("members", path, gives="web=second")
    third("register", name, "third")
    second("unregister", name)
    second("unlock", f"{path}-alive")
    second("close")
    settles(third, "members", path, on="web=third")
    expect(instance() == before, "the file was deleted in between")


@case(DIRECT)
def superseded_registration(stage, path):
    """The former instance keeps running, while its first successor stops in order and its second one crashes."""
    client, observer, name = stage.client(), stage.rival(), f"{path}/web"
    client("register", name, "former")
    observer("follow", path)
    for successor, crashes in (observer, False), (stage.rival(SHORT_S), True):
        successor("register", name, "successor")
        settles(observer, "members", path, on="web=successor")
        successor.crash() if crashes else successor("unregister", name)
        settles(observer, "members", path, on="web=former")
    observer("register", name, "last")
    client("close")
    eventually(observer, "read", name, gives="last")


@case(DIRECT)
def expired_and_superseded_registration(stage, path):
    """An instance that returns after its session has expired leaves the name to its successor, while that one lives."""
    rival, (client, relay), name = stage.rival(), stage.relayed(SHORT_S), f"{path}/web"
    client("register", name, "former")
    client("register", f"{path}/witness", "back")
    relay.is_cut = True
    settles(rival, "children", path, on="")
    rival("register", name, "successor")
    written = rival("read", name)
    relay.heal()
    settles(rival, "children", path, on="web witness")
    client("write", f"{path}-later", "text")
    expect(rival("read", name) == written, f"{stage.kind} has overwritten its successor")
    rival("follow", path)
    rival("unregister", name)
    settles(rival, "members", path, on="web=former witness=back")


@case(DIRECT)
def closing_while_cut_off(stage, path):
    """Closing waits only once for all registrations, and once for the end of the session."""
    client, relay = stage.relayed()
    for name in range(5):
        client("register", f"{path}/{name}", "text")
    relay.is_cut = True
    began = time.monotonic()
    client.send("close")
    client.receive()
    expect_within(time.monotonic() - began, 5, "closing")
    client("state", gives="disconnected")


@case(DIRECT)
def semaphore(stage, path):
    client, other, rival = stage.client(), stage.client(), stage.rival()
    client("trypermit", path, 0, fails="bad_argument")
    client("trypermit", path, 1)
    rival("trypermit", path, 1, fails="lock_held")
    client("unpermit", path)
    with stage.commands.start("lock", f"{path}-1", "--", "sh", "-c", "echo held; cat") as command:
        command.until("held")
        client("permit", path, 3)
        rival("permit", path, 3)
        other("trypermit", path, 3, fails="lock_held")
        other("timeout", 300)
        other("permit", path, 3, fails="timeout")
        other("timeout", 60_000)
        for holder, waiter in (rival, other), (client, rival):
            waiter.send("permit", path, 3)
            stage.await_line(1, 1, "-1")
            holder("unpermit", path)
            waiter.result()
            stage.await_line(1, 0, "-1")
        client.send("permit", path, 3)
        command.finish()
        client.result()
        command.code()
    for number in range(3):
        stage.await_line(1, 0, f"-{number}")


@case(DIRECT)
def followed_leader(stage, path):
    """A crashed leader leaves its identity in the file, and causes no event."""
    client, first = stage.client(), stage.rival(SHORT_S)
    client("observe", path)
    client("observed", path, gives="-")
    first("elect", path, "first")
    eventually(client, "observed", path, gives="first")
    first.crash()
    eventually(client, "observed", path, gives="-")
    with stage.commands.start("elect", path, "--id", "second", "--", "cat") as command:
        eventually(client, "observed", path, gives="second")
        client("elect", path, "third")
        command.finish()
        eventually(client, "observed", path, gives="third")


@case(DIRECT)
def candidates_in_two_elections(stage, path):
    """Each leads one election and stands by in the other, which is no deadlock."""
    client, rival = stage.client(), stage.client()
    for waiters, suffixes in enumerate([("-a", "-b"), ("-b", "-a")]):
        for candidate, suffix in zip((client, rival), suffixes):
            candidate("elect", path + suffix, "me")
            stage.await_line(1, waiters, suffix)
    deadlocks = json.loads(stage.commands.run("locks", "--json")[1])["deadlocks"]
    expect(path not in str(deadlocks), f"the candidates are reported as deadlocked: {deadlocks}")


@case(DIRECT)
def connection_states(stage, path):
    patient, relay = stage.relayed()
    patient("state", gives="connected")
    relay.is_cut = True
    relay.reset()
    eventually(patient, "state", gives="reconnecting")
    relay.heal()
    eventually(patient, "state", gives="connected")
    patient("close")
    patient("state", gives="disconnected")

    rival, (client, relay) = stage.rival(), stage.relayed(SHORT_S)
    client("lock", path, "x")
    relay.is_cut = True
    rival("lock", path, "x")
    client("state", gives="jeopardy")
    relay.heal()
    eventually(client, "state", gives="connected")


@case(DIRECT)
def recipes_in_a_failover(stage, path):
    cell, client, rival = stage.cell, stage.client(), stage.rival()
    closing = stage.client()
    client("register", f"{path}/a", "one")
    for name in "c", "d":
        closing("register", f"{path}/{name}", "text")
    client("follow", path)
    client("observe", f"{path}-leader")
    client("permit", f"{path}-permits", 1)
    client("lock", f"{path}-lock", "x", "ephemeral")
    stage.once(lambda: cell.kill(cell.master()))
    client("guarded", f"{path}-lock", f"{path}/b", "two")
    rival("try", f"{path}-lock", "x", "ephemeral", fails="lock_held")
    rival("trypermit", f"{path}-permits", 1, fails="lock_held")
    rival("elect", f"{path}-leader", "rival")
    eventually(client, "observed", f"{path}-leader", gives="rival")
    settles(client, "members", path, on="a=one b=two c=text d=text")
    client("unregister", f"{path}/a")
    closing("children", path)
    closing("close")
    rival("children", path, gives="b")  # The new master would keep the files for up to a minute.
    stage.once(lambda: start_the_rest(cell))
