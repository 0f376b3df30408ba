"""Tests the percentile, table, exit code and request samples of tools/bench/stalls. It starts no server."""
import importlib.util
import pathlib
import sys
import unittest

if not importlib.util.find_spec("hpack"):
    raise unittest.SkipTest("the Python module hpack is not installed")

TOOLS = pathlib.Path(__file__).resolve().parent
sys.path += [str(TOOLS / "bench" / "stalls"), str(TOOLS / "bench")]
from harness.cases import Failed
from request_samples import SAMPLES
from request_types import TYPES, entries
from small_writer import p99_ms
from table import exit_code, table
from trial import Result
from turns import Turn

GOOD = Result(seconds=0.5, turn=Turn(9.9, "range"), p99_ms=2.0, elections=0)


class RequestSamples(unittest.TestCase):
    def test_every_request_type_of_the_server_has_one(self) -> None:
        for protocol, types in TYPES.items():
            self.assertEqual({sample.request(1)[0] for sample in SAMPLES[protocol]}, types,
                             "update tools/bench/stalls/request_samples.py")

    def test_a_table_that_has_moved_is_an_error(self) -> None:
        self.assertRaises(LookupError, entries, "wire/zookeeper/protocol.h", r"(\w+)", "enum class Other")


class Percentile(unittest.TestCase):
    FAST = [[n * 0.005, n * 0.005 + 0.001] for n in range(1000)]

    def test_one_stall_among_many_fast_writes_shows(self):
        self.assertAlmostEqual(p99_ms(self.FAST, 0, 6), 1)
        self.assertAlmostEqual(p99_ms([*self.FAST, [5.0, 5.5]], 0, 6), 445, delta=5)

    def test_writes_outside_the_operation_do_not_count(self):
        self.assertAlmostEqual(p99_ms([[-2.0, -1.0], *self.FAST, [7.0, 8.0]], 0, 6), 1)
        self.assertRaises(Failed, p99_ms, self.FAST, 10, 11)


class Table(unittest.TestCase):
    def test_only_conclave_has_targets(self):
        self.assertEqual(exit_code([{"conclave": GOOD, "etcd": Result(elections=2)}]), 0)
        self.assertEqual(exit_code([{"conclave": GOOD}, {"conclave": Result(elections=1)}]), 3)
        self.assertEqual(exit_code([{"conclave": Result(turn=Turn(10.1, "range"), elections=0)}]), 3)

    def test_a_failure_of_any_system_is_shown_and_fails_the_run(self):
        row = {"conclave": GOOD, "etcd": Result(seconds=3.0, error="keys are missing")}
        self.assertEqual(exit_code([row]), 1)
        self.assertEqual(table({("range-all", 1000): row}, {"etcd": "etcd 3.5"}).splitlines()[2:], [
            "| range-all | 1,000 | 9.9 | range | 2.0 | 0 | 0.50 | etcd 3.5 |  |  | **failed** |", "",
            "- range-all at 1,000 failed on etcd 3.5: keys are missing"])


if __name__ == "__main__":
    unittest.main()
