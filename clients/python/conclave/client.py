"""The client for programs with threads. docs/develop/python.md is its manual."""
from typing import Iterable, List, Optional, Sequence, Union

from .backend import File
from .direct import files, followers, guards
from .direct.cell import Cell
from .direct.dialling import Tls
from .direct.guards import Guard
from .direct.machine import ConnectionState
from .direct.permits import Permits
from .discovery import Members, Registration, register, watch_members
from .election import Election
from .errors import SessionExpired
from .lock import Lock
from .locks import Locks
from .login import Password
from .txn import DIRECTORY, TIMEOUT_S, Outcome, Transaction
from .txn.settling import settle
from .waiting import run
from .watch import ValueWatch, Watch, start_watch


class Client:
    """Connects at once. Any thread may use it, and it opens a new session after an expiry or a fork.

    servers         "HOST:PORT,..." of one or more replicas. The default is $CONCLAVE_SERVERS, or 127.0.0.1:2190.
    ttl_s           The lease: how long the locks outlive this process if it fails. By default, the cell chooses.
    tls             An ssl.SSLContext, or False for no encryption. The default is the files in $CONCLAVE_TLS_*.
    user, password  Log in as a user of the cell. Each connection calls a `password` that is a function, and without
                    a `password` it reads $CONCLAVE_PASSWORD_FILE.
    users           "name:password" pairs for the scheme `digest`.
    timeout_s       The default timeout for connecting, and for every call that does not wait for a lock.
    """

    def __init__(self, servers: Union[str, Sequence[str], None] = None, *, ttl_s: Optional[float] = None,
                 tls: Tls = None, user: str = "", password: Password = "", users: Sequence[str] = (),
                 timeout_s: float = 10.0) -> None:
        self._backend = Cell(servers, ttl_s, tls, user, password, users, timeout_s)
        run(self._backend.connect())

    @property
    def state(self) -> ConnectionState:
        """This never blocks."""
        return self._backend.state

    def watch_state(self) -> ValueWatch[ConnectionState]:
        return followers.watch_state(self._backend)

    def read(self, name: str, *, timeout_s: Optional[float] = None) -> File:
        return run(files.read(self._backend, name, self._backend.deadline(timeout_s)))

    def write(self, name: str, contents: bytes, *, generation: Optional[int] = None, guard: Guard = None,
              timeout_s: Optional[float] = None) -> int:
        """Creates or replaces a file, and returns its new generation.

        With `generation`, this is a compare-and-swap, and 0 means that the file must not exist.
        With `guard`, an exclusive lock or its sequencer, it writes only while that is held, or else raises LockLost.
        """
        return run(guards.write(self._backend, name, contents, generation, guard, self._backend.deadline(timeout_s)))

    def delete(self, name: str, *, guard: Guard = None, force: bool = False, timeout_s: Optional[float] = None) -> None:
        """Deletes a file or an empty directory. Without `force`, only its exclusive holder may delete a locked one."""
        run(guards.delete(self._backend, name, guard, force, self._backend.deadline(timeout_s)))

    def mkdir(self, name: str, *, timeout_s: Optional[float] = None) -> None:
        """Creates a directory and its parents, unless they exist."""
        run(files.mkdir(self._backend, name, self._backend.deadline(timeout_s)))

    def children(self, name: str, *, timeout_s: Optional[float] = None) -> List[str]:
        """Returns the sorted names in a directory."""
        return run(files.children(self._backend, name, self._backend.deadline(timeout_s)))

    def watch(self, name: str, *, timeout_s: Optional[float] = None) -> Watch:
        """Follows a file, which need not exist. The timeout applies to reading the first version."""
        return run(start_watch(self._backend, name, self._backend.deadline(timeout_s)))

    def register(self, name: str, contents: bytes = b"", *, timeout_s: Optional[float] = None) -> Registration:
        """Creates an ephemeral file, and restores it after an expired session, until it or the client is closed."""
        return Registration(run(register(self._backend, name, contents, self._backend.deadline(timeout_s))))

    def watch_members(self, directory: str, *, timeout_s: Optional[float] = None) -> ValueWatch[Members]:
        """Follows the names and contents of the files in a directory, which need not exist."""
        return run(watch_members(self._backend, directory, self._backend.deadline(timeout_s)))

    def lock(self, name: str, *, shared: bool = False, timeout_s: Optional[float] = None, lock_delay_s: float = 0.0,
             ephemeral: bool = False) -> Lock:
        """For a `with` statement. It waits forever by default, and tries once with `timeout_s=0`.

        With `ephemeral`, a file that the lock creates is removed when no client holds or awaits the lock.
        """
        return Lock(self, name, shared=shared, timeout_s=timeout_s, lock_delay_s=lock_delay_s, ephemeral=ephemeral)

    def locks(self, *names: str, shared: Iterable[str] = (), timeout_s: Optional[float] = None,
              lock_delay_s: float = 0.0, ephemeral: bool = False) -> Locks:
        """For a `with` statement that acquires all of the locks or none."""
        return Locks(self, names, shared=shared, timeout_s=timeout_s, lock_delay_s=lock_delay_s, ephemeral=ephemeral)

    def semaphore(self, name: str, permits: int, *, timeout_s: Optional[float] = None,
                  lock_delay_s: float = 0.0) -> Lock:
        """Returns a lock that acquires whichever of the files `name-0`, `name-1` and so on is free first."""
        return Lock(self, name, shared=False, timeout_s=timeout_s, lock_delay_s=lock_delay_s,
                    take=Permits(self._backend, permits).take)

    def elect(self, name: str, identity: str, *, lock_delay_s: float = 0.0, ephemeral: bool = False) -> Election:
        """For a `for` loop, whose body runs each time this client is elected."""
        return Election(self, name, identity, lock_delay_s, ephemeral)

    def watch_leader(self, name: str, *, timeout_s: Optional[float] = None) -> ValueWatch[Optional[str]]:
        """Follows the identity of the leader, which is None while nobody leads."""
        return run(followers.watch_leader(self._backend, name, self._backend.deadline(timeout_s)))

    def leader(self, name: str, *, timeout_s: Optional[float] = None) -> Optional[str]:
        """Returns the identity of the current leader, if there is one."""
        return run(files.leader(self._backend, name, self._backend.deadline(timeout_s)))

    def check_sequencer(self, sequencer: str, *, timeout_s: Optional[float] = None) -> bool:
        """Asks the cell whether the sequencer's lock is still held."""
        return run(files.check_sequencer(self._backend, sequencer, self._backend.deadline(timeout_s)))

    def transaction(self, *, timeout_s: float = TIMEOUT_S, directory: str = DIRECTORY) -> Transaction:
        """Begins a transaction across databases (docs/addons/transactions.md)."""
        return Transaction(self, timeout_s=timeout_s, directory=directory)

    def settle(self, transaction: str, *, directory: str = DIRECTORY, timeout_s: Optional[float] = None) -> Outcome:
        """Returns the outcome of a transaction, and aborts the transaction if it is not yet decided.

        More than an hour after the transaction began, or after the cell was restored, the outcome may be UNKNOWN.
        """
        until_s = self._backend.deadline(timeout_s)
        try:
            return settle(self, transaction, directory, until_s)
        except SessionExpired:
            return settle(self, transaction, directory, until_s)

    def close(self) -> None:
        """Removes registrations, tells the holders of locks to stop, and then ends the session, which frees the locks.

        If the calling thread is a holder itself, as in a signal handler, the session ends in the background.
        """
        run(self._backend.close(waits_for_holders=not self._backend.has_lock_of_this_thread()))

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
