"""Tests of hunt_plants.py, with a shell script in place of the simulator."""

import contextlib
import io
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import hunt_plants
import plants

TABLE = """
common = { seeds = 300, engines = ["paxos", "raft"] }
seldom = { seeds = 9000, rare = true }
never = { why = "it needs TLS" }
"""
FINDS = '[ -z "$CONCLAVE_PLANT" ] || { echo "seed 2: unsafe"; echo "seed 5: unsafe"; exit 1; }'


class Hunts(unittest.TestCase):
    def hunt(self, status, script, *arguments, table=TABLE):
        bugs = [plants.Bug(name, "", "", "", "") for name in ("common", "seldom", "never")]
        with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()) as output:
            program, hunts = Path(folder, "conclave_planted"), Path(folder, "hunt.toml")
            program.write_text("#!/bin/sh\n" + script)
            program.chmod(0o700)
            hunts.write_text(table)
            with (mock.patch("sys.argv", ["", str(program), *arguments]), mock.patch("hunt_plants.HUNT", hunts),
                  mock.patch("plants.catalogue", return_value=bugs)):
                self.assertEqual(hunt_plants.main(), status)
        return output.getvalue()

    def test_common_and_rare_bugs_are_hunted_separately_and_count_once(self):
        self.assertRegex(self.hunt(0, FINDS), r"^common: .*\ncommon \(raft\): .*\n1 passed, 0 failed\n$")
        self.assertRegex(self.hunt(0, FINDS, "--rare"), r"^seldom: found by seed 2.*\n1 passed, 0 failed\n$")

    def test_a_bug_with_a_directed_test_can_be_left_out(self):
        table = TABLE.replace(", rare = true", "")
        for undirected, hunted in (([], 1), (["seldom"], 2)):
            with mock.patch("plants.undirected", return_value=undirected):
                self.assertIn(f"{hunted} passed", self.hunt(0, FINDS, "--undirected", table=table))

    def test_a_miss_on_one_engine_fails(self):
        self.assertIn("common (raft): not found within 300", self.hunt(1, "[ $3 = raft ] || " + FINDS))

    def test_the_seed_must_pass_without_the_bug(self):
        self.assertIn("fails without the planted bug", self.hunt(1, FINDS + "; kill -9 $$"))

    def test_hunting_nothing_fails(self):
        self.assertIn("no hunt", self.hunt(1, FINDS, "--only", "never"))

    def test_an_unknown_key_is_refused(self):
        self.assertIn("unknown key near", self.hunt(1, FINDS, table=TABLE.replace("rare = true", "near = 7")))

    def test_measuring_counts_every_find(self):
        self.assertIn("found by 2 of 20 seeds", self.hunt(0, FINDS, "--only", "never", "--measure", "20"))
