"""Leader election. The leader holds the lock of a file and writes its identity into it, as `conclave elect` does."""
import contextlib
from typing import Iterator

from .backend import HasBackend
from .dropped import warn_of_dropped
from .errors import LockLost, SessionExpired
from .lock import Lock


def encode_identity(identity: str) -> bytes:
    if not isinstance(identity, str) or not identity:
        raise ValueError("the identity of a candidate must be a str that is not empty, such as its host name")
    return identity.encode()


class Election:
    """Each iteration of a `for` loop is one term as the leader. The loop ends when the client is closed.

    This is not an iterator itself, so that `break` drops the generator, which resigns.
    """

    def __init__(self, client: HasBackend, name: str, identity: str, lock_delay_s: float, ephemeral: bool) -> None:
        self._client = client
        self._name = name
        self._identity = encode_identity(identity)
        self._lock_delay_s = lock_delay_s
        self._ephemeral = ephemeral
        self._is_entered = False

    def __iter__(self) -> Iterator[Lock]:
        self._is_entered = True
        lock = Lock(self._client, self._name, shared=False, timeout_s=None, lock_delay_s=self._lock_delay_s,
                    identity=self._identity, ephemeral=self._ephemeral)
        with contextlib.suppress(SessionExpired):  # The client was closed.
            while True:
                with contextlib.suppress(LockLost), lock as term:
                    yield term

    def __del__(self) -> None:
        if not getattr(self, "_is_entered", True):
            warn_of_dropped(f"the election of {self._name} was never entered: use `for term in client.elect(...)`")
