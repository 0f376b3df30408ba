"""The lock service, which has no peer."""
import contextlib
import functools
import resource
from typing import Any

import replica_operations
from harness.bulk import locks, zookeeper
from harness.bulk.protobuf import repeated
from harness.cases import expect
from proxies import FILES_OF_ITS_OWN, SESSIONS_OF_A_LOAD, Load, split
from trial import Group, Operation, Trial, names, together

DIRECTORY = 1  # its handle
HOLDERS = 100  # The master commits the calls of one session one after the other.
CACHING_SESSIONS_MAX = 19_600


def new_session(trial: Trial) -> Any:
    return trial.keep(locks.Session(trial.master_port("locks"), trial.timeout_s))


def holders(trial: Trial) -> list[Any]:
    """Returns sessions that together hold the locks of N files in one directory."""
    sessions, paths = [new_session(trial) for _ in range(HOLDERS)], names(b"/locks/", trial.size)
    sessions[0].calls([locks.open_node(DIRECTORY, b"/locks", locks.IF_MISSING, directory=True)])
    trial.zookeeper().write_all(map(zookeeper.create, paths))

    def lock_share(index: int) -> None:
        files = dict(enumerate(paths[index::HOLDERS], DIRECTORY + 1))
        sessions[index].calls(locks.open_node(handle, path) for handle, path in files.items())
        sessions[index].calls(map(locks.acquire, files))

    together([functools.partial(lock_share, index) for index in range(HOLDERS)])
    return sessions


def caching(trial: Trial) -> tuple[Any, list[Any], int]:
    """Returns a process that writes a file, the processes whose sessions have it cached, and how many these are."""
    room = resource.getrlimit(resource.RLIMIT_NOFILE)[1] - FILES_OF_ITS_OWN
    count, hosts = min(CACHING_SESSIONS_MAX, room, max(2, trial.size // 5)), trial.cluster.servers.chubby_hosts()
    writer = trial.keep(Load(hosts, 0, 1))
    writer.wait_for("opened")
    parts = split(count, -(-count // min(SESSIONS_OF_A_LOAD, room // 2)))
    readers = [trial.keep(Load(hosts, number, part)) for number, part in enumerate(parts, 1)]
    for reader in readers:
        reader.wait_for("opened")
    return writer, readers, count


def list_entries(trial: Trial, session: Any, call: bytes, field: int) -> int:
    """Measures a call, and returns the number of entries in that field of its reply."""
    with trial.measured():
        reply, = session.calls([call])
    return len(repeated(reply[field], 1))


def lock_fill(trial: Trial) -> None:
    """100 sessions open N files and acquire their locks."""
    with trial.measured():
        trial.need(holders)


def lock_list(trial: Trial) -> None:
    """N locks are listed, as by `conclave locks`."""
    expect(list_entries(trial, trial.need(holders)[0], locks.LIST_LOCKS, 12) == trial.size, "locks are missing")


def lock_directory(trial: Trial) -> None:
    """A directory with N files is read."""
    count = list_entries(trial, trial.need(holders)[0], locks.read_directory(DIRECTORY), 9)
    expect(count == trial.size, "files are missing")


def lock_monitoring(trial: Trial) -> None:
    """/metrics, the commands and the console's routes are read with N locks."""
    trial.need(holders)
    replica_operations.monitor(trial, "znode_count", trial.size)


def lock_snapshot(trial: Trial) -> None:
    """All replicas write a snapshot of N locks."""
    trial.need(holders)
    replica_operations.take_snapshot(trial)


def lock_session_end(trial: Trial) -> None:
    """The 100 sessions with N locks end at once."""
    sessions = trial.need(holders)
    with trial.measured():
        together([functools.partial(session.calls, [locks.END_SESSION]) for session in sessions])
    reply, = new_session(trial).calls([locks.LIST_LOCKS])
    expect(not reply.get(12), "locks are still held")


def lock_hoarder(trial: Trial) -> None:
    """A session that holds N/20 locks, and one more through N/100 handles, expires. All have a lock-delay."""
    session = new_session(trial)
    paths = [*names(b"/hoard", trial.size // 20), *[b"/hoard"] * max(1, trial.size // 100)]
    session.calls(locks.open_node(handle, path, locks.IF_MISSING, lock_delay_ms=1000)
                  for handle, path in enumerate(paths, 1))
    session.calls(locks.acquire(handle, shared=True) for handle in range(1, len(paths) + 1))
    waiter = new_session(trial)
    waiter.calls([locks.open_node(1, b"/hoard")])
    with trial.measured():
        session.close()
        waiter.calls([locks.await_lock(1)])


def lock_sessions(trial: Trial) -> None:
    """N/5 connected sessions, at most 19,600, are listed, as by `conclave sessions`."""
    _, _, count = trial.need(caching)
    expect(list_entries(trial, new_session(trial), locks.LIST_SESSIONS, 13) >= count, "sessions are missing")


def cached_change(trial: Trial) -> None:
    """A file that those sessions have cached is written, and all of them read it again."""
    writer, readers, _ = trial.need(caching)
    with trial.measured():
        writer.say("write changed")
        writer.wait_for("written")
        for reader in readers:
            with contextlib.suppress(BrokenPipeError):  # wait_for() reports why the process has exited.
                reader.say("read changed")
        for reader in readers:
            reader.wait_for("read")


GROUPS = [
    Group("zookeeper", [Operation(run, has_peer=False) for run in (
        lock_fill, lock_list, lock_directory, lock_monitoring, lock_snapshot, lock_session_end, lock_hoarder)],
        survives_elections=False),  # The bulk client does not resume its session.
    Group("zookeeper", [Operation(run, has_peer=False) for run in (lock_sessions, cached_change)]),
]
