#!/usr/bin/python3
"""Tests commands and candidates that wait for a lock, and what happens when the cell refuses a login."""
import contextlib
import json
import signal
import sys
import time

from harness.cases import Failed, expect, run_chosen
from harness.cell import Cell, wait_for
from harness.drivers import DIRECT, Driver
from harness.gateway import Gateway
from harness.lock_commands import Commands
from harness.program import DEADLINE_S
from harness.python_client import conclave

JOB = ("--", "sh", "-c", "echo in; exec cat")
CANDIDATE = ("elect", "/leader", "--id", "candidate", *JOB)


@contextlib.contextmanager
def running_cell(settings=None):
    with Cell(1, settings) as cell:
        cell.begin()
        yield Commands(cell)


def signals():
    """A reload that is sent to every machine does not end a standby. It still ends a waiting `conclave lock`."""
    with running_cell() as c, c.start_detached(*CANDIDATE) as leader:
        leader.until("in")
        with c.start_detached(*CANDIDATE) as standby, c.start_detached(*CANDIDATE) as stopped, \
                c.start_detached("lock", "/leader", *JOB) as waiter:
            c.wait_for_waiters("/leader", 3)
            for number in signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2:
                standby.process.send_signal(number)
            stopped.process.terminate()
            waiter.process.send_signal(signal.SIGHUP)
            expect((stopped.code(), waiter.code()) == (143, 129), f"exit codes {stopped.code()} and {waiter.code()}")
            leader.finish()
            standby.until("in")
            standby.process.send_signal(signal.SIGHUP)
            expect(standby.code() == 129, "the job did not get SIGHUP")


def timeout_in_outage(outage_s):
    """`--timeout` also applies to the first session, for which the default is 10 s and the grace period 45 s."""
    with Cell(1) as cell:
        c = Commands(cell)
        with c.start("lock", "/late", "--timeout", "10m", *JOB) as patient:
            c.refused(125, "refused", "lock", "/late", "--timeout", "100ms", *JOB)
            time.sleep(outage_s)
            cell.begin()
            patient.until("in")


def identity_with_newline():
    with running_cell() as c, c.start("elect", "/leader", "--id", "a\nforged", *JOB) as leader:
        leader.until("in")
        with c.start(*CANDIDATE) as standby, c.start("elect", "/leader", "--follow") as observer:
            for candidate in standby, leader:
                candidate.until_error("is primary")
                expect(len(candidate.errors) == 1 and "forged" in candidate.errors[0], f"{candidate.errors}")
            expect("forged" in (line := observer.line()), f"the observer takes {line} for the identity")


def two_elections():
    """Two processes that each lead one election and stand by in the other are not deadlocked."""
    with running_cell() as c:
        for kind in DIRECT:
            paths = f"/{kind}-1", f"/{kind}-2"
            with Driver(kind, c.cell.chubby_hosts()) as one, Driver(kind, c.cell.chubby_hosts()) as two:
                for driver, path in zip((one, two), paths):
                    driver.result()
                    driver("elect", path, "leader")
                    wait_for(lambda: driver("term", path) != ["0"], DEADLINE_S, f"a leader of {path}")
                for driver, path in zip((two, one), paths):
                    driver("elect", path, "standby")
                for path in paths:
                    c.wait_for_waiters(path, 1)
                deadlocks = json.loads(c.good("locks", "--json"))["deadlocks"]
                expect(not deadlocks, f"{kind}: {deadlocks}")


@contextlib.contextmanager
def cell_with_user():
    """Yields commands that log in as alice, and a function that sets her password in the cell."""
    with Cell(1, {"conclave.login.lock_users": lambda replica: replica.directory / "users"}) as cell:
        c, file = Commands(cell), cell.directory / "password"

        def set_password(password):
            c.good("user", "add", "alice", "--file", cell.replicas[1].directory / "users", text=password)

        set_password("the first one")
        file.touch(0o600)
        file.write_text("the first one")
        c.environment |= {"CONCLAVE_USER": "alice", "CONCLAVE_PASSWORD_FILE": str(file)}
        cell.begin()
        yield c, set_password


def new_password():
    """A standby logs in with the new contents of its password file. One whose file is outdated exits."""
    with cell_with_user() as (c, set_password):
        current, outdated = c.cell.directory / "password", c.cell.directory / "outdated"
        outdated.touch(0o600)
        outdated.write_text(current.read_text())
        forgotten = Commands(c.cell)
        forgotten.environment = c.environment | {"CONCLAVE_PASSWORD_FILE": str(outdated)}
        with c.start(*CANDIDATE) as leader:
            leader.until("in")
            with c.start(*CANDIDATE) as standby, forgotten.start(*CANDIDATE) as refused:
                c.wait_for_waiters("/leader", 2)
                c.cell.stop()
                set_password("the second one")
                current.write_text("the second one")
                c.cell.begin()
                expect(refused.code() == 125 and "wrong user or password" in refused.error_text(), refused.error_text)
                leader.finish()
                expect(leader.code() == 0, leader.error_text)
                standby.until("in")


def gateway_login():
    """A refused login is not reported as an unreachable cell, which a program would retry."""
    with cell_with_user() as (c, _), Gateway(c.cell, grace_s=DEADLINE_S) as gateway:
        conclave.Session(gateway.target, timeout_s=DEADLINE_S, user="alice", password="the first one").close()
        try:
            conclave.Session(gateway.target, timeout_s=DEADLINE_S, user="alice", password="a wrong one").close()
        except conclave.CallError as error:
            expect(error.code == conclave.Code.PERMISSION_DENIED, f"{error.code}: {error}")
        else:
            raise Failed("a wrong password was accepted")


CASES = {case.__name__: case for case in (signals, identity_with_newline, two_elections, new_password, gateway_login)}
CASES |= {"short_outage": lambda: timeout_in_outage(11), "long_outage": lambda: timeout_in_outage(50)}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
