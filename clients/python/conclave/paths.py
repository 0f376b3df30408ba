"""Parses the names of nodes, and creates missing directories."""
from typing import Optional, Tuple

from .backend import Backend, Creation, Node, Opening
from .errors import CallError, Code

PATH_BYTES_MAX = 64 << 10
NEW_DIRECTORY = Opening(write=True, creation=Creation.IF_MISSING, directory=True)


def split_cell(name: str) -> Tuple[str, str]:
    """Splits "/ls/CELL/path" into the cell and the path. The cell is empty if the name means the client's own."""
    if not name.startswith("/ls/"):
        return "", name
    cell, _, path = name[len("/ls/"):].partition("/")
    return "" if cell == "local" else cell, "/" + path


def check_name(name: str) -> None:
    if not isinstance(name, str):
        raise TypeError(f"a path must be a str, not {type(name).__name__}")
    if len(name.encode()) > PATH_BYTES_MAX:
        raise CallError(Code.BAD_ARGUMENT, f"the path is longer than {PATH_BYTES_MAX} bytes")
    if not name.startswith("/") or "//" in name or (name != "/" and name.endswith("/")):
        raise CallError(Code.BAD_ARGUMENT, f"invalid path {name!r}: it must begin with /, and have no empty component")


def child_of(directory: str, name: str) -> str:
    return f"{directory.rstrip('/')}/{name}"


def parent_of(name: str) -> str:
    return name.rpartition("/")[0] or "/"


async def open_with_parents(backend: Backend, name: str, opening: Opening, until_s: Optional[float]) -> Node:
    """Works upwards from the node, so that it needs no permissions on the directories that exist."""
    missing, directory = [name], NEW_DIRECTORY._replace(sequencer=opening.sequencer)
    while True:
        try:
            if len(missing) == 1:
                return await backend.open(name, opening, until_s)
            (await backend.open(missing[-1], directory, until_s)).close()
            missing.pop()
        except CallError as error:
            if error.code == Code.NO_NODE and parent_of(missing[-1]) != "/":
                missing.append(parent_of(missing[-1]))
            elif error.code != Code.HANDLE_INVALID or len(missing) == 1:
                raise
