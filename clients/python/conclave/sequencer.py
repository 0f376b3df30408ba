"""Checks fencing tokens at the resource that a lock protects. This needs no connection to the cell."""
import re
import threading
from typing import Dict, Mapping, Optional

SEQUENCER = re.compile(r"conclave-lock/1 ([xs]) 0*([1-9a-fA-F][0-9a-fA-F]{0,15}) (/.*)", re.DOTALL)
SEQUENCER_LENGTH_MAX = 128 << 10  # No valid one is that long.


def exclusive_sequencer(path: str, generation: int) -> str:
    return f"conclave-lock/1 x {generation:x} {path}"


def is_exclusive_on(sequencer: str, path: str) -> bool:
    parts = SEQUENCER.fullmatch(sequencer)
    return parts is not None and (parts[1], parts[3]) == ("x", path)


def is_shared(sequencer: str) -> bool:
    return sequencer.startswith("conclave-lock/1 s ")


class SequencerVerifier:
    """Rejects a holder once it has seen a later one. Save `newest()` with the resource, and pass it after a restart."""

    def __init__(self, newest: Optional[Mapping[str, int]] = None) -> None:
        self._newest = dict(newest or {})
        self._mutex = threading.Lock()

    def accept(self, sequencer: str, path: str, *, exclusive: bool = True) -> bool:
        """Returns whether the sender may use what the lock of `path` protects. `exclusive=False` admits readers too."""
        if path.startswith("/ls/local/"):
            path = path[len("/ls/local"):]
        parts = SEQUENCER.fullmatch(sequencer)
        if not parts or parts[3] != path or (exclusive and parts[1] != "x"):
            return False
        generation = int(parts[2], 16)
        with self._mutex:
            self._newest[path] = max(generation, self._newest.get(path, 0))
            return generation == self._newest[path]

    def newest(self) -> Dict[str, int]:
        with self._mutex:
            return dict(self._newest)
