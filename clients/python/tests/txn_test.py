"""Transactions without a cell and without databases. tests/system/txn_python_test.py has both."""
import concurrent.futures
import threading
import time
import types
import unittest
from typing import Any, List
from unittest import mock

import built  # noqa: F401
from conclave import txn
from conclave.txn import record
from conclave.txn.history import History
from conclave.txn.record import Outcome
from conclave.txn.settling import settle

from fakes import FakeBank, FakeCell, FakeNode, refusal


class TransactionTest(unittest.TestCase):
    def setUp(self) -> None:
        self.cell: Any = FakeCell()
        self.other: Any = FakeCell(self.cell.files)  # another program's session
        self.alice, self.bob = FakeBank("postgres 1/alice"), FakeBank("mariadb db2:3306/0\n%")
        self.now_s = 0.0  # time passes only when a test advances it
        self.stuck = 0  # the number of databases that do not answer the next call
        for name, fake in ("now_s", lambda: self.now_s), ("concurrent.futures.wait", self.wait_for_databases):
            patch = mock.patch(f"conclave.txn.transaction.{name}", fake)
            patch.start()
            self.addCleanup(patch.stop)

    def wait_for_databases(self, running: List[Any], timeout_s: float) -> None:
        """Waits for the databases that answer, however long they take. If one is stuck, the timeout then expires."""
        answers = concurrent.futures.as_completed(running, 60)
        for _ in running[self.stuck:]:
            next(answers)
        if self.stuck:
            self.now_s += timeout_s
            self.stuck = 0

    def begin(self, timeout_s: float = 10.0) -> txn.Transaction:
        transaction = txn.Transaction(self.cell, timeout_s=timeout_s)
        for bank in self.alice, self.bob:
            transaction.enlist(bank)
        return transaction

    def records(self) -> List[str]:
        return [name for name in self.cell.files if record.TRANSACTION_NAME.fullmatch(name[len("/txn/"):])]

    def test_all_commit_and_the_record_is_as_the_protocol_has_it(self) -> None:
        transaction = self.begin(2.5)
        path, seen = f"/txn/{transaction.name}", []
        self.alice.on_prepare = lambda: seen.append(self.cell.files[path])
        self.alice.on_end = lambda: seen.append(self.cell.files[path])
        self.assertEqual(transaction.commit(), txn.Ended(Outcome.COMMITTED, True))
        rest = "\ntimeout_ms 2500\nwaits postgres 1/alice\nwaits mariadb db2:3306/0%0A%25\n"
        self.assertEqual(seen, [f"conclave transaction 1\nstate {state}{rest}" for state in ("open", "committed")])
        self.assertEqual(self.alice.steps + self.bob.steps, ["prepared", "committed"] * 2)
        self.assertEqual((self.records(), self.cell.open_handles()), ([], []))
        branch = self.bob.branch
        assert branch
        self.assertEqual(branch.name, f"conclave-{self.cell.files['/txn/cell']}-{transaction.name}-2")
        self.assertRegex(branch.name, "^conclave-[0-9a-f]{12}-[0-9a-f]{24}-2$")

    def test_a_cell_of_several_names_has_the_first_now(self) -> None:
        self.cell.files |= {"/txn": "", "/txn/cell": f"{'a' * 12} {'b' * 12}"}
        self.begin().commit()
        assert self.alice.branch
        self.assertEqual(self.alice.branch.cell, "a" * 12)

    def test_one_that_refuses_aborts_all(self) -> None:
        def refuse() -> None:
            raise ValueError("no\n such account")
        self.bob.on_prepare = refuse
        why = "mariadb db2:3306/0 %: no such account"
        self.assertEqual(self.begin().commit(), txn.Ended(Outcome.ABORTED, True, why))
        self.assertEqual(self.alice.steps + self.bob.steps, ["prepared", "rolled back", "rolled back"])
        self.assertEqual(self.records(), [])

    def test_whoever_decides_first_is_right(self) -> None:
        transaction = self.begin()

        def ask() -> None:
            self.assertEqual(settle(self.other, transaction.name), Outcome.ABORTED)
        self.alice.on_prepare = ask
        ended = transaction.commit()
        self.assertEqual((ended.outcome, self.bob.steps), (Outcome.ABORTED, ["prepared", "rolled back"]))
        self.assertEqual((self.records(), self.cell.open_handles()), ([], []))

    def test_a_record_that_is_gone_was_aborted(self) -> None:
        transaction = self.begin()
        self.alice.on_prepare = lambda: self.cell.files.pop(f"/txn/{transaction.name}")
        self.assertEqual(transaction.commit().outcome, Outcome.ABORTED)
        self.assertEqual(settle(self.cell, transaction.name), Outcome.ABORTED)

    def crowd_out(self, name: str, outcome: Outcome) -> None:
        """Lists later transactions in the same file until it has dropped this one."""
        for number in range(256):
            other = f"{name[:3]}{number:09x}{record.start_time_s(name) + 1:08x}{name[20:]}"
            with History(self.other, "/txn", other, None) as history:
                history.add(outcome, None)

    def test_a_commit_is_remembered_until_it_is_dropped(self) -> None:
        transaction = self.begin()
        transaction.commit()
        self.assertEqual(self.records(), [])
        self.assertEqual(settle(self.other, transaction.name), Outcome.COMMITTED)
        self.crowd_out(transaction.name, Outcome.COMMITTED)
        self.assertEqual(settle(self.other, transaction.name), Outcome.UNKNOWN)

    def test_a_commit_is_dropped_after_a_day(self) -> None:
        transaction = self.begin()
        transaction.commit()
        name = transaction.name
        for age_s, outcome in (86_400, Outcome.COMMITTED), (86_401, Outcome.UNKNOWN):
            with mock.patch.object(FakeNode, "modified_ms", 1000 * (record.start_time_s(name) + age_s)), \
                    History(self.other, "/txn", f"{name[:3]}{age_s:09x}{'f' * 12}", None) as history:
                history.add(Outcome.COMMITTED, None)
            self.assertEqual(settle(self.other, name), outcome)

    def test_a_name_that_was_drawn_without_the_cell_cannot_commit(self) -> None:
        named, unnamed = txn.Transaction(self.cell), txn.Transaction(self.cell)
        self.cell.before = mock.Mock(side_effect=TimeoutError)
        self.assertRegex(named.name, "^[0-9a-f]{24}$")
        self.assertRaises(TimeoutError, unnamed.enlist, self.alice)
        self.cell.before = lambda _: None
        self.assertRaises(TimeoutError, named.enlist, self.alice)
        with unnamed:
            unnamed.enlist(self.alice)

    def test_the_history_has_the_format_of_the_cpp_client(self) -> None:
        first = History(self.cell, "/txn", "3f9a0c11d2e46b41486f7d21", None)
        second = History(self.other, "/txn", "3f9b7e05aa10000000057d21", None)
        first.add(Outcome.ABORTED, None)
        second.add(Outcome.ABORTED, None)  # It has to read the file again.
        first.add(Outcome.COMMITTED, None)
        first.add(Outcome.ABORTED, None)
        self.assertEqual(self.cell.files["/txn/outcomes/3f9000000000000000000000"], "conclave transaction outcomes 1\n"
                         "committed 0 3f9a0c11d2e46b41486f7d21\naborted 0 3f9b7e05aa10000000057d21\n")

    def test_a_commit_that_cannot_be_listed_keeps_its_record(self) -> None:
        transaction = self.begin()

        def fail_after_the_decision(method: str) -> None:
            if method == "SetContents" and "committed" in self.cell.files[f"/txn/{transaction.name}"]:
                raise TimeoutError("in jeopardy")
        self.cell.before = fail_after_the_decision
        self.assertEqual(transaction.commit(), txn.Ended(Outcome.COMMITTED, True))
        self.assertEqual(settle(self.other, transaction.name), Outcome.COMMITTED)

    def test_a_transaction_that_was_called_aborted_cannot_commit_later(self) -> None:
        for is_dropped in False, True:
            transaction = self.begin()
            self.assertEqual(settle(self.other, transaction.name), Outcome.ABORTED)
            if is_dropped:
                self.crowd_out(transaction.name, Outcome.ABORTED)
            self.assertEqual(transaction.commit().outcome, Outcome.ABORTED)
        self.assertEqual(self.alice.steps, ["prepared", "rolled back"] * 2)

    def test_a_transaction_that_was_called_unknown_cannot_commit_later(self) -> None:
        transaction = self.begin()
        with mock.patch("time.time", return_value=time.time() + 3_601):
            for _ in range(2):
                self.assertEqual(settle(self.other, transaction.name), Outcome.UNKNOWN)
        self.assertEqual(transaction.commit().outcome, Outcome.ABORTED)

    def test_a_commit_that_overtakes_settle_is_reported(self) -> None:
        transaction = self.begin()
        self.other.before = lambda method: method == "SetContents" and not self.alice.steps and transaction.commit()
        self.assertEqual(settle(self.other, transaction.name), Outcome.COMMITTED)

    def test_without_evidence_the_outcome_is_unknown(self) -> None:
        transaction = self.begin()
        transaction.roll_back()
        name = transaction.name
        of_another_cell = f"{name[:20]}{int(name[20:], 16) ^ 1:04x}"
        self.assertEqual(settle(self.other, of_another_cell), Outcome.UNKNOWN)
        self.assertEqual(settle(self.other, name, "/mistyped"), Outcome.UNKNOWN)
        with mock.patch("time.time", return_value=time.time() + 3_601):
            self.assertEqual(settle(self.other, name), Outcome.UNKNOWN)
        self.assertEqual(settle(self.other, name), Outcome.ABORTED)

    def test_an_abort_keeps_its_record_while_a_branch_may_be_prepared(self) -> None:
        def lose() -> None:
            raise ConnectionError("the server is gone")
        self.bob.on_prepare = self.bob.on_end = lose
        transaction = self.begin()
        self.assertEqual(transaction.commit().outcome, Outcome.ABORTED)
        self.assertEqual(record.state_in(self.cell.files[f"/txn/{transaction.name}"]), "aborted")

    def test_without_an_answer_of_the_cell_nothing_ends(self) -> None:
        for error in (TimeoutError("in jeopardy"), refusal("SESSION_EXPIRED")):
            with self.subTest(error):
                def fail(method: str) -> None:
                    if method == "SetContents":
                        raise error
                self.setUp()
                self.cell.before = fail
                transaction = self.begin()
                self.assertEqual(transaction.commit().outcome, Outcome.UNDECIDED)
                self.assertEqual(self.alice.steps, ["prepared", "let go"])
                self.assertEqual(settle(self.other, transaction.name), Outcome.ABORTED)

    def test_without_a_record_nothing_prepares(self) -> None:
        transaction = self.begin()

        def fail(method: str) -> None:
            raise TimeoutError("in jeopardy")
        self.cell.before = fail
        self.assertEqual(transaction.commit(), txn.Ended(Outcome.ABORTED, True, "in jeopardy"))
        self.assertEqual(self.alice.steps, ["rolled back"])

    def test_the_record_stays_until_all_have_committed(self) -> None:
        def lose() -> None:
            raise ConnectionError("the server is gone")
        self.bob.on_end = lose
        transaction = self.begin()
        ended = transaction.commit()
        self.assertEqual((ended.outcome, ended.everywhere), (Outcome.COMMITTED, False))
        self.assertEqual((self.alice.steps, self.bob.steps), (["prepared", "committed"], ["prepared", "let go"]))
        self.assertEqual(settle(self.other, transaction.name), Outcome.COMMITTED)
        self.assertEqual((len(self.records()), self.cell.open_handles()), (1, []))

    def test_a_database_that_does_not_answer_is_interrupted(self) -> None:
        interrupted = threading.Event()

        def wait() -> None:
            interrupted.wait(60)
            raise ConnectionError("the connection is lost")
        self.bob.on_prepare, self.bob.on_interrupt = wait, interrupted.set
        self.stuck = 1
        self.assertEqual(self.begin(0.1).commit().outcome, Outcome.ABORTED)
        self.assertTrue(interrupted.is_set())
        self.assertEqual(self.now_s, 0.1)
        self.assertEqual(self.alice.steps, ["prepared", "rolled back"], "only the one that does not answer")

    def test_it_is_not_committed_when_the_time_is_over(self) -> None:
        transaction = self.begin(0.05)
        self.alice.on_prepare = lambda: setattr(self, "now_s", 0.1)  # and then it has
        self.assertEqual(transaction.commit().outcome, Outcome.ABORTED)
        self.assertEqual(self.alice.steps[-1], "rolled back")

    def test_misuse_is_refused(self) -> None:
        connection: Any = types.SimpleNamespace(begin=lambda: None)
        with self.assertRaisesRegex(TypeError, "txn.postgres"):
            txn.Transaction(self.cell).enlist(connection)
        for timeout_s in (0, -1, float("inf"), float("nan")):
            with self.subTest(timeout_s), self.assertRaisesRegex(ValueError, "above 0"):
                txn.Transaction(self.cell, timeout_s=timeout_s)

    def test_an_interrupted_program_leaves_the_rest_to_recovery(self) -> None:
        def interrupt(method: str) -> None:
            if method == "SetContents":
                raise KeyboardInterrupt
        self.cell.before = interrupt
        with self.assertRaises(KeyboardInterrupt):
            self.begin().commit()
        self.assertEqual(self.alice.steps + self.bob.steps, ["prepared", "interrupted"] * 2)
        self.assertEqual(len(self.records()), 1)

    def test_a_block_commits_at_its_end(self) -> None:
        with self.begin():
            pass
        self.assertEqual(self.alice.steps, ["prepared", "committed"])

    def test_an_exception_rolls_back(self) -> None:
        with self.assertRaises(ZeroDivisionError), self.begin() as transaction:
            raise ZeroDivisionError
        self.assertEqual(self.alice.steps, ["rolled back"])
        transaction.roll_back()
        with self.assertRaises(RuntimeError):
            transaction.commit()

    def test_a_block_that_is_not_committed_raises(self) -> None:
        def refuse() -> None:
            raise ValueError("refused")
        self.bob.on_prepare = refuse
        with self.assertRaisesRegex(txn.NotCommitted, "aborted: mariadb .*: refused") as caught, self.begin():
            pass
        self.assertEqual(caught.exception.ended.outcome, Outcome.ABORTED)


class RecordTest(unittest.TestCase):
    def test_a_decision_leaves_the_rest_as_it_is(self) -> None:
        text = "conclave transaction 1\nstate open\nlater yes\nwaits a\nstate open\n"
        self.assertEqual(record.decided(text, Outcome.ABORTED), text.replace("open", "aborted", 1))

    def test_what_is_none_is_refused(self) -> None:
        good = record.record_of(["a"], 1)
        for text in ("", good.replace("1", "2", 1), good.replace("open", "done")):
            with self.subTest(text), self.assertRaises(ValueError):
                record.state_in(text)
        for name in ("", "../cell", "A" * 24, "a" * 24 + "\n"):
            with self.subTest(name), self.assertRaises(ValueError):
                settle(FakeCell(), name)  # type: ignore[arg-type]


class PostgresTest(unittest.TestCase):
    def test_a_failed_statement_is_no_success(self) -> None:
        """The server rolls back what it is to prepare then, and calls that a success."""
        connection = types.SimpleNamespace(info=types.SimpleNamespace(transaction_status=3))  # PQTRANS_INERROR
        with self.assertRaisesRegex(RuntimeError, "an earlier statement failed"):
            txn.postgres(connection).prepare()


if __name__ == "__main__":
    unittest.main()
