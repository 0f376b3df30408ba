"""Cases of txn_test.py about what stands around databases: standbys, copies, replicas, roles, encryption, poolers, and
servers that are not set up. All with the real ones."""
import contextlib
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import threading
from collections.abc import Callable, Iterator, Sequence

from harness.cases import expect
from harness.cell import HOST, ROOT, Cell, build_folder, free_ports, wait_for
from harness.children import child
from harness.databases import DatabaseServer, Mariadb, Postgres, Standby
from harness.lock_commands import Commands
from harness.program import Program
from harness.timing import hang_guard
from txn.transfers import Bank, command

UNITS = ("conclave-txn", "conclave-agent")  # whose processes use libpq
HOME = "/var/lib/conclave"
DEADLINE_S = 20


def options_of(banks: Sequence[Bank]) -> list[str]:
    """For `conclave txn recover`."""
    return [word for bank in banks for word in bank.recovery_options()]


@contextlib.contextmanager
def restarted(server: DatabaseServer, settings: dict[str, object]) -> Iterator[None]:
    """With these settings besides, and in the end as it was."""
    before = server.settings
    restart(server, before | settings)
    try:
        yield
    finally:
        restart(server, before)


def restart(server: DatabaseServer, settings: dict[str, object]) -> None:
    server.stop()
    server.settings = settings
    server.start()


def outcome(commands: Commands, transfer: list[str], expected: str, why: str = "") -> None:
    """Of one transfer."""
    with Program(transfer, commands.environment) as one:
        line = one.line()
        expect(line is not None and f" {expected} " in line and why in line, f"{expected} {why}: {line}")
        expect(one.code() == 0, one.error_text())  # now its record is gone, too


def left(commands: Commands, why: str, *databases: str) -> None:
    """Recovery at these ends with 1, and says so."""
    code, out, errors = commands.run("txn", "recover", "--wait", "0", *databases)
    expect(code == 1 and why in out, f"{why}: {code} {out}{errors}")


def name_branch(commands: Commands, transaction: str) -> str:
    commands.good("txn", "recover")  # now the cell has a name at databases
    return f"conclave-{commands.good('cat', '/txn/cell').strip()}-{transaction}"


def record(state: str, *databases: str) -> str:
    return f"conclave transaction 1\nstate {state}\ntimeout_ms 60000\n" + "".join(f"waits {one}\n" for one in databases)


# ---- cases


def standby(cell: Cell, commands: Commands, servers: list[DatabaseServer]) -> None:
    """Nothing is prepared there, as far as it tells: that does not mean that a branch has ended. As soon as it follows
    nobody it is a copy, which nobody can tell from the other one."""
    primary = servers[0]
    assert isinstance(primary, Postgres)
    name = "c" * 24
    branch = name_branch(commands, name) + "-1"
    identity = f"postgres {primary.sql('SELECT system_identifier FROM pg_control_system()')}/postgres"
    with Standby(primary.directory.with_name("standby"), primary) as follower:
        primary.sql(f"BEGIN; INSERT INTO transfers VALUES ('standby', 0); PREPARE TRANSACTION '{branch}'")
        commands.good("put", "-p", f"/txn/{name}", record("committed", identity))
        left(commands, "standby", *options_of([follower]))
        either = f"host={follower.directory},{primary.directory} user=bank dbname=postgres"
        commands.good("txn", "recover", "--postgres", either)
        expect(primary.sql("SELECT amount FROM transfers WHERE name = 'standby'") == "0", "it is committed")

        with restarted(primary, {"max_prepared_transactions": 60}):  # the wrong order: at the primary first
            wait_for(lambda: "recovery has paused" in follower.log_tail(), DEADLINE_S, follower.log_tail)
            restart(follower, {"max_prepared_transactions": 60})
            follower.sql("SELECT pg_promote()")
        both = command([primary, follower], "--cell", cell.chubby_hosts())
        outcome(commands, both, "aborted", f"called {identity}, because one is a copy of the other")
        commands.good("put", f"/txn/{name}", record("committed", identity))
        left(commands, "one is a copy of the other", *options_of([primary, follower]))
    commands.good("txn", "recover", *options_of([primary]))


