"""A cell that serves ZooKeeper clients over TLS."""
import socket
import ssl

from kazoo.client import KazooClient

from harness.cell import HOST, Cell, Replica, free_ports
from harness.certificates import HOSTS, Authority
from harness.kazoo_clients import Kazoo
from harness.timing import hang_guard


class SecureCell(Cell):
    """A cell whose replicas serve clients within TLS too, as zoo.cfg has it. `hosts`: those of their certificate."""

    def __init__(self, replicas: int = 1, settings: dict[str, str] | None = None, hosts: str = HOSTS) -> None:
        self.secure_ports = free_ports(replicas)
        self.certified_hosts = hosts
        self.authority: Authority | None = None
        super().__init__(replicas=replicas, settings=settings)

    def configure(self, replica: Replica) -> None:
        if self.authority is None:
            self.authority = Authority(self.directory)
            certificate, key = self.authority.sign("server", self.certified_hosts)
            self.authority.pack(certificate, key, "server.p12")
        super().configure(replica)
        with replica.config.open("a") as config:
            config.write(f"secureClientPort={self.secure_port(replica.number)}\nsecureClientPortAddress={HOST}\n"
                         f"ssl.keyStore.location={self.directory}/server.p12\nssl.keyStore.password=secret\n"
                         f"ssl.trustStore.location={self.directory}/authority.pem\n")

    def secure_port(self, number: int = 1) -> int:
        return self.secure_ports[number - 1]

    def signer(self) -> Authority:
        assert self.authority is not None
        return self.authority

    def client(self, files: tuple[str, str] | tuple[None, None] = (None, None)) -> KazooClient:
        """kazoo, as its users have it."""
        hosts = ",".join(f"{HOST}:{port}" for port in self.secure_ports)
        return Kazoo(hosts, use_ssl=True, ca=str(self.directory / "authority.pem"), certfile=files[0], keyfile=files[1])

    def connect(self, port: int = 0, host: str = "localhost") -> ssl.SSLSocket:
        """As a client that checks the server's certificate; port 0: that for TLS."""
        context = ssl.create_default_context(cafile=str(self.directory / "authority.pem"))
        context.load_cert_chain(*self.signer().files("client"))
        plain = socket.create_connection((HOST, port or self.secure_port()), timeout=hang_guard(10))
        return context.wrap_socket(plain, server_hostname=host)

    def shown(self, port: int = 0, host: str = "localhost") -> str:
        """The subject of the certificate that a client is shown."""
        with self.connect(port, host) as stream:
            return str((stream.getpeercert() or {}).get("subject"))

    def sessions_within_tls(self) -> int:
        """As `cons` tells them there."""
        with self.connect() as stream:
            stream.sendall(b"cons")
            return b"".join(iter(lambda: stream.recv(65536), b"")).count(b"sid=")
