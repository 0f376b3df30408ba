"""Each checker accepts what a correct cell may show, and rejects a history for each of its rules."""
import itertools
import pathlib
import random
import tempfile
import unittest
from typing import Any

from checks import judge
from history import ETCD, FAILED, LOCKS, MISMATCH, OK, UNKNOWN, ZOOKEEPER, History, Op, load

PLAIN, CACHED = "/plain/0", "/cached/0"
_sessions = itertools.count()


def op(kind: str, start: int, end: int, **fields: Any) -> Op:
    """Of a session of its own, unless one is named."""
    defaults: dict[str, Any] = {"key": PLAIN, "front": ZOOKEEPER, "session": f"s{next(_sessions)}", "outcome": OK}
    return Op(kind, start=start, end=end, **(defaults | fields))


def write(start: int, end: int, value: str, mzxid: int | None = None, **fields: Any) -> Op:
    return op("write", start, end, value=value, mzxid=mzxid, **({"outcome": OK if mzxid else UNKNOWN} | fields))


def read(start: int, end: int, value: str, mzxid: int, **fields: Any) -> Op:
    return op("read", start, end, value=value, mzxid=mzxid, **({"synced": True} | fields))


class CheckerTest(unittest.TestCase):
    def accepts(self, *ops: Op) -> None:
        self.assertEqual(judge(list(ops)), {})

    def rejects(self, checker: str, words: str, *ops: Op) -> None:
        found = judge(list(ops))
        self.assertEqual(list(found), [checker])
        self.assertIn(words, found[checker][0].what)


class Streams(CheckerTest):
    WRITES = [write(1, 2, "a", 5, front=ETCD), write(3, 4, "b", front=ETCD), write(5, 6, "c", 9, front=ETCD),
              write(7, 8, "d", front=ETCD, outcome=FAILED)]

    def events(self, *changes):
        return [*self.WRITES, *(op("event", 9, 9, front=ETCD, session="w", value=value, mzxid=revision, version=version)
                                for value, revision, version in changes)]

    def test_a_watch_gets_each_change_once(self):
        a, b, c = ("a", 5, 1), ("b", 7, 2), ("c", 9, 3)
        self.accepts(*self.events(a, b, c))
        self.rejects("streams", "missed a change", *self.events(a, c))
        self.rejects("streams", "twice", *self.events(a, b, b))

    def test_events_are_those_of_the_writes(self):
        self.rejects("streams", "refused", *self.events(("d", 4, 1)))
        self.rejects("streams", "differs", *self.events(("b", 5, 1)))
        self.rejects("streams", "differs", *self.events(("a", 6, 1)))


class Registers(CheckerTest):
    def test_a_read_is_stale_only_if_it_is_synced_and_began_after_the_write(self) -> None:
        self.accepts(write(1, 3, "a", 5), read(2, 4, "", 1))
        self.accepts(write(1, 2, "a", 5), read(3, 4, "", 1, synced=False))
        self.rejects("registers", "had been replaced", write(1, 2, "a", 5), read(3, 4, "", 1))

    def test_a_write_in_doubt_may_be_done_late_and_is_not_undone(self) -> None:
        self.accepts(write(1, 2, "a"), read(3, 4, "", 1), read(5, 6, "a", 5))
        self.rejects("registers", "had been replaced", write(1, 2, "a"), read(3, 4, "a", 5), read(5, 6, "", 1))

    def test_writes_follow_real_time(self) -> None:
        self.rejects("registers", "took effect before", write(1, 2, "a", 6), write(3, 4, "b", 5))
        self.rejects("registers", "took effect before", read(1, 2, "a", 5), write(3, 4, "a"))

    def test_values_come_from_writes_once(self) -> None:
        self.rejects("registers", "no client wrote", read(1, 2, "x", 5))
        self.rejects("registers", "two results", write(1, 2, "a", 5), write(1, 2, "b", 5))
        self.rejects("registers", "done twice", write(1, 9, "a", 5), read(2, 9, "a", 6))
        self.rejects("registers", "refused write", write(1, 2, "a", outcome=FAILED), read(3, 4, "a", 5))

    def test_versions_count_the_writes(self) -> None:
        self.accepts(write(1, 2, "a"), write(3, 4, "b", 6, version=2))
        self.rejects("registers", "done twice", write(3, 4, "b", 6, version=2), write(5, 6, "a"))
        self.rejects("registers", "was lost", write(1, 2, "a", 5, front=LOCKS), write(3, 4, "b", 6, version=1))

    def test_conditions(self) -> None:
        first = read(0, 1, "", 1)
        self.rejects("registers", "another state", first, write(2, 9, "a", 5, expected=1),
                     write(2, 9, "b", 6, expected=1))
        refused = write(4, 5, "b", expected=1, outcome=MISMATCH)
        self.accepts(first, write(2, 9, "a", 5), refused)
        self.accepts(first, write(2, 3, "a"), refused)
        self.rejects("registers", "was refused while", first, refused, write(6, 7, "a", 5))
        self.rejects("registers", "without a condition", write(1, 2, "a", outcome=MISMATCH))

    def test_a_stale_read_of_the_lock_service_is_a_fault_of_the_cache_where_there_is_one(self) -> None:
        for key, checker in ((CACHED, "cache"), (PLAIN, "registers")):
            self.rejects(checker, "had been replaced", write(1, 2, "a", 5, key=key),
                         read(3, 4, "", 1, key=key, front=LOCKS))

    def test_it_agrees_with_a_search_of_all_orders(self) -> None:
        rng = random.Random(45)
        verdicts = []
        for _ in range(600):
            ops = random_history(rng)
            verdicts.append(linearizable(ops))
            self.assertEqual(not judge(ops), verdicts[-1], "\n".join(map(str, ops)))
        self.assertGreater(min(verdicts.count(True), verdicts.count(False)), 100)


