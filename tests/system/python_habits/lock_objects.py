"""Cases for a lock object that threads or tasks share, and acquire without a `with` statement."""
import asyncio
import concurrent.futures
import contextvars

from harness.cases import expect
from harness.cell import wait_for
from harness.python_client import conclave
from python_habits.helpers import GUARD_S, connect, raises


def former_holder(cell, _):
    """The first thread must not take the acquisition of the second one for its own. The third one only helps."""
    with connect(cell) as client, concurrent.futures.ThreadPoolExecutor(1) as second:
        lock = client.lock("/former/lock")

        def write():
            return client.write("/former/data", b"", guard=lock)

        for is_lost in True, False:
            lock.acquire()
            generation = lock.generation
            write()
            if is_lost:
                client.delete("/former/lock", force=True)
                wait_for(lock.lost.is_set, 10, "the lock is lost")
                with raises(conclave.LockLost):
                    lock.release()
            else:
                lock.release()
            second.submit(lock.acquire).result()
            with raises(conclave.LockLost):
                write()
            with raises(conclave.LockLost):
                client.delete("/former/lock", guard=lock)
            seen = lock.held, lock.lost.is_set(), bool(lock.sequencer), lock.generation == generation
            expect(seen == (not is_lost, is_lost, not is_lost, is_lost), f"the former holder sees {seen}")
            second.submit(write).result()
            with concurrent.futures.ThreadPoolExecutor(1) as third:
                third.submit(write).result()
            contextvars.copy_context().run(write)  # FastAPI runs each job like this, on any thread of its pool.
            lock.release()


async def former_holder_task(cell, _):
    async with conclave.AsyncClient(cell.chubby_hosts(), timeout_s=GUARD_S) as client:
        lock = client.lock("/former/task")
        async with lock:
            await client.write("/former/data", b"", guard=lock)
        await asyncio.create_task(lock.acquire())
        with raises(conclave.LockLost):
            await client.write("/former/data", b"", guard=lock)
        await asyncio.create_task(client.write("/former/data", b"", guard=lock))
        await lock.release()


CASES = [former_holder, former_holder_task]
