"""Cases of txn_python_test.py about connections as applications configure them: the options of four drivers, their
pools, and SQLAlchemy. Each verdict is compared with what the databases hold."""
import asyncio
import contextlib
import itertools
import logging
import unittest

import MySQLdb
import MySQLdb.cursors
import psycopg
import psycopg2
import psycopg2.extras
import psycopg2.pool
import psycopg_pool
import pymysql
import sqlalchemy
from sqlalchemy import orm

from harness.cases import expect
from harness.python_client import conclave
from harness.timing import hang_guard

txn = conclave.txn
raises = unittest.TestCase().assertRaisesRegex
logging.getLogger("psycopg.pool").disabled = True  # It warns of the mistakes that are made here on purpose.
Base = orm.declarative_base()


class Entry(Base):
    __tablename__ = "entries"
    id = sqlalchemy.Column(sqlalchemy.Integer, primary_key=True, autoincrement=False)


class Pair:
    """A PostgreSQL and a MariaDB, each with a table into which every transaction inserts its number."""

    def __init__(self, client, postgres, mariadb):
        self.client, self.servers, self.numbers = client, (postgres, mariadb), itertools.count(1)
        self.postgres = postgres.connection().split(":", 1)[1]
        self.mariadb = {"unix_socket": str(mariadb.directory / "socket"), "user": "bank", "database": "bank"}
        self.committed = set()
        for server in self.servers:
            server.sql("CREATE TABLE entries (id INT PRIMARY KEY)")

    def begin(self):
        return self.client.transaction(timeout_s=hang_guard(10))

    def engines(self, **options):
        """Yields pairs of engines. SQLAlchemy has supported psycopg since version 2."""
        third = "psycopg2" if sqlalchemy.__version__.startswith("1.") else "psycopg"
        postgres = {"host": str(self.servers[0].directory), "user": "bank", "dbname": "postgres"}
        options["future"] = True
        for first, second in ("psycopg2", "pymysql"), (third, "mysqldb"):
            engines = (sqlalchemy.create_engine(f"postgresql+{first}://", connect_args=postgres, **options),
                       sqlalchemy.create_engine(f"mysql+{second}://", connect_args=self.mariadb, **options))
            yield engines
            for engine in engines:
                expect(engine.pool.checkedout() == 0, f"{engine}: {engine.pool.status()}")
                engine.dispose()

    @contextlib.contextmanager
    def entry(self, is_committed):
        """Yields a new number, which both databases or neither must have afterwards."""
        number = next(self.numbers)
        yield number
        if is_committed:
            self.committed.add(number)

    def check(self):
        for server in self.servers:
            found = set(map(int, server.sql("SELECT id FROM entries").split()))
            expect(found == self.committed, f"{server.kind} differs from the verdicts in {found ^ self.committed}")
            expect(server.prepared() == [], f"{server.kind} still has {server.prepared()}")


def insert(connection, number):
    with contextlib.closing(connection.cursor()) as cursor:
        cursor.execute(f"INSERT INTO entries VALUES ({number})")


def enlist(transaction, first, second):
    transaction.enlist(txn.postgres(first))
    transaction.enlist(txn.mariadb(second))


def commit_and_roll_back(pair, first, second):
    """The connections serve several transactions in turn."""
    for commits in (True, False, True):
        with pair.entry(commits) as number, contextlib.suppress(ZeroDivisionError), pair.begin() as transaction:
            enlist(transaction, first, second)
            insert(first, number)
            insert(second, number)
            if not commits:
                raise ZeroDivisionError
            ended = transaction.commit()
            expect(ended == txn.Ended(txn.Outcome.COMMITTED, True), f"{first}, {second}: {ended}")


