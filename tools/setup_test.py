"""Tests tools/dev/setup.sh as an ordinary user, with fake package tools on the PATH."""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

PACKAGES = """[small]  # a comment
compiler
shell    unless=bash
[large] small
daemon   unpack  # a comment
[newer] small
unknown
"""
FAKES = {
    "dpkg-query": "sed 's/^/installed /' $ROOT/installed",
    "dpkg-deb": 'touch "$3/program"',
    "apt-cache": r"""case "$*" in
      *depends*) printf 'daemon\n  Depends: adduser\n |Depends: libone\n  Depends: libother\n' ;;
      *) printf '%s:\n  Candidate: 1\n' compiler daemon libone ;;
    esac""",
    "apt-get": r"""echo "$1" >>$ROOT/calls
    case $1 in
      indextargets) echo main ;;
      download) [ ! -e $ROOT/offline ] && touch daemon.deb ;;
      install) shift; [ -n "$SUDO_USER" ] && printf '%s\n' "$@" | grep '^[a-z]' >>$ROOT/installed ;;
    esac""",
}
REAL = "awk bash cat env flock grep mkdir mv paste rm sed sort tail touch tr"
SCRIPT = 'set -uo pipefail; source phases.sh; source setup.sh; setup_groups "$0"'
NOBODY = 65534


class SetupTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "packages.txt").write_text(PACKAGES)
        (self.root / "installed").touch()
        for name in ("phases.sh", "setup.sh"):
            shutil.copy(pathlib.Path(__file__).parent / "dev" / name, self.root)
        for name in REAL.split():
            (self.root / name).symlink_to(shutil.which(name))
        for name, script in FAKES.items():
            self.fake(name, script)

    def fake(self, name, script):
        (self.root / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.root / name).chmod(0o755)

    def setup(self, group, code=0, **variables):
        (self.root / "calls").write_text("")
        user = NOBODY if os.geteuid() == 0 else None
        if user:
            for path in (self.root, *self.root.iterdir()):
                os.lchown(path, user, user)
        environment = dict.fromkeys(("PATH", "HOME", "ROOT"), str(self.root)) | variables
        done = subprocess.run(["bash", "-c", SCRIPT, group], cwd=self.root, env=environment, user=user, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def words(self, name):
        return (self.root / name).read_text().split()

    def is_unpacked(self):
        return any((self.root / ".cache/conclave-tests/servers").rglob("program"))

    def test_prints_the_command_without_sudo(self):
        self.assertIn("apt-get install --no-install-recommends compiler libone\n", self.setup("large", code=1))

    def test_prints_the_command_if_sudo_refuses(self):
        self.fake("sudo", "exit 1")
        self.assertIn("apt-get install --no-install-recommends compiler\n", self.setup("small", code=1))

    def test_installs_only_the_libraries_of_a_server(self):
        self.fake("sudo", 'shift; SUDO_USER=me; export SUDO_USER; "$@"')
        self.setup("large")
        self.assertEqual(self.words("installed"), ["compiler", "libone"])
        self.assertTrue(self.is_unpacked())

    def test_unpacks_without_root_and_then_needs_no_network(self):
        (self.root / "installed").write_text("compiler\nlibone\n")
        (self.root / "offline").touch()
        self.assertIn("could not set up daemon", self.setup("large", code=1))
        (self.root / "offline").unlink()
        self.setup("large")
        self.assertTrue(self.is_unpacked())
        self.assertIn("nothing to install", self.setup("large"))
        self.assertEqual(self.words("calls"), [])
        (self.root / "installed").write_text("compiler\n")
        self.assertIn("--no-install-recommends libone\n", self.setup("large", code=1))

    def test_leaves_out_what_the_distribution_lacks_except_in_ci(self):
        (self.root / "installed").write_text("compiler\n")
        self.assertIn("does not offer here: unknown", self.setup("newer"))
        self.setup("newer", code=1, CONCLAVE_NO_SKIPS="1")

    def test_refuses_an_unknown_group(self):
        self.assertIn("there are: small large newer", self.setup("huge", code=1))
