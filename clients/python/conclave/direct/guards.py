"""Writes that apply only while an exclusive lock is held."""
from typing import Optional, Union

from ..errors import CallError, Code, LockLost
from ..holding import HOLDS, BaseLock, key_of
from ..paths import check_name, split_cell
from ..sequencer import SEQUENCER_LENGTH_MAX, is_shared
from . import files
from .cell import Cell, DirectNode

Guard = Union[BaseLock, str, None]


def sequencer_of(guard: Guard, name: str) -> str:
    """Returns "" only without a guard. The empty sequencer of a released lock must not mean an unguarded write."""
    if guard is None:
        return ""
    if not isinstance(guard, (BaseLock, str)):
        raise TypeError(f"guard must be one lock or a sequencer, not {type(guard).__name__}")
    if guard._shared if isinstance(guard, BaseLock) else is_shared(guard):
        raise CallError(Code.BAD_ARGUMENT, f"{name}: a guard needs an exclusive lock, and this one is shared")
    if isinstance(guard, BaseLock):
        hold = guard._visible_hold(is_guard=True)
        guard = hold.grant.sequencer if hold and hold.is_held() else ""
    if not 0 < len(guard) <= SEQUENCER_LENGTH_MAX:
        raise LockLost(f"{name}: nothing was changed, because the guarding lock is not held")
    return guard


async def write(cell: Cell, name: str, contents: bytes, generation: Optional[int], guard: Guard,
                until_s: Optional[float]) -> int:
    return await files.write(cell, name, contents, generation, sequencer_of(guard, name), until_s)


async def delete(cell: Cell, name: str, guard: Guard, force: bool, until_s: Optional[float]) -> None:
    """A holder deletes through the handle of its lock, which works only while it holds the lock, in any release."""
    check_name(name)
    sequencer = sequencer_of(guard, name)
    given = guard._visible_hold(is_guard=True) if isinstance(guard, BaseLock) and guard._backend is cell else None
    for hold in given, HOLDS.get(key_of(cell, name)):
        if hold and hold.is_held() and split_cell(hold.name) == split_cell(name) and not hold.is_shared:
            assert isinstance(hold.node, DirectNode)
            try:
                return await hold.node.delete(until_s, "" if sequencer == hold.grant.sequencer else sequencer)
            except CallError as error:
                if error.code != Code.HANDLE_INVALID:
                    raise
    await files.delete(cell, name, sequencer, force, until_s)
