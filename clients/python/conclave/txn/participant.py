"""What takes part in transactions, and what those that speak SQL have in common."""
import abc
import contextlib
import socket
from typing import Any, Mapping, Tuple

from .record import Branch, Outcome


class NotSetUp(Exception):
    """The database cannot take part; the text names the setting."""


class Participant(abc.ABC):
    """One branch of one transaction, on a connection that the program has opened and goes on using.

    All calls but interrupt() come one after the other, from any thread. What they raise is told to the program.
    """

    # After begin(): which run of which server it is, the same by every connection to it. A copy of a database has the
    # same name, and another run. Empty: nobody can tell.
    run = ""

    @abc.abstractmethod
    def begin(self, branch: Branch) -> str:
        """From now on what is done on the connection belongs to the branch. Returns the database's name: the same by
        every connection to it, and nothing else has it. If it raises, the connection is as it was."""

    def flush(self) -> bool:
        """Sends changes that the program has buffered, and returns whether there were any. commit() first calls it
        until no participant has any, on the program's thread. If it raises, the transaction is rolled back."""
        return False

    def seal(self) -> None:
        """Runs once after flush(), in the same way. No changes need to be accepted after it."""

    @abc.abstractmethod
    def prepare(self) -> None:
        """Promises to commit. If it raises, the branch may be prepared all the same."""

    @abc.abstractmethod
    def end(self, commit: bool) -> None:
        """Commits what is prepared, or rolls back the branch whatever became of it. If it raises, it may not have
        ended."""

    def let_go(self) -> None:
        """The branch has not ended, and others are to end it: nothing of this connection may stand in their way."""

    def release(self, outcome: Outcome, is_usable: bool) -> None:
        """Gives the connection back to the program. It runs last, on the program's thread. `is_usable` is false if the
        branch could not be ended on the connection."""

    @abc.abstractmethod
    def interrupt(self) -> None:
        """From another thread, maybe while a call is under way: it is to fail soon. The connection is lost by that."""


class Wire:
    """The socket below a connection, so that another thread can end a call on it."""

    def __init__(self, descriptor: int) -> None:
        # One of our own: the driver may close its own at any time, and the system give out its number again.
        self._socket = socket.fromfd(descriptor, socket.AF_INET, socket.SOCK_STREAM)  # of whatever family it is

    def cut(self) -> None:
        """The connection is over, for both sides."""
        with contextlib.suppress(OSError):  # it was before
            self._socket.shutdown(socket.SHUT_RDWR)

    def __del__(self) -> None:
        self._socket.close()


def ask(cursor: Any, sql: str, **options: Any) -> Tuple[Any, ...]:
    """Returns the first row of the answer, with text as str, and closes the cursor."""
    with contextlib.closing(cursor):
        cursor.execute(sql, **options)
        row = cursor.fetchone() if cursor.description else ()
    values = row.values() if isinstance(row, Mapping) else row
    return tuple(value.decode(errors="replace") if isinstance(value, bytes) else value for value in values)
