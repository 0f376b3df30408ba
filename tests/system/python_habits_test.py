#!/usr/bin/python3
"""The Python client with threads, asyncio, fork and signals, directly and through a gateway.

    python_habits_test.py [--only NAME]

The folder python_habits/ has more cases. conformance_test.py has the failures of the cell and the network.
"""
import asyncio
import concurrent.futures
import contextlib
import contextvars
import functools
import gc
import itertools
import os
import re
import signal
import ssl
import subprocess
import sys
import threading
import time
import warnings
from unittest import mock

from harness.cases import Skipped, expect, options, run_cases
from harness.cell import ROOT, Cell, free_ports, wait_for
from harness.gateway import Gateway
from harness.lock_cell import LockCell
from harness.lock_commands import Commands
from harness.lock_relay import LockRelay
from harness.python_client import conclave
from harness.timing import STALL_S, expect_within, hang_guard
from python_habits import discovery, lock_objects
from python_habits.helpers import GUARD_S, both_ways, connect, locks_say, python, raises

conclave.holding.TRY_S = hang_guard(conclave.holding.TRY_S)

FORKED = """
import conclave, os, sys
connect = lambda: getattr(conclave, sys.argv[1])(sys.argv[2], timeout_s=60)
with connect() as client, client.lock(f"/forked/{sys.argv[1]}") as lock:
    if os.fork() == 0:
        print("child", lock.held, lock.lost.is_set())
        for use in (lambda: client), connect:
            try:
                with use().lock("/forked/child"):
                    print("works")
            except RuntimeError as error:
                print("refused", "fork" in str(error))
        lock.__exit__(None, None, None)
        client.close()
        os._exit(0)
    os.wait()
    print("parent", lock.held, client.check_sequencer(lock.sequencer))
"""

INTERRUPTED = """
import conclave, sys
client = conclave.Client(sys.argv[1], timeout_s=60)
try:
    with client.lock("/interrupted"):
        pass
except KeyboardInterrupt:
    print("interrupted")
input()
"""

SIGNALLED = """
import runpy, signal, sys

def print_and_signal(line, **options):
    print(line, **options)
    if line.startswith("leader"):
        sys.setprofile(lambda *_: signal.raise_signal(signal.SIGTERM))

del sys.argv[0]
runpy.run_path(sys.argv[0], {"print": print_and_signal}, "__main__")
sys.setprofile(None)
"""


@both_ways
def zero_timeout(client, other, path):
    with client.locks(f"{path}/a/b", f"{path}/c", timeout_s=0) as locks:
        expect(locks.held and not locks.lost.is_set(), "free locks in a new directory were not acquired")
        expect(locks.lost, "`stop or threading.Event()` would discard the event")
        with raises(TypeError):
            client.locks(path, shared=f"{path}/b")
        with raises(conclave.LockHeld), client.locks(f"{path}/b", f"{path}/c", timeout_s=0):
            pass
        with other.lock(f"{path}/b", timeout_s=GUARD_S):
            pass
    expect(locks.lost.is_set(), "released locks are not lost")


@both_ways
def one_lock_object_in_two_threads(client, other, path):
    for lock, together in (client.lock(path), 1), (client.lock(path, shared=True), 2), (client.locks(path), 1):
        meeting, inside = threading.Barrier(together, timeout=GUARD_S), []

        def work(number):
            for _ in range(10):
                with lock:
                    inside.append(number)
                    meeting.wait()
                    time.sleep(0.002)
                    expect(lock.held and len(inside) <= together, f"threads {inside} are inside")
                    inside.remove(number)

        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            list(pool.map(work, range(2)))
        with other.lock(path, timeout_s=GUARD_S):
            pass
    with other.lock(path) as lock, raises(RuntimeError, "not reentrant"), lock:
        pass


@both_ways
def recreated_file(client, other, path):
    with client.watch(path) as watch:
        versions = iter(watch)
        for text in b"one", b"two":
            expect(next(versions) == (b"", 0), "the file is not missing")
            generation = other.write(path, text)
            expect(next(versions) == (text, generation), "the new file was not seen")
            other.delete(path)
    expect(list(versions) == [], "the loop over a closed watch continues")


def lost_gateway(cell, _):
    """Timeouts hold, the holder is told, and what was given up is released when the gateway returns."""
    with Gateway(cell, grace_s=GUARD_S) as gateway, conclave.Session(gateway.target, timeout_s=GUARD_S) as session:
        handle = session.open("/lost-handle", write=True, create=True)
        with session.lock("/lost-held") as lock:
            gateway.process.send_signal(signal.SIGSTOP)
            os.waitpid(gateway.process.pid, os.WUNTRACED)
            for attempt in session.lock("/lost-new", timeout_s=0.2).__enter__, lambda: handle.acquire(timeout_s=0.2):
                began = time.monotonic()
                with raises(TimeoutError):
                    attempt()
                expect_within(time.monotonic() - began, 1, "a timeout of 0.2 s")
            expect(lock.lost.wait(), "the holder was not told")
            gateway.process.send_signal(signal.SIGCONT)
        locks_say(cell, "/lost-", present=False)


