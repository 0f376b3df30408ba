#!/usr/bin/python3
"""Measures how long writes pause when one replica fails without crashing, on Conclave and on etcd 3.5. Needs root.

Each replica has an ext4 file system of its own. A write of 16 KiB starts every 20 ms, at each replica in turn, and
does not wait for earlier ones. The pause is the longest time without any acknowledgement.
"""
import argparse
import base64
import contextlib
import itertools
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from harness.cases import expect
from harness.network import Network, isolate
from processes import output
from services import MACHINES, Cell, Etcd, Secrets, Setup

SYNCS = "fsync,fdatasync,pwritev2"


def call(service, number, path, **request):
    body = json.dumps(request, default=lambda value: base64.b64encode(value).decode()).encode()
    with urllib.request.urlopen(f"{service.urls(number)}/v3/{path}", body, timeout=8) as response:
        return json.load(response)


def disk(service, number):
    return service.home(f"{number}/{number}.etcd" if isinstance(service, Etcd) else f"{number}/data")


@contextlib.contextmanager
def running(kind, network):
    with tempfile.TemporaryDirectory() as name, contextlib.ExitStack() as stack:
        directory = pathlib.Path(name)
        service = kind(directory / "service", network, Secrets(directory), Setup("etcd"))
        for number in service.members:
            output("mkfs.ext4", "-q", "-m0", directory / f"{number}.img", "1G")
            output("mount", "-o", "loop", directory / f"{number}.img", disk(service, number))
            stack.callback(output, "umount", "--lazy", disk(service, number))
        stack.callback(service.close)
        service.start()
        service.master()
        yield service


@contextlib.contextmanager
def hung_disk(service, number):
    try:
        output("fsfreeze", "--freeze", disk(service, number))
        yield
    finally:
        output("fsfreeze", "--unfreeze", disk(service, number))


@contextlib.contextmanager
def slow_disk(service, number, delay_ms=2000):
    log = service.home(number) / "syncs"
    with subprocess.Popen(["strace", "-fqq", "-o", log, "-p", str(service.running[number].pid), f"-etrace={SYNCS}",
                           f"-einject={SYNCS}:delay_enter={delay_ms}ms"]) as tracer:
        try:
            yield
        finally:
            tracer.terminate()
    expect("DELAYED" in log.read_text(), "no sync was delayed")


@contextlib.contextmanager
def full_disk(service, number):
    filler = disk(service, number) / "filler"
    with subprocess.Popen(["sh", "-c", 'while sleep 0.1; do fallocate -l 1G "$0" 2>/dev/null; done', filler]) as other:
        try:
            yield
        finally:
            other.terminate()


def one_way_cut(service, number):
    return service.network.dropping((other, number) for other in service.members)


FAULTS = {"hung-disk": hung_disk, "slow-disk": slow_disk, "full-disk": full_disk,
          "hung-process": lambda service, number: service.hung(number), "one-way-cut": one_way_cut}


def measure(service, fault, seconds, reader, value_bytes=16384):
    """Returns the longest pause, and the number of acknowledged writes that replica `reader` lacks afterwards."""
    acknowledged, numbers = {}, itertools.count()

    def put(number):
        call(service, number % 3 + 1, "kv/put", key=b"%d" % number, value=os.urandom(value_bytes))
        acknowledged[number] = time.monotonic()

    def write_for(pool, duration):
        end = time.monotonic() + duration
        while time.monotonic() < end:
            pool.submit(put, next(numbers))
            time.sleep(0.02)
        return end

    with ThreadPoolExecutor(500) as pool:
        began = write_for(pool, 3)
        expect(acknowledged, "no write succeeds before the fault")
        with fault:
            ended = write_for(pool, seconds)
    times = [began, *sorted(at for at in acknowledged.values() if began < at < ended), ended]
    stored = call(service, reader, "kv/range", key=b"\0", range_end=b"\0", keys_only=True)["kvs"]
    lost = acknowledged.keys() - {int(base64.b64decode(one["key"])) for one in stored}
    return max(b - a for a, b in itertools.pairwise(times)), len(lost)


def all_disks_slow(network, seconds):
    with running(Cell, network) as cell, contextlib.ExitStack() as stack:
        first = call(cell, 1, "kv/put", key=b"0")["header"]["raft_term"]
        for number in cell.members:
            stack.enter_context(slow_disk(cell, number, 500))
        pause, lost = measure(cell, contextlib.nullcontext(), seconds, 1, value_bytes=1024)
        last = call(cell, 1, "kv/put", key=b"0")["header"]["raft_term"]
    print(f"{seconds} s with syncs of 500 ms: terms {first} to {last}, longest pause {pause:.2f} s, {lost} lost")
    return int(lost > 0 or first != last)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--fault", nargs="+", choices=FAULTS, default=list(FAULTS))
    parser.add_argument("--seconds", type=int, default=15, help="for which each fault lasts (%(default)s)")
    parser.add_argument("--all-slow", action="store_true", help="instead, count elections while all disks are slow")
    options = parser.parse_args()
    Etcd.install()
    isolate()
    os.environ.update(no_proxy="*", NO_PROXY="*")
    network, lost_in_all = Network(MACHINES), 0
    if options.all_slow:
        return all_disks_slow(network, options.seconds)
    print("| Fault | At | Conclave | etcd 3.5 |\n| --- | --- | ---: | ---: |")
    for name, role in itertools.product(options.fault, ("master", "follower")):
        row = [name, role]
        for kind in (Cell, Etcd):
            with running(kind, network) as service:
                victim = service.master() if role == "master" else service.master() % 3 + 1
                pause, lost = measure(service, FAULTS[name](service, victim), options.seconds, victim % 3 + 1)
            row.append(f"{pause:.2f} s")
            lost_in_all += lost
        print(f"| {' | '.join(row)} |", flush=True)
    print(f"\nAcknowledged writes lost: {lost_in_all}")
    return int(lost_in_all > 0)


if __name__ == "__main__":
    sys.exit(main())
