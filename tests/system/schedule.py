"""How pytest runs each test program. A program's name is its file name without `_test.py`.

A program that has no entry here runs with DEFAULT.
"""
from dataclasses import dataclass
from pathlib import Path

QUICK = "quick"  # ./dev test runs these, as an ordinary user and with few packages.
FULL = "full"  # ./dev test --full adds these.
ENGINES = "engines"  # ./dev test --long runs slow cases, and repeats tests on the other engines or with more samples.
LATENCY = "latency"  # ./dev test --long enforces the latency limits, one program at a time.
RELEASES = "releases"  # ./dev test --long provides the programs of earlier releases.
TIERS = (QUICK, FULL, ENGINES, LATENCY, RELEASES)
COMMITS = sorted(data.parent.name for data in Path(__file__).parent.glob("releases/*/paxos.tar.gz"))
SEED = "--seed 20260101"  # A program that is started directly chooses its own seed.


@dataclass(frozen=True)
class Run:
    tier: str
    timeout_s: float  # This is enough for the whole program on an idle machine. Runs with larger values start first.
    arguments: str = ""
    only: tuple[str, ...] = ()  # The default is every case that no other run of the same group names.
    engine: str = ""  # If this is set, it overrides CONCLAVE_ENGINE.
    threads: bool = False  # The servers have four network threads, however few cores the machine has.
    label: str = ""  # It distinguishes a run that repeats cases with other arguments.

    @property
    def group(self) -> str:
        """The part of the node ID between the program and the case. Within a group, each case runs once."""
        return "-".join(filter(None, [LATENCY if self.tier == LATENCY else "", self.engine, self.label]))


DEFAULT = [Run(FULL, 200)]