def driver_options(pair):
    """Recovery knows a database by the name in the record, so no option may change that name."""
    firsts = [psycopg2.connect(pair.postgres, **options) for options in (
        {}, {"cursor_factory": psycopg2.extras.RealDictCursor}, {"cursor_factory": psycopg2.extras.NamedTupleCursor},
        {"connection_factory": psycopg2.extras.DictConnection}, {"options": "-c synchronous_commit=off"})]
    firsts[0].set_session(autocommit=True, isolation_level="SERIALIZABLE")
    firsts += [psycopg.connect(pair.postgres, **options) for options in (
        {"autocommit": True}, {"row_factory": psycopg.rows.dict_row}, {"row_factory": psycopg.rows.class_row(Entry)},
        {"prepare_threshold": 0}, {"cursor_factory": psycopg.ClientCursor}, {"client_encoding": "SQL_ASCII"})]
    seconds = [driver.connect(**pair.mariadb, **options) for driver in (pymysql, MySQLdb) for options in (
        {"autocommit": True}, {"cursorclass": driver.cursors.DictCursor}, {"cursorclass": driver.cursors.SSCursor},
        {"use_unicode": False}, {"init_command": "SET sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES'"})]
    names = set()
    for first, second in zip(firsts, itertools.cycle(seconds)):
        commit_and_roll_back(pair, first, second)
        for participant in txn.postgres(first), txn.mariadb(second):
            names.add(participant.begin(txn.Branch("0" * 12, "0" * 24, 1)))
            participant.end(False)
            participant.release(txn.Outcome.ABORTED, True)
    expect(len(names) == 2, f"{names}")
    expect(firsts[0].autocommit and firsts[5].autocommit and not firsts[1].autocommit, "autocommit is restored")
    for connection in firsts + seconds:
        connection.close()
    pair.check()


def pools(pair):
    """A connection that goes back to its pool too early fails the transaction."""
    with contextlib.closing(pymysql.connect(**pair.mariadb)) as second:
        older = psycopg2.pool.ThreadedConnectionPool(1, 1, pair.postgres)
        commit_and_roll_back(pair, first := older.getconn(), second)
        older.putconn(first)
        older.closeall()
        with psycopg_pool.ConnectionPool(pair.postgres, min_size=1, open=True) as pool:
            with pair.entry(False) as number, raises(psycopg.ProgrammingError, "two-phase"), \
                    pair.begin() as transaction, pool.connection() as first:
                enlist(transaction, first, second)
                insert(first, number)
                insert(second, number)
            with pool.connection() as first:
                commit_and_roll_back(pair, first, second)
    for engines in pair.engines(pool_pre_ping=True):
        with contextlib.closing(engines[0].raw_connection()) as first, \
                contextlib.closing(engines[1].raw_connection()) as second:
            commit_and_roll_back(pair, first, second)
    pair.check()


class Wrapper:
    """Instrumentation wraps connections like this."""

    def __init__(self, inner):
        self.inner = inner

    def __getattr__(self, name):
        return getattr(self.inner, name)


def reconnects(pair):
    """A connection does not reconnect while it is enlisted, and does again afterwards."""
    with contextlib.closing(psycopg2.connect(pair.postgres)) as first:
        for driver, pings in (pymysql, True), (MySQLdb, True), (MySQLdb, False):
            second = Wrapper(driver.connect(**pair.mariadb, autocommit=True))
            second.ping(True)
            with pair.entry(False) as number, raises(driver.Error, ""), pair.begin() as transaction:
                enlist(transaction, first, second)
                insert(first, number)
                second.ping(True)
                pair.servers[1].sql(f"KILL CONNECTION {second.thread_id()}")
                for _ in range(2):
                    with contextlib.suppress(driver.Error):
                        second.ping(True) if pings else insert(second, number)
                insert(second, number)
            with contextlib.suppress(driver.Error):  # MySQL's C library first reports the lost transaction.
                second.ping(True)
            second.ping(True)
            commit_and_roll_back(pair, first, second)
            second.close()
    pair.check()


