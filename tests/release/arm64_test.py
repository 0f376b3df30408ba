#!/usr/bin/python3
"""The arm64 build under qemu-user beside the native one: each opens the other's data, and both form one cell.

    arm64_test.py [--only NAME]      # after ./dev build and ./dev build arm64

Prints the cases and `N passed, M failed`.
"""
import functools
import pathlib
import shlex
import sys
import tempfile

from harness.cases import expect, run_chosen
from harness.cell import ROOT, conclave_binary
from harness.released import RELEASES
from harness.released_data import ENGINES, ReleasedCell, fill, opens_whole, pack_data, tree


def emulated(page_bytes=4096):
    """A script that runs the arm64 program. Without binfmt_misc that cannot restart itself to get huge pages."""
    script = ROOT / f"build/arm64/conclave-{page_bytes}.sh"
    command = ["qemu-aarch64", "-cpu", "neoverse-n1", "-L", ROOT / "build/roots/arm64", ROOT / "build/arm64/conclave"]
    script.write_text(f"#!/bin/sh\nexport MIMALLOC_LARGE_OS_PAGES=0 QEMU_PAGESIZE={page_bytes}\n"
                      f'exec {shlex.join(map(str, command))} "$@"\n')
    script.chmod(0o755)
    return script


def opens(reader, folder):
    for engine in ENGINES:
        wrong = opens_whole(reader, folder, engine)
        expect(not wrong, "\n".join(line[:400] for line in wrong[:20]))


def travels(writer, reader):
    with tempfile.TemporaryDirectory() as folder:
        pack_data(writer, pathlib.Path(folder))
        opens(reader, pathlib.Path(folder))


def mixed_cell():
    """Replica 3 misses the writes and catches up. Then the two arm64 replicas serve alone."""
    programs = {1: conclave_binary(), 2: emulated(), 3: emulated(65536)}
    with ReleasedCell(programs[1], "paxos") as cell:
        for number, program in programs.items():
            cell.binary = program
            cell.start(number)
        cell.wait_serving()
        cell.stop(3)
        cell.binary = programs[1]
        client = cell.client()
        fill(cell, client)
        before = tree(client)
        cell.binary = programs[3]
        cell.start(3)
        cell.wait_serving()
        cell.kill(1)
        cell.wait_serving(2, 3)
        expect(client.retry(tree, client) == before, "the arm64 replicas serve another tree")
        client.retry(client.ensure_path, "/written-on-arm64")
        client.stop()


CASES = {"x86-64 data on arm64": lambda: travels(conclave_binary(), emulated()),
         "arm64 data on x86-64": lambda: travels(emulated(), conclave_binary()),
         "pages of 64 KiB": lambda: travels(emulated(65536), emulated()),
         "mixed cell": mixed_cell,
         **{f"data of {release.name}": functools.partial(lambda folder: opens(emulated(), folder), release)
            for release in sorted(RELEASES.iterdir()) if release.is_dir()}}

if __name__ == "__main__":
    sys.exit(run_chosen(CASES, __doc__))
