"""Two Vault servers that use the service for storage and for their election. A unit of work is a secret."""
import base64
import hashlib
import json

from application import DISCONNECTING, EXPIRED, NODES, Application, Expected, conda_package, fetch
from harness.cases import expect
from services import PASSWORD, USER

PORTS = {"one": 8200, "two": 8210}  # The next port forwards requests from the standby.


class Vault(Application):
    name = "vault"
    secure = {"tls": True, "login": "digest"}  # Its client has no SASL.
    timeout_s = 4  # Vault asks for 1 s, and this is the shortest session that the service grants.
    record_start = r"\d{4}.\d\d.\d\d[T ]"
    error = r"\S+ \[ERROR\] |.*(session has been expired|\npanic: )"
    expected = [
        EXPIRED,
        Expected("(unlocking HA lock failed|failed to release distributed lock).*node does not exist",
                 "The active server steps down, and its lock has gone with its session.", "expiry"),
        Expected("zk: (could not connect to a server|connection closed)",
                 "A periodic task fails while the client reconnects.", f"{DISCONNECTING} expiry"),
        Expected("error during forward(ed|ing) RPC request",
                 "The standby forwards requests to a server that was killed or has stepped down.", "failover expiry"),
    ]
    key = token = ""

    @staticmethod
    def install():
        return conda_package("vault", "2.0.1") / "bin/vault"

    def storage(self):
        secrets, settings = self.service.secrets, {"address": self.service.hosts(), "path": "vault/"}
        if self.service.setup.tls:
            settings |= {"tls_enabled": "true", "tls_ca_file": secrets.authority, "tls_verify_ip": "true",
                         "tls_cert_file": secrets.certificate, "tls_key_file": secrets.key}
        if self.service.setup.login:
            digest = base64.b64encode(hashlib.sha1(f"{USER}:{PASSWORD}".encode()).digest()).decode()
            settings |= {"auth_info": f"digest:{USER}:{PASSWORD}", "znode_owner": f"digest:{USER}:{digest}"}
        return settings

    def launch(self, name):
        """Without its cache, Vault reads each secret from the service."""
        config = {"storage": {"zookeeper": self.storage()}, "disable_mlock": True, "disable_cache": True,
                  "listener": {"tcp": {"address": f"127.0.0.1:{PORTS[name]}", "tls_disable": True}},
                  "api_addr": f"http://127.0.0.1:{PORTS[name]}", "cluster_addr": f"https://127.0.0.1:{PORTS[name] + 1}"}
        self.spawn(name, self.install(), "server", "-config", self.write(name, "vault.json", json.dumps(config)),
                   variables={"HOME": str(self.home(name))})
        self.until(lambda: self.ask(name, "sys/seal-status"), "Vault answers")
        if not self.key:
            created = self.ask(name, "sys/init", {"secret_shares": 1, "secret_threshold": 1})
            expect(created, "Vault cannot be initialized")
            self.key, self.token = created["keys"][0], created["root_token"]
        self.until(lambda: self.ask(name, "sys/unseal", {"key": self.key}), "Vault is unsealed")

    def ask(self, name, path, body=None):
        """Returns None if the request fails."""
        status, text = fetch(f"http://127.0.0.1:{PORTS[name]}/v1/{path}", body and json.dumps(body),
                             headers={"X-Vault-Token": self.token})
        return json.loads(text or "{}") if status in (200, 204) else None

    def start(self):
        for name in NODES:
            self.launch(name)
        active = self.until(self.leader, "Vault has an active server")
        expect(self.ask(active, "sys/mounts/secret", {"type": "kv"}) is not None, "the engine cannot be mounted")

    def is_ready(self):
        active = self.leader()
        return active and all((self.ask(name, "sys/leader") or {}).get("leader_address", "").endswith(
            f":{PORTS[active]}") for name in NODES)

    def leader(self):
        return next((name for name in NODES if self.ask(name, "sys/health")), None)  # A standby answers with 429.

    def work(self, number):
        is_done = any(self.ask(name, f"secret/{number}", {"number": number}) is not None for name in NODES)
        return [number] if is_done else []

    def stored(self):
        active = self.leader()
        listed = active and self.ask(active, "secret?list=true")
        secrets = [self.ask(active, f"secret/{key}") for key in listed["data"]["keys"]] if listed else []
        return [secret["data"]["number"] for secret in secrets if secret]
