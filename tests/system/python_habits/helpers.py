"""What the cases of python_habits_test.py share."""
import contextlib
import functools
import os
import re
import sys

from harness.cases import Failed, expect
from harness.cell import wait_for
from harness.lock_commands import Commands
from harness.program import Program
from harness.python_client import PACKAGE, conclave
from harness.timing import hang_guard

GUARD_S = hang_guard(10)


@contextlib.contextmanager
def raises(kind, pattern=""):
    try:
        yield
    except kind as error:
        expect(re.search(pattern, str(error)), f"'{pattern}' is not in: {error}")
    else:
        raise Failed(f"there was no {kind.__name__}")


def python(*arguments):
    return Program([sys.executable, "-u", *arguments], os.environ | {"PYTHONPATH": PACKAGE.name})


def connect(cell, **settings):
    return conclave.Client(cell.chubby_hosts(), **{"timeout_s": GUARD_S} | settings)


def both_ways(case):
    @functools.wraps(case)
    def run(cell, gateway):
        with connect(cell) as client, conclave.Session(gateway.target, timeout_s=GUARD_S) as session:
            case(client, client, f"/{case.__name__}/direct")
            case(session, client, f"/{case.__name__}/gateway")
    return run


def locks_say(cell, text, present=True):
    wait_for(lambda: (text in Commands(cell).run("locks")[1]) == present, 10, f"'{text}' in the locks is {present}")