def random_history(rng: random.Random) -> list[Op]:
    """Of a correct register; then some operations are moved in time."""
    ops, value, version = [read(-2, -1, "", 1, version=0)], "", 0
    for step in range(5):
        at = 10 * step + 20 if rng.random() < 0.7 else rng.randrange(20, 70)
        start, end = at - rng.randint(1, 9), at + rng.randint(1, 9)
        expected = rng.choice([None, version + 1, max(1, version)])
        if rng.random() < 0.4:
            ops.append(read(start, end, value, version + 1, version=version))
        elif expected in (None, version + 1):
            value, version = f"v{step}", version + 1
            ops.append(write(start, end, value, version + 1, version=version, expected=expected))
        else:
            ops.append(write(start, end, f"v{step}", expected=expected, outcome=MISMATCH))
    return ops


def linearizable(left: list[Op], mzxid: int = 1) -> bool:
    def step(op: Op) -> int | None:
        if op.outcome == MISMATCH:
            return mzxid if op.expected != mzxid else None
        return op.mzxid if op.mzxid == mzxid + (op.kind == "write") else None

    for first in left:
        after = step(first)
        if after and all(other.end >= first.start for other in left) and \
                linearizable([other for other in left if other is not first], after):
            return True
    return not left


class Sets(CheckerTest):
    def test_what_was_acknowledged_or_listed_stays(self) -> None:
        empty = op("list", 5, 6, value=[], synced=True)
        self.accepts(op("add", 1, 2, value="a", outcome=UNKNOWN), empty)
        self.accepts(op("add", 1, 2, value="a"), op("list", 5, 6, value=[]))
        self.rejects("sets", "lacks 1", op("add", 1, 2, value="a"), empty)
        self.rejects("sets", "lacks 1", op("add", 1, 2, value="a", outcome=UNKNOWN), op("list", 3, 4, value=["a"]),
                     empty)

    def test_elements_come_from_adds_once(self) -> None:
        listed = op("list", 3, 4, value=["a"])
        self.rejects("sets", "no client had added", listed, op("add", 5, 6, value="a"))
        self.rejects("sets", "was refused", op("add", 1, 2, value="a", outcome=FAILED), listed)
        self.rejects("sets", "done twice", op("add", 1, 2, value="a", outcome=MISMATCH))

    def test_all_clients_see_one_order(self) -> None:
        self.rejects("sets", "the other lacks", op("add", 1, 9, value="a"), op("add", 1, 9, value="b"),
                     op("list", 2, 3, value=["a"]), op("list", 2, 3, value=["b"]))


class Bank(CheckerTest):
    def test_money_stays(self) -> None:
        rest = [[100, 0], [100, 0]]
        transfer = op("transfer", 1, 2, value=[[0, 70, 0], [1, 130, 0]])
        self.accepts(transfer, op("audit", 3, 4, value=[[70, 1], [130, 1], *rest]))
        self.rejects("bank", "hold 370", op("audit", 3, 4, value=[[70, 1], [100, 0], *rest]))
        self.rejects("bank", "a debt", op("audit", 3, 4, value=[[-1, 1], [201, 1], *rest]))
        self.rejects("bank", "same state", transfer, op("transfer", 1, 2, value=[[0, 70, 0], [2, 130, 0]]))
        self.rejects("bank", "two balances", transfer, op("audit", 3, 4, value=[[60, 1], [140, 1], *rest]))


