"""The processes of a coordination service or of an application, with their directories and logs."""
import contextlib
import os
import signal
import subprocess

from harness.cases import Failed, expect
from harness.cell import wait_for

DEADLINE_S = 300  # This only guards against a hang.
JAVA_OPTIONS = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx512m"]


def until(condition, what):
    return wait_for(condition, DEADLINE_S, what, 0.3)


def output(*command, variables=None, typed=""):
    """Runs a command that must succeed."""
    done = subprocess.run(list(map(str, command)), input=typed, capture_output=True, text=True,
                          env=os.environ | (variables or {}), timeout=DEADLINE_S, check=False)
    expect(done.returncode == 0, f"{' '.join(done.args)}: {done.stdout}{done.stderr}")
    return done.stdout


class Processes:
    def __init__(self, directory):
        self.directory = directory
        self.running = {}

    def home(self, name):
        path = self.directory / str(name)
        path.mkdir(parents=True, exist_ok=True)
        return path

    def write(self, name, file, text):
        path = self.home(name) / file
        path.write_text(text)
        return path

    def log(self, name):
        return (self.home(name) / "log").read_text(errors="replace")

    def spawn(self, name, *command, variables=None, user=None):
        with open(self.home(name) / "log", "ab") as log:
            self.running[name] = subprocess.Popen(
                list(map(str, command)), cwd=self.home(name), env=os.environ | (variables or {}), user=user,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

    def check_running(self):
        for name, process in list(self.running.items()):
            if process.poll() is not None:
                self.on_exit(name, process.returncode)

    def on_exit(self, name, code):
        raise Failed(f"{name} exited with code {code}: {self.log(name)[-1000:]}")

    def stop(self, name):
        self.running[name].terminate()
        self.running[name].wait(DEADLINE_S)
        del self.running[name]

    def kill(self, name):
        process = self.running.pop(name)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()

    def close(self):
        for name in list(self.running):
            self.kill(name)
