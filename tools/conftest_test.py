"""Runs pytest with tests/conftest.py on small programs that pass, fail, crash and hang."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
HEADER = """import os, sys, time
from cases import *
def good(): pass
def bad(): raise Failed("wrong")
def skip(): raise Skipped("unsupported")
"""


class ConftestTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.system = self.root / "tests/system"
        self.system.mkdir(parents=True)
        (self.root / "tests/page").mkdir()
        for name in ("pytest.ini", "tests/conftest.py", "tests/system/cases.py", "tests/system/schedule.py"):
            shutil.copy(ROOT / name, self.root / name)
        (self.system / "needs.py").write_text("def lacks(name): return 'no tool' if name == 'lacking' else ''")

    def write(self, schedule: str, **programs: str) -> None:
        with (self.system / "schedule.py").open("a") as file:
            file.write(schedule)
        for name, text in programs.items():
            (self.system / f"{name}_test.py").write_text(HEADER + text)

    def check(self, arguments: list[str], closing: str, failures: str, no_skips: str = "") -> None:
        done = subprocess.run([sys.executable, "-m", "pytest", *arguments], cwd=self.root, capture_output=True,
                              text=True, env=os.environ | {"CONCLAVE_NO_SKIPS": no_skips, "PYTEST_ADDOPTS": ""})
        found = re.findall(r"^(?:FAILED|ERROR) tests/system/(\S+)", done.stdout.replace("_test.py", ""), re.MULTILINE)
        self.assertEqual((done.stdout.splitlines()[-1:], sorted(found), done.returncode),
                         ([closing], failures.split(), 1 if failures else 0), done.stdout + done.stderr)

    def test_broken_programs_fail(self) -> None:
        self.write("RUNS = {'hang': [Run(ALONE, 0.2)]}; WITHOUT_CASES = {'hang', 'silent', 'workload'}",
                   cleanup="run_chosen({'a': good}, ''); bad()",
                   crash="run_chosen({'a': good, 'b': lambda: os.kill(os.getpid(), 9), 'c': good}, '')",
                   empty="", hang="time.sleep(60)", imports="import no_such_module", silent="",
                   unlisted="options(['a'], '').parse_args(); run_cases({'a': good, 'b': good})",
                   workload="print('10 passed, 2 failed')")
        self.check([], "11 passed, 10 failed",
                   "cleanup::a crash::b crash::c empty hang::all imports silent::all unlisted::a workload::all")

    def test_only_failed_cases_run_again(self) -> None:
        self.write("RUNS = {'x': [Run(TOGETHER, 60), Run(TOGETHER, 60, only='a', engine='raft')]}",
                   x="sys.exit(run_chosen({'a': bad, 'ab': good, 'c': bad}, ''))")
        self.check(["--part=together", "-n2"], "1 passed, 3 failed", "x::a x::c x::raft::a")
        self.write("", x="sys.exit(run_chosen({'a': good, 'ab': bad, 'c': good}, ''))")
        self.check(["--lf"], "3 passed, 0 failed", "")

    def test_skips_fail_in_ci(self) -> None:
        self.write("RUNS = {}", lacking="import no_such_module", x="sys.exit(run_chosen({'a': skip, 'b': good}, ''))")
        self.check([], "1 passed, 0 failed, 2 skipped", "")
        self.check([], "1 passed, 2 failed", "lacking::all x::a", no_skips="1")


if __name__ == "__main__":
    unittest.main()
