"""The lock service, which has no peer."""
import resource
from typing import Any

import replica_operations
from bulk import locks
from bulk.protobuf import repeated
from cases import expect
from proxies import FILES_OF_ITS_OWN, SESSIONS_OF_A_LOAD, Load, split
from trial import Group, Operation, Trial, names

DIRECTORY = 1  # its handle
CACHING_SESSIONS_MAX = 19_600


def new_session(trial: Trial) -> Any:
    return trial.keep(locks.Session(trial.master_port("locks"), trial.timeout_s))


def holder(trial: Trial) -> Any:
    """Returns a session that holds the locks of N files in one directory."""
    session, paths = new_session(trial), names(b"/locks/", trial.size)
    session.calls([locks.open_node(DIRECTORY, b"/locks", locks.IF_MISSING, directory=True)])
    for first in range(0, len(paths), 10_000):
        files = dict(enumerate(paths[first:first + 10_000], DIRECTORY + 1 + first))
        session.calls(locks.open_node(handle, path, locks.IF_MISSING) for handle, path in files.items())
        session.calls(map(locks.acquire, files))
    return session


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
    """One session creates N files and acquires their locks."""
    with trial.measured():
        trial.need(holder)


def lock_list(trial: Trial) -> None:
    """N locks are listed, as by `conclave locks`."""
    expect(list_entries(trial, trial.need(holder), locks.LIST_LOCKS, 12) == trial.size, "locks are missing")


def lock_directory(trial: Trial) -> None:
    """A directory with N files is read."""
    count = list_entries(trial, trial.need(holder), locks.read_directory(DIRECTORY), 9)
    expect(count == trial.size, "files are missing")


def lock_monitoring(trial: Trial) -> None:
    """/metrics, the commands and the console's routes are read with N locks."""
    trial.need(holder)
    replica_operations.monitor(trial, "znode_count", trial.size)


def lock_snapshot(trial: Trial) -> None:
    """All replicas write a snapshot of N locks."""
    trial.need(holder)
    replica_operations.take_snapshot(trial)


def lock_session_end(trial: Trial) -> None:
    """The session with N locks ends."""
    session = trial.need(holder)
    with trial.measured():
        session.calls([locks.END_SESSION])
    reply, = new_session(trial).calls([locks.LIST_LOCKS])
    expect(not reply.get(12), "locks are still held")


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
            reader.say("read changed")
        for reader in readers:
            reader.wait_for("read")


GROUPS = [
    Group("zookeeper", [Operation(run, has_peer=False) for run in (
        lock_fill, lock_list, lock_directory, lock_monitoring, lock_snapshot, lock_session_end)],
        survives_elections=False),  # The bulk client does not resume its session.
    Group("zookeeper", [Operation(run, has_peer=False) for run in (lock_sessions, cached_change)]),
]
