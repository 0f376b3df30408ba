"""SolrCloud with two nodes and a replicated collection. A unit of work is a document, which both nodes must have.

Indexing writes nothing to the service, so each unit also sets a property of the collection.
"""
import json

from application import NODES, TLS_RESET, Application, Expected, common, conda_package, fetch
from harness.cases import expect
from services import USER

PORTS = {"one": 8983, "two": 8984}
COLLECTIONS = "admin/collections?action="


class Solr(Application):
    name = "solr"
    timeout_s = 30
    expected = [
        TLS_RESET,
        Expected(r"(SolrCmdDistributor|DistributedUpdatesAsync).*(Connection refused|ClosedChannel|EOFExc|reset)",
                 "The other node forwards updates to the killed one until its session expires.", "failover"),
        Expected(r"PeerSyncWithLeader .* Requested \d+ updated from .* but retrieved",
                 "The restarted node gets too few updates from the other node, and copies its index.", "failover"),
        Expected(r"\$ConnectionLossException|Cannot talk to ZooKeeper", "A request fails while the client reconnects."),
    ]

    @staticmethod
    def install():
        return conda_package("apache-solr", "9.10.1") / "libexec/apache-solr"

    def launch(self, name):
        server = self.install() / "server"
        properties = {"zkHost": f"{self.service.hosts()}/solr", "createZkChroot": "true", "host": "localhost",
                      "jetty.port": PORTS[name], "jetty.home": server, "jetty.base": server,
                      "solr.install.dir": self.install(), "solr.solr.home": self.home(f"{name}/data"),
                      "solr.log.dir": self.home(name), "solr.default.confdir": server / "solr/configsets/_default/conf"}
        if self.service.setup.login:
            properties |= {"zkACLProvider": "org.apache.solr.common.cloud.SaslZkACLProvider",
                           "solr.authorization.superuser": USER}
        self.spawn(name, "java", *self.java_options(name), *(f"-D{key}={value}" for key, value in properties.items()),
                   "-jar", server / "start.jar", "--module=http")

    def ask(self, path, body=None, nodes=()):
        """Returns the first successful response of these nodes, or None."""
        for name in nodes or list(self.running):  # A restarted node comes last, since it may block.
            status, text = fetch(f"http://localhost:{PORTS[name]}/solr/{path}", body and json.dumps(body))
            if status == 200:
                return json.loads(text)
        return None

    def start(self):
        for name in NODES:
            self.launch(name)
            self.until(lambda: self.ask("admin/info/health", nodes=[name]), "Solr is healthy")
        expect(self.ask(f"{COLLECTIONS}CREATE&name=items&numShards=1&replicationFactor=2"), "CREATE failed")

    def active_replicas(self):
        status = self.ask(f"{COLLECTIONS}CLUSTERSTATUS")
        replicas = status["cluster"]["collections"]["items"]["shards"]["shard1"]["replicas"] if status else {}
        return {name: replica for replica in replicas.values() for name, port in PORTS.items()
                if replica["state"] == "active" and f":{port}_" in replica["node_name"]}

    def is_ready(self):
        return len(self.active_replicas()) == 2

    def leader(self):
        return next((name for name, replica in self.active_replicas().items() if replica.get("leader")), None)

    def work(self, number):
        is_done = (self.ask(f"{COLLECTIONS}COLLECTIONPROP&name=items&propertyName=last&propertyValue={number}")
                   and self.ask("items/update", [{"id": number}]))
        return [number] if is_done else []

    def stored(self):
        self.ask("items/update?commit=true")
        answers = [self.ask("items/select?q=*:*&fl=id&rows=1000000&distrib=false", nodes=[name]) for name in NODES]
        return common(*([int(one["id"]) for one in answer["response"]["docs"]] if answer else [] for answer in answers))

    def check(self):
        expect(self.ask(f"{COLLECTIONS}CREATEALIAS&name=alias{len(self.progress)}&collections=items"),
               "the Overseer does not process its queue")
        if not self.service.setup.tls:  # The status page sends its four-letter commands without TLS.
            for name in NODES:
                self.check_status_page(name)

    def check_status_page(self, name):
        """A node that was started before a replacement rightly reports errors, because its zkHost is outdated."""
        status = (self.ask("admin/zookeeper/status", nodes=[name]) or {}).get("zkStatus", {})
        roles = {server["host"]: server.get("zk_server_state") for server in status.get("details", [])}
        members = self.service.hosts().split(",")
        known = [host for host in members if host in status.get("zkHost", "")]
        shown = sorted(str(roles.get(host)) for host in known)
        if known == members:
            is_right = not status.get("errors") and shown == ["follower", "follower", "leader"]
        else:
            is_right = shown in (["follower", "follower"], ["follower", "leader"])
        expect(is_right, f"status page of {name}: {status.get('errors')}, {roles}")