def refusals(pair):
    with contextlib.closing(pymysql.connect(**pair.mariadb)) as second, psycopg.connect(pair.postgres) as first:
        with pair.entry(False) as number, raises(txn.NotCommitted, "ROLLBACK or RESET"), pair.begin() as transaction:
            enlist(transaction, first, second)
            insert(first, number)
            insert(second, number)
            first.execute("ROLLBACK; BEGIN")
        with first.pipeline(), raises(RuntimeError, "pipeline mode"), pair.begin() as transaction:
            enlist(transaction, first, second)
        asynchronous = asyncio.run(psycopg.AsyncConnection.connect(pair.postgres))
        for participant in (txn.postgres(second), txn.mariadb(first), txn.postgres(asynchronous),
                            txn.postgres(sqlalchemy.create_engine("postgresql+psycopg2://"))):
            with raises(TypeError, "needs a synchronous connection"), pair.begin() as transaction:
                transaction.enlist(participant)
        asyncio.run(asynchronous.close())
        commit_and_roll_back(pair, first, second)
    pair.check()


def orm_without_flush(pair):
    """The changes of a Session are committed, whichever of its layers is enlisted."""
    layers = (lambda session: session, lambda session: session.connection(),
              lambda session: session.connection().connection,
              lambda session: session.connection().connection.dbapi_connection)
    for engines in itertools.chain(pair.engines(), pair.engines(isolation_level="AUTOCOMMIT")):
        for layer in layers:
            with pair.entry(True) as number, orm.Session(engines[0]) as first, orm.Session(engines[1]) as second, \
                    pair.begin() as transaction:
                enlist(transaction, layer(first), layer(second))
                first.add(Entry(id=number))
                second.add(Entry(id=number))
        with pair.entry(True) as number, engines[0].begin() as first, engines[1].connect() as second, \
                orm.Session(second) as bound, pair.begin() as transaction:
            enlist(transaction, first, second)
            first.execute(sqlalchemy.insert(Entry).values(id=number))
            bound.add(Entry(id=number))
    pair.check()


def orm_lifecycle(pair):
    """A Session commits and rolls back with the transaction, runs its hooks, and serves the next transaction."""
    for engines in pair.engines():
        first, second = orm.scoped_session(orm.sessionmaker(engines[0])), orm.Session(engines[1])
        hooks = []
        for name in "before_commit", "after_commit":
            sqlalchemy.event.listen(second, name, lambda _, name=name, hooks=hooks: hooks.append(name))
        with pair.entry(True) as taken, pair.begin() as transaction:
            enlist(transaction, first, second)
            first.add(entry := Entry(id=taken))
            second.add(Entry(id=taken))
        expect(hooks == ["before_commit", "after_commit"] and sqlalchemy.inspect(entry).expired, f"{hooks}")
        second.expunge_all()

        def flush_duplicate(session, taken=taken):
            with raises(sqlalchemy.exc.IntegrityError, ""):
                session.execute(sqlalchemy.insert(Entry).values(id=taken))
            session.rollback()

        for session, (mistake, error, why) in itertools.product((first, second), (
                (lambda session, taken=taken: session.add(Entry(id=taken)), sqlalchemy.exc.IntegrityError, ""),
                (flush_duplicate, txn.NotCommitted, "SQLAlchemy rolled the transaction back"),
                (lambda session: session.commit(), RuntimeError, "only that transaction can commit"),
                (lambda session: session.close(), txn.NotCommitted, "SQLAlchemy rolled the transaction back"),
                (lambda session: session.connection().invalidate(), Exception, ""))):
            first.expunge_all()
            with pair.entry(False) as number, raises(error, why), pair.begin() as transaction:
                enlist(transaction, first, second)
                for one in first, second:
                    one.add(Entry(id=number))
                    one.flush()
                mistake(session)
        with pair.entry(True) as number, pair.begin() as transaction:
            enlist(transaction, first, second)
            for one in first, second:
                one.add(Entry(id=number))
                with raises(sqlalchemy.exc.IntegrityError, ""), one.begin_nested():
                    one.execute(sqlalchemy.insert(Entry).values(id=taken))
        with pair.entry(False) as number, orm.Session(engines[0], binds={Entry: engines[1]}) as both, \
                raises(RuntimeError, "a second engine"), pair.begin() as transaction:
            transaction.enlist(txn.postgres(both))
            both.add(Entry(id=number))
        first.remove()
        second.close()
    pair.check()


