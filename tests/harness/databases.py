"""Database servers for tests: Debian's PostgreSQL and MariaDB, each in a directory of its own, with its socket there.

    with Postgres(directory / "alice") as alice:
        alice.sql("SELECT 1")
        alice.kill()
        alice.start()

They are killed with all their processes, and die with the test. PostgreSQL refuses to run as root: then it is run as
`nobody`.
"""
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import time
from typing import Optional

from harness.cell import EnsembleError, wait_for
from harness.children import child
from harness.timing import hang_guard

START_DEADLINE_S = 60


class DatabaseServer:
    """What both have in common."""

    kind = "?"
    rollback = "?"  # of something prepared

    def __init__(self, directory: pathlib.Path, **settings: object) -> None:
        self.directory = directory
        self.settings = settings
        self.process: Optional[subprocess.Popen[bytes]] = None
        directory.mkdir(mode=0o755)
        self.create()
        self.start()

    def create(self) -> None:
        """Makes the data directory."""
        raise NotImplementedError

    def command(self) -> list[str]:
        raise NotImplementedError

    def connection(self, user: str = "") -> str:
        """As `conclave txn recover` takes it, with its kind before a colon."""
        raise NotImplementedError

    def recovery_options(self) -> list[str]:
        """Of `conclave txn recover`."""
        return ["--" + self.kind, self.connection().split(":", 1)[1]]

    def sql_command(self, statements: str) -> list[str]:
        raise NotImplementedError

    def user(self) -> Optional[str]:
        return None

    def run(self, *command: object) -> None:
        done = subprocess.run(child(command, self.user()), stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, cwd=self.directory, check=False)
        if done.returncode:
            raise EnsembleError(f"{command[0]}: {done.returncode}\n{done.stdout}")

    def try_sql(self, statements: str) -> Optional[str]:
        """Rows, their values separated by tabs; None if the server does not answer or refuses."""
        done = subprocess.run(self.sql_command(statements), capture_output=True, text=True, timeout=hang_guard(30),
                              check=False)
        return None if done.returncode else done.stdout.strip("\n")

    def sql(self, statements: str) -> str:
        rows = self.try_sql(statements)
        if rows is None:
            raise EnsembleError(f"{self.kind} in {self.directory} refuses {statements}\n{self.log_tail()}")
        return rows

    def prepared(self) -> Optional[list[str]]:
        """What is prepared there; None if the server does not answer."""
        raise NotImplementedError

    def roll_back_prepared(self) -> None:
        """As somebody does it by hand."""
        for name in self.prepared() or []:
            self.try_sql(self.rollback.format(name))

    def log_tail(self) -> str:
        return "\n".join((self.directory / "log").read_text(errors="replace").splitlines()[-15:])

    def start(self) -> None:
        deadline = time.monotonic() + START_DEADLINE_S
        while True:
            with open(self.directory / "log", "ab") as log:
                self.process = subprocess.Popen(child(self.command(), self.user()), stdin=subprocess.DEVNULL,
                                                stdout=log, stderr=log, cwd=self.directory)
            wait_for(lambda: self.try_sql("SELECT 1") is not None or not self.running(), START_DEADLINE_S,
                     self.log_tail)
            if self.running():
                return
            # One that has just been killed may leave a lock behind for a moment.
            if time.monotonic() > deadline:
                raise EnsembleError(f"{self.kind} does not start:\n{self.log_tail()}")
            time.sleep(0.2)

    def running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def kill(self) -> None:
        if self.process is None:
            return
        processes = [self.process.pid, *children_of(self.process.pid)]
        for pid in processes:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        self.process.wait()

    def stop(self) -> None:
        """In order: what is in the log is in the data, too, and another setting may take effect."""
        if self.process is not None:
            self.process.send_signal(signal.SIGINT if self.kind == "postgres" else signal.SIGTERM)
            self.process.wait(hang_guard(START_DEADLINE_S))

    def close(self) -> None:
        self.kill()
        shutil.rmtree(self.directory, ignore_errors=True)

    def __enter__(self) -> "DatabaseServer":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def children_of(pid: int) -> list[int]:
    with contextlib.suppress(OSError):
        return [int(word) for word in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]
    return []