def slow_database(cell: Cell, commands: Commands, servers: list[DatabaseServer]) -> None:
    """A single recovery run waits for a database that needs two seconds to connect, and reports one that hangs."""
    server = servers[0]
    assert server.process
    resume = threading.Timer(2, server.process.send_signal, [signal.SIGCONT])
    server.process.send_signal(signal.SIGSTOP)
    try:
        left(commands, "a database: ", *server.recovery_options())  # libpq's own timeout may come first.
    finally:
        resume.start()
    try:
        commands.good("txn", "recover", *server.recovery_options())
    finally:
        resume.join()


def hung_first_host(cell: Cell, commands: Commands, servers: list[DatabaseServer]) -> None:
    """A single recovery run waits until libpq gives up on the first host and connects to the second."""
    with socket.create_server((HOST, 0)) as hung:
        hosts = f"host={HOST},{servers[0].directory} port={hung.getsockname()[1]},5432"
        commands.good("txn", "recover", "--postgres", f"{hosts} user=bank dbname=postgres connect_timeout=7")


def replica(cell: Cell, commands: Commands, servers: list[DatabaseServer]) -> None:
    """A replica of MariaDB holds what a running program has prepared at the primary, as if that program were gone, and
    stops if somebody else ends it. And recovery speaks TLS with a server that demands it."""
    primary = servers[-1]
    assert isinstance(primary, Mariadb)
    port, other_port = free_ports(2)
    certificate, key = make_certificate(primary)
    primary.stop()
    network = {"skip-networking": 0, "bind-address": HOST, "port": port, "server-id": 1, "log-bin": "log",
               "ssl-cert": certificate, "ssl-key": key, "require-secure-transport": "ON"}
    with MariadbReplica(primary.directory.with_name("replica"), primary, port=other_port, server_id=2) as follower, \
            restarted(primary, network):
        by_network = f"host={HOST} port={port} user=bank"
        commands.good("txn", "recover", "--mariadb", by_network)
        options = primary.directory / "client.cnf"
        options.write_text(f"[client]\nssl-verify-server-cert\nssl-ca={certificate}\n")
        commands.good("txn", "recover", "--mariadb", f"{by_network} defaults={options}")
        options.write_text(f"[client]\nssl-verify-server-cert\nssl-ca={make_certificate(follower)[0]}\n")
        left(commands, "certificate", "--mariadb", f"{by_network} defaults={options}")
        primary.sql("CREATE USER clerk@localhost")
        follower.sql(f"CHANGE MASTER TO MASTER_HOST='{HOST}', MASTER_PORT={port}, MASTER_USER='bank', MASTER_SSL=1, "
                     "MASTER_LOG_FILE='log.000001', MASTER_LOG_POS=4; START SLAVE")
        name = "d" * 24
        branch = name_branch(commands, name)
        xid = f"'{branch}','1'"
        commands.good("put", "-p", f"/txn/{name}", record("open", "mariadb somewhere"))
        with Program([*primary.sql_command("")[:-2], "bank"], commands.environment) as program:
            program.say(f"DO GET_LOCK('{branch}-1', 0); XA START {xid}; INSERT INTO transfers VALUES ('replica', 0); "
                        f"XA END {xid}; XA PREPARE {xid};")
            wait_for(follower.prepared, DEADLINE_S, follower.log_tail)
            left(commands, "is a replica, and", *options_of([follower]))
            follower.sql("STOP SLAVE")
            left(commands, "grant the SLAVE MONITOR", "--mariadb", follower.connection("clerk").split(":", 1)[1])
            follower.sql("START SLAVE")
            program.say(f"XA COMMIT {xid};")
            wait_for(lambda: follower.sql("SELECT amount FROM transfers WHERE name = 'replica'") == "0", DEADLINE_S,
                     lambda: follower.sql("SHOW ALL SLAVES STATUS"))
        commands.good("rm", f"/txn/{name}")


