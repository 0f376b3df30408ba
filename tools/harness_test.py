"""Checks how the Python tests import shared code, and which programs tests/harness/timing.py treats as benchmarks."""
import ast
import os
import subprocess
import sys
import unittest
from pathlib import Path

from lint_python import is_python

ROOT = Path(__file__).resolve().parents[1]


def imported_names(path):
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            for alias in node.names:
                yield from f"{getattr(node, 'module', '')}.{alias.name}".split(".")


class Harness(unittest.TestCase):
    def test_no_file_imports_a_test(self):
        files = [path for folder in ("tests", "tools", "clients") for path in (ROOT / folder).rglob("*")
                 if "node_modules" not in path.parts and is_python(path)]
        tests = {path.stem for path in files if path.stem.endswith("_test")}
        self.assertIn("chubby_test", tests)
        found = [f"{path} imports {name}" for path in files for name in tests.intersection(imported_names(path))]
        self.assertEqual(found, [], "move the shared code to tests/harness")

    def test_only_functional_tests_get_long_timeouts(self):
        script = ("import sys; sys.argv.pop(0); from harness.timing import *; "
                  "print(hang_guard(1) > 1, bool(election_settings()))")
        clean = {name: value for name, value in os.environ.items() if not name.startswith("CONCLAVE")}
        for program, variables, is_functional in (("tls_test.py", {}, True), ("bench/run", {}, False),
                                                  ("tls_test.py", {"CONCLAVE_LATENCY": "1"}, False),
                                                  ("failover", {"CONCLAVE_LATENCY": "0"}, True)):
            printed = subprocess.check_output([sys.executable, "-B", "-c", script, program], cwd=ROOT / "tests",
                                              env=clean | variables, text=True)
            self.assertEqual(printed.split(), [str(is_functional)] * 2, (program, variables))


if __name__ == "__main__":
    unittest.main()
