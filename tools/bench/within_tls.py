"""Conclave and ZooKeeper with a port for clients within TLS beside the plain one, and TLS among the servers on demand.

Both read the same keys of zoo.cfg. All servers and the load generator go by one certificate, made anew for each
ensemble. Versions and ciphers are the defaults of each system.
"""
import functools
import pathlib
import subprocess

from harness.cell import HOST, Cell, Ensemble, EnsembleError, Replica, free_ports
from harness.zk_ensemble import ZooKeeperEnsemble
from systems import Conclave, EnsembleSystem, ZooKeeper, zookeeper_jars

# ZooKeeper speaks TLS by Netty alone.
CONNECTIONS = "-Dzookeeper.serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory"


def make_certificate(path: pathlib.Path) -> None:
    """For this machine, with its key in the same file."""
    command = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
               "-days", "30", "-subj", "/CN=bench", "-addext", f"subjectAltName=DNS:localhost,IP:{HOST}",
               "-keyout", str(path), "-out", str(path)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise EnsembleError(f"no certificate: {done.stderr}")


class Secure(Ensemble):
    """What is added to either ensemble."""

    def __init__(self, among_servers: bool) -> None:
        self.among_servers = among_servers
        self.secure_ports: dict[int, int] = {}
        super().__init__()

    @property
    def certificate(self) -> pathlib.Path:
        return pathlib.Path(self.directory) / "own.pem"

    def configure(self, replica: Replica) -> None:
        if not self.certificate.exists():
            make_certificate(self.certificate)
        super().configure(replica)
        port = self.secure_ports[replica.number] = free_ports(1)[0]
        lines = [f"secureClientPort={port}", f"secureClientPortAddress={HOST}", "ssl.clientAuth=none",
                 *self.stores("ssl")]
        if self.among_servers:
            lines += ["sslQuorum=true", *self.stores("ssl.quorum")]
        with replica.config.open("a") as config:
            config.write("\n".join(lines) + "\n")

    def stores(self, prefix: str) -> list[str]:
        return [f"{prefix}.{store}.location={self.certificate}" for store in ("keyStore", "trustStore")]


class SecureCell(Secure, Cell):
    pass


class SecureZooKeeperEnsemble(Secure, ZooKeeperEnsemble):
    def __init__(self, among_servers: bool) -> None:
        super().__init__(among_servers)
        self.jars = zookeeper_jars()

    def command(self, replica: Replica) -> list[str]:
        program, *options = super().command(replica)
        return [program, CONNECTIONS, *options]


class SecureSystem(EnsembleSystem):
    """The plain port is still the one that is asked when nothing else is said."""

    servers: Secure

    def within_tls(self) -> tuple[str, ...]:
        """Arguments that bring the generator to the other ports."""
        hosts = ",".join(f"{HOST}:{port}" for port in self.servers.secure_ports.values())
        return "--servers", hosts, "--tls-ca", str(self.servers.certificate)

    def ways(self) -> tuple[tuple[str, ...], ...]:
        return (), self.within_tls()


class SecureConclave(SecureSystem, Conclave):
    def __init__(self, among_servers: bool) -> None:
        EnsembleSystem.__init__(self, SecureCell(among_servers))


class SecureZooKeeper(SecureSystem, ZooKeeper):
    def __init__(self, among_servers: bool) -> None:
        EnsembleSystem.__init__(self, SecureZooKeeperEnsemble(among_servers))


# By whether the servers speak it among each other.
SECURE_SYSTEMS = {among_servers: {"conclave": functools.partial(SecureConclave, among_servers),
                                  "zookeeper": functools.partial(SecureZooKeeper, among_servers)}
                  for among_servers in (False, True)}
