"""The part `large` of `./dev bench capacity`: the life of a cell whose data exceeds the memory limit of a replica."""
import argparse
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from capacity_sides import DEADLINE_S, METRICS_AGE_S, CapacityCell, Target, call, compact, metric, pods, settle
from etcd_sides import Side, note, print_table
from harness.cell import Replica, wait_for
from harness.children import child
from harness.relayed_cell import is_healthy
from harness.superuser import AS_SUPER, SUPER_DIGEST
from memory_limit.cgroup import MemoryGroup
from systems import InvalidRun

SETTINGS = {"reconfigEnabled": "true", "DigestAuthenticationProvider.superDigest": SUPER_DIGEST}
COMMANDS = 0  # the number of the control group for backups and restores


class LimitedCell(CapacityCell):
    def __init__(self, groups: dict[int, MemoryGroup]) -> None:
        self.groups = groups
        super().__init__(len(groups) - 1, SETTINGS, client_addresses=True)

    def command(self, replica: Replica) -> list[str]:
        return self.groups[replica.number].command(super().command(replica))


class Steps:
    def __init__(self, cell: LimitedCell, arguments: argparse.Namespace) -> None:
        self.cell, self.side, self.rest_s = cell, Side("Conclave", cell), arguments.rest
        self.size, self.count = arguments.pod_bytes, int(arguments.gigabytes * 1e9) // arguments.pod_bytes
        self.rows: list[list[str]] = []
        self.elections = self.refused = self.command_peak_kib = 0

    def term(self) -> int:
        return int(call(self.side, "kv/range", {"key": "AA=="})["header"]["raft_term"])

    def mib(self, field: str) -> float:
        return float(max(self.cell.memory_kib(number, field) for number in self.cell.replicas)) / 1024

    @contextlib.contextmanager
    def step(self, name: str, keeps_quorum: bool = True) -> Iterator[None]:
        for pid in self.cell.pids():
            pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")  # resets VmHWM
        began, term, self.command_peak_kib = time.monotonic(), self.term(), 0
        yield
        taken_s = time.monotonic() - began
        time.sleep(METRICS_AGE_S)
        elections = self.term() - term if keeps_quorum else 0
        self.elections += elections
        self.rows.append([name, f"{taken_s:,.1f}", f"{self.mib('VmHWM'):,.0f}", f"{self.mib('VmRSS'):,.0f}",
                          f"{self.command_peak_kib / 1024:,.0f}" if self.command_peak_kib else "",
                          *(f"{metric(self.side, one) / 2**20:,.0f}" for one in ("bytes", "uncompressed_bytes")),
                          str(elections) if keeps_quorum else "no quorum"])
        note(" | ".join(self.rows[-1]))

    def run_command(self, *words: object) -> Any:
        """Runs a command of `conclave` under the memory limit, and returns its JSON output."""
        command = self.cell.groups[COMMANDS].command([str(self.cell.binary), *map(str, words), "--json"])
        with subprocess.Popen(child(command), stdout=subprocess.PIPE) as process:
            assert process.stdout is not None
            output = process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
        if status != 0:
            raise InvalidRun(f"{words[0]} {words[1]} ended with {os.waitstatus_to_exitcode(status)}: {output!r}")
        self.command_peak_kib = max(self.command_peak_kib, usage.ru_maxrss)
        return json.loads(output)

    def wait_healthy(self) -> None:
        def is_ready() -> bool:
            if len(self.cell.pids()) < len(self.cell.replicas):
                raise InvalidRun("a replica has exited")
            return all(is_healthy(self.cell.json_address(number)) for number in self.cell.replicas)

        wait_for(is_ready, DEADLINE_S, "all replicas serve", 0.1)

    def write(self, version: int) -> int:
        figures = pods(self.side, "write", self.count, self.size, "--version", version)
        self.refused += int(figures["failed"])
        settle(self.side)
        return int(figures["revision"])

    def check(self, version: int, revision: int, *numbers: int) -> None:
        pods(self.side, "list", self.count, self.size, "--version", version, "--revision", revision, at=numbers)

    def replace(self, number: int) -> None:
        others = ("--servers", self.cell.hosts(*(other for other in self.cell.replicas if other != number)), *AS_SUPER)
        self.run_command("member", "remove", number, *others)
        replica = self.cell.replicas[number]
        self.cell.kill(number)
        shutil.rmtree(replica.data_dir)
        replica.data_dir.mkdir()
        self.cell.configure(replica)
        self.cell.start(number)
        self.run_command("member", "add", self.cell.spec(number), *others, "--timeout", f"{DEADLINE_S}s")
        self.wait_healthy()

    def restore(self, backup: pathlib.Path) -> None:
        self.cell.kill()
        for replica in self.cell.replicas.values():
            shutil.rmtree(replica.data_dir)
        restored = self.cell.directory / "restored"
        self.cell.settings["conclave.cell.incarnation"] = self.run_command(
            "backup", "restore", backup, "--data", restored, "--replica-ids", ",".join(map(str, self.cell.replicas))
        )["incarnation"]
        for number, replica in self.cell.replicas.items():
            (restored / str(number) if len(self.cell.replicas) > 1 else restored).rename(replica.data_dir)
            self.cell.configure(replica)
        self.cell.start()
        self.wait_healthy()

    def run(self) -> None:
        replicas, backup = len(self.cell.replicas), self.cell.directory / "cell.backup"
        with self.step("create all pods"):
            created = self.write(0)
        with self.step("update all pods"):
            self.write(1)
        with self.step("list all pods"):
            self.check(1, 0)
        with self.step("watch all updates from an old revision"):
            pods(self.side, "watch", self.count, self.size, "--version", 1, "--revision", created + 1)
        number = next(iter(self.cell.followers()), 1)
        with self.step("kill and restart a replica", keeps_quorum=replicas > 2):
            self.cell.kill(number)
            self.cell.start(number)
            self.wait_healthy()
        with self.step("list both versions there"):
            self.check(0, created, number)
            self.check(1, 0, number)
        if replicas > 1:
            number = self.cell.followers()[0]
            with self.step("replace a replica"):
                self.replace(number)
            with self.step("list both versions there"):
                self.check(0, created, number)
                self.check(1, 0, number)
        with self.step("back up"):
            self.run_command("backup", "save", backup, "--servers", self.cell.hosts(), *AS_SUPER)
        with self.step(f"compact, and rest for {self.rest_s:g} s"):
            compact(self.side)
            time.sleep(self.rest_s)
        with self.step(f"restore the backup of {backup.stat().st_size / 2**20:,.0f} MiB", keeps_quorum=False):
            self.restore(backup)
        with self.step("list all restored pods"):
            self.check(1, 0)


def large(arguments: argparse.Namespace) -> list[Target]:
    with contextlib.ExitStack() as stack:
        groups = {}
        for number in range(arguments.replicas + 1):
            groups[number] = MemoryGroup(str(number), arguments.limit_mib << 20)
            stack.callback(groups[number].remove)
        cell = stack.enter_context(LimitedCell(groups))
        cell.begin()
        steps = Steps(cell, arguments)
        try:
            steps.run()
        finally:
            kills = sum(group.kills() for group in groups.values())
            print_table(f"{steps.count:,} pods of {steps.size:,} B and as many old versions. Replicas: "
                        f"{arguments.replicas}, each limited to {arguments.limit_mib:,} MiB. Processes killed for lack "
                        f"of memory: {kills}. Memory is in MiB, of the largest replica",
                        ["step", "seconds", "peak resident", "resident afterwards", "peak of the command", "keyspace",
                         "uncompressed", "elections"], steps.rows)
    return [Target("large: elections", steps.elections, 0), Target("large: refused writes", steps.refused, 0)]