def late_gateway(cell, _):
    port, = free_ports(1)
    with python(ROOT / "examples/python/elect.py", f"127.0.0.1:{port}", "/late/leader", "me") as candidate:
        candidate.until("^unreachable")
        with Gateway(cell, port=port):
            candidate.until("^leader me")
            candidate.process.terminate()
            expect(candidate.code() == 0, candidate.error_text)


def signalled_example(cell, gateway):
    """The leader gets SIGTERM at every call and return, so its handler must not take a lock."""
    with python("-c", SIGNALLED, ROOT / "examples/python/elect.py", gateway.target, "/signalled", "me") as leader:
        leader.until("^done me")
        expect(leader.code() == 0, leader.error_text)
    locks_say(cell, "/signalled", present=False)


def gateway_manual(_, gateway):
    example = re.search(r"```python\n(.*?)```", (ROOT / "docs/develop/gateway.md").read_text(), re.DOTALL)[1]
    transfers = []
    exec(example.replace("127.0.0.1:2290", gateway.target),
         {"work_is_left": bool, "transfer": transfers.extend, "print": id})
    expect(len(transfers) == 3, f"the example got the sequencers {transfers}")


def check_fork(kind, target, child):
    with python("-c", FORKED, kind, target) as program:
        said = program.until("^parent")
        expect(said == ["child False True", child, child, "parent True True"], f"{kind}: {said}")
        expect(program.code() == 0, program.error_text)


def fork(cell, _):
    """kazoo 628: a child process hangs in a client that it has inherited."""
    check_fork("Client", cell.chubby_hosts(), "works")


def fork_with_grpc(_, gateway):
    plain = "import grpc, os, sys; channel = grpc.insecure_channel(sys.argv[1]); os.fork(); os._exit(0)"
    try:
        subprocess.run([sys.executable, "-c", plain, gateway.target], timeout=GUARD_S, capture_output=True, check=True)
    except subprocess.TimeoutExpired:
        raise Skipped("this build of grpcio hangs in fork() even without Conclave") from None
    check_fork("Session", gateway.target, "refused True")


def keyboard_interrupt(cell, _):
    with connect(cell) as client, client.lock("/interrupted"), python("-c", INTERRUPTED, cell.chubby_hosts()) as waiter:
        locks_say(cell, "waited for")
        waiter.process.send_signal(signal.SIGINT)
        waiter.until("interrupted")
        locks_say(cell, "waited for", present=False)


def leaving_an_election(cell, _):
    with connect(cell) as client:
        election = client.elect("/leaving", "me")
        for _ in election:
            expect(client.leader("/leaving") == "me", "the identity is missing")
            break
        expect(client.read("/leaving").contents == b"", "`break` did not clear the identity")
        with raises(KeyError):
            for _ in election:
                raise KeyError()
        locks_say(cell, "/leaving", present=False)
        for term in election:
            threading.Thread(target=client.close).start()
            expect(term.lost.wait(GUARD_S), "the leader was not told that its client closes")


async def cancellation(cell, _):
    async def hold(*paths, seconds=GUARD_S):
        async with contextlib.AsyncExitStack() as stack:
            for path in paths:
                await stack.enter_async_context(client.lock(path))
            entered.set()
            await asyncio.sleep(seconds)

    entered = asyncio.Event()
    async with conclave.AsyncClient(cell.chubby_hosts(), timeout_s=GUARD_S) as client:
        for step in range(100):  # The cancellation arrives in every phase of acquiring and releasing.
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(hold("/cancelled", seconds=0), step * 0.00005)
        locks_say(cell, "/cancelled", present=False)
        for cancels, ending in (False, conclave.LockLost), (True, asyncio.CancelledError):
            entered.clear()
            task = asyncio.create_task(hold("/nested/outer", "/nested/inner"))
            await entered.wait()
            Commands(cell).good("rm", "/nested/outer")
            if cancels:
                task.cancel()
            with raises(ending):
                await task
            expect(task.cancelling() == cancels, "the lock left its cancellation behind")
            locks_say(cell, "/nested", present=False)


async def blocked_event_loop(cell, _):
    """The lease continues. If the lock is lost nevertheless, the block does not end as if it had succeeded."""
    with LockRelay(cell) as relay:
        async with conclave.AsyncClient(relay.address, ttl_s=STALL_S, timeout_s=GUARD_S) as client:
            with raises(conclave.LockLost):
                async with client.lock("/blocked") as lock:
                    time.sleep(STALL_S)
                    locks_say(cell, "/blocked")
                    relay.is_cut = True
                    lock.lost.wait(GUARD_S)
            relay.heal()
            await asyncio.sleep(0.01)  # No cancellation follows.


