#!/usr/bin/python3
"""Does the same as leader.py with asyncio."""
import asyncio
import sys

import conclave


# [leader]
async def main() -> None:
    async with conclave.AsyncClient() as client:
        config = await client.watch("/app/config")

        async def lead(term: conclave.AsyncLock) -> None:  # This is cancelled before another candidate can lead.
            while True:
                print("token", term.generation, "config", config.contents.decode(), flush=True)
                await asyncio.sleep(1)

        await client.elect("/app/leader", sys.argv[1], lead)
# [end]

asyncio.run(main())
