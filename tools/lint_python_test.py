"""Tests of lint_python.py: which files it checks, and what it refuses."""

import contextlib
import io
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import lint_python


class LintPython(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)
        subprocess.run(["git", "init", "--quiet", folder.name], check=True)

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(exist_ok=True)
        (self.root / name).write_text(text)

    def test_which_files(self) -> None:
        self.write("a.py", "")
        self.write("old/b.py", "")
        self.write("old/run", "#!/usr/bin/env python3\n")
        self.write("old/notes", "python\n")
        self.write("c.sh", "#!/bin/sh\n")
        self.write("new/b.py", "")
        self.assertEqual(lint_python.checked_files(self.root, {"old/b.py"}), ["a.py", "new/b.py", "old/run"])

    def expect_error(self, older: set[str], text: str) -> None:
        with contextlib.redirect_stderr(io.StringIO()) as errors:
            self.assertEqual(lint_python.lint(self.root, older), 1)
        self.assertIn(text, errors.getvalue())

    def test_an_exempt_file_must_exist(self) -> None:
        self.write("a.py", "")
        self.expect_error({"moved.py"}, "do not exist: moved.py")

    def test_finding_no_files_is_an_error(self) -> None:
        self.write("a.py", "")
        shutil.rmtree(self.root / ".git")
        self.expect_error(set(), "no Python files")

    @unittest.skipUnless(shutil.which("mypy") and shutil.which("flake8"), "not installed")
    def test_what_is_refused(self) -> None:
        self.write("a.py", "def f(x: int) -> int:\n    return x\n")
        self.write("b/a.py", "import a\n")
        self.assertTrue(lint_python.passes(self.root, ["a.py"]))
        self.write("b/run", "def f(x):\n    return x\n")
        self.assertFalse(lint_python.passes(self.root, ["a.py", "b/run"]))
        self.write("c_test.py", "def f(x):\n    return x\n")
        self.assertTrue(lint_python.passes(self.root, ["c_test.py"]), "tests need no annotations")
        self.write("c_test.py", "import os\n")
        self.assertFalse(lint_python.passes(self.root, ["c_test.py"]), "but they are linted")


if __name__ == "__main__":
    unittest.main()
