#!/usr/bin/python3
"""Three replicas, each in a cgroup with a memory limit, survive whatever their clients do (docs/operate/limits.md).

Clients of all three front ends work in rounds: they fill the memory with values of one size, overwrite them, stop
reading, verify everything, delete nine items in ten, and leak sessions, watches, leases, handles and connections, which
stay open during the next fill. Meanwhile replicas are restarted, replaced and healed.

The test fails if the kernel kills a replica, if a replica exits, or if an acknowledged write is lost. It runs for
longer than --seconds if it needs that to complete a round and each kind of fault. It needs root.
"""
import argparse
import contextlib
import functools
import itertools
import resource
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from harness.cases import expect, run_cases
from harness.cell import EnsembleError
from memory_limit.careless import CarelessClients
from memory_limit.cgroup import MemoryGroup
from memory_limit.contained_cell import DEADLINE_S, ContainedCell, memory_mib
from memory_limit.faults import FAULTS, create_node_to_damage, restart_all
from memory_limit.stores import Files, Keys, Nodes
from memory_limit.workload import Workload

SIZES = [20_000, 300, 1_000_000, 3000, 100, 100_000, 1000]
OPTIONAL_PHASES = ["overwrite", "stop-reading", "leak"]
FILL_S, PHASE_S, BETWEEN_FAULTS_S = 20, 5, 6


class Run:
    def __init__(self, cell: ContainedCell, mib: int, seconds: int, without: list[str]) -> None:
        self.cell, self.without = cell, without
        self.end = time.monotonic() + seconds
        stores = Nodes(cell), Files(cell), Keys(cell)
        self.workloads = [Workload(store) for store in stores]
        self.careless = CarelessClients(cell, mib, *stores)
        self.faults = dict.fromkeys((name for name in FAULTS if name not in without), 0)
        self.rounds = self.full_rounds = 0
        self.faults_ended = threading.Event()
        self.errors: list[str] = []

    def in_parallel(self, phase: str, step: Callable[[Workload], object], *others: Callable[[], None]) -> list[object]:
        self.cell.phase = f"round {self.rounds + 1}, {phase}"
        with ThreadPoolExecutor(len(self.workloads) + len(others)) as pool:
            tasks = [*(pool.submit(step, workload) for workload in self.workloads), *map(pool.submit, others)]
            results = [task.result() for task in tasks]
        for workload in self.workloads:
            workload.disconnect()
        return results

    def round(self, size: int) -> None:
        is_full = all(self.in_parallel(f"fill with {size:,} bytes", lambda one: one.fill(size, FILL_S)))
        self.careless.disconnect()
        sizes = ", ".join(f"{memory_mib(replica.pid)[0]}" for replica in self.cell.replicas.values())
        self.cell.say(f"{self.cell.phase}: {'full' if is_full else 'not full in time'}; anonymous memory {sizes} MiB")
        if "overwrite" not in self.without:
            self.in_parallel("overwrite", lambda one: one.overwrite(PHASE_S))
        self.in_parallel("verify", Workload.verify)
        if "stop-reading" not in self.without:
            self.in_parallel("stop reading", lambda _: None, lambda: self.careless.stop_reading(PHASE_S))
        self.in_parallel("thin out", Workload.thin_out)  # The deletions cause events that nobody reads.
        self.careless.disconnect()
        if "leak" not in self.without:
            self.in_parallel("leak", lambda _: None, lambda: self.careless.leak(PHASE_S))
        self.rounds += 1
        self.full_rounds += is_full

    def run_rounds(self) -> None:
        for size in itertools.cycle(SIZES):
            self.round(size)
            if self.faults_ended.is_set():
                break
        self.careless.disconnect()

    def verify_everywhere(self) -> None:
        for number in self.cell.replicas:
            self.in_parallel(f"verify replica {number}", lambda one: one.verify(number))

    def in_background(self, work: Callable[[], None]) -> threading.Thread:
        def run() -> None:
            try:
                work()
            except Exception as error:
                self.errors.append(f"the clients failed ({self.cell.activity()}): {error!r}")

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def cause_faults(self) -> None:
        cell = self.cell
        for name in itertools.cycle(self.faults or [""]):
            cell.sleep(BETWEEN_FAULTS_S)
            overtime = time.monotonic() - self.end
            if self.errors or overtime > 2 * DEADLINE_S or (overtime > 0 and all(self.faults.values())):
                return
            if name and (overtime <= 0 or not self.faults[name]):
                cell.wait_all_serve()
                cell.fault, began = name, time.monotonic()
                took_place = FAULTS[name](cell)
                cell.wait_all_serve()
                self.faults[name] += took_place
                cell.fault = ""
                cell.say(f"{name}: {'done' if took_place else 'interrupted'} after {time.monotonic() - began:.0f} s")

    def run(self) -> None:
        cell = self.cell
        create_node_to_damage(cell)
        for workload in self.workloads:
            workload.store.set_up()
        clients = self.in_background(self.run_rounds)
        try:
            self.cause_faults()
            self.faults_ended.set()
            cell.wait(lambda: not clients.is_alive(), "the clients finish their round", 5 * DEADLINE_S)
            cell.phase, cell.fault = "end", "restart-all"
            restart_all(cell)
            cell.wait_all_serve()
            cell.fault = ""
            readers = self.in_background(self.verify_everywhere)
            cell.wait(lambda: not readers.is_alive(), "the clients verify every replica", 5 * DEADLINE_S)
        except EnsembleError as error:
            self.faults_ended.set()
            self.errors.append(f"the test stopped early ({cell.activity()}): {error}")

    def report(self) -> None:
        print("\n  | replica | peak RssAnon, MiB | VmHWM, MiB | kills by the kernel | the peak was during |"
              "\n  | --- | ---: | ---: | ---: | --- |")
        for number, peak in self.cell.peaks.items():
            print(f"  | {number} | {peak.anonymous_mib} | {peak.high_water_mib} | {self.cell.groups[number].kills()} | "
                  f"{peak.during} |")
        print(f"\n  rounds: {self.rounds}, of which {self.full_rounds} filled the memory")
        for one in self.workloads:
            print(f"  {one.store.name}: {one.ledger.writes:,} writes acknowledged, {one.ledger.refusals:,} refused, "
                  f"{one.ledger.reads:,} reads verified, {len(one.ledger.lost):,} wrong")
        for title, counts in (("faults", self.faults), ("careless clients", self.careless.counts)):
            print(f"  {title}: {', '.join(f'{name} {count:,}' for name, count in counts.items()) or 'none'}")

    def problems(self) -> list[str]:
        kills = sum(group.kills() for group in self.cell.groups.values())
        found = [f"the kernel killed replicas {kills} times for lack of memory"] if kills else []
        found += [f"{len(self.cell.crashes)} crashes; the first: {crash}" for crash in self.cell.crashes[:1]]
        found += [f"lost write: {lost}" for one in self.workloads for lost in one.ledger.lost[:5]] + self.errors
        done = {"a round that filled the memory": self.full_rounds} | self.faults
        done |= {name: self.careless.counts[name] for phase, names in self.careless.KINDS.items()
                 for name in names if phase not in self.without}
        done |= {f"writes of {one.store.name}": one.ledger.writes and one.ledger.reads for one in self.workloads}
        return found + [f"the run lacks {name}" for name, count in done.items() if not count]


