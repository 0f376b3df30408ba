#!/usr/bin/python3
"""Transactions between PostgreSQL and MariaDB while programs are killed and both databases fail over to synchronous
standbys, after a restore of the cell, and beside the previous release. Every verdict is compared with the databases.

    txn_failover_test.py [--only NAME] [--transfers 3000] [--failovers 3]

Prints the cases and `N passed, M failed`.
"""
import contextlib
import functools
import json
import pathlib
import random
import subprocess
import sys
import tempfile
import time
from collections import Counter

from harness.cases import expect, options, run_cases
from harness.cell import Cell, build_folder, wait_for
from harness.commands import incarnation_in
from harness.databases import Mariadb, Postgres
from harness.lock_commands import Commands
from harness.program import Program
from harness.python_client import conclave
from harness.released import PREVIOUS, unpack
from harness.timing import hang_guard
from txn.replicated import ReplicatedMariadb, ReplicatedPostgres
from txn.surroundings import DEADLINE_S, options_of
from txn.tellers import ACCOUNTS, OLD_PROGRAMS, Teller, check_verdicts, killing, previous_client
from txn.transfers import command, create_tables

KILLS = 8  # of programs, before each failover


def work_and_kill(tellers, client, dice, kills):
    """Kills a teller at a random moment of its work, and asks for the outcome of what it had begun."""
    settled = Counter()
    for teller in dice.choices(tellers, k=kills):
        enough = teller.count() + dice.randrange(1, 40)
        wait_for(lambda teller=teller, enough=enough: teller.count() >= enough, 60, f"{teller.command}")
        time.sleep(dice.uniform(0, 0.02))
        teller.kill()
        if client:
            settled += teller.settle_interrupted(client)
        teller.start()
    return settled


def forget_former_primaries(commands, banks):
    """A promoted MariaDB replica has another name, so the operator tells recovery that the former primary is gone."""
    commands.run("txn", "recover", "--wait", "4s", *options_of(banks))
    waiting = [(one["transaction"], member["database"]) for one in json.loads(commands.good("txn", "list", "--json"))
               for member in one["databases"] if not member["ended"]]
    for name, database in waiting:
        expect(database.startswith("mariadb "), f"{name} waits for {database}")
        commands.good("txn", "forget", name, database)
    return len(waiting)


def failovers(directory, arguments):
    dice = random.Random(arguments.seed)
    with Cell() as cell, ReplicatedPostgres(directory / "postgres") as postgres, \
            ReplicatedMariadb(directory / "mariadb") as mariadb, contextlib.ExitStack() as running:
        cell.start()
        cell.wait_serving()
        banks, commands = (postgres, mariadb), Commands(cell)
        for bank in banks:
            create_tables(bank.primary, ACCOUNTS)
        # A statement timeout can end the wait for a standby.
        postgres.options = "-c statement_timeout=300ms -c synchronous_commit=local"
        mariadb.primary.sql("ALTER USER bank@localhost WITH MAX_STATEMENT_TIME 0.3")
        client = running.enter_context(conclave.Client(cell.chubby_hosts(), timeout_s=hang_guard(20)))
        recovery = running.enter_context(commands.start("txn", "recover", "--every", "500ms", *options_of(banks)))
        ways = ("drivers", "sqlalchemy", "sqlalchemy", build_folder() / "txn_transfers")
        tellers = [Teller(way, cell, banks) for way in ways]
        settled, kills, rounds = Counter(), 0, 0
        with killing(tellers):
            while rounds < arguments.failovers or sum(teller.count() for teller in tellers) < arguments.transfers:
                for bank in banks:
                    settled += work_and_kill(tellers, client, dice, KILLS)
                    kills += KILLS
                    bank.fail_over()
                rounds += 1
        settled = sum((teller.settle_interrupted(client) for teller in tellers), settled)
        forgotten = forget_former_primaries(commands, banks)
        said = commands.good("txn", "recover", *options_of(banks))
        expect("warning" not in said, said)
        servers = [bank.primary for bank in banks]
        expect(all(server.prepared() == [] for server in servers), f"{[server.prepared() for server in servers]}")
        told = [pair for teller in tellers for pair in teller.verdicts.items()]
        names = check_verdicts(servers, told) | {name for name, _ in told}
        check_verdicts(servers, [(name, client.settle(name).value) for name in names])
        recovery.process.terminate()
        recovered = Counter(line.split()[1] for line in iter(recovery.line, None) if line.split()[2:3] == ["at"]
                            and ": not ended" not in line)
    return (f"{dict(Counter(verdict for _, verdict in told))}, of which settled after {kills} kills: {dict(settled)}; "
            f"{rounds} failovers of each database; branches ended by recovery: {dict(recovered)}; "
            f"{forgotten} forgotten")


def replication_warnings(directory, _):
    """Recovery warns of replication that can lose a prepared transaction, and still succeeds."""
    with Cell() as cell, ReplicatedPostgres(directory / "postgres") as postgres, \
            ReplicatedMariadb(directory / "mariadb") as mariadb:
        cell.start()
        cell.wait_serving()

        def warned(bank):
            return Commands(cell).good("txn", "recover", *bank.recovery_options())

        expect((said := warned(postgres) + warned(mariadb)) == "", said)
        postgres.primary.sql("ALTER SYSTEM RESET synchronous_standby_names")
        postgres.primary.sql("SELECT pg_reload_conf()")
        wait_for(lambda: "set synchronous_standby_names" in warned(postgres), DEADLINE_S, "the warning")
        for setting, safe in ("timeout", 86_400_000), ("wait_point", "AFTER_SYNC"), ("enabled", 1):
            mariadb.primary.sql(f"SET GLOBAL rpl_semi_sync_master_{setting} = DEFAULT")
            expect("warning: replication is asynchronous" in (said := warned(mariadb)), f"{setting}: {said}")
            mariadb.primary.sql(f"SET GLOBAL rpl_semi_sync_master_{setting} = {safe}")
        postgres.standby.kill()
        wait_for(lambda: warned(postgres) == "", DEADLINE_S, "no warning without a standby")


