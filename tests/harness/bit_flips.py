"""Flips a bit of a node in the memory of a running server."""
import contextlib
import pathlib
import re
import struct
from collections.abc import Iterator

NODES = {"/small": b"the data of a small node", "/stat": b"", "/large": b"large data " * 100}
# Offsets in a Node (src/state/tree/node.h). Its name follows, and then its data or the address of that.
CZXID_AT, CTIME_AT, NAME_AT = 16, 32, 72
PIECE_BYTES = 16 << 20


def heaps(pid: int) -> Iterator[tuple[int, int]]:
    for line in pathlib.Path(f"/proc/{pid}/maps").read_text().splitlines():
        fields = line.split()
        if fields[1].startswith("rw") and fields[5:] in ([], ["[heap]"]):
            begin, end = fields[0].split("-")
            yield int(begin, 16), int(end, 16)


def find_node(pid: int, path: str, stat: tuple[int, ...]) -> int:
    """The address of a node that nobody writes."""
    name = path.rpartition("/")[2].encode()
    pattern = re.compile(re.escape(struct.pack("<4q", *stat[:4])) + b".{24}" + re.escape(name), re.DOTALL)
    with open(f"/proc/{pid}/mem", "rb", buffering=0) as memory:
        for begin, end in heaps(pid):
            for at in range(begin, end, PIECE_BYTES):
                with contextlib.suppress(OSError):  # given back meanwhile
                    memory.seek(at)
                    if found := pattern.search(memory.read(min(PIECE_BYTES + 256, end - at))):
                        return at + found.start() - CZXID_AT
    raise LookupError(f"{path} is not in the memory of process {pid}")


def flip(pid: int, path: str, stat: tuple[int, ...]) -> None:
    """A bit of the node's data, or of its time of creation if it has none."""
    node = find_node(pid, path, stat)
    address = node + NAME_AT + len(path) - 1 if NODES[path] else node + CTIME_AT
    with open(f"/proc/{pid}/mem", "r+b", buffering=0) as memory:
        if path == "/large":
            memory.seek(address)
            (address,) = struct.unpack("<Q", memory.read(8))
        memory.seek(address)
        byte = memory.read(1)[0]
        memory.seek(address)
        memory.write(bytes([byte ^ 1]))
