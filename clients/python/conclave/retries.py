"""Retries after refusals, and the warnings about what the client handles by itself."""
import logging

from .clock import now_s
from .errors import CallError
from .waiting import Signal, wait

PAUSE_MAX_S = 30.0


def warn(message: object) -> None:
    logging.getLogger("conclave").warning("conclave: %s", message)


class Retries:
    """Repeats a request that the cell has accepted before, and now refuses, for example because of a limit."""

    def __init__(self) -> None:
        self._pause_s = 0.5

    async def pause_after(self, error: CallError, *interruptions: Signal) -> None:
        self._pause_s = min(2 * self._pause_s, PAUSE_MAX_S)
        warn(f"{error}; retrying in {self._pause_s:g} s")
        await wait(now_s() + self._pause_s, *interruptions)
