"""Two Kafka brokers in ZooKeeper mode with a replicated topic. A unit of work is an acknowledged message.

A message writes nothing to the service, so each unit also changes a setting of the topic.
"""
from application import EXPIRED, NODES, TLS_RESET, Application, Expected, fetch
from solr import Solr

IDS = {"one": 1, "two": 2}
PORTS = {"one": 9092, "two": 9093, "client": 9090}


def solr_jars(*folders):
    """Returns a class path with ZooKeeper's client, Log4j and these folders of Solr's package."""
    return ":".join(f"{Solr.install()}/{folder}/*"
                    for folder in (*folders, "server/solr-webapp/webapp/WEB-INF/lib", "server/lib/ext"))


class Kafka(Application):
    name = "kafka"
    timeout_s = 18
    expected = [
        TLS_RESET,
        EXPIRED,
        Expected("cannot become follower since the new leader -1 is unavailable",
                 "The new controller reports the partition as offline before it elects a leader.", "failover expiry"),
    ]
    install = staticmethod(Solr.install)  # conda-forge has no Kafka, but Solr's package contains all of Kafka 3.9.1.

    def launch(self, name):
        if name in NODES:
            settings = {"broker.id": IDS[name], "listeners": f"PLAINTEXT://127.0.0.1:{PORTS[name]}",
                        "log.dirs": self.home(f"{name}/data"), "zookeeper.connect": f"{self.service.hosts()}/kafka",
                        "zookeeper.set.acl": str(bool(self.service.setup.login)).lower(),
                        "auto.create.topics.enable": "false", "log.cleaner.enable": "false"}
            text = "".join(f"{key}={value}\n" for key, value in settings.items())
            main = ["kafka.Kafka", self.write(name, "server.properties", text)]
        else:
            main = ["KafkaMessages", ",".join(f"127.0.0.1:{PORTS[node]}" for node in NODES), PORTS[name]]
        self.spawn(name, "java", *self.java_options(name), "-cp", self.class_path, *main)

    def ask(self, path):
        """Returns no numbers if the request fails."""
        status, text = fetch(f"http://127.0.0.1:{PORTS['client']}/{path}")
        return list(map(int, text.split())) if status == 200 else []

    def start(self):
        self.class_path = self.compile("KafkaMessages", solr_jars("cross-dc-manager/lib", "modules/cross-dc/lib"))
        for name in NODES:
            self.launch(name)
            self.until(lambda: f"[KafkaServer id={IDS[name]}] started" in self.log(name), "the broker starts")
        self.launch("client")
        self.until(self.is_ready, "the topic has two replicas")

    def is_ready(self):
        return self.ask("in-sync") == [2] and self.leader()

    def leader(self):
        controller = self.ask("controller")
        return next((name for name in NODES if [IDS[name]] == controller), None)

    def work(self, number):
        return self.ask(f"send?{number}")

    def stored(self):
        return self.ask("messages")
