// The tables of settings.
#include <limits>

#include "server/replica/settings.h"
#include "settings/ranges.h"

namespace conclave::server {

std::vector<settings::Setting> cell_section(CellSettings& s) {
  using namespace settings;
  return {
      {"cell.name", "", &s.name, "",
       "Cell name. Unless `incarnation` is set, replicas refuse peers with another name."},
      {"cell.incarnation", "", &s.incarnation, "",
       "ID printed by the cell's last restore or recovery (16 hexadecimal digits); empty if the cell was never "
       "restored."},
      {"cell.reconfig", "reconfigEnabled", &s.reconfig, "", "Allow membership changes and automatic repair."},
  };
}

std::vector<settings::Setting> replica_section(ReplicaSettings& s) {
  using namespace settings;
  using enum Setting::ZooUnit;
  return {
      {"replica.id", "", &s.id, "",
       "ID of this replica among the members. With zoo.cfg, it defaults to the file `myid` in dataDir.", 0,
       std::numeric_limits<int64_t>::max()},
      {"replica.data_directory", "dataDir", &s.data_directory, "path",
       "Required directory for snapshots and, by default, the journal (the write-ahead log)."},
      {"replica.journal_directory", "dataLogDir", &s.journal_directory, "path",
       "Directory for the journal (empty means the data directory)."},
      {"replica.listen_on_all_addresses", "quorumListenOnAllIPs", &s.listen_on_all_addresses, "",
       "Listen for peers on every interface instead of on this replica's peer address only."},
      {"replica.peer_listen_address", "", &s.peer_listen_address, "host:port",
       "Listen for peers at this address instead of at this replica's peer address, for example behind NAT."},
      {"replica.ignore_zookeeper_data", "", &s.ignore_zookeeper_data, "",
       "Start even if the directories hold data of Apache ZooKeeper, which is not read."},
      {"replica.core_files", "", &s.core_files, "",
       "Allow core files after a crash, and debuggers run by the same user. Core files and debuggers expose keys and "
       "passwords."},
      {"replica.patience_ms",
       "syncLimit",
       &s.options.serving_grace,
       "ms (zoo.cfg: ticks)",
       "Time without a master after which a replica stops serving: it is not ready, accepts no new ZooKeeper clients, "
       "and fails waiting requests. Connected ZooKeeper clients and their requests wait for a third of their session "
       "timeout, if that is longer.",
       1,
       kDay,
       {},
       ticks},
      {"replica.join_warning_ms",
       "initLimit",
       &s.join_warning,
       "ms (zoo.cfg: ticks)",
       "A starting replica that has not joined its cell after this time logs a warning with the reason.",
       1,
       kDay,
       {},
       ticks},
      {"replica.zone", "", &s.zone, "",
       "This replica's failure domain, such as a rack or availability zone (if empty, health checks use its host)."},
      {"replica.rank", "", &s.options.rank, "",
       "Priority for becoming master (0 is the lowest). The master transfers leadership to a healthy, caught-up voter "
       "of higher rank, unless that would disable the lock service.",
       0, 1'000'000},
      {"replica.rank_wait_ms", "", &s.options.rank_wait, "ms",
       "How long a higher-ranked voter must stay caught up before it becomes master. The wait doubles, up to 128-fold, "
       "when that voter loses leadership again within an hour.",
       100, kDay},
      {"replica.forward_retry_ms", "", &s.options.forward_retry, "ms",
       "Retry interval for unanswered requests that were forwarded to the master.", 10, kDay},
      {"replica.transactions_in_flight_max", "", &s.options.transactions_in_flight_max, "transactions",
       "Maximum number of transactions that the master has proposed but not yet applied.", 1, 1 << 20},
      {"replica.transaction_bytes_in_flight_max", "", &s.options.transaction_bytes_in_flight_max, "bytes",
       "Total size of transactions in flight at which further ones wait.", kMiB, 4'096 * kMiB},
  };
}

std::vector<settings::Setting> tree_section(ReplicaSettings& s) {
  using namespace settings;
  replica::Options& options = s.options;
  state::EvaluatorSettings& evaluator = options.evaluator;
  return {
      {"tree.enforce_quota", "enforceQuota", &evaluator.enforce_quota, "", "Refuse writes above a hard quota."},
      {"tree.extended_types", "extendedTypesEnabled", &evaluator.extended_types, "",
       "Allow nodes with a time to live."},
      {"tree.skip_acl", "skipACL", &evaluator.skip_acl, "",
       "Skip ACL checks for ZooKeeper clients, the console and some lock service writes."},
      {"tree.container_check_interval_ms", "znode.container.checkIntervalMs", &options.container_check_interval, "ms",
       "How often the master looks for empty container nodes and expired TTL nodes.", 1, kDay},
      {"tree.reaped_per_check_max", "znode.container.maxPerMinute", &options.reaped_per_check_max, "nodes",
       "Maximum number of empty container nodes and expired TTL nodes removed per check.", 1, kMany},
      {"tree.multi_ops_max", "", Number(&evaluator.multi_ops_max, evaluator.kNoLimit), "operations",
       "Maximum number of operations in a `multi` request (0 disables this limit).", 0, kMany},
      {"tree.path_bytes_max", "", Number(&evaluator.path_bytes_max, evaluator.kNoLimit), "bytes",
       "Maximum length of a path (0 disables this limit). A path component has at most 65,535 bytes.", 0, kMany},
      {"tree.path_depth_max", "", &evaluator.path_depth_max, "names", "Maximum number of components in a path.", 4,
       32'768},
  };
}

std::vector<settings::Setting> storage_section(ReplicaSettings& s) {
  using namespace settings;
  using enum Setting::ZooUnit;
  replica::Options& options = s.options;
  return {
      {"storage.snapshot_every", "snapCount", &options.snapshot_entries, "transactions",
       "Take a snapshot after this many transactions, subject to `snapshot_share_percent`.", 2, kMany},
      {"storage.snapshot_bytes",
       "snapSizeLimitInKb",
       &options.snapshot_bytes,
       "bytes (zoo.cfg: KiB)",
       "Also take a snapshot after this much log growth, subject to `snapshot_share_percent`.",
       kMiB,
       int64_t{1} << 50,
       {},
       kibibytes},
      {"storage.snapshot_share_percent", "", &options.snapshot_share_percent, "%",
       "Postpone a snapshot until the log has grown by at least this percentage of the state's size, disk space "
       "permitting. Higher values mean fewer snapshots and slower restarts.",
       0, 10'000},
      {"storage.entries_kept_in_memory", "commitLogCount", &options.entries_kept_in_memory, "entries",
       "Log entries before a snapshot that stay in memory for lagging replicas, within `log_bytes_in_memory`.", 0,
       kMany},
      {"storage.log_bytes_in_memory", "", &options.log_bytes_in_memory, "bytes",
       "Size of the applied log kept in memory. A replica that needs older log entries gets them from the journal, or "
       "gets a snapshot if that is smaller.",
       kMiB, int64_t{1} << 40},
      {"storage.snapshots_kept", "autopurge.snapRetainCount", &options.snapshots_kept, "snapshots",
       "Number of snapshots to keep, unless the disk is nearly full. A snapshot is not deleted while it is being sent "
       "to another replica.",
       1, kMany},
      {"storage.segment_bytes",
       "preAllocSize",
       &options.journal_segment_bytes,
       "bytes (zoo.cfg: KiB)",
       "Preallocated journal file size, raised to fit four maximum requests (less on witnesses and small disks).",
       kMiB,
       4'096 * kMiB,
       {},
       kibibytes},
      {"storage.disk_bytes", "", &options.disk_bytes, "bytes",
       "Disk space that the replica may use in its data directory, and again in its journal directory if it has one. "
       "Set it if the directory has a quota or shares its disk. The minimum is 32 MiB, and 0 means all free space.",
       0, int64_t{1} << 50},
      {"storage.witness_log_bytes", "", &options.witness_log_bytes, "bytes",
       "Size of the committed log that a witness keeps, in memory and on disk, so that full replicas can catch up. A "
       "witness keeps up to 16 times this size while a running replica needs the entries.",
       64 << 10, 4'096 * kMiB},
      {"storage.slow_sync_ms", "fsync.warningthresholdms", &options.slow_sync, "ms",
       "Log a warning if an fsync of the journal exceeds this duration.", 1, kDay},
      {"storage.stall_timeout_ms", "", &options.stall_timeout, "ms",
       "A replica counts as failed if a sync takes this long while a quorum of other voters is much faster. A master "
       "then transfers the mastership. Without such a quorum, the limit grows up to fivefold. 0 means five times "
       "consensus.election_timeout_min_ms. The minimum is one second.",
       0, kDay},
  };
}

std::vector<settings::Setting> digests_section(ReplicaSettings& s) {
  using namespace settings;
  replica::DigestOptions& options = s.options.digests;
  return {
      {"digests.compare", "", &options.compare, "",
       "Compare state digests with other replicas, and scrub (re-read and verify) the state in memory. Snapshots are "
       "verified regardless of this setting."},
      {"digests.heal", "", &options.heal, "",
       "A corrupt replica stops serving and fetches another replica's state (a sole full voter exits). If false, it "
       "only reports the corruption."},
      {"digests.interval_ms", "", &options.interval, "ms", "How often replicas exchange state digests (checksums).", 10,
       60'000},
      {"digests.scrub_period_ms", "", &options.scrub_period, "ms",
       "Target duration of one background verification of the whole state, subject to `scrub_bytes_per_second`.", 10,
       kDay},
      {"digests.scrub_bytes_per_second", "", &options.scrub_bytes_per_second, "bytes",
       "Maximum rate of background state verification. For this rate, a node's size is its path and data plus 128 "
       "bytes.",
       64 << 10, 4'096 * kMiB},
      {"digests.patience_ms", "", &options.patience, "ms",
       "How long a replica whose scrub found corruption waits for a peer's copy before exiting.", 100, kDay},
      {"digests.heals_max", "", &options.heals_max, "times",
       "Maximum number of repairs of corrupt state per hour. A replica that needs another repair serves no "
       "clients until that hour has passed.",
       1, 1'000},
  };
}

std::vector<settings::Setting> consensus_section(ReplicaSettings& s) {
  using namespace settings;
  replica::Options& options = s.options;
  consensus::Config& config = options.consensus;
  return {
      {"consensus.engine",
       "",
       Choice(&options.engine),
       "",
       "Consensus algorithm, which must be the same on every replica and cannot be changed later.",
       0,
       0,
       {consensus::kEngineNames.begin(), consensus::kEngineNames.end()}},
      {"consensus.learning",
       "",
       Choice(&config.learning),
       "",
       "Replicas that Multi-Paxos acceptors report to: the master, all, or the master and a set of learners.",
       0,
       0,
       {"distinguished", "everyone", "distinguished_set"}},
      {"consensus.distinguished_learners", "", &config.distinguished_learners, "replicas",
       "Number of Paxos learners when `learning` is `distinguished_set`.", 1, 255},
      {"consensus.leases", "", &config.leases, "",
       "Let the master answer reads under its lease. If false, every linearizable read takes a round trip to a "
       "quorum."},
      {"consensus.clock_drift_ppm", "", &config.clock_drift_ppm, "parts per million",
       "Maximum clock drift between replicas that leases tolerate, in parts per million.", 0, 100'000},
      {"consensus.tick_ms", "", &config.tick, "ms", "How often the consensus engine checks its timers.", 1, 1'000},
      {"consensus.heartbeat_ms", "", &config.heartbeat, "ms",
       "Interval between the master's heartbeats; it may differ between replicas. Each heartbeat grants a lease of "
       "three intervals plus a tick and a round trip, capped at the minimum election timeout. Before restarting a "
       "replica with a shorter minimum election timeout, keep the replica down until the last lease it granted "
       "expires.",
       1, 60'000},
      {"consensus.election_timeout_min_ms", "", &config.election_timeout_min, "ms",
       "Minimum time without a heartbeat before a replica starts an election. Both election timeouts grow with the "
       "measured round-trip time, and on a busy machine by four times the longest recent delay, up to a second. The "
       "replica's own pauses do not count. A master whose process crashes is replaced when its lease expires.",
       10, 600'000},
      {"consensus.election_timeout_max_ms", "", &config.election_timeout_max, "ms",
       "Maximum election timeout. Replicas pick random timeouts between the minimum and the maximum.", 10, 600'000},
      {"consensus.slots_in_flight_max", "", &config.slots_in_flight_max, "positions",
       "Maximum number of log entries that are proposed but not yet committed.", 1, 1 << 20},
      {"consensus.bytes_in_flight_max", "", &config.bytes_in_flight_max, "bytes",
       "Size limit for all uncommitted proposals; one alone may exceed it.", kMiB, 4'096 * kMiB},
      {"consensus.message_bytes_max", "", &config.message_bytes_max, "bytes",
       "Size at which batches of log entries between replicas are split.", 64 << 10, 256 * kMiB},
  };
}

}  // namespace conclave::server
