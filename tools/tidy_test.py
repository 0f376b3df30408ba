"""Tests tidy.py, changes.py and units.py with the real clang-tidy and the project's checks, in a small repository."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import tidy

TOOLS = Path(__file__).resolve().parent
PLANTED = "inline int* planted() { return 0; }\n"
OLD = "".join(f"int old_{i};\n" for i in range(20)) + "int* old_finding = 0;\n"


@unittest.skipUnless(shutil.which(tidy.PROGRAM), f"{tidy.PROGRAM} is not installed")
class Tidy(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.root = self.folder / "a project"
        self.append(".gitignore", "/build/\n")
        self.append("src/a/inner.h", "#pragma once\n")
        self.append("src/a/outer.h", '#pragma once\n#include "a/inner.h"\n')
        self.append("src/a/old.cc", '#include "a/outer.h"\n' + OLD)
        self.append("src/a/old_test.cc", "int old_test;\n")
        self.append("tests/helper.h", "#pragma once\n")
        self.append("tests/program.cc", '#include "helper.h"\n')
        shutil.copy(TOOLS.parent / ".clang-tidy", self.root)
        self.append("tools/dev/analyzer.supp", "")
        self.git("init")
        self.since = self.commit(day=0)

    def git(self, *arguments, day=0):
        identity = {f"GIT_{who}_{what}": value for who in ("AUTHOR", "COMMITTER") for what, value in
                    (("NAME", "a"), ("EMAIL", "a@example.org"), ("DATE", f"{1_700_000_000 + day * 86400} +0000"))}
        return subprocess.run(["git", "-C", self.root, *arguments], check=True, capture_output=True, text=True,
                              env=os.environ | identity | {"GIT_CONFIG_GLOBAL": os.devnull}).stdout.strip()

    def commit(self, day):
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message=x", day=day)
        return self.git("rev-parse", "HEAD")

    def clone(self, *options):
        self.git("clone", *options, self.root.as_uri(), self.folder / "clone")
        self.root = self.folder / "clone"

    def append(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        with (self.root / name).open("a") as file:
            file.write(text)

    def expect(self, status, text, *options):
        build = self.root / "build"
        shutil.rmtree(build, ignore_errors=True)
        for source in sorted(self.root.glob("src/a/*.cc")):
            self.append("build/united/a_1.cc", f'#include "a/{source.name}"\n')
        self.append("build/compile_commands.json", json.dumps([
            {"file": str(file), "command": f'c++ -I"{self.root}/src" -std=c++23 -Werror -o x.o -c "{file}"'}
            for file in (build / "united/a_1.cc", self.root / "tests/program.cc")]))
        ran = subprocess.run([sys.executable, TOOLS / "tidy.py", self.root, build, "--since", self.since, *options],
                             env=os.environ | {"XDG_CACHE_HOME": str(self.folder)}, capture_output=True, text=True)
        self.assertRegex(ran.stdout + ran.stderr, text)
        self.assertEqual(ran.returncode, status)

    def test_a_finding_fails_in_every_kind_of_file(self):
        for name in ("src/a/old.cc", "src/a/new.cc", "src/a/inner.h", "src/a/unused.h", "src/a/old_test.cc",
                     "tests/helper.h", "tests/program.cc", "examples/not_built.cc"):
            with self.subTest(name):
                self.append(name, PLANTED)
                self.expect(1, rf"^{name}:\d+:\d+: warning: use nullptr.*\n.* 1 findings")
            self.git("stash", "--include-untracked")

    def test_a_finding_of_last_week_still_fails(self):
        self.append("src/a/old.cc", PLANTED)
        self.commit(day=1)
        self.commit(day=8)
        self.expect(1, "src/a/old.cc:23:")

    def test_older_lines_are_exempt(self):
        self.append("src/a/old.cc", "int* clean = nullptr;\n")
        self.expect(0, "1 files in 1 units .* 0 findings")
        self.expect(1, "src/a/old.cc:22:", "--all")

    def test_a_suppression_covers_one_checker_in_one_file(self):
        self.append("tests/program.cc", "int divide(int n) { return n == 0 ? 1 / n : 1; }\n")
        self.append("tools/dev/analyzer.supp", "core.DivideZero src/a/old.cc\ncore.NullDereference tests/program.cc\n"
                    "# core.DivideZero tests/program.cc\n")
        self.expect(1, "tests/program.cc:2:.* Division by zero", "--analyzer")
        self.append("tools/dev/analyzer.supp", "core.DivideZero tests/program.cc\n")
        self.expect(0, " 0 findings", "--analyzer")

    def test_a_move_is_no_change(self):
        self.git("mv", "src/a/old.cc", "src/a/moved.cc")
        self.append("src/a/moved.cc", '#include "a/inner.h"\n')
        self.commit(day=1)
        self.expect(0, "0 files")

    def test_a_new_file_with_an_old_name_is_not_exempt(self):
        self.append("examples/old.cc", PLANTED)
        self.commit(day=1)
        self.expect(1, "examples/old.cc:1:")

    def test_another_clone_gets_the_findings_from_the_cache(self):
        self.append("src/a/old.cc", PLANTED)
        self.commit(day=1)
        self.expect(1, r"\(0 cached\), 1 findings")
        self.clone()
        self.expect(1, r"\(1 cached\), 1 findings")

    def test_the_cache_notices_included_headers_and_the_configuration(self):
        self.append("src/a/old.cc", "int clean;\n")
        self.expect(0, "0 cached")
        self.append(".clang-tidy", "# changed\n")
        self.expect(0, "0 cached")
        self.append("src/a/inner.h", PLANTED)
        self.expect(1, "src/a/inner.h:2:")

    def test_code_that_does_not_compile_fails_every_time(self):
        self.append("src/a/inner.h", "extern long old_1;\n")  # The error is on an older line.
        for _ in range(2):
            self.expect(1, "old.cc:3:.* error: ")

    def test_a_missing_history_is_an_error(self):
        self.commit(day=1)
        self.clone("--depth=1")
        self.expect(1, "git fetch --unshallow")
        shutil.rmtree(self.root / ".git")
        self.expect(1, "needs the git history")


if __name__ == "__main__":
    unittest.main()
