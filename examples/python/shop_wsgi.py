"""A WSGI application. A request for /ITEM takes one from the number in the file /stock/ITEM.

    gunicorn --worker-class gevent --workers 2 --preload shop_wsgi
    uwsgi --plugin python3 --http-socket 127.0.0.1:8000 --processes 2 --enable-threads --module shop_wsgi
"""
from typing import Any, Callable, Dict, List

import conclave

client = conclave.Client()  # Each worker process gets a session of its own.


def take(item: str) -> int:
    # [guard]
    with client.lock(f"/locks/{item}", ephemeral=True) as lock:
        left = int(client.read(f"/stock/{item}").contents) - 1
        client.write(f"/stock/{item}", b"%d" % left, guard=lock)  # This raises LockLost if the lock is gone.
    # [end]
    return left


def application(environ: Dict[str, Any], start_response: Callable[..., object]) -> List[bytes]:
    left = take(environ["PATH_INFO"].strip("/"))
    start_response("200 OK", [("Content-Type", "text/plain")])
    return [b"%d" % left]
