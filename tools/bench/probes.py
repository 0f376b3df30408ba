"""How those measures are taken that are more than one run of the load generator.

A probe gets a system that serves, its measure and the settings, and returns the figures of one run. Those that come with
servers of their own (`fresh` in measures.py) yield run after run, and may do to the servers what they like.
"""
import contextlib
import os
import signal
import subprocess
import sys
import time

import crowd
from systems import Conclave, InvalidRun, serving, wait_for, wait_for_nodes

CROWD = 10_000
CROWD_AFTER_S = 3   # by then the generator has its connections
CROWD_STAYS_S = 60  # at most
PEER_STRIKES = 4  # Conclave's masters fail as often as settings say; its peers' cost up to 15 s each


def load(workload, connections=64, outstanding=16, *more):
    """Arguments of the generator."""
    return ("--workload", workload, "--connections", str(connections), "--outstanding", str(outstanding), *more)


def figures_of(system, measure, settings):
    """One run of the generator."""
    arguments = measure.arguments + (measure.etcd_arguments if system.protocol == "etcd" else ())
    return system.load(arguments, measure.seconds or settings.seconds, settings.warmup)


def one_run(system, measure, settings):
    yield figures_of(system, measure, settings)


def fill(system, nodes):
    """Nodes of 100 B until so many are there; the same paths each time. The figures of the run."""
    if system.protocol == "etcd":
        return system.load(load("fill", 6, 4, "--size", "100", "--keys", str(nodes)), 1, 0)
    run = system.load(("--workload", "fill", "--nodes", str(nodes), "--size", "100", "--base", "/fill"), 1, 0)
    wait_for_nodes(system, nodes)
    return run


# ---- latency at half of the peak load


def half_load(system, measure, settings, name="half", beside=None, servers=()):
    """`beside` disturbs: it is called right before what is measured, and p99 is held against the p50 from before. `name`: of
    the plot. `servers`: arguments that name some only."""
    peak = system.load(load("write", 64, 16, *servers), min(2, settings.seconds), settings.warmup)["ops_per_s"]
    writes = load("write", 64, 16, "--rate", str(round(peak / 2)), *servers)
    calm = None
    if beside:
        calm = system.load(writes, settings.seconds, settings.warmup)
        beside()
    plot = ("--svg", str(settings.plots / f"{name}-{system.title.split()[0].lower()}.svg")) if settings.plots else ()
    run = system.load((*writes, *plot), 2 * settings.seconds, settings.warmup)
    return run | {"p99_over_p50": run["p99_us"] / (calm or run)["p50_us"]}


def half_load_in_snapshot(system, measure, settings):
    """Snapshots are due every so many entries of the log, so one comes when the load goes on for long enough."""
    for _ in range(4):
        before = set()
        run = half_load(system, measure, settings, "snapshot", lambda: before.update(system.snapshots()))
        if system.snapshots() - before:
            return run
    raise InvalidRun(f"{system.title}: no snapshot was written under load")


def half_load_in_catch_up(system, measure, settings):
    """A follower misses what the others write at full speed, and comes back at half of what the whole cell reached."""
    ensemble = system.servers
    follower = ensemble.followers()[0]
    others = ("--servers", ensemble.hosts(*(number for number in ensemble.replicas if number != follower)))

    def miss_some():
        ensemble.kill(follower)
        system.load(load("write", 64, 16, *others), settings.seconds, settings.warmup)
        ensemble.start(follower)

    run = half_load(system, measure, settings, "catchup", miss_some, others)
    ensemble.wait_serving()
    return run


# ---- growth


def more_connections(system, measure, settings):
    rates = {count: system.load(load("write", count, outstanding, "--keys", "10000"), settings.seconds, settings.warmup)
             for count, outstanding in ((64, 16), (1000, 1), (10_000, 1))}
    return rates[64] | {f"at_{count}": run["ops_per_s"] for count, run in rates.items()} | {
        "largest_share": rates[10_000]["ops_per_s"] / rates[64]["ops_per_s"]}


def more_nodes(system, measure, settings):
    """Cells with trees of all sizes stand side by side and are loaded in turn."""
    sizes = [size for size in (1000, 10_000, 100_000, 1_000_000) if size <= settings.large_nodes]
    with serving({size: Conclave for size in sizes[1:]}) as more:
        cells = {sizes[0]: system} | more
        for size, cell in cells.items():
            fill(cell, size)
        for _ in range(settings.rounds):
            runs = {size: cell.load(load("write"), settings.seconds, settings.warmup) for size, cell in cells.items()}
            rates = {size: run["ops_per_s"] for size, run in runs.items()}
            yield runs[sizes[0]] | {f"at_{size}": rate for size, rate in rates.items()} | {
                "largest_share": rates[sizes[-1]] / rates[sizes[0]]}


def more_replicas(system, measure, settings):
    with serving({5: lambda: Conclave(replicas=5)}) as more:
        for _ in range(settings.rounds):
            three, five = (cell.load(load("write"), settings.seconds, settings.warmup) for cell in (system, more[5]))
            cost = five["servers_cpu_us_per_op"]
            yield three | {"with_5": cost, "largest_share": cost / 5 / (three["servers_cpu_us_per_op"] / 3)}


