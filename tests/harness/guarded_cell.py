"""A replica with TLS, logins and an audit log, whose secrets are easy to find in its output."""
import base64
import hashlib

from kazoo.client import KazooClient

from harness.cases import expect
from harness.cell import Replica, free_ports
from harness.kazoo_clients import Kazoo
from harness.secure_cell import SecureCell

# Each is looked for as it is and in the forms in which bytes are printed.
PLANTED = {"key store": "planted-keystore", "super": "planted-super", "sasl": "planted-sasl",
           "wrong sasl": "planted-guess", "digest": "planted-digest", "malformed": "planted-malformed",
           "unknown scheme": "planted-scheme", "lock service": "planted-lock", "misspelled": "planted-misspelled"}


class GuardedCell(SecureCell):
    """One replica with TLS, logins, an audit log and HTTP, which tells all that it tells anybody."""

    def __init__(self, settings: dict[str, str] | None = None) -> None:
        self.http_port = free_ports(1)[0]
        super().__init__(settings={"DigestAuthenticationProvider.superDigest": f"super:{digest('super', 'super')}",
                                   "audit.enable": "true", "conclave.audit.operations": "*",
                                   "conclave.log.level": "debug", "admin.serverPort": str(self.http_port),
                                   "ssl.clientAuth": "want"} | (settings or {}))

    def configure(self, replica: Replica) -> None:
        super().configure(replica)
        self.signer().openssl("pkcs12", "-export", "-in", "server.pem", "-inkey", "server.key", "-passout",
                              f"pass:{PLANTED['key store']}", "-out", "server.p12")
        users = self.directory / "users"
        users.touch(0o600)
        users.write_text(f'Server {{ M required user_bob="{PLANTED["sasl"]}"; }};\n')
        text = replica.config.read_text().replace("keyStore.password=secret",
                                                  f"keyStore.password={PLANTED['key store']}")
        replica.config.write_text(f"{text}conclave.audit.file={self.directory}/audit.log\n"
                                  f"conclave.login.users={users}\n")

    def memory_of_one(self) -> int:
        return int(self.memory_kib(1))

    def alive(self) -> None:
        expect(self.replicas[1].running(), f"the server has ended: {self.replicas[1].log_tail()}")


def digest(user: str, password: str) -> str:
    return base64.b64encode(hashlib.sha1(f"{user}:{PLANTED[password]}".encode()).digest()).decode()


def client_of(cell: SecureCell, user: str = "", password: str = "") -> KazooClient:
    login = {"mechanism": "DIGEST-MD5", "username": user, "password": password} if user else None
    client = Kazoo(cell.hosts(), sasl_options=login)
    return client
