"""Opens and closes kazoo sessions."""
import contextlib
from collections.abc import Iterator

from kazoo.client import KazooClient

from harness.timing import hang_guard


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
