"""PostgreSQL in transactions over several databases, by psycopg2 or psycopg."""
import contextlib
import time
from typing import Any

from .participant import NotSetUp, Participant, Wire, ask
from .record import Branch

IN_TRANSACTION = 2  # PQTRANS_INTRANS: a transaction of which no statement has failed

# Appendix A of PostgreSQL's manual; LockGXact() in src/backend/access/transam/twophase.c says when.
UNDEFINED_OBJECT = "42704"  # no such prepared transaction
NOT_IN_STATE = "55000"      # somebody else is ending it
DENIED = "42501"            # another role has prepared it
BUSY_TRIES, BUSY_PAUSE_S = 100, 0.01
VERSION_OF_CHAIN = 120_000  # ROLLBACK AND CHAIN


def postgres(connection: Any) -> Participant:
    """`connection` is not in autocommit mode, and has begun nothing since its last commit() or rollback()."""
    return _Postgres(connection)


class _Postgres(Participant):
    """The driver is told of a transaction in two phases, so that it refuses a commit() of the program, which would end
    this branch alone. But it is not told that it is prepared: it would refuse everything until it has ended it itself,
    and recovery may have been quicker."""

    def __init__(self, connection: Any) -> None:
        self._connection = connection
        self._name = ""
        self._role = "none"  # of the session
        self._begun = False  # as far as the driver knows
        self._may_be_prepared = False

    def begin(self, branch: Branch) -> str:
        connection = self._connection
        self._wire = Wire(connection.fileno())
        connection.tpc_begin(branch.name)
        self._begun = True
        try:
            system, database, process, prepared_max, self.run, self._role = ask(
                connection, "SELECT system_identifier, pg_catalog.current_database(), pg_catalog.pg_backend_pid(), "
                "pg_catalog.current_setting('max_prepared_transactions'), "
                "(pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time()) * 1000000)::bigint::text, "
                "pg_catalog.current_setting('role') FROM pg_catalog.pg_control_system()")
            if prepared_max == "0":
                raise NotSetUp(f"PostgreSQL database {database} cannot join the transaction: "
                               "max_prepared_transactions is 0; set it to at least max_connections in "
                               "postgresql.conf, on the standbys first, and restart each server")
            if connection.info.server_version >= VERSION_OF_CHAIN:
                ask(connection, "ROLLBACK AND CHAIN")  # so that the program may still SET TRANSACTION
        except BaseException:
            self._leave()
            raise
        self._name = f"{branch.name}@{process}"  # recovery looks whether the connection is still there
        return f"postgres {system}/{database}"

    def prepare(self) -> None:
        """Only the role that prepares may end it (LockGXact() again). One that the transaction has taken for itself is
        gone by then, so it is given back first, behind what was deferred."""
        # The server would roll back, and report that as a success.
        if self._connection.info.transaction_status != IN_TRANSACTION:
            raise RuntimeError("an earlier statement failed or ended the transaction")
        self._may_be_prepared = True
        ask(self._connection, f"SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL ROLE {quoted(self._role)}; "
                              f"PREPARE TRANSACTION '{self._name}'; BEGIN")
        self._leave()  # what was just begun: the driver may be used again

    def end(self, commit: bool) -> None:
        self._leave()
        if not self._may_be_prepared:
            return
        try:
            self._end_prepared(commit)
        except self._connection.Error as error:
            if error.diag.sqlstate != DENIED:
                raise
            later = self._take_role(self._role)  # the transaction has taken another one for the rest of the session
            try:
                self._end_prepared(commit)
            finally:
                self._take_role(later)

    def _end_prepared(self, commit: bool) -> None:
        end = self._connection.tpc_commit if commit else self._connection.tpc_rollback
        for _ in range(BUSY_TRIES):
            try:
                return end(self._name)
            except self._connection.Error as error:
                if error.diag.sqlstate == UNDEFINED_OBJECT:
                    return None  # recovery was quicker
                if error.diag.sqlstate != NOT_IN_STATE:
                    raise
            time.sleep(BUSY_PAUSE_S)
        raise TimeoutError("another connection is committing or rolling back the prepared transaction")

    def interrupt(self) -> None:
        self._wire.cut()

    def _take_role(self, role: str) -> str:
        """Returns the one before."""
        before, = ask(self._connection, "SELECT pg_catalog.current_setting('role')")
        ask(self._connection, f"SET ROLE {quoted(role)}")
        self._connection.commit()
        return before

    def _leave(self) -> None:
        """Rolls back what is not prepared. Whose connection is lost has lost it."""
        if self._begun:
            self._begun = False
            with contextlib.suppress(self._connection.Error):
                self._connection.tpc_rollback()


def quoted(text: str) -> str:
    """As SQL takes it, whatever standard_conforming_strings is."""
    return "E'" + text.replace("\\", "\\\\").replace("'", "''") + "'"
