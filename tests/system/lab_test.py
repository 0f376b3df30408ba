#!/usr/bin/python3
"""`conclave lab` as its page uses it: runs that end well, wrongly, late or by a crash, and its own end.

    lab_test.py [--only NAME]

Prints the cases and `N passed, M failed`.
"""
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from harness.cases import expect, run_chosen
from harness.cell import conclave_binary, wait_for
from harness.timing import expect_within, hang_guard

DEADLINE_S = hang_guard(30)
CELL = "title One cell\ncell\nuntil serving\n\ncheck\n"


class Laboratory:
    def __init__(self, *arguments: str, seconds: int) -> None:
        command = [conclave_binary(), "lab", "--port", "0", "--seconds", str(seconds), *arguments]
        self.process = subprocess.Popen(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        assert self.process.stdout
        self.line = self.process.stdout.readline()
        self.url = self.line.removeprefix("Laboratory: ").partition("#")[0].strip()

    def ask(self, path: str, body: dict[str, Any] | None = None) -> tuple[int, str]:
        request = urllib.request.Request(self.url + path, data=json.dumps(body).encode() if body else None,
                                         headers={"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=DEADLINE_S) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def run(self, script: str, **more: Any) -> tuple[int, str]:
        """Status and text of what comes of it."""
        run = json.loads(self.ask("v1/run", {"script": script, **more})[1])["run"]
        while (answer := self.ask(f"v1/run?run={run}"))[0] == 202:
            time.sleep(0.02)
        return answer

    def workers(self) -> list[int]:
        children = pathlib.Path(f"/proc/{self.process.pid}/task").glob("*/children")
        return [int(pid) for file in children for pid in file.read_text().split()]


@contextmanager
def laboratory(*arguments: str, seconds: int = 600) -> Iterator[Laboratory]:
    lab = Laboratory(*arguments, seconds=seconds)
    try:
        yield lab
    finally:
        lab.process.terminate()  # This also ends its simulations.
        lab.process.communicate()


def runs() -> None:
    """Equal scripts give equal recordings; what is wrong with one is told with its line."""
    with laboratory() as lab:
        status, text = lab.run(CELL)
        head = json.loads(text.partition("\n")[0])
        expect(status == 200 and head["recording"] == 1 and head["title"] == "One cell", f"{status}: {text[:500]}")
        expect(lab.run(CELL) == (status, text), "another recording of the same script")
        status, text = lab.run(CELL.replace("until serving", "untl serving"))
        expect(status == 422 and json.loads(text)["line"] == 3, f"{status}: {text}")


def endless() -> None:
    """A run that does not end is stopped. Others go on meanwhile."""
    job = {"script": "cell\nrun 100000000s\n"}
    with laboratory() as lab:
        endless_run = json.loads(lab.ask("v1/run", job)[1])["run"]
        wait_for(lab.workers, DEADLINE_S, "the endless run starts")
        expect(lab.run(CELL)[0] == 200, "beside an endless one")
        expect(len(lab.workers()) == 1 and lab.ask(f"v1/run?run={endless_run}")[0] == 202, f"{lab.workers()}")
    with laboratory(seconds=1) as lab:
        endless_run = json.loads(lab.ask("v1/run", job)[1])["run"]
        begun = time.monotonic()
        while (answer := lab.ask(f"v1/run?run={endless_run}"))[0] == 202:
            expect(time.monotonic() < begun + DEADLINE_S, "it goes on and on")
            time.sleep(0.1)
        expect(answer[0] == 422 and "stopped after 1 s" in answer[1], f"{answer}")


def crash() -> None:
    """A simulation that dies is told as what it is, and the laboratory goes on."""
    with laboratory() as lab:
        run = json.loads(lab.ask("v1/run", {"script": "cell\nrun 100000000s\n"})[1])["run"]
        while not lab.workers():
            time.sleep(0.01)
        os.kill(lab.workers()[0], signal.SIGSEGV)
        while (answer := lab.ask(f"v1/run?run={run}"))[0] == 202:
            time.sleep(0.01)
        expect(answer[0] == 422 and "signal 11 (Segmentation fault)" in answer[1], f"{answer}")
        expect(lab.run(CELL)[0] == 200, "afterwards")


def ends() -> None:
    """Ctrl-C ends it and its simulations without a word."""
    for number in (signal.SIGINT, signal.SIGTERM):
        with laboratory() as lab:
            lab.ask("v1/run", {"script": "cell\nrun 100000000s\n"})
            while not lab.workers():
                time.sleep(0.01)
            workers = lab.workers()
            lab.process.send_signal(number)
            began = time.monotonic()
            _, errors = lab.process.communicate(timeout=DEADLINE_S)
            expect_within(time.monotonic() - began, 5, "stopping the laboratory")
            expect(lab.process.returncode == 0 and not errors, f"{lab.process.returncode}: {errors}")
            expect(not any(pathlib.Path(f"/proc/{pid}").exists() for pid in workers), "a simulation goes on")


def files() -> None:
    """A file is the first run, as it is now. What cannot be opened, and a port that is taken, are told."""
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder) / "mine.txt"
        file.write_text(CELL)
        with laboratory(str(file)) as lab:
            expect(lab.line.endswith("/#lab/file\n"), lab.line)
            file.write_text(CELL.replace("One", "Another"))
            first = json.loads(lab.ask("v1/runs")[1])[0]
            expect(first["title"] == "Another cell" and first["script"] == file.read_text(), f"{first}")
            for saved in CELL.encode("utf-16"), CELL.encode("utf-8-sig"), CELL.replace("\n", "\r").encode():
                file.write_bytes(saved)
                expect(json.loads(lab.ask("v1/runs")[1])[0]["script"] == CELL, f"{saved!r} is read otherwise")
            for arguments, code, words in (([str(file) + "x"], 2, "--list"),
                                           (["--port", lab.url.strip("/").rpartition(":")[2]], 1, "--port 0")):
                done = subprocess.run([conclave_binary(), "lab", *arguments], capture_output=True, text=True,
                                      timeout=DEADLINE_S)
                expect(done.returncode == code and words in done.stderr, f"{arguments}: {done}")


CASES = {"runs": runs, "endless": endless, "crash": crash, "ends": ends, "files": files}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
