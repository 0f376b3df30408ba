"""PostgreSQL in transactions over several databases, by psycopg2 or psycopg."""
import contextlib
import inspect
import time
from typing import Any, Tuple

from .orm import adapt
from .participant import NotSetUp, Participant, Wire, ask
from .record import Branch, Outcome

IN_TRANSACTION = 2  # PQTRANS_INTRANS: a transaction of which no statement has failed

# Appendix A of PostgreSQL's manual; LockGXact() in src/backend/access/transam/twophase.c says when.
UNDEFINED_OBJECT = "42704"  # no such prepared transaction
NOT_IN_STATE = "55000"      # somebody else is ending it
DENIED = "42501"            # another role has prepared it
BUSY_TRIES, BUSY_PAUSE_S = 100, 0.01
VERSION_OF_CHAIN = 120_000  # ROLLBACK AND CHAIN

# The cast fails if the marker of the branch is gone, because the program has ended the transaction and begun another.
# A session that does not wait for synchronous standbys must still wait for them when it prepares.
BEFORE_PREPARE = ("SELECT CAST(CASE pg_catalog.current_setting('conclave.branch', true) WHEN '{}' THEN '0' "
                  "ELSE 'the enlisted transaction ran COMMIT, ROLLBACK or RESET ALL' END AS int), "
                  "CASE WHEN pg_catalog.current_setting('synchronous_commit') IN ('off', 'local') "
                  "THEN pg_catalog.set_config('synchronous_commit', 'on', true) END")


def postgres(connection: Any) -> Participant:
    """Takes a connection of psycopg2 or psycopg, or a Connection or Session of SQLAlchemy that uses one. A driver's
    connection must have begun nothing since its last commit() or rollback()."""
    return adapt(connection, _Postgres)


class _Postgres(Participant):
    """The driver is told of a transaction in two phases, so that it refuses a commit() of the program, which would end
    this branch alone. But it is not told that it is prepared: it would refuse everything until it has ended it itself,
    and recovery may have been quicker."""

    def __init__(self, connection: Any, is_guarded: bool) -> None:
        self._connection = connection
        self._is_guarded = is_guarded  # The caller refuses the program's commit(), so an open transaction can join.
        self._has_joined = False
        self._name = ""
        self._role = "none"  # of the session
        self._begun = False  # as far as the driver knows
        self._may_be_prepared = False
        self._had_autocommit = False

    def begin(self, branch: Branch) -> str:
        connection = self._connection
        if not hasattr(connection, "tpc_begin") or inspect.iscoroutinefunction(connection.tpc_begin):
            raise TypeError(f"txn.postgres() needs a synchronous connection of psycopg2 or psycopg, not "
                            f"{type(connection).__name__}")
        self._check_pipeline()
        self._wire = Wire(connection.fileno())
        if connection.autocommit:
            connection.autocommit = False
            self._had_autocommit = True
        try:
            joins = self._is_guarded and connection.info.transaction_status == IN_TRANSACTION
            if not joins:
                connection.tpc_begin(branch.name)
                self._begun = True
            elif self._ask("SELECT pg_catalog.current_setting('conclave.branch', true)")[0]:
                raise RuntimeError("the connection is already enlisted in a transaction")
            system, database, process, prepared_max, self.run, self._role = self._ask(
                "SELECT system_identifier::text, pg_catalog.current_database(), pg_catalog.pg_backend_pid()::text, "
                "pg_catalog.current_setting('max_prepared_transactions') AS prepared_max, "
                "(pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time()) * 1000000)::bigint::text, "
                "pg_catalog.current_setting('role') FROM pg_catalog.pg_control_system()")
            if prepared_max == "0":
                raise NotSetUp(f"PostgreSQL database {database} cannot join the transaction: "
                               "max_prepared_transactions is 0; set it to at least max_connections in "
                               "postgresql.conf, on the standbys first, and restart each server")
            self._name = f"{branch.name}@{process}"  # recovery looks whether the connection is still there
            # After a new beginning, the program may still SET TRANSACTION.
            can_chain = not joins and connection.info.server_version >= VERSION_OF_CHAIN
            self._ask(f"{'ROLLBACK AND CHAIN; ' if can_chain else ''}SET LOCAL conclave.branch = '{self._name}'")
        except BaseException:
            self._leave()
            self.release(Outcome.ABORTED, True)
            raise
        self._begun, self._has_joined = True, joins
        return f"postgres {system}/{database}"

    def seal(self) -> None:
        self._check_pipeline()

    def prepare(self) -> None:
        """Only the role that prepares may end it (LockGXact() again). One that the transaction has taken for itself is
        gone by then, so it is given back first, behind what was deferred."""
        # The server would roll back, and report that as a success.
        if self._connection.info.transaction_status != IN_TRANSACTION:
            raise RuntimeError("an earlier statement failed or ended the transaction")
        self._may_be_prepared = True
        self._ask(f"SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL ROLE {quoted(self._role)}; "
                  f"{BEFORE_PREPARE.format(self._name)}; PREPARE TRANSACTION '{self._name}'; BEGIN")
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

    def release(self, outcome: Outcome, is_usable: bool) -> None:
        if self._had_autocommit:
            with contextlib.suppress(self._connection.Error):  # The connection may be closed.
                self._connection.autocommit = True

    def interrupt(self) -> None:
        self._wire.cut()

    def _ask(self, sql: str) -> Tuple[Any, ...]:
        """psycopg must not prepare these statements, and must return tuples whatever the program's row factory is."""
        if not hasattr(self._connection, "row_factory"):
            return ask(self._connection.cursor(), sql)
        return ask(self._connection.cursor(row_factory=lambda _: tuple), sql, prepare=False)

    def _check_pipeline(self) -> None:
        if getattr(self._connection.info, "pipeline_status", 0):
            raise RuntimeError("the connection is in pipeline mode: leave it before enlist() and commit()")

    def _take_role(self, role: str) -> str:
        """Returns the one before."""
        before, = self._ask("SELECT pg_catalog.current_setting('role')")
        self._ask(f"SET ROLE {quoted(role)}")
        self._connection.commit()
        return before

    def _leave(self) -> None:
        """Rolls back what is not prepared. Whose connection is lost has lost it."""
        if self._begun:
            self._begun = False
            with contextlib.suppress(self._connection.Error):
                (self._connection.rollback if self._has_joined else self._connection.tpc_rollback)()


def quoted(text: str) -> str:
    """As SQL takes it, whatever standard_conforming_strings is."""
    return "E'" + text.replace("\\", "\\\\").replace("'", "''") + "'"
