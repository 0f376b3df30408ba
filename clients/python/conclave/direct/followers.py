"""Follows the leader of an election, and the state of the connection."""
import copy
from typing import Optional

from ..backend import Node
from ..clock import now_s
from ..waiting import wait
from ..watch import Follower, NodeFollower, ValueWatch, with_first_value
from .cell import Cell, DirectNode
from .files import read_leader
from .machine import ConnectionState


class LeaderFollower(NodeFollower[Optional[str]]):
    poll_s = 0.5  # A new leader causes an event, but a crashed one does not.

    def __init__(self, cell: Cell, name: str) -> None:
        super().__init__(cell, name, None)
        self._cell = cell

    async def _read(self, node: Node) -> Optional[str]:
        assert isinstance(node, DirectNode)
        return await read_leader(self._cell, self.name, node, None)


async def watch_leader(cell: Cell, name: str, until_s: Optional[float]) -> ValueWatch[Optional[str]]:
    return await with_first_value(ValueWatch(LeaderFollower(cell, name)), until_s)


class StateFollower(Follower[ConnectionState]):
    def __init__(self, cell: Cell) -> None:
        super().__init__(cell, "the state of the connection")
        self._cell = cell
        self._publish(cell.state)

    async def _follow_instance(self) -> None:
        driver = self._cell.begin_session()
        while not self.stopped.is_set:
            changed, error = driver.state_changed, driver.machine.error
            self._publish(driver.machine.state(now_s()))
            if error:
                raise copy.copy(error)
            await wait(None, changed, driver.machine.over, self.stopped)


def watch_state(cell: Cell) -> ValueWatch[ConnectionState]:
    return ValueWatch(StateFollower(cell))
