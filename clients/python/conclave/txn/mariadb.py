"""MariaDB in transactions over several databases: XA, by PyMySQL or mysqlclient (MySQLdb).

The server must be MariaDB 10.5 or later, where a prepared branch outlives its connection (MDEV-742).
"""
import contextlib
import inspect
from typing import Any, Tuple

from .orm import adapt
from .participant import NotSetUp, Participant, Wire, ask
from .record import Branch, Outcome

# mysqld_error.h
UNKNOWN_VARIABLE = 1193
NO_SUCH_BRANCH = 1397              # XAER_NOTA
SERVER_LOST = 2013                 # CR_SERVER_LOST
CLIENT_ERRORS = range(2000, 3000)  # errmsg.h: the connection is lost


def mariadb(connection: Any) -> Participant:
    """Takes a connection of PyMySQL or mysqlclient, or a Connection or Session of SQLAlchemy that uses one. The
    connection must have begun nothing since its last commit() or rollback(). It is closed if the branch cannot be ended
    over it: as long as it is open nobody else can."""
    return adapt(connection, lambda raw, _: _Mariadb(raw))


class _Mariadb(Participant):
    """It takes a user lock of the branch's name: by that others find out which connection stands in their way."""

    def __init__(self, connection: Any) -> None:
        self._connection = connection
        self._lock = ""
        self._xid = ""
        self._work_ended = False
        self._may_be_prepared = False

    def begin(self, branch: Branch) -> str:
        connection = self._connection
        if not hasattr(connection, "thread_id") or inspect.iscoroutinefunction(connection.ping):
            raise TypeError(f"txn.mariadb() needs a synchronous connection of PyMySQL or mysqlclient, not "
                            f"{type(connection).__name__}")
        with contextlib.closing(connection.cursor()) as cursor:  # The program may have passed a wrapper.
            self._unwrapped = getattr(cursor, "connection", connection)
        self._lock, self._xid = f"'{branch.name}'", f"'{branch.common}','{branch.number}'"
        try:
            where, identity, self.run, flushes = (str(value) for value in self._ask(
                "SELECT CONCAT(@@hostname, ':', @@port), LEFT(SHA1(CONCAT(@@datadir, @@server_uid)), 12), "
                "RIGHT(UUID(), 17), @@GLOBAL.innodb_flush_log_at_trx_commit"))
        except connection.Error as error:
            if number_of(error) != UNKNOWN_VARIABLE:
                raise
            raise NotSetUp(f"the server is {self._ask('SELECT VERSION()')[0]}: transactions over several "
                           "databases need MariaDB 10.5 or later, in a release that has server_uid") from None
        if flushes not in ("1", "3"):
            raise NotSetUp(f"MariaDB at {where} cannot join the transaction: a crash could undo its commits, because "
                           f"innodb_flush_log_at_trx_commit is {flushes}; set it to 1")
        self._wire = Wire(connection.fileno() if hasattr(connection, "fileno") else connection._sock.fileno())
        self._ask(f"SELECT GET_LOCK({self._lock}, 0)")
        try:
            self._ask(f"XA START {self._xid}")
        except BaseException:
            self._release_lock()
            raise
        self._forbid_reconnect()
        return f"mariadb {where}/{identity}"

    def prepare(self) -> None:
        self._end_work()
        try:
            self._ask(f"XA PREPARE {self._xid}")
        except self._connection.Error as error:
            self._may_be_prepared = is_lost(error)
            raise
        self._may_be_prepared = True

    def end(self, commit: bool) -> None:
        connection = self._connection
        if not commit:
            with contextlib.suppress(connection.Error):  # a deadlock may have ended the work before
                self._end_work()
        try:
            self._ask(f"XA {'COMMIT' if commit else 'ROLLBACK'} {self._xid}")
        except connection.Error as error:
            # What was not prepared ends with its connection, or has been rolled back already.
            gone = is_lost(error) or number_of(error) == NO_SUCH_BRANCH
            if commit or self._may_be_prepared or not gone:
                raise
        self._release_lock()

    def let_go(self) -> None:
        self._wire.cut()

    def release(self, outcome: Outcome, is_usable: bool) -> None:
        for method in "connect", "ping":
            vars(self._unwrapped).pop(method, None)

    def interrupt(self) -> None:
        self._wire.cut()

    def _ask(self, sql: str) -> Tuple[Any, ...]:
        return ask(self._connection.cursor(), sql)

    def _forbid_reconnect(self) -> None:
        """After a reconnect, the program's statements would run outside the transaction, and might be committed."""
        connection = self._unwrapped

        def refuse(*_: object, **__: object) -> None:
            raise connection.OperationalError(SERVER_LOST, "the connection cannot be reopened while it is enlisted in "
                                                           "a transaction: roll the transaction back first")

        if hasattr(connection, "connect"):  # PyMySQL's ping() calls it.
            connection.connect = refuse
        else:  # In mysqlclient, the argument of ping() turns reconnecting on or off for all later statements.
            ping = connection.ping
            ping(False)
            connection.ping = lambda *_: ping(False)

    def _end_work(self) -> None:
        """No statement of the program is a part of the branch after this."""
        if not self._work_ended:
            self._work_ended = True
            self._ask(f"XA END {self._xid}")

    def _release_lock(self) -> None:
        with contextlib.suppress(self._connection.Error):  # a lost connection holds none
            self._ask(f"DO RELEASE_LOCK({self._lock})")


def number_of(error: Exception) -> int:
    """Zero: the driver's own."""
    number = error.args[0] if error.args else 0
    return number if isinstance(number, int) else 0


def is_lost(error: Exception) -> bool:
    return number_of(error) == 0 or number_of(error) in CLIENT_ERRORS
