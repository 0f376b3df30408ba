"""Runs etcd beside a cell, and compares their keys and leases."""
import contextlib
from collections.abc import Iterator

from harness.cases import expect
from harness.keys_cell import Api, KeysCell, running_etcd


@contextlib.contextmanager
def both(replicas: int = 1, *options: str) -> Iterator[tuple[Api, KeysCell]]:
    with KeysCell(replicas) as cell, running_etcd(cell.directory, *options) as source:
        cell.start()
        cell.wait_open()
        yield source, cell


def expect_equal(source: Api, copy: Api) -> None:
    theirs, ours = source.keys(), copy.keys()
    expect(theirs == ours, lambda: f"{len(theirs)} and {len(ours)} keys; "
                                   f"{next(((a, b) for a, b in zip(theirs, ours) if a != b), '')!r:.600}")
    expect(source.leases() == copy.leases(), lambda: f"leases: {source.leases()}, {copy.leases()}")