class Postgres(DatabaseServer):
    """Settings are those of postgresql.conf."""

    kind = "postgres"
    rollback = "ROLLBACK PREPARED '{}'"

    def user(self) -> Optional[str]:
        return "nobody" if os.geteuid() == 0 else None

    def create(self) -> None:
        user = self.user()
        if user:
            shutil.chown(self.directory, user)
            self.directory.parent.chmod(0o755)  # a temporary directory is closed to others
        self.run(*self.create_command(), "-D", self.directory / "data", "--no-sync")

    def create_command(self) -> list[str]:
        return ["initdb", "-U", "bank", "-A", "trust", "-E", "UTF8"]

    def command(self) -> list[str]:
        # What is killed is the server, not the machine: fsync is needless.
        settings = {"listen_addresses": "", "unix_socket_directories": self.directory, "fsync": "off",
                    "max_prepared_transactions": 50, "shared_buffers": "16MB", "jit": "off"} | self.settings
        return ["postgres", "-D", str(self.directory / "data"),
                *(word for key, value in settings.items() for word in ("-c", f"{key}={value}"))]

    def connection(self, user: str = "bank") -> str:
        return f"postgres:host={self.directory} user={user} dbname=postgres"

    def prepared(self) -> Optional[list[str]]:
        rows = self.try_sql("SELECT gid FROM pg_prepared_xacts")
        return None if rows is None else rows.splitlines()

    def sql_command(self, statements: str) -> list[str]:
        connection = self.connection().split(":", 1)[1]
        return ["psql", "--no-psqlrc", "-qAt", "-F", "\t", "-v", "ON_ERROR_STOP=1", "-c", statements, connection]


class Standby(Postgres):
    """Follows another one, and can be read."""

    def __init__(self, directory: pathlib.Path, primary: Postgres) -> None:
        self.primary = primary
        super().__init__(directory, wal_retrieve_retry_interval="100ms")  # when the primary is back

    def create_command(self) -> list[str]:
        return ["pg_basebackup", "--write-recovery-conf", "--checkpoint=fast", "--dbname",
                self.primary.connection().split(":", 1)[1]]


class Mariadb(DatabaseServer):
    """Settings are those of its command line. There is a database `bank`."""

    kind = "mariadb"
    rollback = "XA ROLLBACK {}"

    def create(self) -> None:
        self.temporary.mkdir()
        self.run("mariadb-install-db", "--no-defaults", f"--datadir={self.directory / 'data'}",
                 f"--tmpdir={self.temporary}", "--skip-test-db", "--auth-root-authentication-method=normal",
                 *self.as_user())

    @property
    def temporary(self) -> pathlib.Path:
        """One that starts removes the temporary tables of others from theirs."""
        return self.directory / "tmp"

    def as_user(self) -> list[str]:
        return ["--user=root"] if os.geteuid() == 0 else []

    def start(self) -> None:
        super().start()
        super().sql("CREATE DATABASE IF NOT EXISTS bank; CREATE USER IF NOT EXISTS bank@localhost; "
                    "GRANT ALL ON *.* TO bank@localhost")

    def sql(self, statements: str) -> str:
        return super().sql(f"USE bank; {statements}")

    def command(self) -> list[str]:
        settings = {"datadir": self.directory / "data", "tmpdir": self.temporary, "socket": self.directory / "socket",
                    "innodb_buffer_pool_size": "16M"} | self.settings
        return ["mariadbd", "--no-defaults", "--skip-networking", *self.as_user(),
                *(f"--{key}={value}" for key, value in settings.items())]

    def connection(self, user: str = "bank") -> str:
        return f"mariadb:socket={self.directory / 'socket'} user={user}"

    def prepared(self) -> Optional[list[str]]:
        rows = self.try_sql("XA RECOVER FORMAT='SQL'")
        return None if rows is None else [row.split("\t")[-1] for row in rows.splitlines()]

    def sql_command(self, statements: str) -> list[str]:
        return ["mariadb", "--no-defaults", f"--socket={self.directory / 'socket'}", "--user=root", "--batch",
                "--skip-column-names", "--execute", statements]
