"""What is measured: the table MEASURES. How those are taken that are not one run of the load generator is in probes.py.

A measure is taken in rounds, one run of each system a round. Most share ensembles that run all the time; those with `fresh`
get servers of their own.
"""
import dataclasses
from typing import Callable

import probes
from probes import load


@dataclasses.dataclass(frozen=True)
class Detail:
    """A row below that of the measure."""
    title: str
    figure: str
    unit: str = ""
    digits: int = 0


CPU = Detail("CPU per operation, all servers", "servers_cpu_us_per_op", " us", 1)
P50 = Detail("p50", "p50_us", " us")
P99 = Detail("p99", "p99_us", " us")
TAIL = Detail("p99 / p50", "p99_over_p50", "", 1)

EVERY = ("conclave", "zookeeper", "keys", "etcd", "roofline", "raft", "zab", "baseline")
ZOOKEEPERS = ("conclave", "zookeeper")


@dataclasses.dataclass(frozen=True)
class Measure:
    title: str                        # may name settings, as {nodes:,}
    arguments: tuple = ()             # of the load generator
    etcd_arguments: tuple = ()        # further ones for etcd's
    figure: str = "ops_per_s"         # what of a run's figures is the measure
    unit: str = "/s"
    scale: float = 1.0                # a figure is divided by it
    smaller_is_better: bool = False
    details: tuple = (CPU, P99)
    systems: tuple = EVERY            # those that can be asked
    seconds: float = 0                # of a run; 0: as asked for
    rounds: int = 0                   # 0: as many as asked for
    tls: bool = None                  # needs servers with a port for TLS; True: who speak it among each other too
    large_tree: bool = False          # the shared ensembles hold {large_nodes} nodes by then
    probe: Callable = None            # (system, measure, settings) -> figures; default: one run of the generator
    fresh: Callable = None            # (system, measure, settings) yields the figures of run after run of new servers


LOCAL_READS = ("--serializable",)  # what a read of ZooKeeper and Conclave promises

