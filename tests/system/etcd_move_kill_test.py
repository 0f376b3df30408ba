#!/usr/bin/python3
"""Interrupts the move from etcd and the rollback, while a client of each member writes.

    etcd_move_kill_test.py [--only NAME] [--every N]

A step is the moment before or after a file is renamed, and in a rollback also before or after one is removed. At the
end of each trial, the members must have every acknowledged write with its revision. That fails if two clusters have
accepted writes, or if one has served older data. Prints the cases and `N passed, M failed`.
"""
import contextlib
import functools
import itertools
import subprocess
import sys

from harness.cases import expect, options, run_cases
from harness.cell import conclave_binary, wait_for
from harness.children import child
from harness.etcd_members import CONCLAVE, DEADLINE_S, ETCD_34, ETCD_35, FENCE, Cluster, Load
from harness.keys_cell import Api
from harness.step_killer import build_killer

MOVE_STEPS = 20  # Ten files take effect, from the first fence to the first snapshot and the identity of the cell.
ROLLBACK_STEPS = 14  # Three of the old files are removed, three new ones take effect, and the fence is removed.
# With this setting, etcd writes its database only when it stops, so after a crash the writes are only in the WAL.
LATE_DATABASE = {"backend-batch-interval": "1h"}


@contextlib.contextmanager
def loaded_cluster(program=ETCD_35, settings=None, pause_s=0.05):
    with Cluster(settings=settings) as cluster:
        cluster.begin(program)
        with Load(cluster, pause_s) as load:
            load.wait()
            yield cluster, load


def preload_killer(cluster, first, removals=False):
    library = build_killer(cluster.directory, first, removals=removals)
    for member in cluster.members:
        member.prefix = ["env", f"LD_PRELOAD={library}"]


@contextlib.contextmanager
def killed_at(cluster, victims, step):
    """When one victim reaches the step, the others are killed too, because they might never reach it without it."""
    for member in victims:
        (member.directory / "kill-at").write_text(str(step))
    yield
    wait_for(lambda: any(not member.running() for member in victims), DEADLINE_S, f"step {step} comes", 0.002)
    cluster.kill(*victims)
    expect(any(f"killed at step {step}" in member.log() for member in victims), "a member has exited by itself")
    for member in cluster.members:
        member.prefix = []
        (member.directory / "kill-at").unlink(missing_ok=True)


def expect_etcd_refuses(member, etcd=ETCD_35, text=""):
    member.start(etcd)
    member.expect_exit(None, text)


def kill_move(step, count, goes_back):
    with loaded_cluster() as (cluster, load):
        cluster.kill()
        preload_killer(cluster, FENCE)
        victims = cluster.members[:count]
        with killed_at(cluster, victims, step):
            cluster.start(CONCLAVE)
        if any((member.data_dir / "member/conclave/journal").exists() for member in cluster.members):
            expect(all(member.is_fenced() for member in cluster.members), "etcd could start beside a replica")
        if not goes_back:
            cluster.start(CONCLAVE, *victims)
            load.check()
            return
        # The operator returns to etcd wherever that is permitted. Only the side with the majority may serve.
        cluster.kill()
        for member in cluster.members:
            if member.is_fenced():
                expect_etcd_refuses(member, text="crc mismatch")
                member.roll_back(code=None)
        sides = {CONCLAVE: [], ETCD_35: []}
        for member in cluster.members:
            member.start(CONCLAVE if member.is_fenced() else ETCD_35)
            sides[member.program].append(member)
        load.check(*max(sides.values(), key=len))


