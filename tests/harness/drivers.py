"""Runs the drivers of tests/system/drivers, each of which exposes one client library of the lock service."""
import functools
import os
import subprocess
import sys

from harness.cases import expect
from harness.cell import ROOT, build_folder
from harness.children import child
from harness.program import Program

SOURCES = ROOT / "tests/system/drivers"
DIRECT = ("threads", "asyncio", "go")  # These clients replace an expired session by themselves.
KINDS = ("cpp", *DIRECT)


@functools.cache
def driver_command(kind):
    from harness.python_client import PACKAGE  # The import builds the package.

    if kind == "cpp":
        return [str(build_folder() / "chubby_driver")]
    if kind == "go":
        program = f"{PACKAGE.name}/go-driver"
        subprocess.run([ROOT / "tools/go", SOURCES, "go", "build", "-race", "-o", program], check=True)
        return ["env", "GORACE=halt_on_error=1 atexit_sleep_ms=0", program]
    return ["env", f"PYTHONPATH={PACKAGE.name}", sys.executable, str(SOURCES / "driver.py"), kind]


class Driver(Program):
    """The first answer says whether it has connected."""

    def __init__(self, kind, servers, ttl_s=0, security=(), prefix=(), variables=None, command=None):
        arguments = [*prefix, *(command or driver_command(kind)), servers, int(ttl_s * 1000), *security]
        super().__init__(child(arguments), os.environ | (variables or {}))
        self.kind = kind
        self.asked = "connect"
        self.was_killed = False

    def send(self, *words):
        self.asked = " ".join(map(str, words))
        self.say(self.asked)

    def receive(self):
        """Returns the status and the other words."""
        line = self.line()
        expect(line, lambda: f"the {self.kind} driver has ended: {self.error_text()}")
        status, *words = line.split()
        return status, words

    def result(self, wanted="ok"):
        status, words = self.receive()
        while status == "timeout" != wanted and self.asked.startswith("try"):  # Python allows only 2 s for it.
            self.send(self.asked)
            status, words = self.receive()
        expect(status == wanted, lambda: f"{self.kind}: {self.asked[:99]}: not {wanted} but {status} {' '.join(words)}")
        return words

    def __call__(self, *words, gives=None, fails="ok"):
        self.send(*words)
        result = self.result(fails)
        expect(gives is None or result == str(gives).split(), f"{self.kind}: {self.asked}: {result}, not {gives}")
        return result

    def crash(self):
        self.was_killed = True
        self.process.kill()

    def __exit__(self, kind=None, *_):
        """Lets the C++ client end its session, which would otherwise delay writes to the files in its cache."""
        try:
            if kind is None and self.kind == "cpp":
                self.finish()
                self.code()
            expect(self.was_killed or not self.process.poll(), self.error_text)  # The race detector ends the process.
        finally:
            super().__exit__()
