"""Lets one coroutine serve both threads and asyncio.

The coroutines of this package suspend only in `wait`. A runner resumes them, and closes them when its caller is
interrupted or cancelled. Their clean-up code therefore runs at once, and must not wait.
"""
import _thread
import asyncio
import contextlib
import inspect
import os
import threading
import types
from typing import Any, Callable, Coroutine, Dict, Generator, List, Optional, Sequence, Tuple, TypeVar

from .clock import now_s

T = TypeVar("T")
Steps = Coroutine[Any, Any, T]
AFTER_RUN: List[Callable[[], None]] = []  # These are called at the end of each `run`.


class Signal:
    """Is set once. It uses no mutex, so signal handlers, finalizers and forked processes cannot deadlock on it."""

    def __init__(self) -> None:
        self.is_set = False
        self._listeners: Dict[Callable[[], None], None] = {}

    def set(self) -> None:
        self.is_set = True
        while self._listeners:
            try:
                listener, _ = self._listeners.popitem()
            except KeyError:  # Another thread took the last one.
                return
            listener()

    def listen(self, listener: Callable[[], None]) -> None:
        """The listener is called once, on any thread, and must not block."""
        self._listeners[listener] = None
        if self.is_set:
            self.set()

    def forget(self, listener: Callable[[], None]) -> None:
        self._listeners.pop(listener, None)


def deadline_after(timeout_s: Optional[float]) -> Optional[float]:
    return None if timeout_s is None else now_s() + timeout_s


def left_s(until_s: Optional[float]) -> Optional[float]:
    return None if until_s is None else min(max(0.0, until_s - now_s()), threading.TIMEOUT_MAX)


@types.coroutine
def wait(until_s: Optional[float], *signals: Signal) -> Generator[Tuple[Signal, Optional[float]], None, bool]:
    """Returns whether one of the signals was set before the deadline."""
    first = Signal()
    try:
        for signal in signals:
            signal.listen(first.set)
        if not first.is_set:
            yield first, until_s
        return first.is_set
    finally:
        for signal in signals:
            signal.forget(first.set)


async def wait_for_any(signals: Sequence[Signal], timeout_s: Optional[float]) -> bool:
    return await wait(deadline_after(timeout_s), *signals)


def run(steps: Steps[T]) -> T:
    """Runs the coroutine on the calling thread."""
    try:
        while True:
            signal, until_s = steps.send(None)
            gate = threading.Lock()
            gate.acquire()
            signal.listen(gate.release)
            timeout_s = left_s(until_s)
            gate.acquire(timeout=-1 if timeout_s is None else timeout_s)
    except StopIteration as end:
        result: T = end.value
        return result
    finally:
        steps.close()
        for hook in AFTER_RUN:
            hook()


def has_green_threads() -> bool:
    """gevent and eventlet replace threads with greenlets, which a forked process inherits."""
    return not inspect.isbuiltin(_thread.start_new_thread)


def start_thread(name: str, work: Callable[[], None]) -> None:
    if has_green_threads():  # An inherited Thread fails when it ends.
        _thread.start_new_thread(work, ())
    else:
        threading.Thread(target=work, name=name, daemon=True).start()


def on_this_loop(callback: Callable[[], None]) -> Callable[[], None]:
    """Returns a listener that runs the callback in the current event loop."""
    loop = asyncio.get_running_loop()

    def listener() -> None:
        with contextlib.suppress(RuntimeError):  # The loop has been closed.
            loop.call_soon_threadsafe(callback)

    return listener


async def run_async(steps: Steps[T]) -> T:
    """Runs the coroutine in the calling task."""
    try:
        while True:
            signal, until_s = steps.send(None)
            woken = asyncio.Event()
            signal.listen(on_this_loop(woken.set))
            timeout_s = left_s(until_s)
            timer = None if timeout_s is None else asyncio.get_running_loop().call_later(timeout_s, woken.set)
            try:
                await woken.wait()
            finally:
                if timer:
                    timer.cancel()
    except StopIteration as end:
        result: T = end.value
        return result
    finally:
        steps.close()


def run_in_background(steps: Steps[None]) -> None:
    """Resumes the coroutine on whichever thread sets its signal, so it must neither block nor raise."""
    try:
        signal, until_s = steps.send(None)
    except StopIteration:
        return

    def time_out() -> None:
        run(wait_for_any([signal], left_s(until_s)))
        signal.set()

    if until_s is not None:
        start_thread("conclave_timer", time_out)
    process = os.getpid()  # A forked process can inherit the timer.
    signal.listen(lambda: run_in_background(steps) if process == os.getpid() else None)