def within_limit(mib: int, seconds: int, without: list[str]) -> str:
    with contextlib.ExitStack() as stack:
        groups = {}
        for number in (1, 2, 3):
            groups[number] = MemoryGroup(str(number), mib << 20)
            stack.callback(groups[number].remove)
        cell = stack.enter_context(ContainedCell(groups))
        cell.begin()
        limits = [int(cell.mntr(number)["zk_conclave_memory_bytes"]) >> 20 for number in cell.replicas]
        expect(limits == [mib] * 3, f"the replicas have found limits of {limits} MiB")
        print(f"{mib} MiB in cgroup v{groups[1].version}, for {seconds} s", flush=True)
        run = Run(cell, mib, seconds, without)
        run.run()
        run.report()
        problems = run.problems()
        if problems:
            cell.keep_logs()
    expect(not problems, "\n  ".join(["", *problems]))
    return f"peaks of {', '.join(str(peak.anonymous_mib) for peak in cell.peaks.values())} MiB"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--mib", type=int, nargs="+", default=[128, 512], help="one run for each limit (128 512)")
    parser.add_argument("--seconds", type=int, default=600, help="of each run (%(default)s)")
    parser.add_argument("--without", nargs="+", default=[], choices=[*OPTIONAL_PHASES, *FAULTS], metavar="NAME",
                        help="leave these out, to find the cause of a failure: %(choices)s")
    arguments = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    return run_cases({f"{mib} MiB": functools.partial(within_limit, mib, arguments.seconds, arguments.without)
                      for mib in arguments.mib})


if __name__ == "__main__":
    sys.exit(main())