MEASURES = {
    "write": Measure("1 KiB writes, 64 x 16", load("write")),
    "write100": Measure("100 B writes, 64 x 16", load("write", 64, 16, "--size", "100")),
    "latency": Measure("1 KiB write p50, 1 x 1", load("write", 1, 1), figure="p50_us", unit=" us", smaller_is_better=True),
    "write16": Measure("1 KiB writes, 16 x 1", load("write", 16, 1), details=(CPU, P50, P99)),
    "read": Measure("1 KiB reads, 64 x 16", load("read"), LOCAL_READS),
    "readlatency": Measure("1 KiB reads, 1 x 1", load("read", 1, 1), LOCAL_READS, details=(CPU, P50, P99)),
    "read1000": Measure("1 KiB reads, 1,000 x 1", load("read", 1000, 1), LOCAL_READS),
    "mixed": Measure("mixed 2:1 read:write, 64 x 16", load("mixed"), LOCAL_READS),
    "create": Measure("1 KiB creates, 64 x 16", load("create"), seconds=1.5),
    "half": Measure("write p99 at half of the peak load", figure="p99_us", unit=" us", smaller_is_better=True,
                    details=(P50, TAIL), systems=ZOOKEEPERS, probe=probes.half_load),
    "watch": Measure("one change told to 5,000 watchers, the last", ("--workload", "watch", "--connections", "5000"),
                     figure="last_ms", unit=" ms", smaller_is_better=True, details=(), systems=ZOOKEEPERS),
    "connections": Measure("1 KiB writes, 64 connections x 16", systems=("conclave",), probe=probes.more_connections,
                           details=(Detail("1,000 connections x 1", "at_1000", "/s"),
                                    Detail("10,000 connections x 1", "at_10000", "/s"),
                                    Detail("most / fewest connections", "largest_share", "", 2))),

    "tls": Measure("1 KiB writes, 64 x 16, clients within TLS", systems=ZOOKEEPERS, tls=False, probe=probes.with_and_without_tls,
                   details=(CPU, Detail("without TLS", "plain_write", "/s"), Detail("within / without", "write_share", "", 2),
                            Detail("1 KiB reads, within TLS", "tls_read", "/s"), Detail("without TLS", "plain_read", "/s"),
                            Detail("within / without", "read_share", "", 2))),
    "tlsall": Measure("1 KiB writes, 64 x 16, clients and servers within TLS", load("write"), systems=ZOOKEEPERS, tls=True,
                      probe=probes.within_tls, details=(CPU,)),
    "handshakes": Measure("1 KiB writes, 64 x 16, within TLS", systems=("conclave",), tls=False, probe=probes.beside_a_crowd, details=(
        Detail("beside 10,000 connections that say nothing", "beside_silent", "/s"),
        Detail("of the writes without them", "silent_share", "", 2),
        Detail("beside 10,000 that begin a handshake", "beside_hello", "/s"),
        Detail("of the writes without them", "hello_share", "", 2))),

    "largewrite": Measure("1 KiB writes, 10,000 x 1, {large_nodes:,} nodes", load("write", 10_000, 1),
                          systems=ZOOKEEPERS, large_tree=True),
    "largeread": Measure("1 KiB reads, 10,000 x 1, {large_nodes:,} nodes", load("read", 10_000, 1),
                         systems=ZOOKEEPERS, large_tree=True),
    "snapshot": Measure("write p99 at half load, while {large_nodes:,} nodes are written to a snapshot", figure="p99_us", unit=" us",
                        smaller_is_better=True, details=(P50, TAIL), systems=ZOOKEEPERS, large_tree=True,
                        probe=probes.half_load_in_snapshot),
    "catchup": Measure("write p99 at half load, while a follower catches up, {large_nodes:,} nodes", figure="p99_us", unit=" us",
                       smaller_is_better=True, details=(P50, TAIL), systems=ZOOKEEPERS, large_tree=True,
                       probe=probes.half_load_in_catch_up),

    "idle": Measure("memory per idle session with its socket, 10,000 sessions",
                    ("--workload", "idle", "--connections", "10000", "--warmup", "10"), seconds=10, figure="kib_per_session_with_socket",
                    unit=" KiB", smaller_is_better=True, systems=ZOOKEEPERS, fresh=probes.one_run,
                    details=(Detail("of it in the servers", "kib_per_session", " KiB", 1),
                             Detail("CPU of all servers for their pings, of one core", "sessions_core_percent", " %", 1))),
    "tree": Measure("memory, {nodes:,} nodes of 100 B", figure="resident_kib", unit=" MiB", scale=1024, smaller_is_better=True,
                    systems=("conclave", "zookeeper", "keys", "etcd"), rounds=1, fresh=probes.large_tree,
                    details=(Detail("bytes a node beyond path and data", "bytes_beyond", " B"),
                             Detail("until a server that was killed serves again", "restart_one_s", " s", 2),
                             Detail("until all three, killed together, serve again", "restart_all_s", " s", 2))),
    "kill": Measure("longest gap of writes, master killed", figure="longest_gap_ms", unit=" ms", smaller_is_better=True,
                    details=(), systems=ZOOKEEPERS, rounds=1, fresh=probes.killed_masters),
    "stop": Measure("longest gap of writes, master stopped", figure="longest_gap_ms", unit=" ms", smaller_is_better=True,
                    details=(), systems=ZOOKEEPERS, rounds=1, fresh=probes.stopped_masters),
    "nodes": Measure("1 KiB writes, 64 x 16, 1,000 nodes in the tree", systems=("conclave",), rounds=1, fresh=probes.more_nodes,
                     details=(Detail("10,000 nodes", "at_10000", "/s"), Detail("100,000 nodes", "at_100000", "/s"),
                              Detail("1,000,000 nodes", "at_1000000", "/s"),
                              Detail("largest / smallest tree", "largest_share", "", 2))),
    "replicas": Measure("CPU per 1 KiB write, 3 replicas", figure="servers_cpu_us_per_op", unit=" us", smaller_is_better=True,
                        systems=("conclave",), rounds=1, fresh=probes.more_replicas,
                        details=(Detail("5 replicas", "with_5", " us", 1),
                                 Detail("cost of each of 5 / of each of 3", "largest_share", "", 2))),
}
