"""Two ClickHouse servers with a replicated table. A unit of work is an inserted row, which both must have."""
from application import NODES, Application, Expected, common, fetch
from harness.cache import package_file
from harness.cases import expect
from harness.network import address
from services import PASSWORD, USER

PORTS = {"one": 8123, "two": 8124}


class ClickHouse(Application):
    name = "clickhouse"
    secure = {"login": "digest"}  # This release cannot use TLS with ZooKeeper.
    timeout_s = 30
    error = r"[^\n]* <(Error|Fatal)> "
    expected = [
        Expected(r"ZooKeeper::(receive|send)Thread.*(Cannot read all data|Connection reset by peer|Broken pipe)",
                 "The replica that ClickHouse used has stopped.", "kill replace upgrade"),
        Expected("Cannot push (close )?request to queue within operation timeout",
                 "Its sending thread has exited on the broken connection, so nothing empties the request queue.",
                 "kill replace upgrade"),
        Expected(r"ZooKeeper::receiveThread.*Operation timeout", "The replica that ClickHouse used hangs.", "hang"),
        Expected(r"(Coordination::Exception|Reason): (Connection loss|Session expired)|session has been expired",
                 "ClickHouse abandons its session whenever its connection breaks, and fails the requests itself."),
        Expected("ZooKeeper::finalize.*Socket is not connected", "It closes a connection that was already reset."),
        Expected("All connection tries failed", "No session can be opened during an election."),
        Expected("Table is in readonly mode", "ClickHouse refuses inserts until it has a new session."),
    ]

    @staticmethod
    def install():
        return package_file("usr/sbin/clickhouse-server")

    def launch(self, name):
        servers = "".join(f"<node><host>{address(number)}</host><port>2181</port></node>"
                          for number in self.service.members)
        login = f"<identity>{USER}:{PASSWORD}</identity>" if self.service.setup.login else ""
        config = self.write(name, "config.xml", f"""<yandex>
            <logger><level>information</level><console>1</console></logger>
            <listen_host>127.0.0.1</listen_host> <http_port>{PORTS[name]}</http_port>
            <tcp_port>{PORTS[name] + 2000}</tcp_port> <interserver_http_host>127.0.0.1</interserver_http_host>
            <interserver_http_port>{PORTS[name] + 1000}</interserver_http_port>
            <path>{self.home(name)}/</path> <mark_cache_size>10000000</mark_cache_size> <timezone>UTC</timezone>
            <profiles><default/></profiles> <quotas><default/></quotas>
            <users><default><password/><networks><ip>127.0.0.1</ip></networks><profile>default</profile>
                <quota>default</quota></default></users>
            <zookeeper>{servers}{login}</zookeeper></yandex>""")
        self.spawn(name, self.install(), f"--config-file={config}",
                   variables={"LD_LIBRARY_PATH": str(package_file("usr/lib/*/libclickhouse.so.*").parent)})

    def sql(self, name, statement):
        """Returns None if the statement fails."""
        status, text = fetch(f"http://127.0.0.1:{PORTS[name]}/", statement)
        return list(map(int, text.split())) if status == 200 else None

    def start(self):
        for name in NODES:
            self.launch(name)
            self.until(lambda: self.sql(name, "SELECT 1"), "ClickHouse answers")
            create = f"CREATE TABLE rows (n UInt32) ENGINE = ReplicatedMergeTree('/tables/rows', '{name}') ORDER BY n"
            expect(self.sql(name, create) is not None, "the table cannot be created")

    def is_ready(self):
        state = "SELECT active_replicas, is_readonly FROM system.replicas"
        return all(self.sql(name, state) == [2, 0] for name in NODES) and self.leader()

    def leader(self):
        return next((name for name in NODES if self.sql(name, "SELECT is_leader FROM system.replicas") == [1]), None)

    def work(self, number):
        """Both servers get the row. They recognize the duplicate by its checksum in the service."""
        return [number for name in NODES if self.sql(name, f"INSERT INTO rows VALUES ({number})") is not None]

    def stored(self):
        return common(*(self.sql(name, "SELECT n FROM rows") or [] for name in NODES))
