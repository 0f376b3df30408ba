"""Does the same as shop_wsgi.py with asyncio.

    uvicorn --workers 2 --lifespan off shop_asgi:application
"""
from typing import Any, Awaitable, Callable, Dict

import conclave

client = conclave.AsyncClient()  # It connects with the first call.


async def take(item: str) -> int:
    async with client.lock(f"/locks/{item}", ephemeral=True) as lock:
        left = int((await client.read(f"/stock/{item}")).contents) - 1
        await client.write(f"/stock/{item}", b"%d" % left, guard=lock)
    return left


async def application(scope: Dict[str, Any], _: object, send: Callable[[Dict[str, Any]], Awaitable[None]]) -> None:
    left = await take(scope["path"].strip("/"))
    await send({"type": "http.response.start", "status": 200, "headers": [(b"content-type", b"text/plain")]})
    await send({"type": "http.response.body", "body": b"%d" % left})