def roles(cell: Cell, commands: Commands, servers: list[DatabaseServer]) -> None:
    """A program that takes a role for each transaction, or for its session, ends its branch itself."""
    server, other = servers[:2]
    server.sql("CREATE ROLE tenant; CREATE ROLE clerk LOGIN; GRANT tenant TO clerk; "
               "GRANT ALL ON accounts, transfers TO clerk, tenant; "
               "CREATE FUNCTION take_role() RETURNS trigger LANGUAGE plpgsql AS "
               "$$ BEGIN PERFORM set_config('role', 'tenant', TG_ARGV[0]::bool); RETURN NEW; END $$")
    as_clerk = command([server, other], "--cell", cell.chubby_hosts())
    as_clerk[-2] = server.connection("clerk")
    for is_local in ("true", "false"):
        server.sql("CREATE OR REPLACE TRIGGER role BEFORE INSERT ON transfers FOR EACH ROW "
                   f"EXECUTE FUNCTION take_role({is_local})")
        outcome(commands, as_clerk, "committed")
        expect(server.prepared() == [], f"it is still prepared: {server.prepared()}")
    server.sql("DROP TRIGGER role ON transfers")


def connections(cell: Cell, commands: Commands, servers: list[DatabaseServer]) -> None:
    """A C++ program cannot write outside its branch by nesting, by ending the transaction, or by reconnecting."""
    done = subprocess.run([build_folder() / "txn_connections", servers[0].connection().split(":", 1)[1],
                           servers[-1].directory / "socket"], capture_output=True, text=True, timeout=hang_guard(30),
                          check=False)
    expect(done.returncode == 0, done.stdout + done.stderr)


def service(cell: Cell, commands: Commands, servers: list[DatabaseServer]) -> None:
    """A PostgreSQL that demands TLS, as libpq reaches it from the home that the units of the packages leave it."""
    server = servers[0]
    port, = free_ports(1)
    host = f"127.1.{port >> 8}.{port & 255}"  # of its own, since its socket is that of the usual port
    certificate, key = make_certificate(server)
    rules = server.directory / "pg_hba.conf"
    rules.write_text("local all all trust\nhostssl all all 127.0.0.0/8 trust\n")
    with restarted(server, {"listen_addresses": host, "ssl": "on", "ssl_cert_file": certificate, "ssl_key_file": key,
                            "hba_file": rules}):
        for unit in UNITS:
            done = subprocess.run([*in_home_of(unit), str(cell.binary), "txn", "recover", "--postgres",
                                   f"host={host} user=bank dbname=postgres"], capture_output=True,
                                  text=True, timeout=60, env=commands.environment | {"HOME": HOME}, check=False)
            expect(done.returncode == 0, f"{unit}: {done.returncode} {done.stdout}{done.stderr}")


def pooler(cell: Cell, commands: Commands, servers: list[DatabaseServer]) -> None:
    """PgBouncer gives a connection to whoever comes next: recovery leaves nothing there."""
    with PgBouncer(servers[0]) as bouncer:
        pooled = f"host={bouncer.directory} port={bouncer.port} user=bank dbname=postgres"
        commands.good("txn", "recover", "--postgres", pooled)
        shown = subprocess.run(["psql", "--no-psqlrc", "-qAtc", "SHOW statement_timeout", pooled], capture_output=True,
                               text=True, timeout=hang_guard(30), check=False)
        expect(shown.stdout == "0\n", f"for the next one: {shown}")
        transfer = command(servers[:2], "--cell", cell.chubby_hosts())
        transfer[-2] = f"postgres:{pooled}"
        outcome(commands, transfer, "committed")


