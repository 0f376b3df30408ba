"""Moves money between a PostgreSQL and a MariaDB until it is killed. It also runs with the client of release 0.3.0.

    teller.py drivers|sqlalchemy CELL POSTGRES_CONNECTION MARIADB_SOCKET ACCOUNTS

Prints `NAME begun` before each transfer, and `NAME OUTCOME` after it.
"""
import contextlib
import random
import sys
import time

import conclave
import psycopg2
import pymysql
import sqlalchemy
from conclave import txn
from sqlalchemy import orm

way, cell, postgres, mariadb, accounts = sys.argv[1:]
Base = orm.declarative_base()
CONNECT = (lambda: psycopg2.connect(postgres),
           lambda: pymysql.connect(unix_socket=mariadb, user="bank", database="bank"))


class Account(Base):
    __tablename__ = "accounts"
    id = sqlalchemy.Column(sqlalchemy.Integer, primary_key=True)
    balance = sqlalchemy.Column(sqlalchemy.BigInteger)


class Transfer(Base):
    __tablename__ = "transfers"
    name = sqlalchemy.Column(sqlalchemy.String, primary_key=True)
    amount = sqlalchemy.Column(sqlalchemy.BigInteger)


def open_sessions():
    return [orm.Session(sqlalchemy.create_engine(url, creator=connect, future=True))
            for url, connect in zip(("postgresql+psycopg2://", "mysql+pymysql://"), CONNECT)]


def change_by_orm(session, name, account, amount):
    session.get(Account, account, with_for_update=True).balance += amount
    session.add(Transfer(name=name, amount=amount))


def change_by_driver(connection, name, account, amount):
    with connection.cursor() as cursor:
        cursor.execute("UPDATE accounts SET balance = balance + %s WHERE id = %s", (amount, account))
        cursor.execute("INSERT INTO transfers VALUES (%s, %s)", (name, amount))


def transfer(client, banks, change):
    """Returns whether the connections are still usable."""
    amount, transaction = random.randint(-100, 100), client.transaction()
    print(transaction.name, "begun", flush=True)
    try:
        with transaction:
            for bank, kind, signed in zip(banks, (txn.postgres, txn.mariadb), (amount, -amount)):
                transaction.enlist(kind(bank))
                change(bank, transaction.name, random.randrange(int(accounts)), signed)
            ended = transaction.commit()
    except (psycopg2.Error, pymysql.Error, sqlalchemy.exc.DBAPIError, conclave.CallError, TimeoutError):
        ended = txn.Ended(txn.Outcome.ABORTED, everywhere=False)
    print(transaction.name, ended.outcome.value, flush=True)
    return ended.everywhere


def main():
    with conclave.Client(cell) as client:
        sessions = open_sessions() if way == "sqlalchemy" else None
        while True:
            with contextlib.suppress(psycopg2.OperationalError, pymysql.OperationalError):
                banks = sessions or [connect() for connect in CONNECT]
                while transfer(client, banks, change_by_orm if sessions else change_by_driver):
                    pass
            time.sleep(0.1)


main()
