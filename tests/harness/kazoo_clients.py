"""Opens and closes kazoo sessions."""
import contextlib
from collections.abc import Iterator

from kazoo.client import KazooClient

from harness.timing import hang_guard


class Kazoo(KazooClient):
    """A client for a busy machine.

    kazoo drops its connection if a ping takes a third of the session timeout. By default it also doubles the delay
    between attempts to reconnect up to an hour, so that it can miss a server's return and lose its session.
    """

    def __init__(self, hosts: str, timeout: float = 30, **options: object) -> None:
        super().__init__(hosts, timeout, connection_retry={"max_tries": -1, "max_delay": 0.5}, **options)

    def start(self, timeout: float | None = None) -> None:
        super().start(timeout or hang_guard(30))


def end(*clients: KazooClient) -> None:
    for client in clients:
        client.stop()
        client.close()


@contextlib.contextmanager
def started(client: KazooClient) -> Iterator[KazooClient]:
    client.start(hang_guard(30))
    try:
        yield client
    finally:
        end(client)
