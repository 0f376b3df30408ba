"""SQLAlchemy in transactions: its Connection and Session as participants, and the changes that sessions buffer.

SQLAlchemy has no public way to find the sessions that use a connection, or to run the first half of a session's commit.
The private names used here work from version 1.4 to 2.1.
"""
import contextlib
import logging
import sys
from typing import Any, Callable, Iterator, List, Tuple

from .participant import Participant
from .record import Branch, Outcome

# Makes the participant for a driver's connection. The flag says that the program cannot commit on it by itself.
Driver = Callable[[Any, bool], Participant]


def adapt(connection: Any, driver: Driver) -> Participant:
    """SQLAlchemy is not imported here: a program that has not imported it does not use it."""
    sqlalchemy: Any = sys.modules.get("sqlalchemy")
    if sqlalchemy is None:
        return driver(connection, False)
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


def _binds_of(session: Any) -> List[Any]:
    return [session.bind, *list(vars(session).get("_Session__binds", vars(session).get("binds", {})).values())]


class _Flushing(Participant):
    """A driver's connection. Sessions that use it are flushed, but the program ends their transactions itself."""

    def __init__(self, connection: Any, driver: Driver) -> None:
        self._target = connection
        self._driver = driver
        self._listeners: List[Tuple[Any, str, Callable[..., None]]] = []

    def begin(self, branch: Branch) -> str:
        return self._begin_on(self._target, branch, is_guarded=False)

    def _begin_on(self, connection: Any, branch: Branch, is_guarded: bool) -> str:
        self._raw = _driver_connection(connection)
        self._inner = self._driver(self._raw, is_guarded)
        database = self._inner.begin(branch)
        self.run = self._inner.run
        for session, ours in self._sessions():
            self._guard(session, ours)
        return database

    def _sessions(self) -> Iterator[Tuple[Any, Any]]:
        """Yields the sessions that use the driver's connection, each with SQLAlchemy's Connection for it."""
        module: Any = sys.modules.get("sqlalchemy.orm.session")
        for reference in module._sessions.valuerefs() if module else ():
            session = reference()
            for connection in () if session is None else _binds_of(session) + _connections_of(session):
                if _driver_connection(getattr(connection, "_dbapi_connection", None)) is self._raw:
                    yield session, connection
                    break

    def _guard(self, session: Any, ours: Any) -> None:
        """After a rollback or a disconnect, a session takes a new connection, which would work outside the branch."""
        def refuse_another(_: Any, __: Any, connection: Any) -> None:
            if connection is not ours and (connection.engine is ours.engine or session is self._target):
                connection.invalidate()
                raise RuntimeError("the enlisted Session cannot use a second engine, or a new connection after a "
                                   "rollback: end the transaction across databases first")
        self._listen(session, "after_begin", refuse_another)

    def _listen(self, target: Any, name: str, listener: Callable[..., None]) -> None:
        sys.modules["sqlalchemy"].event.listen(target, name, listener)
        self._listeners.append((target, name, listener))

    def _stop_listening(self) -> None:
        while self._listeners:
            sys.modules["sqlalchemy"].event.remove(*self._listeners.pop())

    def flush(self) -> bool:
        pending = [session for session, _ in self._sessions() if session.new or session.dirty or session.deleted]
        for session in pending:
            session.flush()
        return bool(pending)

    def seal(self) -> None:
        self._inner.seal()

    def prepare(self) -> None:
        self._inner.prepare()

    def end(self, commit: bool) -> None:
        self._inner.end(commit)

    def let_go(self) -> None:
        self._inner.let_go()

    def release(self, outcome: Outcome, is_usable: bool) -> None:
        self._stop_listening()
        self._inner.release(outcome, is_usable)

    def interrupt(self) -> None:
        self._inner.interrupt()


class _Connection(_Flushing):
    """Its SQLAlchemy transaction ends with ours. SQLAlchemy may roll back earlier, for example after a failed flush.
    The pool may then give the driver's connection to another thread, so it is not used again."""

    def begin(self, branch: Branch) -> str:
        self._connection = self._connect()
        self._is_rolled_back = False
        database = self._begin_on(self._connection.connection, branch, is_guarded=True)
        if not self._connection.in_transaction():
            self._connection.begin()
        self._listen(self._connection, "commit", self._refuse_commit)
        self._listen(self._connection, "rollback", self._roll_back)
        self._listen(self._connection, "before_cursor_execute", self._check_active)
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

    def _check_active(self, *_: Any) -> None:
        if self._is_rolled_back:
            raise RuntimeError("SQLAlchemy rolled the transaction back, or closed its connection")

    def flush(self) -> bool:
        return not self._is_rolled_back and super().flush()

    def seal(self) -> None:
        if not self._is_rolled_back:
            super().seal()

    def prepare(self) -> None:
        self._check_active()
        super().prepare()

    def end(self, commit: bool) -> None:
        if not self._is_rolled_back:
            super().end(commit)

    def interrupt(self) -> None:
        if not self._is_rolled_back:
            super().interrupt()

    def release(self, outcome: Outcome, is_usable: bool) -> None:
        self._stop_listening()
        if not self._is_rolled_back:
            self._inner.release(outcome, is_usable)
        if not is_usable and not self._connection.closed:
            self._connection.invalidate()
        transaction = self._target.get_transaction()
        if transaction is None:
            return
        try:
            commits = outcome == Outcome.COMMITTED and (is_usable or self._detach(transaction))
            (transaction.commit if commits else transaction.rollback)()
        except Exception:  # An exception would make the program believe that nothing was committed.
            logging.getLogger("conclave").exception("SQLAlchemy failed after the transaction was %s", outcome.value)
            with contextlib.suppress(Exception):
                transaction.close()

    def _detach(self, transaction: Any) -> bool:
        """Returns whether SQLAlchemy's transaction can now commit without the lost connection."""
        return False


class _Session(_Connection):
    def _connect(self) -> Any:
        if self._target.twophase:
            raise TypeError("a Session with twophase=True cannot be enlisted: remove that option")
        return self._target.connection()

    def seal(self) -> None:
        if self._is_rolled_back:
            return
        if set(_connections_of(self._target)) != {self._connection}:
            raise RuntimeError("the enlisted Session has used a second engine, or was committed or closed")
        # This runs the before_commit hooks, releases savepoints, and flushes.
        self._target.get_transaction()._prepare_impl()
        super().seal()

    def _detach(self, transaction: Any) -> bool:
        for connection, of_connection, _, is_owned in set(transaction._connections.values()):
            (connection if is_owned else of_connection).close()
        transaction._connections.clear()
        return True
