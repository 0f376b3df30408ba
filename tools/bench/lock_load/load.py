"""The Python side of `./dev bench clients`. main.go has the arguments."""
import concurrent.futures
import sys
import time
from typing import Any, Callable, ContextManager

system, servers, ttl_s, name, mode, count, seconds = sys.argv[1:]


def connect(path: str) -> ContextManager[Any]:
    """Returns a reusable lock with a session of its own."""
    if system == "conclave":
        import conclave
        return conclave.Client(servers, ttl_s=float(ttl_s)).lock(path)
    from kazoo.client import KazooClient
    client = KazooClient(servers, timeout=float(ttl_s))
    client.start()
    return client.Lock(path)


def cycle(lock: ContextManager[Any], goes_on: Callable[[], bool]) -> int:
    cycles = 0
    while goes_on():
        with lock:
            cycles += 1
    return cycles


locks = [connect(f"{name}-{n}" if mode == "own" else name) for n in range(int(count))]
if mode == "hold":
    print("connected", flush=True)
    with locks[0]:
        print("locked", flush=True)
        sys.stdin.read()
else:
    with concurrent.futures.ThreadPoolExecutor(len(locks)) as pool:
        began = time.monotonic()
        total = sum(pool.map(lambda lock: cycle(lock, lambda: time.monotonic() < began + float(seconds)), locks))
        print(total / (time.monotonic() - began), flush=True)
