"""Cases for registrations."""
import signal
import sys

from harness.cases import expect
from harness.cell import ROOT, Cell, wait_for
from harness.gateway import Gateway
from harness.lock_commands import Commands
from harness.program import Program
from harness.python_client import PACKAGE, conclave
from python_habits.helpers import GUARD_S, both_ways, connect, python

EXITING = """
import conclave, os, sys
client = conclave.Client(sys.argv[1], timeout_s=60)
client.register("/members/exiting")
if os.fork() == 0:
    sys.exit()
os.wait()
print("registered")
input()
client.children("/")
"""


@both_ways
def discovery(client, other, path):
    with client.watch_members(path) as watch:
        with client.register(f"{path}/a", b"one"):
            wait_for(lambda: watch.latest == {"a": b"one"}, 10, "the member appears")
            with other.register(f"{path}/a", b"two"):
                wait_for(lambda: watch.latest == {"a": b"two"}, 10, "the successor appears")
            wait_for(lambda: watch.latest == {"a": b"one"}, 10, "the member comes back")
        expect(other.children(path) == [], "the file has outlived its registration")
        wait_for(lambda: watch.latest == {}, 10, "the member disappears")


def discovery_example(cell, _):
    def instance(name):
        return Program([sys.executable, ROOT / "examples/python/discovery.py", name, f"{name}:80"],
                       Commands(cell).environment | {"PYTHONPATH": PACKAGE.name})

    with instance("a") as first, instance("b") as second:
        first.until("^{'a': b'a:80', 'b': b'b:80'}$")
        second.process.send_signal(signal.SIGINT)
        first.until("^{'a': b'a:80'}$")


def endings_after_a_failover(*_):
    """A process exits, and a gateway's session is closed. The new master would keep their files for a while."""
    with Cell() as cell:
        cell.begin()
        with Gateway(cell, client_timeout_s=GUARD_S) as gateway, connect(cell) as observer:
            with python("-c", EXITING, cell.chubby_hosts()) as program:
                with conclave.Session(gateway.target, timeout_s=GUARD_S) as session:
                    session.register("/members/closing")
                    program.until("registered")
                    cell.stop(cell.master())
                    with session.lock("/reconnected"):
                        expect(observer.children("/members") == ["closing", "exiting"], "a registration is missing")
                program.say("")
                expect(program.code() == 0, program.error_text)
            expect(not (left := observer.children("/members")), f"{left} are still registered")


CASES = [discovery, discovery_example, endings_after_a_failover]
