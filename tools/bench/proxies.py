#!/usr/bin/python3
"""Many sessions of the lock service at a cell of three, without proxies and with them.

    ./dev bench proxies [--sessions 100000] [--proxies 0,6] [--idle 16] [--changes 3] [--kills 1] [--lease 12]
                        [--busy 0]

Every session is a client of the library with a connection of its own, and has one file open and cached.

    idle      CPU of the master and of all proxies while the sessions only keep their leases; memory of the processes
    change    until a write of that file is acknowledged, and until all have read it again
    killed    from `kill -9` of the master until the last client has a lease of the next one. With --busy, so many
              other processes compete for the CPU meanwhile

A process holds only as many connections as it may open files (`ulimit -Hn`). Sessions for which the proxies have no
room connect to the master. If that has none either, the run has fewer sessions, and its column says how many.
"""
import argparse
import contextlib
import pathlib
import resource
import statistics
import subprocess
import sys
import time

from harness.cell import Cell, EnsembleError, conclave_binary
from harness.children import child
from harness.hosts import cpu_s
from harness.proxy_process import TRUSTED, Proxy

FILES_OF_ITS_OWN = 400  # that a server does not give to clients
SESSIONS_OF_A_LOAD = 10_000

BACK = "killed: the last client has a lease after, s"
FAILED = "failed"

Figures = dict[str, str]


class Load:
    """A process of src/measure/lock_sessions."""

    def __init__(self, servers: str, number: int, sessions: int) -> None:
        source = f"127.{43 + number // 250}.{number % 250}"
        self.process = subprocess.Popen(
            child([conclave_binary().parent / "conclave_lock_sessions", servers, source, sessions]),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.elections = 0  # that it has seen, and that no kill caused

    def say(self, line: str) -> None:
        print(line, file=self.process.stdin, flush=True)

    def wait_for(self, word: str, since: float = 0) -> tuple[float, list[int]]:
        """When it happened, by time.monotonic(), and the numbers behind that. A load that cannot go on ends."""
        assert self.process.stdout is not None
        words = self.process.stdout.readline().split()
        if words[:1] == ["back"] and (word != "back" or int(words[1]) / 1e6 < since):
            self.elections += 1
            return self.wait_for(word, since)
        if words[:1] != [word]:
            raise EnsembleError(f"a load said '{' '.join(words)}' instead of '{word}'")
        return int(words[1]) / 1e6, [int(word) for word in words[2:]]

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


def split(total: int, parts: int) -> list[int]:
    return [total // parts + (part < total % parts) for part in range(parts)]


def memory_mib(pid: int) -> float:
    return int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1]) * resource.getpagesize() / 2**20


def measure_idle(master: int, proxies: list[int], seconds: float) -> Figures:
    pids = [master, *proxies]
    began, before = time.monotonic(), [cpu_s(pid) for pid in pids]
    time.sleep(seconds)
    percent = [100 * (cpu_s(pid) - was) / (time.monotonic() - began) for pid, was in zip(pids, before)]
    return {"idle: CPU of the master, % of a core": f"{percent[0]:.1f}",
            "idle: CPU of all proxies, % of a core": f"{sum(percent[1:]):.1f}" if proxies else "",
            "memory of the master, MiB": f"{memory_mib(master):.0f}",
            "memory of all proxies, MiB": f"{sum(map(memory_mib, proxies)):.0f}" if proxies else ""}


def measure_changes(cell: Cell, writer: Load, loads: list[Load], changes: int) -> Figures:
    written, read, before = [], [], [cpu_s(pid) for pid in cell.pids()]
    for change in range(changes):
        began = time.monotonic()
        writer.say(f"write {change}")
        written.append(writer.wait_for("written")[0] - began)
        for load in loads:
            load.say(f"read {change}")
        read.append(max(load.wait_for("read")[0] for load in loads) - began)
    cpu = sum(cpu_s(pid) - was for pid, was in zip(cell.pids(), before))
    return {"change: acknowledged after, ms": f"{1000 * statistics.median(written):.0f}",
            "change: read again by all after, ms": f"{1000 * statistics.median(read):.0f}",
            "change: CPU of the replicas, ms": f"{1000 * cpu / changes:.0f}",
            "elections until then, since the master stood still": str(writer.elections)}