RUNS = {
    "audit": [Run(FULL, 120)],
    "backup": [Run(QUICK, 150, only=("restore", "network")),
               Run(FULL, 150)],
    "bench": [Run(FULL, 240),
              Run(LATENCY, 120, only=("idle sessions", "paced", "fail-over", "within TLS"))],
    "call_metrics": [Run(QUICK, 60, only=("front_ends",)),
                     Run(FULL, 60)],
    "chubby": [Run(QUICK, 120, only=("files", "zookeeper", "locks", "election", "events")),
               Run(FULL, 240, "--kills 5"),
               Run(ENGINES, 200, "--kills 10", only=("survives",), engine="raft", threads=True),
               Run(LATENCY, 200, only=("survives",))],
    "client": [Run(FULL, 240)],
    "clients": [Run(QUICK, 120, "--only kazoo", label="kazoo"),
                Run(FULL, 600)],
    "commands": [Run(FULL, 200),
                 Run(ENGINES, 120, only=("transfer_raft", "transfer_zab"))],
    "compare": [Run(FULL, 200, SEED)],
    "conformance": [Run(FULL, 400),
                    Run(LATENCY, 200, only=("rolling_restart", "no_quorum", "unreachable_members")),
                    Run(ENGINES, 600, only=("million_locks",)),
                    Run(RELEASES, 200, only=("previous_release",))],
    "consistency": [Run(FULL, 400)],
    "consul_api": [Run(FULL, 100),
                   Run(RELEASES, 200, only=("previous_release",))],
    "console": [Run(FULL, 60)],
    "console_cell": [Run(FULL, 150),
                     Run(LATENCY, 150, only=("keys",))],
    "corruption": [Run(FULL, 200, f"--samples 15 {SEED}"),
                   Run(ENGINES, 400, f"--samples 30 {SEED}", label="long"),
                   Run(ENGINES, 300, f"--samples 15 {SEED}", engine="raft", threads=True)],
    "curator": [Run(FULL, 100),
                Run(RELEASES, 100, only=("upgrade", "released_commands"))],
    "crash": [Run(QUICK, 120, f"--cycles 5 {SEED}", label="short"),
              Run(ENGINES, 200, f"--cycles 12 {SEED}"),
              Run(ENGINES, 300, f"--cycles 20 {SEED}", engine="raft", threads=True),
              Run(ENGINES, 120, f"--cycles 5 {SEED}", engine="zab"),
              Run(LATENCY, 400, f"--cycles 30 {SEED}"),
              Run(LATENCY, 120, f"--cycles 5 {SEED}", engine="raft", threads=True),
              Run(LATENCY, 120, f"--cycles 5 {SEED}", engine="zab")],
    "crash_checker": [Run(QUICK, 60)],
    "differential": [Run(FULL, 300, f"--operations 6000 {SEED}"),
                     Run(ENGINES, 300, f"--operations 6000 {SEED}", engine="raft", threads=True)],
    "dns": [Run(FULL, 240),
            Run(LATENCY, 120, only=("killed",))],
    "doctor": [Run(FULL, 300)],
    "engine": [Run(FULL, 60, only=tuple(f"{case} on Multi-Paxos" for case in ("shown", "flag", "journal", "peers"))),
               Run(ENGINES, 120)],
    "ensemble_kill": [Run(ENGINES, 150, f"--cycles 2 {SEED}")],
    "etcd_members": [Run(FULL, 150)],
    "etcd_move_kill": [Run(FULL, 200, "--every 13"),
                       Run(ENGINES, 900, only=("move_is_killed", "rollback_is_killed"), label="all")],
    "etcd_regression": [Run(RELEASES, 400, SEED)],
    "etcd_server": [Run(FULL, 150),
                    Run(ENGINES, 100, only=("from etcd 3.4, plain", "from etcd 3.5, with TLS and logins"))],
    "etcdctl": [Run(QUICK, 150, threads=True, only=("put, get, del, txn, compaction", "watch and progress", "leases",
                                                    "watch and lock through kill -9")),
                Run(FULL, 200, threads=True),
                Run(FULL, 200, "--relayed", label="relayed"),
                Run(ENGINES, 200, "--relayed", engine="raft")],
    "failover": [Run(FULL, 120, "--kills 5"),
                 Run(ENGINES, 200, "--kills 10", engine="raft", threads=True),
                 Run(ENGINES, 120, "--kills 5", engine="zab"),
                 Run(LATENCY, 300, "--kills 20"),
                 Run(LATENCY, 200, "--kills 10", engine="raft", threads=True),
                 Run(LATENCY, 120, "--kills 5", engine="zab")],
    "faults": [Run(FULL, 300),
               Run(ENGINES, 300, only=("runs",))],
    "flow": [Run(FULL, 120, "--seconds 4")],
    "finish": [Run(FULL, 200)],
    "finish_kill": [Run(FULL, 200, "--every 7"),
                    Run(ENGINES, 600, only=("finish", "restart"), label="all")],
    "formats": [Run(FULL, 120, SEED),
                Run(ENGINES, 900, f"--rounds 3 --requests 300 --restarts 3 {SEED}", label="long")],
    "gateway": [Run(FULL, 300),
                Run(LATENCY, 120, only=("refusals", "survives", "stops"))],
    "group": [Run(FULL, 150, SEED)],
    "guards": [Run(FULL, 120)],
    "health": [Run(FULL, 300)],
    "identity": [Run(FULL, 150),
                 Run(RELEASES, 200, only=("upgrade_and_roll_back",))],
    "kerberos": [Run(FULL, 100)],
    "keys_life": [Run(FULL, 200),
                  Run(RELEASES, 200, only=("upgrade",))],
    "keys_limits": [Run(FULL, 200),
                    Run(RELEASES, 200, only=("older_member", "reused_snapshots"))],
    "lab": [Run(FULL, 60),
            Run(LATENCY, 60, only=("ends",))],
    "live": [Run(FULL, 150)],
    "lock_jobs": [Run(FULL, 120),
                  Run(ENGINES, 200, only=("long_outage",))],
    "lock_members": [Run(FULL, 120),
                     Run(LATENCY, 120, only=("failover",)),
                     Run(RELEASES, 120, only=("releases",))],
    "lock_network": [Run(FULL, 120, "--rounds 1"),
                     Run(LATENCY, 700, only=("rolling_restarts", "killed_master"))],
    "lock_standby": [Run(FULL, 120),
                     Run(ENGINES, 120, only=("long_outage",))],
    "lock_tls": [Run(FULL, 200, threads=True)],
    "machine": [Run(FULL, 200),
                Run(LATENCY, 100, only=("more_clients_than_files_at_first", "more_clients_than_files_ever"))],
    "manners": [Run(FULL, 100),
                Run(LATENCY, 60, only=("servers",))],
    "migrate": [Run(FULL, 150)],
    "monitoring": [Run(FULL, 120),
                   Run(LATENCY, 60, only=("figures", "slow"))],
    "outside": [Run(FULL, 300),
                Run(ENGINES, 600, only=("fetched",))],
    "page": [Run(FULL, 240)],
    "pages": [Run(FULL, 300)],
    "peer_tls": [Run(FULL, 150),
                 Run(LATENCY, 100, only=("moves",))],
    "permissions": [Run(FULL, 120)],
    "pod": [Run(FULL, 200),
            Run(LATENCY, 100, only=("rolling_restart",))],
    "proxy": [Run(FULL, 150, threads=True),
              Run(RELEASES, 200, only=("releases",), threads=True)],
    "python_habits": [Run(FULL, 200),
                      Run(LATENCY, 60, only=("lost_gateway",))],
    "python_servers": [Run(ENGINES, 200)],
    "readiness": [Run(FULL, 300),
                  Run(ENGINES, 600, only=("all_faults",)),
                  Run(ENGINES, 600, "--seed 2", only=("all_faults",), engine="raft"),
                  Run(ENGINES, 600, "--seed 3", only=("all_faults",), engine="zab"),
                  Run(LATENCY, 600, only=("rolling_by_ready", "rolling_by_etcdctl", "all_faults"))],
    "reference": [Run(FULL, 150)],
    "registry": [Run(FULL, 200),
                 Run(LATENCY, 100, only=("meet", "killed"))],
    "releases": [Run(FULL, 150),
                 Run(RELEASES, 200, only=tuple(f"{commit} on {engine}: takes over"
                                               for commit in COMMITS for engine in ("paxos", "raft")))],
    "replace": [Run(FULL, 100),
                Run(ENGINES, 100, engine="raft", threads=True),
                Run(LATENCY, 100),
                Run(LATENCY, 100, engine="raft", threads=True)],
    "sasl": [Run(FULL, 100)],
    "scheduled_backup": [Run(FULL, 400),
                         Run(ENGINES, 200, only=("under_faults",)),
                         Run(LATENCY, 100, only=("retention",))],
    "secure_clients": [Run(ENGINES, 200, threads=True)],
    "site": [Run(FULL, 150)],
    "steady": [Run(LATENCY, 120, "--engines paxos,raft")],
    "strangers": [Run(FULL, 120),
                  Run(LATENCY, 60, only=("silent",))],
    "subtree": [Run(FULL, 150),
                Run(LATENCY, 150, only=("one_moment at conclave", "one_moment at zookeeper"))],
    "swarm": [Run(FULL, 240)],
    "threads": [Run(FULL, 120)],
    "tls": [Run(QUICK, 100, only=("renews", "ports")),
            Run(FULL, 100)],
    "two_sites": [Run(FULL, 300),
                  Run(ENGINES, 300, only=("equal sites",))],
    "txn": [Run(FULL, 150, SEED),
            Run(LATENCY, 150, SEED, only=("transfers",))],
    "txn_failover": [Run(FULL, 100),
                     Run(ENGINES, 600, SEED, only=("failovers",)),
                     Run(RELEASES, 400, SEED, only=("previous_release",))],
    "txn_python": [Run(FULL, 100)],
    "upgrade": [Run(RELEASES, 200)],
    "views": [Run(FULL, 120)],
    "why": [Run(FULL, 60)],
    "witness": [Run(FULL, 200),
                Run(ENGINES, 200, only=("kills_raft", "kills_zab")),
                Run(RELEASES, 200, only=("released",))],
    "words": [Run(FULL, 240),
              Run(LATENCY, 60, only=("a_follower_that_hangs_is_not_synced",))],
    "zk_regression": [Run(RELEASES, 300, SEED)],
    "zoo_cfg": [Run(FULL, 100)],
    # Parts of ./dev test --long start the following programs without pytest (tools/dev/long.sh).
    "backup_at_limit": [],
    "coredns": [],
    "ensemble": [],
    "file_systems": [],
    "memory_limit": [],
}

# These programs count the checks of a workload and do not use cases.py to run them. Each is one case for pytest.
WITHOUT_CASES = {"clients", "corruption", "crash", "crash_checker", "differential", "failover", "secure_clients",
                 "steady"}