async def stubborn_leader(cell, _):
    """The first cancellation is swallowed, and the second one is replaced by another exception."""
    async def lead(term):
        terms.append(term.generation)
        if len(terms) == 1:
            with raises(RuntimeError, "event loop"):
                term.lost.wait()
            Commands(cell).good("rm", "/stubborn")
            for _ in range(2):
                with contextlib.suppress(asyncio.CancelledError):
                    await asyncio.sleep(GUARD_S)
                    terms.append("not cancelled")
            raise ExceptionGroup("of a TaskGroup", [conclave.LockLost("/inner")])
        return "done"

    terms = []
    async with conclave.AsyncClient(cell.chubby_hosts(), timeout_s=GUARD_S) as client:
        expect(await client.elect("/stubborn", "me", lead) == "done" and len(terms) == 2, f"the terms were {terms}")
    expect(not asyncio.current_task().cancelling(), "the lock left a cancellation behind")


async def clean_up(cell, _):
    """A second lost lock does not interrupt the clean-up. The program's own cancellation then ends the election."""
    async def lead(_):
        async with client.lock("/clean/inner", lock_delay_s=60) as inner:
            with contextlib.suppress(asyncio.CancelledError):
                Commands(cell).good("rm", "/clean/leader")
                await asyncio.sleep(GUARD_S)
            await client.delete("/clean/inner")
            await asyncio.to_thread(inner.lost.wait)
            await asyncio.sleep(0.05)
            cleaned.append(election.cancel())
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.sleep(0)

    cleaned = []
    async with conclave.AsyncClient(cell.chubby_hosts(), timeout_s=GUARD_S) as client:
        election = asyncio.create_task(client.elect("/clean/leader", "me", lead, lock_delay_s=60))
        await asyncio.wait([election], timeout=GUARD_S)
        expect(cleaned == [True] and election.cancelled(), f"{len(cleaned)} clean-ups, and {election}")


def reused_lock_object(cell, _):
    with connect(cell) as client:
        for lock in client.locks("/reused"), client.lock("/reused"):
            with lock as first:
                pass
            with lock as second:
                expect(first.lost.is_set() and second.held and lock.held, "a former hold has come back")
        expect(first.generation < second.generation, "a former hold has the new token")


def closing_under_a_lock(cell, _):
    """A signal handler closes the client. The lock-delay extends the time to stop."""
    with connect(cell) as client:
        with raises(conclave.LockLost, "was closed"), client.lock("/closing", lock_delay_s=60) as lock:
            client.close()
            expect(lock.lost.is_set(), "the holder was not told")
            time.sleep(1.5)
            expect("/closing" in Commands(cell).run("locks")[1], "the lock was freed under its holder")
    locks_say(cell, "/closing", present=False)


def tls_from_the_environment(cell, _):
    with LockCell("only") as other, mock.patch.dict(os.environ, CONCLAVE_TLS_CA=str(other.sign("client")[0])):
        with raises(TimeoutError, "CONCLAVE_TLS_CA.*tls=False"):
            connect(cell, timeout_s=STALL_S)
        connect(cell, tls=False).close()


def dropped_client(cell, _):
    before = set(threading.enumerate())
    connect(cell).children("/")
    wait_for(lambda: gc.collect() >= 0 and before.issuperset(threading.enumerate()), 10, "its thread ends", 0.1)


@both_ways
def acquire_and_release(client, other, path):
    lock = client.lock(path, timeout_s=0, ephemeral=True)
    with other.lock(path, ephemeral=True):
        expect(not lock.acquire(False) and not lock.acquire(timeout_s=0.2), "a held lock was acquired")
        with raises(conclave.LockHeld):
            lock.acquire()
    expect(lock.acquire(timeout_s=GUARD_S) and lock.held, "a free lock was not acquired")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(lock.release).result()
    with raises(RuntimeError, "already been released"):
        lock.release()
    directory, _, name = path.rpartition("/")
    wait_for(lambda: name not in other.children(directory), 10, "the file is removed")


def permits_released_by_a_pool(cell, _):
    with connect(cell) as client, concurrent.futures.ThreadPoolExecutor(4) as pool:
        semaphore = client.semaphore("/pool/permit", 4, timeout_s=GUARD_S)
        for _ in range(20):
            expect(all(semaphore.acquire() for _ in range(4)) and not semaphore.acquire(False), "the limit is not 4")
            list(pool.map(lambda _: semaphore.release(), range(4)))
        locks_say(cell, "/pool", present=False)