# ---- TLS


def within_tls(system, measure, settings):
    return system.load((*system.within_tls(), *measure.arguments), settings.seconds, settings.warmup)


def with_and_without_tls(system, measure, settings):
    """Clients of either kind at the same servers, one after the other."""
    runs = {f"{kind}_{workload}": system.load((*way, *load(workload)), settings.seconds, settings.warmup)
            for workload in ("write", "read") for kind, way in (("tls", system.within_tls()), ("plain", ()))}
    rates = {name: run["ops_per_s"] for name, run in runs.items()}
    return runs["tls_write"] | rates | {
        "write_share": rates["tls_write"] / rates["plain_write"], "read_share": rates["tls_read"] / rates["plain_read"],
        "foreign_cores": max(run["foreign_cores"] for run in runs.values())}


def beside_a_crowd(system, measure, settings):
    """Clients that work, without and with others at the master that never finish their handshakes."""
    writes = (*system.within_tls(), *load("write"))
    calm = system.load(writes, settings.seconds, settings.warmup)
    figures = {}
    for kind in ("silent", "hello"):
        with crowding(system.servers.secure_ports[system.servers.wait_serving()], kind) as pid:
            pids = ",".join(map(str, (*system.pids(), pid)))  # the crowd is not somebody who disturbs
            run = system.load((*writes, "--watch-pids", pids), settings.seconds, CROWD_AFTER_S + crowd.EACH_S)
        figures |= {f"beside_{kind}": run["ops_per_s"], f"{kind}_share": run["ops_per_s"] / calm["ops_per_s"]}
    return calm | figures


@contextlib.contextmanager
def crowding(port, kind):
    """CROWD connections to a port of this machine, which come when clients that work are connected; their process."""
    command = [sys.executable, crowd.__file__, *map(str, (port, CROWD, CROWD_AFTER_S, CROWD_STAYS_S)), kind]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        try:
            yield process.pid
            if process.poll() is not None:
                raise InvalidRun(f"the crowd left early, with exit code {process.returncode}")
        finally:
            process.kill()


# ---- memory and restart


def large_tree(system, measure, settings):
    """Resident memory of a median server, then how long it takes to be back; the first run has both."""
    if system.protocol == "etcd":
        fill(system, settings.nodes)
        yield {"resident_kib": settled_kib(system), "foreign_cores": 0.0}
        return
    few = settings.nodes // 2  # from there on it grows by nodes alone, not by buffers
    fill(system, few)
    before_kib = settled_kib(system)
    known = fill(system, settings.nodes)["path_and_data_bytes"]
    figures = {"resident_kib": settled_kib(system), "foreign_cores": 0.0}
    figures["bytes_beyond"] = (figures["resident_kib"] - before_kib) * 1024 / (settings.nodes - few) - known
    for _ in range(settings.rounds):
        yield figures | restarts(system.servers, system)
        figures = {"foreign_cores": 0.0}


def settled_kib(system):
    time.sleep(3)  # collectors and snapshots
    return system.memory_kib()


def restarts(ensemble, system):
    seconds = {}
    for key, numbers in (("restart_one_s", ensemble.followers()[:1]), ("restart_all_s", list(ensemble.replicas))):
        ensemble.kill(*numbers)
        started = time.monotonic()
        ensemble.start(*numbers)
        wait_for(lambda: serves(system, ensemble.hosts(numbers[0])), 120, f"{system.title}: read and write after a restart", 0.01)
        seconds[key] = time.monotonic() - started
        ensemble.wait_serving()
    return seconds


def serves(system, server):
    """Whether a client writes a node through this server and reads it back."""
    command = [*system.generator(), "--servers", server, *load("read", 1, 1, "--keys", "1", "--ops", "1", "--base", "/served")]
    try:
        return subprocess.run(command, capture_output=True, timeout=10).returncode == 0
    except subprocess.TimeoutExpired:
        return False


# ---- fail-over


def killed_masters(system, measure, settings):
    def restore(replica):
        replica.process.wait()
        system.servers.start(replica.number)

    yield from struck_masters(system, settings, "KILL", restore)


def stopped_masters(system, measure, settings):
    def restore(replica):
        os.kill(replica.pid, signal.SIGCONT)
        wait_for(lambda: system.servers.mode(replica.number) == "follower", 60,
                 f"{system.title}: the stopped master follows the new one", 0.05)  # at first it takes itself for the master

    yield from struck_masters(system, settings, "STOP", restore)


def struck_masters(system, settings, name, restore):
    """One fail-over after another under load; the generator goes on until writes are back."""
    ensemble = system.servers
    for _ in range(settings.strikes if isinstance(system, Conclave) else min(settings.strikes, PEER_STRIKES)):
        victim = ensemble.replicas[ensemble.wait_serving()]
        run = system.load(("--workload", "failover", "--at", "0.3", "--signal", name, "--victim", str(victim.pid)), 1.5, 0.5)
        if run["signal_to_write_ms"] is None:
            raise InvalidRun(f"{system.title}: no write after SIG{name} of the master\n{system.describe()}")
        restore(victim)
        yield run | {"foreign_cores": 0.0}  # what a process had used before it died would count as that of others
