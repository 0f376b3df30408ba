"""Makes the connections of a client, from its arguments and from the environment variables that the commands read."""
import os
import random
import socket
import ssl
from typing import Any, List, Literal, Optional, Sequence, Union

from ..login import Password, credentials_of, password_source
from .locator import DEFAULT_PORT, Address, parse_servers
from .machine import HELLO_MAX_S, HELLO_S

Tls = Union[ssl.SSLContext, Literal[False], None]
REPORT_BYTES_MAX = 1 << 20
LOCK_SERVICE_ROW = b"conclave_lock_service\t"


def tls_of_environment() -> Optional[ssl.SSLContext]:
    authorities, certificate, key = (os.environ.get(f"CONCLAVE_TLS_{name}") for name in ("CA", "CERT", "KEY"))
    if (key and not certificate) or (certificate and not authorities):
        raise ValueError("CONCLAVE_TLS_KEY requires CONCLAVE_TLS_CERT, which requires CONCLAVE_TLS_CA")
    if not authorities:
        return None
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    files = f"CONCLAVE_TLS_CA={authorities}"
    try:
        context.load_verify_locations(authorities)
        if certificate:
            files = f"CONCLAVE_TLS_CERT={certificate} with CONCLAVE_TLS_KEY={key or ''}"
            context.load_cert_chain(certificate, key or None, password="")  # Without a password, OpenSSL prompts.
    except OSError as error:
        raise ValueError(f"cannot load {files} (the files must be unencrypted PEM): {error}") from None
    return context


class Dialler:
    """Its methods block. They read certificates and the password again each time, because those can be replaced."""

    def __init__(self, servers: Union[str, Sequence[str], None], tls: Tls, user: str, password: Password,
                 users: Sequence[str]) -> None:
        if tls not in (None, False) and not isinstance(tls, ssl.SSLContext):
            raise TypeError("tls must be an ssl.SSLContext, such as ssl.create_default_context(cafile=...)")
        self.servers = parse_servers(os.environ.get("CONCLAVE_SERVERS", "127.0.0.1") if servers is None else servers)
        # The variable also serves the commands that speak ZooKeeper's protocol.
        self.may_name_other_ports = servers is None and all(each.port != DEFAULT_PORT for each in self.servers)
        self._tls = tls_of_environment() if tls is None else tls
        self._reloads_tls = self._tls is not tls
        self._user, self._password, self._users = user, password_source(user, password), users
        self.credentials()  # Mistakes are reported at once.

    def credentials(self) -> List[Any]:
        return credentials_of(self._user, self._password, self._users)

    def connect(self, address: Address, timeout_s: float) -> socket.socket:
        """A name may stand for several replicas, so its addresses are tried in random order."""
        tls = tls_of_environment() if self._reloads_tls else self._tls
        if self._tls and not tls:
            raise ValueError("CONCLAVE_TLS_CA is no longer set")
        found = socket.getaddrinfo(address.host, address.port, 0, socket.SOCK_STREAM)  # eventlet renames `type`.
        random.SystemRandom().shuffle(found)
        while True:
            try:
                connection = socket.create_connection((str(found.pop()[4][0]), address.port), timeout_s)
                break
            except OSError:
                if not found:
                    raise
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            with connection as plain:
                plain.settimeout(HELLO_MAX_S)
                try:
                    connection = tls.wrap_socket(plain, server_hostname=address.host)
                except (ssl.SSLError, ConnectionError) as error:
                    if not self._reloads_tls or isinstance(error, ssl.SSLCertVerificationError):
                        raise
                    raise ConnectionError(f"{error} (TLS is on because CONCLAVE_TLS_CA is set; pass tls=False if the "
                                          "lock service does not use TLS)") from None
        return connection

    def ask_for_lock_service(self, address: Address) -> List[Address]:
        """Returns the addresses of the lock service if this is a replica's port for ZooKeeper clients."""
        try:
            with self.connect(address, HELLO_S) as connection, connection.makefile("rb") as stream:
                connection.settimeout(HELLO_S)
                connection.sendall(b"cell")
                for row in stream.read(REPORT_BYTES_MAX).splitlines():
                    if row.startswith(LOCK_SERVICE_ROW):
                        return parse_servers(row[len(LOCK_SERVICE_ROW):].decode())
        except (OSError, ValueError):
            pass  # The attempt to connect reports the reason.
        return []
