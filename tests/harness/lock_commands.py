"""Runs the commands of the lock service against a cell."""
import json
import os
import re
import subprocess

from harness.cases import expect
from harness.cell import wait_for
from harness.program import DEADLINE_S, Program
from harness.timing import STALL_S

LEASE_S = STALL_S
SHORT_LEASES = {"conclave.chubby.lease_ms": LEASE_S * 1000, "conclave.chubby.unopened_grace_ms": LEASE_S * 1500}


class Commands:
    """`conclave` against the cell."""

    def __init__(self, cell):
        self.cell = cell
        self.environment = dict(os.environ) | {"CONCLAVE_SERVERS": cell.chubby_hosts()}

    def run(self, *arguments, text=None):
        """(exit code, output, errors)"""
        done = subprocess.run([str(self.cell.binary), *map(str, arguments)], input=text, capture_output=True, text=True,
                              timeout=60, env=self.environment, check=False)
        return done.returncode, done.stdout, done.stderr

    def good(self, *arguments, text=None):
        code, out, errors = self.run(*arguments, text=text)
        expect(code == 0 and not errors, f"conclave {' '.join(map(str, arguments))}: {code} {out}{errors}")
        return out

    def refused(self, code, pattern, *arguments):
        got, out, errors = self.run(*arguments)
        expect(got == code and re.search(pattern, errors) and not out,
               f"conclave {' '.join(map(str, arguments))}: {got} instead of {code}, {out}{errors}")

    def start(self, *arguments):
        return Program([self.cell.binary, *arguments], self.environment)

    def start_detached(self, *arguments, prefix=()):
        """Starts a command without a terminal, as cron and systemd do."""
        return Program(["setsid", *prefix, self.cell.binary, *arguments], self.environment)

    def wait_for_waiters(self, path, count):
        def waiters():
            locks = json.loads(self.run("locks", "--json")[1])["locks"]
            return sum(len(lock["waiters"]) for lock in locks if lock["path"] == path)
        wait_for(lambda: waiters() == count, DEADLINE_S, f"{count} waiters for {path}")
