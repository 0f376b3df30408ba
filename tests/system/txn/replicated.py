"""A PostgreSQL and a MariaDB, each with a synchronous standby that can take over."""
import itertools
import os
import signal
import time

from harness.cell import HOST, free_ports, wait_for
from harness.databases import Mariadb, Postgres, Standby
from txn.surroundings import DEADLINE_S, MariadbReplica

CUT_OFF_S = 0.8  # The standby receives nothing for this long before its primary dies.


class Replicated:
    """Clients use the link `current`, which points to the directory of the primary's socket."""

    def __init__(self, directory):
        directory.mkdir(mode=0o755)
        directory.parent.chmod(0o755)
        self.current = directory / "current"
        self.directories = (directory / str(number) for number in itertools.count(1))
        self.primary = self.standby = None

    def __enter__(self):
        self.primary = self.create()
        self.add_standby()
        return self

    def __exit__(self, *_):
        for server in filter(None, (self.primary, self.standby)):
            server.close()

    def add_standby(self):
        self.standby = self.follow()
        self.current.symlink_to(self.primary.directory)

    def fail_over(self):
        self.cut_off()
        time.sleep(CUT_OFF_S)
        self.current.unlink()
        self.primary.close()
        self.primary, self.standby = self.standby, None
        self.promote()
        self.add_standby()

    def connection(self):
        return self.primary.connection().replace(str(self.primary.directory), str(self.current))

    def recovery_options(self):
        return ["--" + self.primary.kind, self.connection().split(":", 1)[1]]


class ReplicatedPostgres(Replicated):
    options = ""  # of the sessions of clients

    def connection(self):
        return f"{super().connection()} options='{self.options}'"

    def create(self):
        return Postgres(next(self.directories))

    def follow(self):
        standby = Standby(next(self.directories), self.primary)
        self.primary.sql("ALTER SYSTEM SET synchronous_standby_names = '*'")
        self.primary.sql("SELECT pg_reload_conf()")
        wait_for(lambda: self.primary.sql("SELECT sync_state FROM pg_stat_replication") == "sync", DEADLINE_S,
                 standby.log_tail)
        return standby

    def cut_off(self):
        os.kill(int(self.primary.sql("SELECT pid FROM pg_stat_replication")), signal.SIGSTOP)

    def promote(self):
        self.primary.sql("SELECT pg_promote()")


class ReplicatedMariadb(Replicated):
    def settings(self):
        port, = free_ports(1)
        return {"skip-networking": 0, "bind-address": HOST, "port": port, "server-id": port, "log-bin": "log",
                "sync-binlog": 1, "skip-slave-start": 1, "innodb-log-file-size": "4M",
                "rpl-semi-sync-slave-enabled": 1, "rpl-semi-sync-master-timeout": 86_400_000,
                "rpl-semi-sync-master-wait-point": "AFTER_SYNC"}

    def create(self):
        return Mariadb(next(self.directories), **self.settings())

    def follow(self):
        """The replica starts as a copy of the stopped primary, with its prepared transactions."""
        self.primary.stop()
        standby = MariadbReplica(next(self.directories), self.primary, **self.settings())
        self.primary.start()
        file, position = self.primary.sql("SHOW MASTER STATUS").split()[:2]
        standby.sql(f"CHANGE MASTER TO MASTER_HOST='{HOST}', MASTER_PORT={self.primary.settings['port']}, "
                    f"MASTER_USER='bank', MASTER_LOG_FILE='{file}', MASTER_LOG_POS={position}, MASTER_USE_GTID=no; "
                    "START SLAVE")
        self.primary.sql("SET GLOBAL rpl_semi_sync_master_enabled = 1")
        wait_for(lambda: self.primary.sql("SHOW STATUS LIKE 'Rpl_semi_sync_master_clients'").endswith("\t1"),
                 DEADLINE_S, standby.log_tail)
        return standby

    def cut_off(self):
        self.standby.sql("STOP SLAVE IO_THREAD")

    def promote(self):
        wait_for(lambda: "has read all relay log" in self.primary.sql("SHOW SLAVE STATUS"), DEADLINE_S,
                 lambda: self.primary.sql("SHOW SLAVE STATUS"))
        self.primary.sql("STOP SLAVE; RESET SLAVE ALL")
