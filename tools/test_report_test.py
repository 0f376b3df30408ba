"""Tests of test_report.py."""

import tempfile
import unittest
from pathlib import Path

import test_report

GTEST = """<testsuites><testsuite name="S">
  <testcase name="a" status="run" result="completed"/>
  <testcase name="b" status="run" result="completed">{failure}</testcase>
  <testcase name="c" status="run" result="skipped"><skipped/></testcase>
  <testcase name="d" status="notrun" result="suppressed"/>
</testsuite></testsuites>"""


def junit(*entries):
    rows = "".join(
        f'<testcase name="{name}" status="{status}">{"" if status == "run" else "<failure/>"}</testcase>'
        for name, status in entries
    )
    return f"<testsuite>{rows}</testsuite>"


class TestReport(unittest.TestCase):
    def count(self, files):
        with tempfile.TemporaryDirectory() as folder:
            for name, text in files.items():
                (Path(folder) / name).write_text(text)
            return test_report.count(folder)

    def test_counts_the_cases_of_a_program(self):
        files = {"ctest.junit": junit(("tree", "run")), "tree_test.xml": GTEST.format(failure="")}
        self.assertEqual(self.count(files), (2, 0, 1))

    def test_counts_failed_cases(self):
        files = {"ctest.junit": junit(("tree", "fail")), "tree_test.xml": GTEST.format(failure="<failure/>")}
        self.assertEqual(self.count(files), (1, 1, 1))

    def test_a_program_that_crashed_wrote_no_xml_and_is_one_failure(self):
        self.assertEqual(self.count({"ctest.junit": junit(("tree", "fail"))}), (0, 1, 0))

    def test_a_program_with_a_broken_xml_is_one_failure(self):
        self.assertEqual(self.count({"ctest.junit": junit(("tree", "fail")), "tree_test.xml": "<testsu"}), (0, 1, 0))

    def test_a_failure_at_exit_is_not_lost_when_every_case_passed(self):
        files = {"ctest.junit": junit(("tree", "fail")), "tree_test.xml": GTEST.format(failure="")}
        self.assertEqual(self.count(files), (2, 1, 1))

    def test_a_program_that_was_not_built_is_one_failure(self):
        report = '<testsuite><testcase name="tree" status="notrun"><skipped/></testcase></testsuite>'
        self.assertEqual(self.count({"ctest.junit": report}), (0, 1, 0))

    def test_a_disabled_case_is_skipped_without_a_listed_reason(self):
        with tempfile.TemporaryDirectory() as folder:
            report = Path(folder) / "s_test.xml"
            report.write_text('<testsuites><testcase classname="S" name="DISABLED_c" status="notrun"/></testsuites>')
            self.assertEqual(test_report.count(report), (0, 0, 1))
        self.assertEqual(test_report.count_listed(["skipped S.c: no IPv6 here", "skipped S.d: too slow"]), 1)

    def test_a_skipped_case_is_listed_with_its_reason(self):
        case = '<testcase classname="S" name="c"><skipped message="s_test.cc:4&#x0A;no IPv6&#x0A;"/></testcase>'
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "s_test.xml").write_text(f"<testsuites>{case}</testsuites>")
            self.assertEqual(test_report.skip_reasons(folder), ["skipped S.c: no IPv6"])

    def test_a_program_that_exits_with_0_before_its_last_case_is_one_failure(self):
        with tempfile.TemporaryDirectory() as build:
            Path(build, "reports").mkdir()
            Path(build, "reports/ctest.junit").write_text(junit(("tree", "run")))
            Path(build, "tree.unfinished").touch()
            self.assertEqual(test_report.count(Path(build, "reports")), (0, 1, 0))

    def test_a_plain_program_is_one_test(self):
        self.assertEqual(self.count({"ctest.junit": junit(("script", "run"))}), (1, 0, 0))


if __name__ == "__main__":
    unittest.main()
