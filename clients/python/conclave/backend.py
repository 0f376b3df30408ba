"""What locks, watches and transactions need from a way of connecting: directly, or through a gateway.

Deadlines (`until_s`) are times of clock.py, and None means no deadline. Calls raise CallError or TimeoutError.
"""
import enum
from typing import Any, Callable, List, NamedTuple, Optional, Protocol

from .waiting import Signal, Steps


class File(NamedTuple):
    """One version of a file. Its generation increases with every write, and is 0 if the file does not exist."""

    contents: bytes
    generation: int


class Grant(NamedTuple):
    sequencer: str
    generation: int


class Entry(NamedTuple):
    """A child of a directory."""

    name: str
    generation: int
    is_directory: bool


class Creation(enum.IntEnum):
    """Both protocols use these numbers."""

    NEVER = 0
    IF_MISSING = 1
    MUST = 2


class Opening(NamedTuple):
    read: bool = False
    write: bool = False
    creation: Creation = Creation.NEVER
    directory: bool = False
    contents: bytes = b""
    ephemeral: bool = False  # A file that is created goes when nobody has it open.
    sequencer: str = ""  # The node is created only while this is valid. A gateway cannot check that.
    lock_delay_s: float = 0.0
    stands_by: bool = False  # Waiting for the lock is part of no deadlock.
    # It is called when the node may have changed or gone, with "" or, for a directory, with the name of a child.
    on_change: Optional[Callable[[str], None]] = None


class Node(Protocol):
    """An open file or directory."""

    first_generation: int  # of the contents with which it was created
    modified_ms: int  # of the contents when it was opened, by the wall clock of a master
    was_created: bool
    is_ephemeral: bool
    lost: Signal  # It is set before another client can get the lock that this node has acquired.
    handle: Any  # Lock.file

    def is_held(self) -> bool:
        """Checks the acquired lock against the clock, and sets `lost` if that is due."""

    def is_invalid(self) -> bool:
        """The node was deleted, or its holder was evicted."""

    async def read(self, until_s: Optional[float]) -> File: ...

    async def entries(self, until_s: Optional[float]) -> List[Entry]: ...

    async def write(self, contents: bytes, generation: Optional[int], until_s: Optional[float]) -> int:
        """Returns the new generation."""

    async def delete(self, until_s: Optional[float]) -> None: ...

    async def acquire(self, shared: bool, waits: bool, until_s: Optional[float]) -> Grant:
        """After an exception, the node must be closed."""

    def close(self, clear_generation: int = 0) -> Signal:
        """Releases the lock in the background, and first empties the file if it still has this generation."""


class Backend(Protocol):
    is_direct: bool  # Programs that use a gateway handle expired sessions and lost locks themselves.

    @property
    def closed(self) -> Signal:
        """Is set when no further session will be opened."""

    @property
    def lease_s(self) -> float: ...

    async def open(self, name: str, opening: Opening, until_s: Optional[float]) -> Node: ...

    def spawn(self, steps: Steps[None]) -> None:
        """Runs a coroutine in the background."""


class HasBackend(Protocol):
    """A Client or a Session."""

    @property
    def _backend(self) -> Backend: ...
