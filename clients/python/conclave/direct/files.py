"""Operations by path. Each opens a handle, uses it and closes it."""
import contextlib
from typing import Awaitable, Callable, List, Optional, TypeVar

from ..backend import Creation, File, Opening
from ..errors import CallError, Code, SessionExpired
from ..paths import NEW_DIRECTORY, open_with_parents, split_cell
from ..sequencer import SEQUENCER_LENGTH_MAX, exclusive_sequencer, is_exclusive_on
from ..v1 import chubby_pb2 as pb
from ..waiting import deadline_after, left_s, wait
from .calls import Call
from .cell import Cell, DirectNode, ask

T = TypeVar("T")
READ, WRITE = Opening(read=True), Opening(write=True)
DELETION_PAUSES_S = 0.01, 0.02, 0.04, 0.08, 0.16, 0.32


async def using(cell: Cell, name: str, opening: Opening, until_s: Optional[float],
                use: Callable[[DirectNode], Awaitable[T]]) -> T:
    """Starts again if the node is replaced or the session expires, unless a change may have been applied."""
    while True:
        node = None
        try:
            node = await cell.open(name, opening, until_s)
            return await use(node)
        except SessionExpired:
            if cell.closed.is_set or opening.write:
                raise
        except CallError as error:
            if error.code != Code.HANDLE_INVALID:
                raise
        finally:
            if node:
                node.close()


async def read(cell: Cell, name: str, until_s: Optional[float]) -> File:
    return await using(cell, name, READ, until_s, lambda node: node.read(until_s))


async def write(cell: Cell, name: str, contents: bytes, generation: Optional[int], sequencer: str,
                until_s: Optional[float]) -> int:
    creates = generation == 0
    while True:
        try:
            if not creates:
                return await using(cell, name, WRITE, until_s,
                                   lambda node: node.write(contents, generation, until_s, sequencer))
            opening = Opening(write=True, creation=Creation.MUST, contents=contents, sequencer=sequencer)
            node = await open_with_parents(cell, name, opening, until_s)
            node.close()
            return node.first_generation
        except CallError as error:
            if error.code == Code.HANDLE_INVALID:  # The file was created, and has already been deleted.
                return 0
            if error.code != (Code.NODE_EXISTS if creates else Code.NO_NODE):
                raise
            if generation is not None:
                reason = "the file already exists" if creates else "the file does not exist"
                raise CallError(Code.GENERATION_MISMATCH, f"{name}: {reason}") from None
            creates = not creates


async def lock_for_deletion(cell: Cell, node: DirectNode, until_s: Optional[float]) -> None:
    """Tries for a moment, because the holder may be another deletion. Waiting in line would hold up new readers."""
    for pause_s in *DELETION_PAUSES_S, None:
        try:
            await node.acquire(shared=False, waits=False, until_s=until_s)
            return
        except CallError as error:
            rest_s = left_s(until_s)
            if error.code != Code.LOCK_HELD or pause_s is None or (rest_s is not None and rest_s < 2 * pause_s):
                raise
        await wait(deadline_after(pause_s), cell.closed)


async def delete(cell: Cell, name: str, sequencer: str, force: bool, until_s: Optional[float]) -> None:
    """Takes the lock first, because deleting a locked file would admit a second holder."""
    async def remove(node: DirectNode) -> None:
        try:
            if not force and not is_exclusive_on(sequencer, split_cell(name)[1]):
                await lock_for_deletion(cell, node, until_s)
        except CallError as error:
            if error.code in (Code.LOCK_HELD, Code.LOCK_DELAYED):
                raise CallError(Code.LOCK_HELD, f"{name}: the file is locked; force=True deletes it anyway") from None
            if error.code not in (Code.BAD_ARGUMENT, Code.TOO_LARGE):  # A cell that is full still deletes.
                raise
        try:
            await node.delete(until_s, sequencer)
        except CallError:
            await wait(until_s, node.close())  # The next call must find the lock free.
            raise

    await using(cell, name, WRITE, until_s, remove)


async def mkdir(cell: Cell, name: str, until_s: Optional[float]) -> None:
    node = await open_with_parents(cell, name, NEW_DIRECTORY, until_s)
    node.close()
    if isinstance(node, DirectNode) and not node.is_directory:
        await children(cell, name, until_s)  # This fails for a file, but not for a node that ZooKeeper's API created.


async def children(cell: Cell, name: str, until_s: Optional[float]) -> List[str]:
    return [entry.name for entry in await using(cell, name, READ, until_s, lambda node: node.entries(until_s))]


async def check_sequencer(cell: Cell, sequencer: str, until_s: Optional[float]) -> bool:
    if len(sequencer) > SEQUENCER_LENGTH_MAX:
        return False
    while True:
        driver = await cell.session(until_s)
        call = Call(None, "check_sequencer", pb.CheckSequencer(sequencer=sequencer))
        with contextlib.suppress(SessionExpired):
            return bool((await ask(driver, "check_sequencer", call, until_s)).sequencer.valid)


async def read_leader(cell: Cell, name: str, node: DirectNode, until_s: Optional[float]) -> Optional[str]:
    """A crashed leader leaves its identity behind, which counts only while the lock that covered its write is held."""
    file = (await node.ask("get_contents", pb.GetContents(), until_s)).contents
    stat = file.stat
    if not file.contents or stat.instance < stat.content_generation < stat.lock_generation:
        return None
    is_held = await check_sequencer(cell, exclusive_sequencer(split_cell(name)[1], stat.lock_generation), until_s)
    return file.contents.decode(errors="replace") if is_held else None


async def leader(cell: Cell, name: str, until_s: Optional[float]) -> Optional[str]:
    try:
        return await using(cell, name, READ, until_s, lambda node: read_leader(cell, name, node, until_s))
    except CallError as error:
        if error.code != Code.NO_NODE:
            raise
        return None
