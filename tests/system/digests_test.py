#!/usr/bin/python3
"""Bits flip in the memory of running replicas while clients write: each is noticed, kept for a look, and healed.

    digests_test.py [--only NAME] [--nodes N] [--as-shipped]

The servers are children of this program and allow debuggers (`replica.core_files`), so it can write to /proc/PID/mem.
It finds a node there by its stat and its name. Without --as-shipped they compare and scrub ten times a second.
"""
import asyncio
import json
import re
import subprocess
import sys
import time

from harness.bit_flips import NODES, flip
from harness.cases import expect, options, run_cases
from harness.cell import Cell, four_letter_word, wait_for
from harness.crash_client import Client, ConnectionLoss, addresses, open_client

DEADLINE_S = 120
WRITERS = 8
WINDOW = 16


def figures(cell: Cell, number: int) -> dict[str, str]:
    answer = four_letter_word(cell.replicas[number].client_port, "cell") or ""
    return dict(line.removeprefix("conclave_").split("\t", 1) for line in answer.splitlines() if "\t" in line)


def status(cell: Cell) -> str:
    return subprocess.run([cell.binary, "status", cell.hosts()], capture_output=True, text=True, timeout=60).stdout


async def populate(cell: Cell, nodes: int) -> dict[str, tuple[int, ...]]:
    client = await open_client(addresses(cell))
    for path, data in NODES.items():
        await client.create(path, data)
    await client.create("/many")
    for first in range(0, nodes, 500):
        await asyncio.gather(*(client.create(f"/many/{i}", b"." * 100) for i in range(first, min(first + 500, nodes))))
    stats = {path: await client.exists(path) for path in NODES}
    await client.close()
    return stats


class Writer:
    """Sets one node again and again, at whichever replica serves."""

    def __init__(self, client: Client, path: str) -> None:
        self.client, self.path = client, path
        self.acknowledged = 0
        self.stopping = False

    async def run(self) -> None:
        while not self.stopping:
            if not self.client.connected:
                await self.client.connect()
            answers = await asyncio.gather(*(self.client.set(self.path, b"w" * 100) for _ in range(WINDOW)),
                                           return_exceptions=True)
            for answer in answers:
                if isinstance(answer, BaseException) and not isinstance(answer, ConnectionLoss):
                    raise answer
                self.acknowledged += not isinstance(answer, BaseException)


def flip_and_wait(cell: Cell, number: int, path: str, stat: tuple[int, ...]) -> str:
    replica = cell.replicas[number]
    role = cell.mode(number)
    flip(replica.pid, path, stat)
    flipped = time.monotonic()
    wait_for(lambda: figures(cell, number).get("state_reason"), DEADLINE_S, f"replica {number} notices")
    noticed = time.monotonic()
    wait_for(lambda: figures(cell, number).get("heals") == "1" and cell.mode(number), DEADLINE_S,
             f"replica {number} heals")
    healed = time.monotonic()

    log = replica.log.read_text()
    expect("the state of this replica is wrong" in log and "the state in memory is corrupt" in log, log)
    expect(re.search(rf"found znodes that differ between this replica's corrupt state"
                     rf" and the correct copy.*count=1 .*{path}", log), log)
    expect(f"{replica.address}: the replica has healed (replaced its corrupt state) once since it started; "
           "last reason: the state in memory is corrupt" in status(cell),
           lambda: status(cell))
    with open(replica.data_dir / figures(cell, number)["wrong_state_file"], encoding="utf-8") as file:
        kept = next(node for node in map(json.loads, file) if node.get("path") == path)
    if NODES[path]:
        expect(kept["data"].encode() == bytes([NODES[path][0] ^ 1]) + NODES[path][1:], f"{kept}")
    else:
        expect(kept["ctime"] == stat[2] ^ 1, f"{kept}")
    return f"{path} at a {role}: noticed after {noticed - flipped:.1f} s, served {healed - noticed:.1f} s later"


async def flips_under_load(cell: Cell, nodes: int) -> str:
    stats = await populate(cell, nodes)
    writers = [Writer(await open_client(addresses(cell), timeout_ms=40000), f"/many/{i}") for i in range(WRITERS)]
    tasks = [asyncio.create_task(writer.run()) for writer in writers]
    began = time.monotonic()
    left, found = set(cell.replicas), []
    for path in NODES:  # each replica once, the master first
        master = await asyncio.to_thread(cell.wait_serving)
        number = master if master in left else min(left)
        left.remove(number)
        found.append(await asyncio.to_thread(flip_and_wait, cell, number, path, stats[path]))
    for writer in writers:
        writer.stopping = True
    await asyncio.gather(*tasks)
    rate = sum(writer.acknowledged for writer in writers) / (time.monotonic() - began)

    for number in cell.replicas:
        client = await open_client(addresses(cell, number))
        await client.sync()
        for path, data in NODES.items():
            expect(await client.get(path) == (data, stats[path]), f"{path} is wrong at replica {number}")
        for writer in writers:
            version = (await client.exists(writer.path))[4]
            expect(version >= writer.acknowledged > 0, f"{writer.path}: version {version} of {writer.acknowledged}")
        await client.close()
    for writer in writers:
        writer.client.abort()
    return "; ".join(found) + f"; {rate:.0f} writes a second"


def three_replicas(settings: dict[str, object], nodes: int) -> str:
    with Cell(settings=settings) as cell:
        cell.start()
        cell.wait_serving()
        found = asyncio.run(flips_under_load(cell, nodes))
        for number in cell.replicas:
            wait_for(lambda: (now := figures(cell, number))["digest_confirmed"] == now["applied"], DEADLINE_S,
                     f"a majority confirms replica {number}")
            expect(figures(cell, number)["heals"] == "1", lambda: status(cell))
        return found


def one_replica(settings: dict[str, object]) -> None:
    async def read(cell: Cell) -> bytes:
        client = await open_client(addresses(cell))
        data, _ = await client.get("/small")
        await client.close()
        return data

    with Cell(replicas=1, settings=settings) as cell:
        replica = cell.replicas[1]
        cell.start()
        wait_for(lambda: cell.mode(1), DEADLINE_S, "it serves")
        flip(replica.pid, "/small", asyncio.run(populate(cell, 0))["/small"])
        expect(replica.process.wait(DEADLINE_S) == 4, replica.log_tail)
        expect("Restart the server to rebuild the state from disk" in replica.log_tail(), replica.log_tail)
        expect(list(replica.data_dir.glob("wrong-states/*.jsonl")), "the wrong state is not kept")
        cell.start()
        expect(asyncio.run(read(cell)) == NODES["/small"], "the damage has survived a start")


def main() -> int:
    parser = options(["three", "one"], __doc__)
    parser.add_argument("--nodes", type=int, default=2000, help="of 100 bytes, in the tree of the three replicas")
    parser.add_argument("--as-shipped", action="store_true", help="compare and scrub at the default pace")
    arguments = parser.parse_args()
    settings: dict[str, object] = {"conclave.replica.core_files": "true"}
    if not arguments.as_shipped:
        settings |= {"conclave.digests.interval_ms": 100, "conclave.digests.scrub_period_ms": 100}
    return run_cases({"three": lambda: three_replicas(settings, max(arguments.nodes, WRITERS)),
                      "one": lambda: one_replica(settings)}, arguments.only)


if __name__ == "__main__":
    sys.exit(main())
