"""SQLAlchemy in transactions: its Connection and Session as participants, and the changes that sessions buffer.

SQLAlchemy has no public way to find the sessions that use a connection, or to run the first half of a session's commit.
The private names used here are the same from version 1.4 to 2.1.
"""
import contextlib
import sys
from typing import Any, Callable, List

from .participant import Participant
from .record import Branch, Outcome

Driver = Callable[[Any], Participant]  # makes the participant for a driver's connection


def adapt(connection: Any, driver: Driver) -> Participant:
    """SQLAlchemy is not imported here: a program that has not imported it does not use it."""
    sqlalchemy: Any = sys.modules.get("sqlalchemy")
    if sqlalchemy is None:
        return driver(connection)
    orm: Any = sys.modules.get("sqlalchemy.orm")
    if orm and isinstance(connection, orm.scoped_session):
        connection = connection()
    if orm and isinstance(connection, orm.Session):
        return _Session(connection, driver)
    if isinstance(connection, sqlalchemy.engine.Connection):
        return _Connection(connection, driver)
    return _Flushing(connection, driver)


def _driver_connection(connection: Any) -> Any:
    """Unwraps a connection of SQLAlchemy's pool."""
    return getattr(connection, "dbapi_connection", connection)


def _connections_of(session: Any) -> List[Any]:
    """The SQLAlchemy connections that the session's transaction has used. Another thread may be changing them."""
    root = session.get_transaction()
    return [] if root is None else [entry[0] for entry in list(root._connections.values())]


class _Flushing(Participant):
    """A driver's connection. Sessions that use it are flushed, but the program ends their transactions itself."""

    def __init__(self, connection: Any, driver: Driver) -> None:
        self._target = connection
        self._driver = driver

    def begin(self, branch: Branch) -> str:
        return self._begin_on(self._target, branch)

    def _begin_on(self, connection: Any, branch: Branch) -> str:
        self._raw = _driver_connection(connection)
        self._inner = self._driver(self._raw)
        database = self._inner.begin(branch)
        self.run = self._inner.run
        return database

    def flush(self) -> None:
        module: Any = sys.modules.get("sqlalchemy.orm.session")
        for reference in module._sessions.valuerefs() if module else ():
            session = reference()
            if session is not None and any(map(self._is_ours, [session.bind, *_connections_of(session)])):
                session.flush()
        self._inner.flush()

    def _is_ours(self, connection: Any) -> bool:
        return _driver_connection(getattr(connection, "_dbapi_connection", None)) is self._raw

    def prepare(self) -> None:
        self._inner.prepare()

    def end(self, commit: bool) -> None:
        self._inner.end(commit)

    def let_go(self) -> None:
        self._inner.let_go()

    def release(self, outcome: Outcome, is_usable: bool) -> None:
        self._inner.release(outcome, is_usable)

    def interrupt(self) -> None:
        self._inner.interrupt()


class _Connection(_Flushing):
    """Its SQLAlchemy transaction ends with ours. SQLAlchemy may roll back earlier, for example after a failed flush."""

    def begin(self, branch: Branch) -> str:
        self._connection = self._connect()
        self._is_rolled_back = False
        database = self._begin_on(self._connection.connection, branch)
        if not self._connection.in_transaction():
            self._connection.begin()
        self._listeners = {"commit": self._refuse_commit, "rollback": self._roll_back}
        for name, listener in self._listeners.items():
            sys.modules["sqlalchemy"].event.listen(self._connection, name, listener)
        return database

    def _connect(self) -> Any:
        return self._target

    def _refuse_commit(self, _: Any) -> None:
        self._roll_back(None)
        raise RuntimeError("the connection is enlisted in a transaction across databases, and only that transaction "
                           "can commit it")

    def _roll_back(self, _: Any) -> None:
        """Ends the branch first, because the driver refuses its own rollback() during two-phase commit."""
        if not self._is_rolled_back:
            self._is_rolled_back = True
            try:
                self._inner.end(False)
            except Exception:  # A branch that is not prepared ends with its connection.
                self._inner.interrupt()
            self._inner.release(Outcome.ABORTED, True)

    def flush(self) -> None:
        if not self._is_rolled_back:
            super().flush()

    def prepare(self) -> None:
        if self._is_rolled_back:
            raise RuntimeError("SQLAlchemy rolled the transaction back, or closed its connection")
        super().prepare()

    # After a rollback, the pool may have given the driver's connection to another thread.
    def end(self, commit: bool) -> None:
        if not self._is_rolled_back:
            super().end(commit)

    def interrupt(self) -> None:
        if not self._is_rolled_back:
            super().interrupt()

    def release(self, outcome: Outcome, is_usable: bool) -> None:
        for name, listener in self._listeners.items():
            sys.modules["sqlalchemy"].event.remove(self._connection, name, listener)
        if not self._is_rolled_back:
            super().release(outcome, is_usable)
        if not is_usable and not self._connection.closed:
            self._connection.invalidate()
        # The outcome stands even if the connection is lost now, so that must not raise.
        with contextlib.suppress(sys.modules["sqlalchemy"].exc.DBAPIError):
            try:
                if outcome == Outcome.COMMITTED and is_usable:
                    self._target.get_transaction().commit()
            finally:
                if (rest := self._target.get_transaction()) is not None:
                    rest.rollback()


class _Session(_Connection):
    def _connect(self) -> Any:
        if self._target.twophase:
            raise TypeError("a Session with twophase=True cannot be enlisted: remove that option")
        return self._target.connection()

    def flush(self) -> None:
        if self._is_rolled_back:
            return
        root = self._target.get_transaction()
        if root is None or self._connection not in _connections_of(self._target):
            raise RuntimeError("the Session was committed or closed while it was enlisted")
        root._prepare_impl()  # This runs the before_commit hooks, releases savepoints, and flushes.
        if any(connection is not self._connection for connection in _connections_of(self._target)):
            raise RuntimeError("the Session has used a second engine, which is not enlisted: use one Session for each "
                               "database")
        self._inner.flush()
