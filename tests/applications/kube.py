"""Kubernetes' API server, without nodes. A unit of work is a ConfigMap, which a watch must report once and in order."""
import json
import re
import urllib.request

from application import Application, Expected, Scenario, conda_package, fetch
from harness.cases import Failed, expect
from harness.network import SWITCH, address
from processes import DEADLINE_S

URL = f"https://{address(SWITCH)}:6443"
LOGIN = {"Authorization": "Bearer token"}
DEFAULT = "/api/v1/namespaces/default"
MAPS = f"{DEFAULT}/configmaps"


def names_in(objects):
    return [one["metadata"]["name"] for one in objects]


class Kubernetes(Application):
    name = "kube-apiserver"
    api = "etcd"
    secure = {"tls": True}  # Its certificate is its login, as in docs/develop/kubernetes.md.
    timeout_s = 40  # Its etcd client pings after 30 s, and waits 10 s for the response.
    scenarios = [Scenario("kill hang replace kill-each"), Application.scenarios[1],
                 Scenario("import features", security="plain")]
    record_start = r"[IWEF]\d{4} |\{"
    error = r'[EF]\d{4} |\{"level":"(error|fatal|panic)"'
    expected = [
        Expected(r'namespaces \\"kube-system\\" not found', "The API server has not created it yet.", "start"),
        Expected("repairip.*for Service default/kubernetes is not allocated; repairing",
                 "Two independent watches report the new service and its address, in either order.", "start"),
        Expected("Error removing old endpoints from kubernetes service: no API server IP addresses",
                 "A restarted API server removes its own address first, and there is no other.", "import"),
        Expected("keepalive ping failed to receive ACK|FinishRequest: post-timeout activity",
                 "Calls to the hung replica time out, or fail when the client drops the connection.", "hang"),
        Expected("Failed to update lease.*Timeout|unable to sync kubernetes service: no API server IP addresses",
                 "The API server's own periodic writes wait at the hung replica, as they do with etcd.", "hang"),
        Expected("code = Unavailable desc = (error reading from server|transport is closing)",
                 "The client does not repeat a write that was in flight at a killed replica.", "kill kill-each"),
        Expected(r'garbagecollector.*error syncing item.*: (replicasets\.apps|pods) \\"shop-[\w-]+\\" not found',
                 "The garbage collector and the namespace controller race to delete the same objects.", "features"),
    ]

    @staticmethod
    def install():
        return conda_package("kubernetes-server", "1.34.3") / "bin"

    def start(self):
        secrets = self.service.secrets
        certificate, key = secrets.files(SWITCH)
        flags = {"etcd-servers": self.service.urls(), "advertise-address": address(SWITCH),
                 "tls-cert-file": certificate, "tls-private-key-file": key, "authorization-mode": "RBAC",
                 "token-auth-file": self.write("api", "tokens", "token,admin,admin,system:masters\n"),
                 "service-cluster-ip-range": "10.96.0.0/24", "service-account-issuer": "https://test.example",
                 "service-account-key-file": certificate, "service-account-signing-key-file": key}
        if self.service.setup.tls:
            flags |= {"etcd-cafile": secrets.authority, "etcd-certfile": secrets.certificate,
                      "etcd-keyfile": secrets.key}
        if "features" in self.faults:
            flags |= {"event-ttl": "2s", "lease-reuse-duration-seconds": 1, "etcd-compaction-interval": "15s"}
        self.spawn("api", self.install() / "kube-apiserver", *(f"--{flag}={value}" for flag, value in flags.items()))
        self.until(self.is_ready, "the API server is ready")
        self.watch()

    def watch(self):
        listed = self.maps("work")
        self.watched = listed["items"]
        watch = f"{URL}{MAPS}?labelSelector=work&watch=1&resourceVersion={listed['metadata']['resourceVersion']}"
        self.events = urllib.request.urlopen(urllib.request.Request(watch, headers=LOGIN), timeout=DEADLINE_S,
                                             context=self.service.secrets.context)

    def attempt(self, path, body=None, method=None):
        return fetch(URL + path, body and json.dumps(body), method, LOGIN, self.service.secrets.context)

    def call(self, path, body=None, method=None):
        status, text = self.attempt(path, body, method)
        expect(status // 100 == 2, f"{path}: {status} {text}")
        return json.loads(text)

    def maps(self, label, query=""):
        return self.call(f"{MAPS}?labelSelector={label}&{query}")

    def is_ready(self):
        return self.attempt("/readyz")[0] == 200

    def leader(self):
        return "api"

    def work(self, number):
        status, _ = self.attempt(MAPS, {"metadata": {"name": str(number), "labels": {"work": ""}}})
        return [number] if status == 201 else []

    def stored(self):
        return list(map(int, names_in(self.maps("work")["items"])))

    def check(self):
        self.check_watch()

    def check_watch(self, may_end=False):
        listed = sorted(self.maps("work")["items"], key=lambda one: int(one["metadata"]["resourceVersion"]))
        for name in names_in(listed[len(self.watched):]):
            event = json.loads(self.events.readline() or "{}")
            if may_end and (not event or event["object"].get("code") == 410):
                return
            expect(event.get("type") == "ADDED" and names_in([event["object"]]) == [name],
                   f"the watch reports {event or 'its end'} instead of {name}")
        self.watched = listed

    def fault_kill_each(self):
        for number in self.service.members:
            with self.service.killed(number):
                self.keep_working(units=30)

    def fault_import(self):
        """Objects keep their resource versions, and can be updated with them."""
        moved = self.call(MAPS, {"metadata": {"name": "moved"}})
        before = self.call(MAPS)["items"]
        self.kill("api")
        self.service.etcdctl("put /after-the-last-write x")
        self.service = self.service.move_to_cell()
        self.start()
        after = self.call(MAPS)["items"]
        expect(all(one in after for one in before), "the import has changed objects")
        self.call(f"{MAPS}/moved", moved | {"data": {"name": "new"}}, "PUT")

    def fault_features(self):
        self.check_lists()
        self.check_controllers()
        self.call(f"{DEFAULT}/events", {"metadata": {"name": "brief"}, "involvedObject": {"namespace": "default"}})
        self.until(lambda: self.attempt(f"{DEFAULT}/events/brief")[0] == 404, "the event expires with its lease")
        self.until(self.is_compacted, "the API server compacts the history")

    def is_compacted(self):
        """Asks for a revision after any import, because the imported ones count as compacted."""
        revision = self.call(f"{MAPS}/map-later")["metadata"]["resourceVersion"]
        try:
            self.service.etcdctl(f"get / --rev {revision}")
        except Failed as error:
            return "compacted" in str(error)
        return False

    def check_lists(self):
        """Checks pages of one revision, a stale update, and a list from the cache, which needs progress requests."""
        names = [f"map-{number:03}" for number in range(120)]
        for name in names:
            self.call(MAPS, {"metadata": {"name": name, "labels": {"paged": ""}}})
        page = self.maps("paged", "limit=50")
        listed = page["items"]
        self.call(MAPS, {"metadata": {"name": "map-later", "labels": {"paged": ""}}})
        while page["metadata"].get("continue"):
            page = self.maps("paged", f"limit=50&continue={page['metadata']['continue']}")
            listed += page["items"]
        expect(names_in(listed) == names, f"the pages list {names_in(listed)}")
        self.call(f"{MAPS}/map-000", listed[0] | {"data": {"name": "new"}}, "PUT")
        expect(self.attempt(f"{MAPS}/map-000", listed[0], "PUT")[0] == 409, "a stale update is accepted")
        expect(self.maps("paged")["items"][0]["data"] == {"name": "new"}, "a list is stale")
        # Nothing writes Secrets, so only a progress notification can bring their cache up to date.
        self.call(f"{DEFAULT}/secrets?labelSelector=paged")
        metrics = self.attempt("/metrics")[1]
        for kind in ("configmaps", "secrets"):
            reads = re.findall(rf'\napiserver_watch_cache_consistent_read_total\{{.*"{kind}".*', metrics)
            expect(reads and all('fallback="false"' in line and 'success="true"' in line for line in reads),
                   f"lists of {kind} did not come from the cache: {reads}")

    def check_controllers(self):
        """The controller manager wins its election, creates the pods of a deployment, and deletes a namespace."""
        access = self.write("controllers", "access", json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test",
                          "cluster": {"server": URL, "certificate-authority": self.service.secrets.authority}}],
            "users": [{"name": "admin", "user": {"token": "token"}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}]}))
        self.spawn("controllers", self.install() / "kube-controller-manager", f"--kubeconfig={access}",
                   "--secure-port=0", f"--flex-volume-plugin-dir={self.home('controllers/plugins')}")
        shop, labels = "/api/v1/namespaces/shop", {"app": "shop"}
        self.call("/api/v1/namespaces", {"metadata": {"name": "shop"}})
        self.until(lambda: self.attempt(f"{shop}/serviceaccounts/default")[0] == 200, "the service account exists")
        self.call("/apis/apps/v1/namespaces/shop/deployments", {"metadata": {"name": "shop"}, "spec": {
            "replicas": 20, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "a", "image": "a"}]}}}})
        self.until(lambda: len(self.call(f"{shop}/pods")["items"]) == 20, "the deployment has its pods")
        self.call(shop, method="DELETE")
        self.until(lambda: self.attempt(shop)[0] == 404, "the namespace is deleted")
        self.kill("controllers")
