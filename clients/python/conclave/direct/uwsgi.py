"""Adapts to uWSGI, which forks from C and does not reset the interpreter lock in the new worker.

The worker hangs if a thread of the master has that lock at the fork, or waits for it. So the master keeps a session,
and its thread, only while it has a file open.
"""
import functools
import sys
import threading

from ..retries import warn
from ..waiting import AFTER_RUN
from .driver import RUNNING
from .machine import END_S, Machine


def is_master() -> bool:
    """uWSGI itself provides the module `uwsgi`."""
    uwsgi = sys.modules.get("uwsgi")
    return uwsgi is not None and hasattr(uwsgi, "worker_id") and not uwsgi.worker_id() and not uwsgi.mule_id()


def lacks_threads() -> bool:
    """Without `--enable-threads`, other threads run only while uWSGI runs Python code."""
    return not getattr(sys.modules.get("uwsgi"), "has_threads", True)


def check_background_work() -> None:
    if lacks_threads() and is_master():
        raise RuntimeError("a watch or a registration cannot start before uWSGI forks: start it in the worker, and "
                           "pass --enable-threads")


def is_idle(machine: Machine) -> bool:
    return not any(handle.is_in_use for handle in machine.calls.handles.copy().values())


def end_if_idle(machine: Machine) -> None:
    if is_idle(machine):  # Another thread may have opened a file meanwhile.
        machine.end()


def end_idle_sessions() -> None:
    drivers = RUNNING.copy()
    is_loading = is_master() and threading.current_thread() is threading.main_thread()
    if is_loading and all(is_idle(driver.machine) for driver in drivers):
        for driver in drivers:
            driver.post(functools.partial(end_if_idle, driver.machine))
        for thread in threading.enumerate():
            if thread.name in ("conclave", "conclave_dial"):
                thread.join(2 * END_S)


@functools.lru_cache(maxsize=None)
def adapt() -> None:
    """Is called for each new client, and acts once."""
    if is_master():
        AFTER_RUN.append(end_idle_sessions)
    if lacks_threads():
        warn("uWSGI runs without --enable-threads, so leases are renewed only during requests: "
             "watches, registrations and locks that outlast a request need that option")
