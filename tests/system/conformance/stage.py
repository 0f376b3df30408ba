"""Plays a case of conformance_test.py with several kinds of clients at once."""
import concurrent.futures
import contextlib
import functools
import itertools
import json
import threading

from harness.cell import wait_for
from harness.drivers import KINDS, Driver
from harness.lock_commands import Commands
from harness.lock_relay import LockRelay
from harness.timing import STALL_S, is_latency_run

SHORT_S = STALL_S  # This lease is meant to expire.
LONG_S = 0 if is_latency_run() else 60  # This one is not. A latency run uses the cell's default.
CASES = {}
NUMBERS = itertools.count()


class Stage(contextlib.ExitStack):
    """What one kind of client has for one case. All kinds play the case at the same time, each on a thread."""

    def __init__(self, cell, kind, barrier, steps, command):
        super().__init__()
        self.cell, self.kind, self.path = cell, kind, f"/{kind}-{next(NUMBERS)}"
        self.commands = Commands(cell)
        self._barrier, self._steps, self._command = barrier, steps, command

    def client(self, servers="", ttl_s=LONG_S, kind="", security=(), fails="ok", **options):
        servers = servers or self.cell.chubby_hosts()
        command = None if kind else self._command
        driver = self.enter_context(Driver(kind or self.kind, servers, ttl_s, security, command=command, **options))
        driver.result(fails)
        return driver

    def rival(self, ttl_s=LONG_S):
        """Returns a client in another language."""
        return self.client(ttl_s=ttl_s, kind="threads" if self.kind == "go" else "go")

    def relayed(self, ttl_s=LONG_S, **options):
        relay = self.enter_context(LockRelay(self.cell, **options))
        return self.client(relay.address, ttl_s), relay

    def once(self, step):
        """Does something to the cell when all kinds have come this far."""
        if self._barrier.wait() == 0:
            self._steps.submit(step).result()
        self._barrier.wait()

    def await_line(self, holders, waiters, suffix=""):
        path = self.path + suffix

        def line():
            locks = json.loads(self.commands.run("locks", "--json")[1])["locks"]
            return next(((len(it["holders"]), len(it["waiters"])) for it in locks if it["path"] == path), (0, 0))

        wait_for(lambda: line() == (holders, waiters), 15, lambda: f"{path} has {line()} holders and waiters", 0.1)


def play(scene, kinds, cell, steps, commands=None):
    """`commands` replaces the driver of each kind, but not those of the rivals."""
    barrier = threading.Barrier(len(kinds))

    def act(kind):
        try:
            with Stage(cell, kind, barrier, steps, commands and commands[kind]) as stage:
                scene(stage, stage.path)
        except threading.BrokenBarrierError:
            pass  # Another kind has failed.
        except BaseException:
            barrier.abort()
            raise

    with concurrent.futures.ThreadPoolExecutor(len(kinds)) as pool:
        list(pool.map(act, kinds))


def case(kinds=KINDS):
    def add(scene):
        CASES[scene.__name__] = functools.partial(play, scene, kinds)
        return scene
    return add


def eventually(client, *words, gives):
    """Waits until the last result of the command is this one."""
    wait_for(lambda: client(*words)[-1:] == str(gives).split(), 15, f"{client.kind}: {words} gives {gives}", 0.05)


def settles(client, *words, on):
    """Waits until the command has exactly these results."""
    wait_for(lambda: client(*words) == on.split(), 15, lambda: f"{client.kind}: {words}: {client(*words)}", 0.05)


def start_the_rest(cell):
    cell.start(*(number for number, replica in cell.replicas.items() if not replica.running()))
    cell.wait_serving()
