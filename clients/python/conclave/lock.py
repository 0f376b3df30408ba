"""The lock of a file as a context manager."""
from typing import Optional

from .dropped import warn_of_dropped
from .errors import SessionExpired
from .handle import Handle


class Lock:
    """Acquired on entry, released on exit. While in there, ask `held` before anything that only a holder may do, and give
    `sequencer` or `generation` to whoever carries it out: what was paused after asking is refused there (CH-38).
    """

    def __init__(self, session, name: str, *, shared: bool, timeout_s: Optional[float], lock_delay_s: float):
        self.name = name
        self.sequencer = ""
        self.generation = 0  # grows with every holder: a fencing token
        self.file: Optional[Handle] = None  # holds it, open for reading and writing
        self._taken = False  # or tried
        self._session = session
        self._shared = shared
        self._timeout_s = timeout_s
        self._lock_delay_s = lock_delay_s

    @property
    def held(self) -> bool:
        """As far as we can know without asking: false as soon as it may be lost."""
        return bool(self.sequencer) and not self.file.invalid and self._session.safe

    def __del__(self) -> None:
        if not getattr(self, "_taken", True):
            warn_of_dropped(f"the lock of {self.name} was never taken: use `with session.lock(...)`")
        elif getattr(self, "sequencer", "") and self._session.safe:
            warn_of_dropped(f"the lock of {self.name} was dropped while it was held, and stays locked until the "
                            "session ends: use `with session.lock(...)`")

    def __enter__(self) -> "Lock":
        self._taken = True
        self.file = self._session.open(self.name, write=True, create=True, lock_delay_s=self._lock_delay_s)
        try:
            acquired = self.file.acquire(shared=self._shared, timeout_s=self._timeout_s)
        except BaseException:
            self._close()
            raise
        self.sequencer, self.generation = acquired.sequencer, acquired.generation
        return self

    def __exit__(self, *_) -> None:
        self.sequencer = ""
        self._close()

    def _close(self):
        try:
            self.file.close()  # releases it
        except SessionExpired:
            pass  # it is lost already