def kill_rollback(step, victims):
    with loaded_cluster() as (cluster, load):
        cluster.kill()
        preload_killer(cluster, "0000000000000000-0000000000000000.wal", removals=True)
        cluster.start(CONCLAVE)
        load.wait()
        leader, asked = cluster.leader(), cluster.followers()[0]
        cluster.wait_connected(asked)
        chosen = {"the master": [leader], "the command's member": [asked], "all": cluster.members}[victims]
        with contextlib.ExitStack() as stack, killed_at(cluster, chosen, step):
            command = stack.enter_context(subprocess.Popen(child([conclave_binary(), *asked.rollback_arguments()]),
                                                           stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            stack.callback(command.kill)
        for member in chosen:
            if member.is_fenced():
                expect_etcd_refuses(member)
        moves_in_again = victims == "all" and not any(member.is_fenced() for member in chosen)
        cluster.start(CONCLAVE, *chosen)
        if moves_in_again:
            load.wait()
            cluster.wait_connected(asked)
        repeat_rollback(cluster, load, asked)


def repeat_rollback(cluster, load, asked):
    wait_for(lambda: asked.probe("/livez")[0], DEADLINE_S, f"{asked.name} starts")
    # The command is refused until the members have elected a master.
    said = wait_for(lambda: "does not serve" not in (text := asked.roll_back(code=None)) and text, DEADLINE_S,
                    "the command is accepted")
    expect("All members are rolled back" in said, said)
    cluster.kill()
    cluster.start(ETCD_35)
    load.check()


def restart_after_the_rollback(_every):
    """Members that are all restarted as Conclave move in again, and can be rolled back again."""
    with loaded_cluster(CONCLAVE) as (cluster, load):
        cluster.leader().roll_back()
        cluster.kill()
        cluster.start(CONCLAVE)
        load.check()
        repeat_rollback(cluster, load, cluster.leader())


def trials(function, every, *choices):
    for arguments in itertools.islice(itertools.product(*choices), 0, None, every):
        print(f"        {function.__name__}{arguments}", flush=True)
        function(*arguments)


def move_is_killed(every):
    trials(kill_move, every, range(MOVE_STEPS, 0, -1), (1, 3), (False, True))


def rollback_is_killed(every):
    trials(kill_rollback, every, range(ROLLBACK_STEPS, 0, -1), ("the master", "the command's member", "all"))


def etcd_crashes(etcd, _every):
    """The cell must replay every kind of write from the WAL. Afterwards both releases of etcd refuse its files."""
    with loaded_cluster(etcd, LATE_DATABASE, pause_s=0) as (cluster, load):
        api = cluster.members[0].api
        for lease in (1, 2):
            api.call("lease/grant", ID=lease, TTL=3600)
            api.put(b"key/leased/%d" % lease, b"", lease)
        api.call("lease/revoke", ID=1)
        api.put_many({b"key/kept": b"old", b"key/deleted": b""})
        api.call("kv/deleterange", key=b"key/deleted")
        for value in (b"old", b"different"):
            api.call("kv/txn", compare=[{"key": b"key/kept", "target": "VALUE", "value": value}],
                     success=[{"request_put": {"key": b"key/kept", "value": b"new"}}],
                     failure=[{"request_put": {"key": b"key/failure"}}])
        expect("code" in api.answer("kv/put", key=b"key/refused", lease=1), "a revoked lease is accepted")

        def state():
            return api.call("kv/range", key=b"key/", range_end=b"key0")["kvs"], api.leases()

        before = state()
        wait_for(lambda: len(load.acknowledged) > 200, DEADLINE_S, "200 writes")
        cluster.kill()
        load.pause_s = 0.05
        cluster.start(CONCLAVE)
        load.check()
        expect(state() == before, lambda: f"{state()} differs from {before}")
        cluster.kill()
        for member, program in zip(cluster.members, (ETCD_34, ETCD_35)):
            expect_etcd_refuses(member, program, "crc mismatch")
        cluster.start(CONCLAVE)
        load.check()


def etcd_crashes_after_a_change_of_users(_every):
    """The members refuse, and the cure that they name works."""
    with loaded_cluster(settings=LATE_DATABASE) as (cluster, load):
        api = cluster.members[0].api
        api.call("auth/user/add", name="new", password="secret")
        load.wait()
        cluster.kill()
        cluster.start(CONCLAVE)
        for member in cluster.members:
            member.expect_exit(1, "acknowledged writes could be missing")
        cluster.start(ETCD_35)
        load.wait()
        with load.paused():
            cluster.stop()
        cluster.start(CONCLAVE)
        load.check()
        expect(api.call("auth/user/list")["users"] == ["new"], "the user is lost")


def etcd_crashes_with_logins(_every):
    """The WAL has logins, and writes that need the permissions of their users."""
    with Cluster(settings=LATE_DATABASE) as cluster:
        cluster.begin(ETCD_35)
        root, user = cluster.members[0].api, Api(cluster.members[0].api.port)
        root.add_user("user", "secret", "role", {"permType": "READWRITE", "key": b"own"})
        root.enable_authentication("secret")
        cluster.wait_serving()
        cluster.stop()
        cluster.begin(ETCD_35)
        cluster.log_in("root", "secret")
        with Load(cluster) as load:
            user.log_in("user", "secret")
            user.put(b"own", b"value")
            load.wait()
            cluster.kill()
            cluster.begin(CONCLAVE)
            cluster.log_in("root", "secret")
            load.check()
        expect(root.get(b"own") == b"value", "the user's write is lost")


def one_at_a_time(_every):
    with loaded_cluster() as (cluster, load):
        first, second, last = cluster.leader(), *cluster.followers()

        def swap(member, program):
            cluster.kill(member)
            member.start(program)

        def swap_two():
            cluster.stop(first)
            first.start(CONCLAVE)
            first.wait_waiting("still runs etcd")
            load.wait(second, last)
            swap(second, CONCLAVE)
            second.wait_waiting("still runs etcd")
            expect(not any(member.is_fenced() or member.serves() for member in (first, second)),
                   "a majority has begun the move without the last member")

        swap_two()
        for member in (first, second):
            swap(member, ETCD_35)
        load.check()
        swap_two()
        swap(last, CONCLAVE)
        load.check()

        # The rollback stops halfway, with one member restarted as Conclave by mistake.
        cluster.wait_connected(first)
        first.roll_back()
        swap(first, ETCD_35)
        expect(not second.serves() and not last.serves(), "the cell serves beside etcd")
        swap(second, ETCD_35)
        load.check(first, second)
        swap(last, CONCLAVE)
        last.wait_waiting("still runs etcd")
        load.check(first, second)
        swap(last, ETCD_35)
        load.check()


def member_is_far_behind(_every):
    """It lacks a compaction and a user, and starts first. It must never answer from its old data, or from none."""
    with loaded_cluster(ETCD_34, {"snapshot-count": 20}) as (cluster, load):
        behind, *others = cluster.members
        cluster.kill(behind)
        api = others[0].api
        api.call("auth/user/add", name="new", password="secret")
        for number in range(50):  # These are more bytes than a member may borrow from the WAL of another.
            revision = api.put(b"key", b"%d" % number * 50_000)
        api.call("kv/compaction", revision=revision)
        with load.paused():
            cluster.stop()
        behind.start(CONCLAVE)
        behind.wait_waiting("does not answer")

        # An empty directory does not stand in for one that has the missing writes.
        others[0].data_dir.rename(cluster.directory / "away")
        cluster.start(CONCLAVE, *others)
        behind.wait_waiting("has no data")
        cluster.kill(others[0])
        others[0].data_dir.rename(cluster.directory / "empty")
        (cluster.directory / "away").rename(others[0].data_dir)
        others[0].start(CONCLAVE)

        first = behind.api.call("kv/range", key=b"key", serializable=True)
        expect(first.get("kvs") and int(first["kvs"][0]["mod_revision"]) == revision, f"older data: {first!r:.300}")
        load.check()
        api.enable_authentication("secret")
        cluster.log_in("new", "secret")  # etcd 3.4 has given each member another hash of this password.


CASES = {**{f"{etcd} crashes": functools.partial(etcd_crashes, etcd) for etcd in (ETCD_34, ETCD_35)},
         **{case.__name__: case for case in (etcd_crashes_after_a_change_of_users, etcd_crashes_with_logins,
                                             one_at_a_time, member_is_far_behind, restart_after_the_rollback,
                                             move_is_killed, rollback_is_killed)}}

if __name__ == "__main__":
    parser = options(CASES, __doc__)
    parser.add_argument("--every", type=int, default=1, help="try only every Nth combination of a step and its victims")
    given = parser.parse_args()
    sys.exit(run_cases({name: functools.partial(case, given.every) for name, case in CASES.items()}, given.only))