def block_that_changes_threads(cell, _):
    """FastAPI runs each half of a dependency in a copy of the request's context, on any thread of its pool."""
    def dependency(lock):
        with lock as held:
            yield held

    def step(pool, generator):
        return pool.submit(contextvars.copy_context().run, next, generator, None)

    with connect(cell) as client, concurrent.futures.ThreadPoolExecutor(1) as pool:
        lock = client.lock("/dependency")
        first, second = dependency(lock), dependency(lock)
        step(pool, first).result()
        waiter = step(pool, second)
        wait_for(lambda: waiter.done() or "waited for" in Commands(cell).run("locks")[1], 10, "the second one waits")
        next(first, None)
        expect(waiter.result().held, "the second request has not got the lock")
        step(pool, second).result()
        lock = client.lock("/dependency", shared=True)
        first, second = dependency(lock), dependency(lock)
        kept, left = step(pool, first).result(), step(pool, second).result()
        next(second, None)
        expect(kept.held and not left.held, "a block has released the lock of another one")
        next(first, None)


def exception_at_any_point(cell, _):
    """A signal handler can raise at the start of any function, and after any call. Finalizers swallow it."""
    def interrupt(frame, event, _):
        if event in ("call", "c_return") and next(points) == point:
            raise KeyboardInterrupt()

    with connect(cell) as client, mock.patch("sys.unraisablehook"), warnings.catch_warnings(action="ignore"):
        for lock in client.lock("/any/a", timeout_s=GUARD_S), client.locks("/any/a", "/any/b", timeout_s=GUARD_S):
            with lock:
                pass
            for point in itertools.count():
                points = itertools.count()
                try:
                    sys.setprofile(interrupt)
                    with lock:
                        pass
                    sys.setprofile(None)
                except KeyboardInterrupt:
                    expect(not lock.held, f"the lock is still held after an exception at point {point}")
                if next(points) <= point:
                    break
            expect(point > 100, f"only {point} points were tried")
        locks_say(cell, "/any", present=False)


async def failed_task_group(cell, _):
    """In Python 3.11 and 3.12, the task then counts as being cancelled. A real cancellation must still end it."""
    async def fail():
        raise OSError()

    async def lead(_):
        with contextlib.suppress(ExceptionGroup):
            async with asyncio.TaskGroup() as group:
                group.create_task(fail())
        terms.put_nowait(None)
        try:
            await asyncio.sleep(GUARD_S)
        finally:
            await asyncio.sleep(0.05)

    terms = asyncio.Queue()
    async with conclave.AsyncClient(cell.chubby_hosts(), ttl_s=STALL_S, timeout_s=GUARD_S) as client:
        election = asyncio.create_task(client.elect("/group", "me", lead, lock_delay_s=1))
        for _ in range(2):
            await asyncio.wait([election, term := asyncio.create_task(terms.get())], return_when="FIRST_COMPLETED")
            expect(term.done(), f"the election has ended: {election}")
            Commands(cell).good("rm", "/group")
        election.cancel()
        await asyncio.wait([election], timeout=GUARD_S)
        expect(election.cancelled() and terms.empty(), "the program's cancellation was swallowed")
        lock = client.lock("/group")
        expect(await lock.acquire() and not await client.lock("/group").acquire(False), "the lock is not exclusive")
        await lock.release()
        expect(not lock.held, "the lock was not released")


def logins(*_):
    with LockCell("both") as cell:
        Commands(cell).run("user", "add", "alice", "--file", cell.directory / "users", text="right password\n")
        cell.begin()
        with Gateway(cell) as gateway:
            conclave.Session(gateway.target, user="alice", password="right password", timeout_s=GUARD_S).close()
            with raises(conclave.CallError):
                conclave.Session(gateway.target, user="alice", password="wrong password", timeout_s=STALL_S)
        with raises(TimeoutError):
            connect(cell, tls=ssl.create_default_context(), timeout_s=1)  # It does not trust the cell's authority.


CASES = [zero_timeout, one_lock_object_in_two_threads, recreated_file, lost_gateway, late_gateway, signalled_example,
         gateway_manual, fork, fork_with_grpc, keyboard_interrupt, leaving_an_election, cancellation,
         blocked_event_loop, stubborn_leader, reused_lock_object, clean_up, closing_under_a_lock, dropped_client,
         acquire_and_release, permits_released_by_a_pool, block_that_changes_threads, exception_at_any_point,
         failed_task_group, logins, tls_from_the_environment, *discovery.CASES, *lock_objects.CASES]


def main():
    def run(case):
        if coroutine := case(cell, gateway):
            asyncio.run(coroutine)

    cases = {case.__name__: functools.partial(run, case) for case in CASES}
    only = options(cases, __doc__).parse_args().only
    with Cell() as cell:
        cell.begin()
        with Gateway(cell, client_timeout_s=GUARD_S) as gateway:
            return run_cases(cases, only, cell.evidence)


if __name__ == "__main__":
    sys.exit(main())