def restored(directory, _):
    """A restored cell knows the commits of its backup, and does not call later ones aborted."""
    with Cell() as cell, Postgres(directory / "alice") as alice:
        cell.start()
        cell.wait_serving()
        create_tables(alice, ACCOUNTS)
        alice.sql("CREATE DATABASE second TEMPLATE postgres")
        commands, source = Commands(cell), cell.replicas[cell.master()].data_dir
        program = command([alice], "--cell", cell.chubby_hosts())
        program.append(program[-1].replace("dbname=postgres", "dbname=second"))

        def transfer():
            name, outcome = subprocess.run(program, capture_output=True, text=True, check=True).stdout.split()[:2]
            expect(outcome == "committed", outcome)
            return name

        def verdicts(*names):
            with conclave.Client(cell.chubby_hosts(), timeout_s=hang_guard(20)) as client:
                in_python = [client.settle(name).value for name in names]
            in_cpp = subprocess.run([*program, *(f"--settle={name}" for name in names)], capture_output=True, text=True,
                                    check=True).stdout.split()
            expect(in_cpp == in_python, f"C++ says {in_cpp}, and Python {in_python}")
            return in_python

        before = transfer()
        commands.run("backup", "save", directory / "backup", "--from", source)
        after = transfer()
        cell.kill()
        said = "".join(commands.run("backup", "restore", directory / "backup", "--data", directory / "new",
                                    "--replicas", "1,2,3", "--engine", cell.engine or "paxos")[1:])
        cell.settings["conclave.cell.incarnation"] = incarnation_in(said)
        for number, replica in cell.replicas.items():
            replica.data_dir = directory / "new" / str(number)
            cell.configure(replica)
        cell.start()
        cell.wait_serving()
        for _ in range(2):  # before and after recovery has noticed the restore
            expect((found := verdicts(before, after)) == ["committed", "unknown"], f"{found}")
            commands.good("txn", "recover")
        never_begun = f"{'a' * 12}{int(time.time()):08x}{commands.good('cat', '/txn/cell')[:4]}"
        expect((found := verdicts(transfer(), never_begun)) == ["committed", "aborted"], f"{found}")


def previous_release(directory, arguments):
    """Programs of both releases work together, on a cell and with a recovery process of either release."""
    dice, package = random.Random(arguments.seed), previous_client(directory)
    old_server, count = unpack(PREVIOUS, directory / "conclave"), 0
    with Postgres(directory / "alice") as alice, Mariadb(directory / "bob") as bob:
        banks = [alice, bob]
        for server, recoveries in ((old_server, [build_folder()]), (None, [OLD_PROGRAMS]),
                                   (None, [OLD_PROGRAMS, build_folder()])):
            with Cell(binary=server) as cell, contextlib.ExitStack() as running:
                cell.start()
                cell.wait_serving()
                for bank in banks:
                    create_tables(bank, ACCOUNTS)
                client = running.enter_context(conclave.Client(cell.chubby_hosts(), timeout_s=hang_guard(20)))
                recover = [[folder / "conclave-txn", "txn", "recover", *options_of(banks)] for folder in recoveries]
                environment = Commands(cell).environment
                for line in recover:
                    running.enter_context(Program([*line, "--every", "200"], environment))
                new = [Teller(way, cell, banks) for way in ("sqlalchemy", build_folder() / "txn_transfers")]
                old = [Teller(way, cell, banks, package) for way in ("drivers", OLD_PROGRAMS / "txn_transfers")]
                with killing(new + old):
                    work_and_kill(new, client, dice, KILLS)
                    work_and_kill(old, None, dice, KILLS)
                for line in recover:
                    with Program(line, environment) as once:
                        expect(once.code(60) == 0, f"{list(iter(once.line, None))} {once.error_text()}")
                new[0].settle_interrupted(client)
                told = [pair for teller in new + old for pair in teller.verdicts.items() if pair[1] != "begun"]
                asked = [(name, client.settle(name).value) for teller in new for name in teller.verdicts]
                count += len(check_verdicts(banks, told + asked))
                expect(all(bank.prepared() == [] for bank in banks), f"{[bank.prepared() for bank in banks]}")
    return f"{count} transfers"


def in_directory(case, arguments):
    with tempfile.TemporaryDirectory(prefix="conclave-txn-") as name:
        return case(pathlib.Path(name), arguments)


def main():
    cases = {case.__name__: case for case in (failovers, replication_warnings, restored, previous_release)}
    parser = options(cases, __doc__)
    parser.add_argument("--transfers", type=int, default=3_000, help="commit at least this many")
    parser.add_argument("--failovers", type=int, default=3, help="of each database, at least")
    parser.add_argument("--seed", type=int, default=random.randrange(2**32))
    arguments = parser.parse_args()
    return run_cases({name: functools.partial(in_directory, case, arguments) for name, case in cases.items()},
                     arguments.only)


if __name__ == "__main__":
    sys.exit(main())
