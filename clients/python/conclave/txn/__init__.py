"""Transactions over several databases: all commit or none does, whatever stops meanwhile. docs/addons/transactions.md

    with session.transaction() as transfer:
        transfer.enlist(txn.postgres(alice))    # a connection of psycopg2 or psycopg
        transfer.enlist(txn.mariadb(bob))       # ... of PyMySQL or mysqlclient
        ... SQL on both ...
"""
from .mariadb import mariadb
from .participant import NotSetUp, Participant
from .postgres import postgres
from .record import DIRECTORY, TIMEOUT_S, Branch, Outcome
from .transaction import Ended, NotCommitted, Transaction

__all__ = ["DIRECTORY", "Branch", "Ended", "NotCommitted", "NotSetUp", "Outcome", "Participant", "TIMEOUT_S",
           "Transaction", "mariadb", "postgres"]
