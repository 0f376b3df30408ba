#!/usr/bin/python3
"""Tests that one address is enough for every client of the lock service."""
import os
import pathlib
import signal
import sys
import tempfile
import time

from harness.cases import expect, run_chosen
from harness.cell import Cell, conclave_binary, wait_for
from harness.gateway import Gateway
from harness.lock_commands import LEASE_S, SHORT_LEASES, Commands
from harness.program import DEADLINE_S, Program
from harness.proxy_process import TRUSTED, Proxy
from harness.python_client import conclave
from harness.released import RELEASES, unpack
from harness.timing import is_latency_run

WITHOUT_TTL_AND_EVICT = ("c20c01e", "6440b4b7", "e81863dc", "6f3f721e")  # the releases before 0.3.0


def hold(servers, path, *options, binary=None):
    holder = Program([binary or conclave_binary(), "lock", path, "--servers", servers, *options, "--",
                      "sh", "-c", 'echo "$CONCLAVE_SEQUENCER"; exec sh'], os.environ)
    holder.sequencer = holder.line()
    expect(holder.sequencer, holder.error_text)
    return holder


def expect_reachable(cell, holder, path):
    """The holder has kept its lock, and hears from the present master."""
    commands = Commands(cell)
    commands.environment["CONCLAVE_SERVERS"] = cell.chubby_hosts(*(n for n, r in cell.replicas.items() if r.running()))
    commands.good("sequencer", "check", holder.sequencer)
    commands.good("evict", path)
    expect(holder.code() == 124 and "evicted" in holder.error_text(), holder.error_text)


def failover():
    """The only configured replica is the master, and is killed or hangs. On an idle machine no job is paused."""
    ttl_s = 3 if is_latency_run() else 2 * LEASE_S
    with Cell() as cell:
        cell.start()
        for fault in signal.SIGKILL, signal.SIGSTOP:
            master = cell.wait_serving()
            with hold(cell.chubby_hosts(master), "/lock", "--ttl", f"{ttl_s}s") as holder:
                cell.replicas[master].process.send_signal(fault)
                if is_latency_run():
                    time.sleep(2 * ttl_s)
                    expect(not holder.errors, f"after {fault.name}: {holder.errors}")
                if fault == signal.SIGKILL:
                    holder.say(f"{cell.binary} sequencer check --timeout 1m; echo $?")
                    expect(holder.line() == "0", "a command in the job does not find the cell")
                expect_reachable(cell, holder, "/lock")
            cell.kill(master)
            cell.start(master)


def proxy_and_gateway():
    with Cell(settings=TRUSTED) as cell:
        cell.start()
        master = cell.wait_serving()
        only = cell.chubby_hosts(master)
        with Proxy(cell, servers=only) as proxy, Gateway(cell, servers=only, grace_s=60) as gateway:
            proxy.wait_until_logged()
            conclave.Session(gateway.target, timeout_s=DEADLINE_S).close()
            cell.kill(master)
            with conclave.Session(gateway.target, timeout_s=DEADLINE_S, ttl_s=60) as session, session.lock("/python"):
                expect(session.lease_left_s > 12, f"the lease has {session.lease_left_s} s left")
            with hold(proxy.address, "/lock") as holder:
                proxy.kill()
                expect_reachable(cell, holder, "/lock")


def another_cell():
    """A cell of the same name takes over the configured address."""
    with Cell() as cell:
        cell.start()
        master = cell.wait_serving()
        only = cell.chubby_hosts(master)
        with hold(only, "/lock", "--ttl", "60s") as holder, Cell(1, {"conclave.chubby.server.1": only}) as other:
            holder.process.send_signal(signal.SIGSTOP)
            cell.kill(master)
            other.begin()
            holder.process.send_signal(signal.SIGCONT)
            expect_reachable(cell, holder, "/lock")


def expired_sessions():
    """An observer and a standby continue with new sessions."""
    with Cell(1, SHORT_LEASES) as cell:
        cell.begin()
        commands = Commands(cell)

        def wait_for_metric(name, value):
            wait_for(lambda: cell.mntr(1)[f"zk_conclave_lock_{name}"] == value, DEADLINE_S, f"{value} {name}", 0.2)

        with hold(cell.chubby_hosts(), "/leader") as holder, \
                commands.start("elect", "/leader", "--follow", "--json") as observer, \
                commands.start("elect", "/leader", "--id", "next", "--", "cat") as standby:
            observer.until("null")
            wait_for_metric("waiters", "1")
            for program in observer, standby:
                program.process.send_signal(signal.SIGSTOP)
            wait_for_metric("sessions", "1")
            for program in observer, standby:
                program.process.send_signal(signal.SIGCONT)
            holder.finish()
            observer.until("next")


def releases():
    """A released client and today's client hold their locks at a released cell, and through its rolling upgrade."""
    for release in sorted(path.name for path in RELEASES.iterdir() if path.is_dir()):
        with tempfile.TemporaryDirectory() as folder:
            old = unpack(release, pathlib.Path(folder) / "conclave")
            with Cell(binary=old, settings=SHORT_LEASES) as cell:
                cell.begin()
                cell.binary = conclave_binary()
                commands = Commands(cell)
                with hold(cell.chubby_hosts(), "/old", binary=old) as released, \
                        hold(cell.chubby_hosts(), "/new", "--ttl", "30s") as current:
                    if release in WITHOUT_TTL_AND_EVICT:
                        current.until_error("ignores --ttl")
                        commands.refused(1, "older release", "evict", "/old")
                    commands.good("lock", "/hourly", "--once-per", "1h", "--", "true")
                    time.sleep(LEASE_S)
                    for number in cell.replicas:
                        cell.stop(number)
                        cell.start(number)
                        cell.wait_serving()
                    time.sleep(1.5 * LEASE_S)
                    commands.good("lock", "/hourly", "--once-per", "1h", "--", "false")
                    expect_reachable(cell, current, "/new")
                    commands.good("sequencer", "check", released.sequencer)
                    commands.good("evict", "/old")
                    expect(released.code() == 124, released.error_text)


if __name__ == "__main__":
    CASES = (failover, proxy_and_gateway, another_cell, expired_sessions, releases)
    sys.exit(run_chosen({case.__name__: case for case in CASES}, __doc__))
