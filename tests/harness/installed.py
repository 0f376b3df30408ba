"""Installs Conclave below a temporary prefix, to build the C++ examples against it."""
import os
import pathlib
import shutil
import subprocess
import tempfile

from harness.cases import expect
from harness.cell import build_folder
from harness.timing import hang_guard

# What each example prints, in order.
EXAMPLES = {
    "first": ["nobody else works now"],
    "lock": ["part 1 done", "part 2 done", "part 3 done", "somebody else is at it", "the new holder is accepted",
             "the former holder is refused", "from /account-7 to /account-2 with 3 locks"],
    "reader_writer": ["two read", "nobody writes: the lock is held", "one writes", "nobody reads: the lock is held"],
    "config_set": ["changed: workers=4", "limits: 100", "routes: a -> c"],
    "presence": ["one is at 10.0.0.1:80", "the same name: the node exists", "nobody is there"],
    "numbers": ["1000 different numbers", "counted to 20"],
    "barrier": ["all three began", "who comes late passes"],
    "semaphore": ["the first has a permit", "the second too", "the third: deadline exceeded",
                  "the fourth has what the first gave back"],
    "acl_group": ["a group by us: /acl/payroll: permission denied", "made by ann: ok", "by jane: 1000",
                  "by us: /salaries: permission denied"],
    "orders": ["committed", "in stock: 16", "somebody delivers already", "in stock: 16"],
    "fake": ["lost", "and theirs"],
}


class Installed:
    """Conclave below a temporary prefix, and its examples, built beside it from a copy."""

    def __init__(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="conclave-installed-"))
        self.prefix = self.directory / "prefix"

    def run(self, *command):
        # Paths below the directory count as relative, so that ccache finds what another run compiled.
        environment = dict(os.environ) | {"CCACHE_BASEDIR": str(self.directory), "CCACHE_NOHASHDIR": "1"}
        done = subprocess.run([str(c) for c in command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              errors="replace", env=environment, stdin=subprocess.DEVNULL,
                              timeout=hang_guard(240), check=False)
        expect(done.returncode == 0, f"{' '.join(map(str, command))}: {done.returncode}\n{done.stdout}")
        return done.stdout

    def install(self):
        self.run("cmake", "--install", build_folder(), "--prefix", self.prefix)

    def build(self, source, *options):
        """The build folder of a project outside of the tree, built against the prefix."""
        folder = self.directory / (source.name + "-build")
        launcher = ["-DCMAKE_CXX_COMPILER_LAUNCHER=ccache"] if shutil.which("ccache") else []
        self.run("cmake", "-G", "Ninja", "-S", source, "-B", folder, f"-DCMAKE_PREFIX_PATH={self.prefix}",
                 *launcher, *options)
        self.run("cmake", "--build", folder)
        return folder

    def close(self):
        shutil.rmtree(self.directory, ignore_errors=True)