def measure_kills(cell: Cell, proxies: list[int], loads: list[Load], kills: int) -> Figures:
    times, connections, jeopardies = [], [], 0
    cpu: dict[str, list[float]] = {"the next master": [], "all proxies": [], "all clients": []}
    for _ in range(kills):
        master = cell.wait_serving()
        others = [replica.pid for number, replica in cell.replicas.items() if number != master]
        clients = [load.process.pid for load in loads]
        before = {pid: cpu_s(pid) for pid in others + proxies + clients}
        began = cell.kill(master)
        try:
            back = [load.wait_for("back", began) for load in loads]
        except EnsembleError as error:
            print(f"FAILED: {error}", file=sys.stderr)
            cell.keep = True  # for the logs of the replicas and proxies
            return {BACK: FAILED}
        used = {pid: cpu_s(pid) - was for pid, was in before.items()}
        times.append(max(at for at, _ in back) - began)
        jeopardies += sum(counts[0] for _, counts in back)
        connections.append(sum(counts[1] for _, counts in back[1:]))  # The first load is the writer, without a proxy.
        cpu["the next master"].append(max(used[pid] for pid in others))
        cpu["all proxies"].append(sum(used[pid] for pid in proxies))
        cpu["all clients"].append(sum(used[pid] for pid in clients))
        cell.start(master)
    return {BACK: ", ".join(f"{seconds:.1f}" for seconds in times),
            "killed: new connections of clients": ", ".join(map(str, connections)),
            **{f"killed: CPU of {whose} until then, s": f"{statistics.median(cpu[whose]):.1f}" for whose in cpu},
            "killed: sessions that were in jeopardy": f"{jeopardies / kills:,.0f}"}


def run(proxy_count: int, arguments: argparse.Namespace) -> Figures:
    room = resource.getrlimit(resource.RLIMIT_NOFILE)[1] - FILES_OF_ITS_OWN
    relayed = min(arguments.sessions, proxy_count * room)
    direct = min(arguments.sessions - relayed, room)
    settings = TRUSTED | {"conclave.chubby.lease_ms": str(1000 * arguments.lease)}
    with Cell(settings=settings) as cell, contextlib.ExitStack() as stack:
        cell.start()
        master = cell.replicas[cell.wait_serving()].pid
        proxies = [stack.enter_context(Proxy(cell)) for _ in range(proxy_count)]
        for proxy in proxies:
            proxy.wait_until_logged()
        loads: list[Load] = []

        def add(servers: str, sessions: int) -> None:
            for part in split(sessions, -(-sessions // min(SESSIONS_OF_A_LOAD, room // 2))):
                loads.append(Load(servers, len(loads), part))
                stack.callback(loads[-1].close)

        add(cell.chubby_hosts(), 1)  # the writer
        loads[0].wait_for("opened")
        began = time.monotonic()
        add(cell.chubby_hosts(), direct)
        for proxy, sessions in zip(proxies, split(relayed, proxy_count)):
            add(proxy.address, sessions)
        opened = max(load.wait_for("opened")[0] for load in loads[1:]) - began
        figures = {"sessions": f"{relayed + direct:,}", "of them through proxies": f"{relayed:,}",
                   "all opened after, s": f"{opened:.1f}"}
        pids = [proxy.process.pid for proxy in proxies]
        figures |= measure_idle(master, pids, arguments.idle)
        figures |= measure_changes(cell, loads[0], loads[1:], arguments.changes)
        for _ in range(arguments.busy):
            busy = stack.enter_context(subprocess.Popen(child(["sh", "-c", "while :; do :; done"])))
            stack.callback(busy.kill)
        figures |= measure_kills(cell, pids, loads, arguments.kills)
    return figures


def table(columns: dict[str, Figures]) -> str:
    rows = [["", *columns], ["---"] + ["---:"] * len(columns)]
    names = dict.fromkeys(name for column in columns.values() for name in column)
    rows += [[name, *(column.get(name, "") for column in columns.values())] for name in names]
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text} is less than 1")
    return int(text)


def counts(text: str) -> list[int]:
    if not all(part.isdigit() for part in text.split(",")):
        raise argparse.ArgumentTypeError(f"{text} is no list of numbers, such as 0,5")
    return [int(part) for part in text.split(",")]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sessions", type=positive, default=100_000)
    parser.add_argument("--proxies", type=counts, default=[0, 6], metavar="N,...", help="one run for each number")
    parser.add_argument("--idle", type=positive, default=16, metavar="SECONDS")
    parser.add_argument("--changes", type=positive, default=3)
    parser.add_argument("--kills", type=positive, default=1)
    parser.add_argument("--lease", type=positive, default=12, metavar="SECONDS", help="chubby.lease_ms of the cell")
    parser.add_argument("--busy", type=int, default=0, choices=range(65), metavar="PROCESSES")
    parser.add_argument("--markdown", type=pathlib.Path, metavar="FILE", help="write the table there, too")
    arguments = parser.parse_args()
    columns = {}
    for count in arguments.proxies:
        print(f"{count} proxies ...", file=sys.stderr)
        try:
            columns[f"{count} proxies"] = run(count, arguments)
        except EnsembleError as error:
            print(f"FAILED: {error}", file=sys.stderr)
    if columns:
        print(table(columns), end="")
        if arguments.markdown:
            arguments.markdown.write_text(table(columns))
    whole = [column for column in columns.values() if column[BACK] != FAILED]
    return 0 if len(whole) == len(set(arguments.proxies)) else 1


if __name__ == "__main__":
    sys.exit(main())
