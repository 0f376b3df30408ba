"""What is said of mistakes that would pass in silence. tests/system/gateway_test.py has locks at a real cell."""
import gc
import pathlib
import unittest
import warnings
from typing import Callable, List
from unittest import mock

import grpc

from built import conclave
from conclave import txn

from fakes import FakeBank, FakeCell


def said_of(use: Callable[[FakeCell], object]) -> List[str]:
    with warnings.catch_warnings(record=True) as seen:
        warnings.simplefilter("default")
        use(FakeCell())
        gc.collect()
    return [f"{pathlib.Path(warning.filename).name}: {warning.message}" for warning in seen]


def taken(session: FakeCell) -> None:
    with conclave.Lock(session, "/l", shared=False, timeout_s=None, lock_delay_s=0) as lock:
        assert lock.held


class DroppedTest(unittest.TestCase):
    def test_a_lock_that_was_never_taken(self) -> None:
        said = said_of(lambda session: conclave.Session.lock(session, "/l") and None)  # type: ignore[arg-type]
        self.assertEqual(said, ["lock_test.py: the lock of /l was never taken: use `with session.lock(...)`"])
        said = said_of(lambda session: conclave.Session.locks(session, "/a", "/b") and None)  # type: ignore[arg-type]
        self.assertEqual(said, ["lock_test.py: locks were never taken: use `with session.locks(...)`"])
        self.assertEqual(said_of(taken), [])

    def test_a_lock_that_nobody_can_release_any_more(self) -> None:
        def drop(session: FakeCell) -> None:
            conclave.Session.lock(session, "/l").__enter__()  # type: ignore[arg-type]

        said = said_of(drop)
        self.assertEqual(len(said), 1, said)
        self.assertIn("was dropped while it was held", said[0])

    def test_a_transaction_without_an_end(self) -> None:
        def begin(session: FakeCell, enlist: bool, end: bool) -> None:
            transaction = txn.Transaction(session)  # type: ignore[arg-type]
            if enlist:
                transaction.enlist(FakeBank("postgres 1/alice"))
            if end:
                transaction.roll_back()

        said = said_of(lambda session: begin(session, enlist=True, end=False))
        self.assertEqual(len(said), 1, said)
        self.assertIn("was neither committed nor rolled back", said[0])
        self.assertEqual(said_of(lambda session: begin(session, enlist=True, end=True)), [])
        self.assertEqual(said_of(lambda session: begin(session, enlist=False, end=False)), [])


class GatewayTest(unittest.TestCase):
    def test_that_there_is_none_is_said_with_its_address(self) -> None:
        # RETRY_S also limits how long the session waits for gRPC to report the reason.
        with mock.patch("conclave.session.RETRY_S", 60), self.assertRaises(conclave.GatewayUnreachable) as caught:
            conclave.Session("127.0.0.1:1", timeout_s=0.3)
        self.assertRegex(str(caught.exception), "no gateway answers at 127.0.0.1:1 .*refused")
        self.assertIsInstance(caught.exception, ConnectionError)
        self.assertIsInstance(caught.exception, grpc.RpcError, "as programs of former releases expect")
        self.assertEqual(caught.exception.code(), grpc.StatusCode.UNAVAILABLE, "likewise")


if __name__ == "__main__":
    unittest.main()
