"""A case of the long tier: one ephemeral lock for each of a million names."""
import pathlib
import re
import subprocess

from conformance.stage import settles
from harness.cases import expect
from harness.cell import ROOT, Cell
from harness.drivers import SOURCES, Driver

ROUNDS, LOCKS_PER_ROUND, WARM_ROUNDS = 100, 10_000, 20
GROWTH_MAX_KIB = 8 << 10  # This allows for the allocator, and is 10 bytes for each lock after the warm-up.


def resident_kib(pid):
    return int(re.search(r"VmRSS:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1])


def million_locks(*_):
    # By default, the part of the log that stays in memory would still grow long after the warm-up.
    with Cell(settings={"conclave.storage.log_bytes_in_memory": "1MiB"}) as cell:
        program = cell.directory / "go-driver"  # The race detector would distort the memory.
        subprocess.run([ROOT / "tools/go", SOURCES, "go", "build", "-o", program], check=True)
        cell.begin()
        with Driver("go", cell.chubby_hosts(), 60, command=[program]) as client:
            client.result()
            pids = {"master": cell.replicas[cell.master()].pid, "client": client.process.pid}
            samples = {name: [] for name in pids}
            for number in range(ROUNDS):
                client("churn", f"/orders/{number}", 100, LOCKS_PER_ROUND // 100)
                for name, pid in pids.items():
                    samples[name].append(resident_kib(pid))
            settles(client, "children", "/orders", on="")
    # Memory rises and falls with snapshots and garbage collections, so the peaks of two periods are compared.
    peaks = {name: (max(kib[:WARM_ROUNDS]), max(kib[-WARM_ROUNDS:])) for name, kib in samples.items()}
    expect(all(last - first <= GROWTH_MAX_KIB for first, last in peaks.values()), f"memory in KiB grows: {samples}")
    return ", ".join(f"{name} {first / 1024:.1f} to {last / 1024:.1f} MiB" for name, (first, last) in peaks.items())
