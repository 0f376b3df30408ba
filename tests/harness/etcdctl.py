"""Runs etcdctl."""
import json
import os
import signal
import subprocess
import tempfile
from typing import Any

from harness.cases import expect
from harness.cell import wait_for
from harness.children import child

ETCDCTL = os.environ.get("ETCDCTL", "etcdctl")
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("ETCDCTL")}
DEADLINE_S = 60


class Running:
    """An etcdctl that goes on. It is killed at the end of a `with`."""

    def __init__(self, command: list[str]) -> None:
        self.file = tempfile.NamedTemporaryFile("a")
        self.process = subprocess.Popen(child(command), stdin=subprocess.PIPE, stdout=self.file,
                                        stderr=subprocess.DEVNULL, text=True, env=ENVIRONMENT)

    def lines(self) -> list[str]:
        with open(self.file.name, encoding="utf-8") as file:
            return file.read().split("\n")[:-1]

    def wait_lines(self, count: int) -> list[str]:
        wait_for(lambda: len(self.lines()) >= count, DEADLINE_S,
                 lambda: f"{count} lines of {self.process.args!r}, exit code {self.process.poll()}: {self.lines()}")
        return self.lines()

    def type(self, line: str) -> None:
        assert self.process.stdin is not None
        print(line, file=self.process.stdin, flush=True)

    def interrupt(self) -> None:
        self.process.send_signal(signal.SIGINT)
        self.process.wait(DEADLINE_S)

    def __enter__(self) -> "Running":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()
        self.file.close()


class Etcdctl:
    """Commands are given as one text, and cut at spaces."""

    def __init__(self, endpoints: str, *flags: str) -> None:
        self.program = [ETCDCTL, "--endpoints", endpoints, f"--dial-timeout={DEADLINE_S}s",
                        f"--command-timeout={DEADLINE_S}s", *flags]

    def run(self, words: str, typed: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run([*self.program, *words.split()], input=typed, capture_output=True, text=True,
                              env=ENVIRONMENT, timeout=2 * DEADLINE_S, check=False)

    def __call__(self, words: str, typed: str = "") -> str:
        done = self.run(words, typed)
        expect(done.returncode == 0, f"etcdctl {words}: exit code {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout

    def json(self, words: str) -> Any:
        return json.loads(self(f"-w json {words}"))

    def says(self, words: str, wanted: str, typed: str = "") -> None:
        said = self(words, typed).split()
        expect(said == wanted.split(), f"etcdctl {words}: {said}, not {wanted}")

    def refuses(self, words: str, reason: str, typed: str = "") -> None:
        done = self.run(words, typed)
        expect(done.returncode != 0 and reason in done.stderr, f"etcdctl {words}: {done.stdout}{done.stderr}")

    def put(self, key: str, value: str) -> int:
        return int(self.json(f"put {key} {value}")["header"]["revision"])

    def start(self, words: str) -> Running:
        return Running([*self.program, *words.split()])

    def wait_keys(self, prefix: str, count: int) -> None:
        wait_for(lambda: len(self(f"get --prefix --keys-only {prefix}").split()) == count, DEADLINE_S,
                 f"{count} keys below {prefix}")
