#!/usr/bin/python3
"""A replica with default settings is filled to its memory limit with values that compress well, and is then backed up.

Prints the figures and `N passed, M failed`. The defaults need 12 GiB of memory and about 15 minutes.
"""
import contextlib
import hashlib
import itertools
import os
import pathlib
import re
import sys
import time

from harness.bulk.etcd import PUT, RANGE, Client
from harness.bulk.protobuf import fields, message, repeated
from harness.cases import expect, options, run_cases
from harness.cell import wait_for
from harness.commands import incarnation_in
from harness.keys_cell import KeysCell

MIB = 1 << 20
DEADLINE_S = 600


def fill(cell):
    """Puts keys of 5 kB, until a put is refused. Each value repeats 400 random bytes, so that a replica holds it
    uncompressed, and its snapshot is far smaller than its memory."""
    puts = (message(key_1=b"/pods/%08d" % number, value_2=os.urandom(400) * 13) for number in itertools.count())
    with contextlib.closing(Client(cell.api().port)) as client:
        for code, text in client.attempts(PUT, puts, 200):
            if code != 0:
                expect(b"space exceeded" in text, text.decode())
                return


def digest_of_keys(cell):
    digest, after = hashlib.sha256(), b"\0"
    with contextlib.closing(Client(cell.api().port)) as client:
        while pairs := repeated(client.call(RANGE, message(key_1=after, range_end_2=b"\0", limit_3=2000)), 2):
            digest.update(b"".join(pairs))
            after = fields(pairs[-1])[1] + b"\0"
    return digest.hexdigest()


def peak_of_children_mib(pid):
    peak = 0
    with contextlib.suppress(OSError, TypeError):
        for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            status = pathlib.Path(f"/proc/{child}/status").read_text()
            if "Name:\tconclave" in status and "scheduled" in pathlib.Path(f"/proc/{child}/cmdline").read_text():
                peak = max(peak, int(re.search(r"VmHWM:\s*(\d+)", status)[1]) >> 10)
    return peak


def size_mib(directory):
    return sum(path.stat().st_size for path in directory.rglob("*") if path.is_file()) // MIB


def at_the_limit(memory_mib, idle_s):
    with KeysCell(replicas=1, settings={"conclave.memory.bytes": memory_mib * MIB}) as cell:
        replica, backups = cell.replicas[1], cell.directory / "backups"
        cell.start_deadline_s = DEADLINE_S
        cell.begin()
        cell.wait_open()
        fill(cell)
        data_mib, digest = int(cell.mntr(1)["zk_conclave_tree_bytes"]) // MIB, digest_of_keys(cell)
        cell.stop()
        backups.mkdir()
        cell.settings["conclave.backup.directory"] = backups
        cell.configure(replica)
        cell.begin()
        began, peaks = time.monotonic(), []

        def has(pattern):
            peaks.append(peak_of_children_mib(replica.pid))
            return list(backups.glob(pattern))

        backup, = wait_for(lambda: has("*/*.backup"), DEADLINE_S, cell.describe)
        taken_s = time.monotonic() - began
        wait_for(lambda: has(f"*/{backup.stem}.archive"), DEADLINE_S, cell.describe)
        before_mib, idle_until = size_mib(backups), time.monotonic() + idle_s
        while time.monotonic() < idle_until and has("*"):
            time.sleep(0.05)
        after_mib, server_mib = size_mib(backups), cell.memory_kib(1, "VmHWM") >> 10
        cell.stop()
        replica.data_dir = cell.directory / "restored"
        said = cell.conclave("backup", "restore", backups, "--data", replica.data_dir)
        cell.settings |= {"conclave.cell.incarnation": incarnation_in(said), "conclave.backup.directory": None}
        cell.configure(replica)
        cell.begin()
        expect(digest_of_keys(cell) == digest, "the restored cell has other keys")
        expect(after_mib <= before_mib + 1, f"the directory has grown from {before_mib} to {after_mib} MiB")
        expect(0 < max(peaks) <= 256, f"the backup took {max(peaks)} MiB of memory")
        return (f"{data_mib} MiB of data; a backup of {backup.stat().st_size // MIB} MiB after {taken_s:.0f} s, with a "
                f"peak of {max(peaks)} MiB beside the server's {server_mib} MiB; the directory has {before_mib} MiB, "
                f"and {after_mib} MiB after {idle_s} idle seconds; the restored keys are equal")


if __name__ == "__main__":
    parser = options(["at_the_limit"], __doc__)
    parser.add_argument("--memory", type=int, default=5120, help="of the server, in MiB (%(default)s)")
    parser.add_argument("--idle", type=int, default=600, help="seconds without writes (%(default)s)")
    arguments = parser.parse_args()
    sys.exit(run_cases({"at_the_limit": lambda: at_the_limit(arguments.memory, arguments.idle)}))
