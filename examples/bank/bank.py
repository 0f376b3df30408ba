#!/usr/bin/python3
"""Two banks, each with a PostgreSQL database of its own, and money that moves between them.

    pip install clients/python psycopg2
    python examples/bank/bank.py 127.0.0.1:2290 "host=... dbname=alice" "host=... dbname=bob"

The first argument is the address of a gateway.
"""
import sys
from typing import Any

import conclave
import psycopg2
from conclave import txn


def run(bank: Any, sql: str, *values: object) -> None:
    with bank.cursor() as cursor:
        cursor.execute(sql, values)


# [transfer]
def transfer(session: conclave.Session, source: Any, target: Any, amount: int) -> None:
    """Both banks change, or none does."""
    with session.transaction() as transaction:
        transaction.enlist(txn.postgres(source))
        transaction.enlist(txn.postgres(target))
        run(source, "UPDATE account SET balance = balance - %s", amount)
        run(target, "UPDATE account SET balance = balance + %s", amount)
# [end]


def balance(bank: Any) -> int:
    with bank, bank.cursor() as cursor:
        cursor.execute("SELECT balance FROM account")
        return cursor.fetchone()[0]


def tell(alice: Any, bob: Any) -> None:
    first, second = balance(alice), balance(bob)
    print(f"alice {first}, bob {second}, together {first + second}", flush=True)


def main() -> int:
    if len(sys.argv) != 4:
        print("usage: bank.py GATEWAY CONNECTION CONNECTION", file=sys.stderr)
        return 2
    alice, bob = (psycopg2.connect(text) for text in sys.argv[2:])
    for bank in (alice, bob):
        with bank:
            run(bank, "DROP TABLE IF EXISTS account")
            run(bank, "CREATE TABLE account (balance INT CHECK (balance >= 0))")
            run(bank, "INSERT INTO account VALUES (1000)")
    tell(alice, bob)
    with conclave.Session(sys.argv[1]) as session:
        for amount in 100, 5_000:
            try:
                transfer(session, alice, bob, amount)
                print(f"{amount} moved")
            except psycopg2.Error as error:      # of a statement: nothing has changed
                print(f"{amount} not moved: {error.diag.message_primary}")
            except txn.NotCommitted as error:    # aborted; or undecided: session.settle(error.name) tells
                print(f"{amount} not moved: {error}")
            tell(alice, bob)
    return 0


if __name__ == "__main__":
    sys.exit(main())
