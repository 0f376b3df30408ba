"""Runs pytest with tests/conftest.py on small programs that pass, fail, crash and hang."""
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
HEADER = """import os, sys, time
from harness.cases import *
from harness.timing import *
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
        (self.root / "tests/harness").mkdir()
        (self.system / "harness").symlink_to("../harness")
        for name in ("pytest.ini", "tests/conftest.py", "tests/harness/cases.py", "tests/harness/timing.py",
                     "tests/system/schedule.py"):
            shutil.copy(ROOT / name, self.root / name)
        (self.system / "harness/needs.py").write_text(
            "def lacks(name, *_): return 'no tool' if name == 'lacking' else ''")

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
        self.write("RUNS = {'hang': [Run(FULL, 0.04)]}; WITHOUT_CASES = {'hang', 'silent', 'workload'}",
                   cleanup="run_chosen({'a': good}, ''); bad()",
                   crash="run_chosen({'a': good, 'b': lambda: os.kill(os.getpid(), 9), 'c': good}, '')",
                   empty="", hang="time.sleep(60)", imports="import no_such_module", silent="",
                   unlisted="options(['a'], '').parse_args(); run_cases({'a': good, 'b': good})",
                   workload="print('10 passed, 2 failed')")
        self.check([], "1 passed, 9 failed",
                   "cleanup::a crash::b crash::c empty hang::all imports silent::all unlisted::a workload::all")

    def test_no_program_or_server_outlives_pytest(self) -> None:
        os.mkfifo(self.root / "alive")
        self.write("RUNS = {}; WITHOUT_CASES = {'x'}",
                   x="import os; os.system('(echo started; sleep 60; echo left) >alive')")
        for workers, number in ("0", signal.SIGTERM), ("1", signal.SIGKILL):
            with subprocess.Popen([sys.executable, "-m", "pytest", "-n", workers], cwd=self.root,
                                  start_new_session=True) as runner, (self.root / "alive").open() as alive:
                self.assertEqual(alive.readline(), "started\n")
                os.killpg(runner.pid, number)
                self.assertEqual(alive.read(), "")
                self.assertNotEqual(runner.wait(), 0)

    def test_only_failed_cases_run_again(self) -> None:
        self.write("RUNS = {'x': [Run(FULL, 60), Run(FULL, 60, only=('a',), engine='raft')]}",
                   x="sys.exit(run_chosen({'a': bad, 'ab': good, 'c': bad}, ''))")
        self.check(["-n2"], "1 passed, 3 failed", "x::a x::c x::raft::a")
        self.write("", x="sys.exit(run_chosen({'a': good, 'ab': bad, 'c': good}, ''))")
        self.check(["--lf"], "3 passed, 0 failed", "")

    def test_a_program_without_cases_counts_once(self) -> None:
        self.write("RUNS = {}; WITHOUT_CASES = {'x'}", x="print('10 passed, 0 failed')")
        self.check([], "1 passed, 0 failed", "")

    def test_tiers_divide_the_cases(self) -> None:
        self.write("RUNS = {'x': [Run(QUICK, 60, only=('a',)), Run(FULL, 60), Run(ENGINES, 60, engine='zab')]}",
                   x="sys.exit(run_chosen({'a': bad, 'b': bad}, ''))", unscheduled="import no_such_module")
        self.check(["--tier=quick", "--tier=engines"], "0 passed, 3 failed", "x::a x::zab::a x::zab::b")
        self.check(["--tier=full"], "0 passed, 2 failed", "unscheduled x::b")
        self.check([], "0 passed, 3 failed", "unscheduled x::a x::b")

    def test_a_schedule_that_would_miss_a_new_case_is_refused(self) -> None:
        self.write("RUNS = {'x': [Run(FULL, 60, only=('a',))]}", x="sys.exit(run_chosen({'a': good}, ''))")
        done = subprocess.run([sys.executable, "-m", "pytest"], cwd=self.root, capture_output=True, text=True)
        self.assertIn("would miss a new case of x", done.stderr)
        self.assertNotEqual(done.returncode, 0)

    def test_only_the_latency_tier_enforces_limits(self) -> None:
        self.write("RUNS = {'x': [Run(FULL, 60), Run(LATENCY, 60)]}",
                   x="sys.exit(run_chosen({'slow': lambda: expect_within(2, 1, 'a write'),"
                     "'fast': lambda: expect_within(1, 2, 'a write')}, ''))")
        self.check(["--tier=full", "--tier=latency"], "3 passed, 1 failed", "x::latency::slow")

    def test_workers_share_one_list(self) -> None:
        self.write("RUNS = {}", x="if '--list' in sys.argv: os.mkdir('listed')\nsys.exit(run_chosen({'a': good}, ''))")
        self.check(["-n2"], "1 passed, 0 failed", "")

    def test_skips_fail_in_ci(self) -> None:
        self.write("RUNS = {}", lacking="import no_such_module", x="sys.exit(run_chosen({'a': skip, 'b': good}, ''))")
        self.check([], "1 passed, 0 failed, 2 skipped", "")
        self.check([], "1 passed, 2 failed", "lacking::all x::a", no_skips="1")


if __name__ == "__main__":
    unittest.main()
