"""A semaphore whose permits are the locks of the files NAME-0, NAME-1 and so on (docs/develop/recipes/semaphore.md)."""
import random
from typing import List, Tuple

from ..backend import Grant, Node, Opening
from ..errors import CallError, Code, LockHeld
from ..holding import Patience
from ..paths import check_name, open_with_parents
from .cell import Cell, DirectNode

PERMITS_MAX = 1000  # A waiter has a handle on each file.


class Permits:
    def __init__(self, cell: Cell, count: int) -> None:
        if not isinstance(count, int) or not 1 <= count <= PERMITS_MAX:
            raise ValueError(f"the number of permits must be an int between 1 and {PERMITS_MAX}, not {count!r}")
        self._cell = cell
        self._count = count

    async def take(self, name: str, opening: Opening, patience: Patience,
                   opened: List[Node]) -> Tuple[str, Node, Grant]:
        """Tries each permit, and then waits for all of them at once."""
        check_name(name)
        names = [f"{name}-{number}" for number in random.SystemRandom().sample(range(self._count), self._count)]
        opening = opening._replace(stands_by=self._count > 1)  # No single holder blocks this wait.
        nodes = []
        for each in names:
            until_s = patience.until_s if patience.waits else Patience.of(0).until_s
            opened.append(node := await open_with_parents(self._cell, each, opening, until_s))
            assert isinstance(node, DirectNode)
            nodes.append(node)
            try:
                return each, node, await node.acquire(shared=False, waits=False, until_s=until_s)
            except CallError as error:
                if error.code not in (Code.LOCK_HELD, Code.LOCK_DELAYED):
                    raise
        if not patience.waits:
            raise LockHeld(f"{name}: all permits are held")
        index, grant = await DirectNode.acquire_any(name, nodes, patience.until_s)
        return names[index], nodes[index], grant