def orm_hooks(pair):
    """Hooks may run statements before enlist(), add to other sessions, and fail after the commit."""
    for engines in pair.engines():
        for hook in "before_flush", "before_commit":
            with pair.entry(True) as number, orm.Session(engines[0]) as first, orm.Session(engines[1]) as second, \
                    unittest.TestCase().assertLogs("conclave"), pair.begin() as transaction:
                adder, added = (second, first) if hook == "before_flush" else (first, second)
                listen = sqlalchemy.event.listen
                listen(first, "after_begin", lambda _, __, one: one.exec_driver_sql("SET LOCAL app.tenant = '1'"))
                listen(adder, hook, lambda *_, added=added, number=number: added.add(Entry(id=number)), once=True)
                listen(first, "after_commit", lambda _: 1 / 0)
                enlist(transaction, first, second)
                adder.add(Entry(id=number))
        with pair.entry(True) as number, orm.Session(engines[0]) as first, engines[1].connect() as second, \
                pair.begin() as transaction:
            enlist(transaction, first, second)
            others = orm.Session(first.connection()), orm.Session(binds={Entry: second})
            for other in others:
                other.add(Entry(id=number))
    pair.check()


def orm_nested(pair):
    """An inner transaction must not prepare what an outer one has written."""
    for engines in pair.engines():
        with pair.entry(True) as number, orm.Session(engines[0]) as first, orm.Session(engines[1]) as second, \
                pair.begin() as outer:
            enlist(outer, first, second)
            for session, kind in (first, txn.postgres), (second, txn.mariadb):
                session.execute(sqlalchemy.insert(Entry).values(id=number))
                with raises(Exception, "already enlisted|XAER_RMFAIL"), pair.begin() as inner:
                    inner.enlist(kind(session))
    pair.check()


def orm_lost_confirmation(pair):
    """A Session whose connection is lost after the decision still ends as committed."""
    for engines in pair.engines():
        with pair.entry(True) as number, orm.Session(engines[0]) as first, orm.Session(engines[1]) as second, \
                pair.begin() as transaction:
            hooks, participant = [], txn.postgres(first)
            for name in "after_commit", "after_rollback":
                sqlalchemy.event.listen(first, name, lambda _, name=name, hooks=hooks: hooks.append(name))
            participant.end = lambda commit, end=participant.end, cut=participant.interrupt: (end(commit), cut(), 1 / 0)
            transaction.enlist(participant)
            transaction.enlist(txn.mariadb(second))
            first.add(entry := Entry(id=number))
            second.add(Entry(id=number))
            expect(not transaction.commit().everywhere and hooks == ["after_commit"], f"{hooks}")
            expect(entry.id == number and entry in first, "the object is saved, and loaded on a new connection")
        pair.client.delete(f"/txn/{transaction.name}")
    pair.check()


def orm_after_rollback(pair):
    """A program that rolls one side back and carries on must not write outside the transaction."""
    for engines in pair.engines(isolation_level="AUTOCOMMIT"):
        for side, make in itertools.product((0, 1), (orm.Session, sqlalchemy.engine.Engine.connect)):
            with pair.entry(False) as number, make(engines[0]) as first, make(engines[1]) as second, \
                    raises(txn.NotCommitted, "rolled the transaction back"), pair.begin() as transaction:
                enlist(transaction, first, second)
                (one := (first, second)[side]).rollback()
                for _ in range(2):
                    with raises((RuntimeError, sqlalchemy.exc.SQLAlchemyError), ""):
                        one.execute(sqlalchemy.insert(Entry).values(id=number))
    pair.check()


CASES = {case.__name__: case for case in (driver_options, pools, reconnects, refusals, orm_without_flush, orm_lifecycle,
                                          orm_hooks, orm_nested, orm_lost_confirmation, orm_after_rollback)}