def not_set_up(cell: Cell, commands: Commands, servers: list[DatabaseServer]) -> None:
    """The message names the setting."""
    of_cell = ("--cell", cell.chubby_hosts())
    for server, setting, value in ((servers[0], "max_prepared_transactions", 0),
                                   (servers[-1], "innodb_flush_log_at_trx_commit", 2)):
        with restarted(server, {setting: value}):
            why = f"{setting} is {value}"
            outcome(commands, command([server, server], *of_cell), "aborted", why)
            left(commands, why, *options_of([server]))
    with restarted(servers[0], {"max_prepared_transactions": 1}):  # for both branches
        servers[0].sql("CREATE DATABASE second TEMPLATE postgres")
        first = command([servers[0]], *of_cell)
        outcome(commands, [*first, first[-1].replace("dbname=postgres", "dbname=second")], "aborted",
                "prepared transactions reached. Increase")


# ---- what they need


def make_certificate(server: DatabaseServer) -> tuple[pathlib.Path, pathlib.Path]:
    """And its key, which the server may read."""
    certificate, key = server.directory / "server.pem", server.directory / "server.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-days", "2", "-subj", f"/CN={HOST}", "-keyout", key, "-out", certificate], check=True,
                   capture_output=True)
    user = server.user()
    if user:
        shutil.chown(key, user)
    return certificate, key


def in_home_of(unit: str) -> list[str]:
    """Runs a command with the home that systemd makes for this unit (systemd.exec(5)), and without rights beyond those
    of files."""
    lines = (ROOT / f"packaging/debian/{unit}.service").read_text().splitlines()
    steps = ["mount -t tmpfs tmpfs /var/lib", f"mkdir {HOME}"]
    for line in lines:
        setting, _, value = line.partition("=")
        if setting == "InaccessiblePaths" and value.lstrip("-") == HOME:
            steps += ["mkdir -m 0 /var/lib/closed", f"mount --bind /var/lib/closed {HOME}"]
        if setting == "TemporaryFileSystem" and value.split(":")[0] == HOME:
            steps.append(f"mount -t tmpfs -o mode=0755,{value.split(':')[1]} tmpfs {HOME}")
    steps.append('exec setpriv --bounding-set=-all "$@"')
    alone = ["unshare", "--mount"] if os.geteuid() == 0 else ["unshare", "--mount", "--map-root-user"]
    return [*alone, "sh", "-ec", "; ".join(steps), "sh"]


class MariadbReplica(Mariadb):
    """Begins as a copy of a server that stands still."""

    def __init__(self, directory: pathlib.Path, primary: Mariadb, **settings: object) -> None:
        self.primary = primary
        super().__init__(directory, **settings)

    def create(self) -> None:
        self.temporary.mkdir()
        shutil.copytree(self.primary.directory / "data", self.directory / "data")


class PgBouncer:
    """In its mode for transactions, with one connection to the server."""

    def __init__(self, server: DatabaseServer) -> None:
        self.directory = server.directory.with_name("bouncer")
        self.port, = free_ports(1)
        self.directory.mkdir(mode=0o755)
        user = server.user()
        if user:
            shutil.chown(self.directory, user)
        configuration = self.directory / "pgbouncer.ini"
        configuration.write_text(
            f"[databases]\npostgres = host={server.directory} user=bank\n[pgbouncer]\npool_mode = transaction\n"
            f"default_pool_size = 1\nauth_type = any\nlisten_port = {self.port}\nunix_socket_dir = {self.directory}\n")
        self.process = subprocess.Popen(child(["pgbouncer", "-q", configuration], user), cwd=self.directory,
                                        stderr=subprocess.DEVNULL)
        wait_for((self.directory / f".s.PGSQL.{self.port}").exists, DEADLINE_S, lambda: "PgBouncer does not start")

    def __enter__(self) -> "PgBouncer":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.directory)


Case = Callable[[Cell, Commands, list[DatabaseServer]], None]
CASES: dict[str, Case] = {"standby": standby, "replica": replica, "roles": roles, "service": service, "pooler": pooler,
                          "connections": connections, "not_set_up": not_set_up,
                          "slow_database": slow_database, "hung_first_host": hung_first_host}
