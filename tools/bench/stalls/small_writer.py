"""A client that writes 100 bytes every 5 ms. It runs as a process of its own, so that the load cannot delay it.

    small_writer.py etcd|zookeeper PORT

It prints a line after its first write, stops when its input is closed, and then prints the start and end of each write.
"""
import contextlib
import json
import math
import select
import subprocess
import sys
import time
from collections.abc import Callable

from harness.bulk import etcd, zookeeper
from harness.bulk.protobuf import message
from harness.cases import Failed, expect
from harness.children import child

INTERVAL_S = 0.005
WAIT_S = 120
KEY, VALUE = b"/small-writer", bytes(100)


def p99_ms(writes: list[list[float]], begin: float, end: float) -> float:
    """A slow write also counts for the writes that were due while it waited; otherwise a stall would be one sample."""
    latencies = sorted(done - due for sent, done in writes
                       for due in (sent + n * INTERVAL_S for n in range(math.ceil((done - sent) / INTERVAL_S)))
                       if done >= begin and due <= end)
    expect(latencies, "the small writer wrote nothing")
    return 1000 * latencies[math.ceil(0.99 * len(latencies)) - 1]


class SmallWriter:
    def __init__(self, protocol: str, port: int) -> None:
        self.process = subprocess.Popen(child([sys.executable, "-B", __file__, protocol, port]), text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        expect(self.process.stdout and self.process.stdout.readline(), "the small writer did not start")

    def finish(self, begin: float, end: float) -> float:
        """Stops the writer, and returns its p99 between these times of time.monotonic()."""
        printed, _ = self.process.communicate()
        expect(self.process.returncode == 0, f"the small writer could not write for {WAIT_S} s")
        return p99_ms(json.loads(printed), begin, end)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


def connect(protocol: str, port: int) -> Callable[[], object]:
    """Returns a function that writes once."""
    if protocol == "etcd":
        client = etcd.Client(port, WAIT_S)
        return lambda: client.call(etcd.PUT, message(key_1=KEY, value_2=VALUE))
    session = zookeeper.Session(port, WAIT_S)
    list(session.attempts([zookeeper.create(KEY)]))
    return lambda: session.call(zookeeper.set_data(KEY, VALUE))


def main(protocol: str, port: int) -> int:
    write: Callable[[], object] | None = None
    writes: list[tuple[float, float]] = []
    while True:
        sent = time.monotonic()
        while True:
            with contextlib.suppress(OSError, Failed):
                write = write or connect(protocol, port)
                write()
                break
            if time.monotonic() > sent + WAIT_S:
                return 1
            write = None
            time.sleep(0.02)
        writes.append((sent, time.monotonic()))
        if len(writes) == 1:
            print("writing", flush=True)
        if select.select([sys.stdin], [], [], max(0, sent + INTERVAL_S - time.monotonic()))[0]:
            print(json.dumps(writes))
            return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], int(sys.argv[2])))
