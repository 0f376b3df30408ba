"""A program that runs beside a test, which reads its output line by line."""
import queue
import re
import subprocess
import threading
import time

from harness.cases import Failed
from harness.timing import hang_guard, stretched

DEADLINE_S = hang_guard(20)


class Program:
    """A program that runs beside the test: its lines of output as they come."""

    def __init__(self, command, environment):
        self.process = subprocess.Popen([*map(str, command)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=subprocess.PIPE, text=True, env=environment, errors="replace")
        self.lines = queue.Queue()
        self.errors = []
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.error_reader = threading.Thread(target=lambda: self.errors.extend(self.process.stderr), daemon=True)
        self.reader.start()
        self.error_reader.start()

    def _read(self):
        for line in self.process.stdout:
            self.lines.put(line.rstrip("\n"))
        self.lines.put(None)

    def line(self, deadline_s=DEADLINE_S):
        """The next line; None at the end."""
        return self._line_within(hang_guard(deadline_s))

    def _line_within(self, deadline_s):
        try:
            return self.lines.get(timeout=deadline_s)
        except queue.Empty:
            raise Failed(f"no line within {deadline_s} s; errors: {''.join(self.errors)}") from None

    def until(self, pattern, deadline_s=DEADLINE_S):
        """The lines up to one that matches."""
        seen = []
        deadline = time.monotonic() + hang_guard(deadline_s)
        while True:
            line = self._line_within(max(0.01, deadline - time.monotonic()))
            if line is None:
                raise Failed(f"ended without {pattern}: {seen} {''.join(self.errors)}")
            seen.append(line)
            if re.search(pattern, line):
                return seen

    def until_error(self, text):
        """Waits until standard error contains the text."""
        deadline = time.monotonic() + DEADLINE_S
        while text not in "".join(self.errors):
            if time.monotonic() > deadline:
                raise Failed(f"standard error does not say '{text}': {''.join(self.errors)}")
            time.sleep(0.02)

    def say(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def finish(self):
        self.process.stdin.close()

    def code(self, deadline_s=DEADLINE_S):
        try:
            return self.process.wait(hang_guard(deadline_s))
        except subprocess.TimeoutExpired:
            raise Failed(f"does not end: {''.join(self.errors)}") from None

    def error_text(self):
        self.error_reader.join(5 if self.process.poll() is None else stretched(5))
        return "".join(self.errors)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