class Sessions(CheckerTest):
    def test_a_session_never_goes_back(self) -> None:
        mine = write(1, 2, "a", 5, session="x")
        self.rejects("sessions", "went back", mine, read(3, 4, "", 1, session="x", synced=False))
        self.rejects("sessions", "older state", mine, op("list", 3, 4, value=[], zxid=4, session="x"))
        self.rejects("sessions", "older state", write(1, 9, "a", 5, session="x"),
                     write(2, 9, "b", 4, key=CACHED, session="x"))
        self.rejects("sessions", "broke the protocol", op("protocol", 1, 1))

    def test_only_a_serializable_etcd_read_may_go_back(self):
        mine = write(1, 2, "a", 5, session="x", front=ETCD)
        self.accepts(mine, read(3, 4, "", 1, session="x", front=ETCD, synced=False))
        self.assertIn("sessions", judge([mine, read(3, 4, "", 1, session="x", front=ETCD)]))

    def test_a_write_in_doubt_is_done_before_the_session_goes_on_or_never(self) -> None:
        lost = write(1, 2, "a", session="x")
        late = [lost, read(3, 4, "", 1, zxid=4, session="x"), read(5, 6, "a", 5)]
        self.accepts(lost, read(3, 4, "", 1, zxid=4, session="x", synced=False), read(5, 6, "a", 5))
        self.rejects("sessions", "gone on without it", *late)
        self.rejects("sessions", "gone on without it", op("add", 1, 2, value="a", outcome=UNKNOWN, session="x"),
                     op("list", 3, 4, value=[], zxid=4, synced=True, session="x"), op("list", 5, 6, value=["a"]))
        self.accepts(Op("release", end=2, outcome=OK), *late)
        self.rejects("sessions", "gone on without it", Op("release", end=1, outcome=OK), *late)

    def test_an_ephemeral_node_lasts_as_long_as_its_session(self) -> None:
        appear, nobody = op("appear", 1, 2, session="x"), op("census", 3, 4, value=[])
        self.accepts(appear, nobody)
        self.rejects("sessions", "was missing", appear, nobody, write(5, 6, "a", 5, session="x"))
        self.rejects("sessions", "still there", appear, op("close", 3, 4, session="x"), op("census", 5, 6, value=["x"]))


class Watches(CheckerTest):
    def test_one_event_after_the_change_and_before_it_is_seen(self) -> None:
        watch, change = read(1, 2, "", 1, watch=True, session="x"), write(3, 9, "a", 5)
        event, seen = op("event", 4, 4, session="x"), read(5, 6, "a", 5, session="x")
        self.accepts(watch, change, event, seen)
        self.rejects("watches", "before the event", watch, change, seen, op("event", 7, 7, session="x"))
        self.rejects("watches", "before the event", watch, change, seen)
        self.rejects("watches", "without a watch", watch, change, event, op("event", 5, 5, session="x"))
        self.rejects("watches", "had not changed", watch, event, read(5, 6, "", 1, session="x"))


def hold(start: int, end: int, generation: int, mode: str = "exclusive") -> Op:
    return op("hold", start, end, value=mode, version=generation, front=LOCKS)


class Locks(CheckerTest):
    def test_holders_exclude_each_other(self) -> None:
        self.accepts(hold(1, 5, 1, "shared"), hold(2, 3, 1, "shared"), hold(6, 7, 2))
        self.rejects("locks", "at the same time", hold(1, 5, 1), hold(4, 6, 2))
        self.rejects("locks", "at the same time", hold(1, 9, 1, "shared"), hold(2, 3, 1, "shared"), hold(4, 6, 2))

    def test_generations_grow(self) -> None:
        self.rejects("locks", "did not grow", hold(1, 2, 2), hold(3, 4, 2))
        self.rejects("locks", "did not grow", hold(1, 2, 2, "shared"), hold(3, 4, 1, "shared"))

    def test_only_the_holder_has_a_valid_sequencer(self) -> None:
        holds = [hold(1, 4, 1), hold(6, 9, 2)]
        self.accepts(*holds, op("verify", 5, 7, version=1, value=True), op("verify", 3, 5, version=1, value=False))
        self.rejects("locks", "newer holder", *holds, op("verify", 7, 8, version=1, value=True))
        self.rejects("locks", "was refused", *holds, op("verify", 2, 3, version=1, value=False))


class Processes(CheckerTest):
    def test_only_a_full_disk_is_a_reason_to_end(self) -> None:
        self.accepts(Op("exit", value={"code": 3, "disk_full": True}))
        self.rejects("processes", "code 3", Op("exit", value={"code": 3, "disk_full": False}))
        self.rejects("processes", "code -6", Op("exit", value={"code": -6, "disk_full": True}))


class Files(unittest.TestCase):
    def test_a_history_is_read_as_it_was_written_or_refused(self) -> None:
        history = History({"seed": 1})
        history.ops = [read(1, 2, "", 1, version=0), op("verify", 3, 4, value=False), op("list", 5, 6, value=[])]
        with tempfile.TemporaryDirectory() as directory:
            path = pathlib.Path(directory) / "history.jsonl.gz"
            history.save(path)
            self.assertEqual((load(path).about, load(path).ops), (history.about, history.ops))
            header = b'{"format": "conclave consistency history 1"}\n'
            for wrong in (path.read_bytes()[:-20], b"", b"{}\n", header + b'{"colour": 1}\n',
                          header + b'{"kind": "reed"}\n'):
                path.write_bytes(wrong)
                self.assertRaisesRegex(ValueError, "not a history", load, path)
