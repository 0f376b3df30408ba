// The tables of settings.
#include <limits>

#include "server/replica/settings.h"
#include "settings/ranges.h"

namespace conclave::server {

std::vector<settings::Setting> cell_section(CellSettings& s) {
  using namespace settings;
  return {
      {"cell.name", "", &s.name, "", "Name of the cell. Replicas refuse peers of a cell with another name."},
      {"cell.incarnation", "", &s.incarnation, "",
       "The 16 hexadecimal digits that a restore or recovery of the cell printed. Empty: the cell was never restored."},
      {"cell.reconfig", "reconfigEnabled", &s.reconfig, "", "Allow clients to change the membership."},
  };
}

std::vector<settings::Setting> replica_section(ReplicaSettings& s) {
  using namespace settings;
  using enum Setting::ZooUnit;
  return {
      {"replica.id", "", &s.id, "", "Number of this replica among the members. zoo.cfg: the file `myid` in dataDir.", 0,
       std::numeric_limits<int64_t>::max()},
      {"replica.data_directory", "dataDir", &s.data_directory, "path",
       "Directory of the snapshots, and of the journal unless it has its own. Required."},
      {"replica.journal_directory", "dataLogDir", &s.journal_directory, "path",
       "Directory of the journal, if it has a disk of its own. Empty: the data directory."},
      {"replica.listen_on_all_addresses", "quorumListenOnAllIPs", &s.listen_on_all_addresses, "",
       "Listen for peers on every interface instead of on this replica's peer address only."},
      {"replica.ignore_zookeeper_data", "", &s.ignore_zookeeper_data, "",
       "Start with an empty tree even if the directories hold data of Apache ZooKeeper, which is not read."},
      {"replica.core_files", "", &s.core_files, "",
       "Allow core files after a crash, and debuggers run by the same user. Both expose keys and passwords."},
      {"replica.patience_ms",
       "syncLimit",
       &s.options.serving_grace,
       "ms (zoo.cfg: ticks)",
       "How long client requests wait for a master before they fail with a lost connection.",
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
      {"replica.rank", "", &s.options.rank, "",
       "A master hands over to a voter of a higher rank that is in step. Spreads the masters of cells that share "
       "machines.",
       0, 1'000'000},
      {"replica.rank_wait_ms", "", &s.options.rank_wait, "ms",
       "How long that voter must have been in step. Doubles each time that it fails again as the master within an "
       "hour.",
       100, kDay},
      {"replica.forward_retry_ms", "", &s.options.forward_retry, "ms",
       "A request that was forwarded to the master is sent again if no answer has come after this time.", 10, kDay},
      {"replica.transactions_in_flight_max", "", &s.options.transactions_in_flight_max, "transactions",
       "Transactions that the master has evaluated but not yet applied.", 1, 1 << 20},
      {"replica.transaction_bytes_in_flight_max", "", &s.options.transaction_bytes_in_flight_max, "bytes",
       "Total size of these transactions.", kMiB, 4'096 * kMiB},
  };
}

std::vector<settings::Setting> tree_section(ReplicaSettings& s) {
  using namespace settings;
  replica::Options& options = s.options;
  state::EvaluatorSettings& evaluator = options.evaluator;
  return {
      {"tree.enforce_quota", "enforceQuota", &evaluator.enforce_quota, "",
       "Refuse writes above a quota instead of only logging them."},
      {"tree.extended_types", "extendedTypesEnabled", &evaluator.extended_types, "",
       "Allow nodes with a time to live."},
      {"tree.skip_acl", "skipACL", &evaluator.skip_acl, "",
       "Do not check access control lists: every client may do everything."},
      {"tree.container_check_interval_ms", "znode.container.checkIntervalMs", &options.container_check_interval, "ms",
       "How often the master looks for empty containers and expired nodes.", 1, kDay},
      {"tree.reaped_per_check_max", "znode.container.maxPerMinute", &options.reaped_per_check_max, "nodes",
       "Nodes that one such check removes at most.", 1, kMany},
      {"tree.multi_ops_max", "", Number(&evaluator.multi_ops_max, evaluator.kNoLimit), "operations",
       "Operations in one transaction of a client; 0: limited by clients.frame_bytes_max only.", 0, kMany},
      {"tree.path_bytes_max", "", Number(&evaluator.path_bytes_max, evaluator.kNoLimit), "bytes",
       "Longest path of a node; 0: limited by clients.frame_bytes_max only. A single name has at most 65,535 bytes.", 0,
       kMany},
      {"tree.path_depth_max", "", &evaluator.path_depth_max, "names", "Names in the path of a node.", 4, 32'768},
  };
}

std::vector<settings::Setting> storage_section(ReplicaSettings& s) {
  using namespace settings;
  using enum Setting::ZooUnit;
  replica::Options& options = s.options;
  return {
      {"storage.snapshot_every", "snapCount", &options.snapshot_entries, "transactions",
       "Log entries between two snapshots.", 2, kMany},
      {"storage.snapshot_bytes",
       "snapSizeLimitInKb",
       &options.snapshot_bytes,
       "bytes (zoo.cfg: KiB)",
       "Bytes of log between two snapshots, if they are reached first.",
       kMiB,
       int64_t{1} << 50,
       {},
       kibibytes},
      {"storage.snapshot_share_percent", "", &options.snapshot_share_percent, "%",
       "Size of the log since the last snapshot, in percent of the state, below which no new snapshot is taken: a "
       "large tree is not rewritten after every few changes. Higher: fewer snapshots, longer starts.",
       0, 10'000},
      {"storage.entries_kept_in_memory", "commitLogCount", &options.entries_kept_in_memory, "entries",
       "Entries before a snapshot that stay in memory, for peers that lag a little.", 0, kMany},
      {"storage.log_bytes_in_memory", "", &options.log_bytes_in_memory, "bytes",
       "Applied entries that stay in memory, covered by a snapshot or not. A peer that lags further behind gets a "
       "snapshot. For a peer that is away for up to 30 s or is catching up, up to 4 times as much plus the size of the "
       "state are kept, or plus twice that size while it receives a snapshot.",
       kMiB, int64_t{1} << 40},
      {"storage.snapshots_kept", "autopurge.snapRetainCount", &options.snapshots_kept, "snapshots",
       "Snapshots to keep. One that is being sent to another replica stays until it has arrived.", 1, kMany},
      {"storage.segment_bytes",
       "preAllocSize",
       &options.journal_segment_bytes,
       "bytes (zoo.cfg: KiB)",
       "Size of a journal file, which is allocated at once.",
       kMiB,
       4'096 * kMiB,
       {},
       kibibytes},
      {"storage.witness_log_bytes", "", &options.witness_log_bytes, "bytes",
       "On a witness: committed entries that it keeps, in memory and on disk, to bring a full replica up to date. "
       "While "
       "a running replica lacks them, up to 16 times as much are kept.",
       64 << 10, 4'096 * kMiB},
      {"storage.slow_sync_ms", "fsync.warningthresholdms", &options.slow_sync, "ms",
       "Log a warning if a sync of the journal takes longer.", 1, kDay},
  };
}

std::vector<settings::Setting> digests_section(ReplicaSettings& s) {
  using namespace settings;
  replica::DigestOptions& options = s.options.digests;
  return {
      {"digests.compare", "", &options.compare, "",
       "Compare digests of the state with the other replicas, and scrub it. Snapshots are checked in any case."},
      {"digests.heal", "", &options.heal, "",
       "A replica whose state is wrong stops serving and fetches that of another. False: it only reports it."},
      {"digests.interval_ms", "", &options.interval, "ms", "How often a replica sends its digests to the others.", 10,
       60'000},
      {"digests.scrub_period_ms", "", &options.scrub_period, "ms",
       "Time in which a scrub reads the whole state, unless that would exceed the next setting.", 10, kDay},
      {"digests.scrub_bytes_per_second", "", &options.scrub_bytes_per_second, "bytes",
       "Highest rate of a scrub. A node counts as its path, its data and 128 bytes.", 64 << 10, 4'096 * kMiB},
      {"digests.patience_ms", "", &options.patience, "ms",
       "A replica with damaged memory stops if no other one sends it the state within this time.", 100, kDay},
      {"digests.heals_max", "", &options.heals_max, "times",
       "How often a replica replaces its state within an hour. After that it waits, without serving.", 1, 1'000},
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
       "The consensus algorithm: Multi-Paxos, Raft or Zab. The same on every replica, and for the whole life of a "
       "cell.",
       0,
       0,
       {consensus::kEngineNames.begin(), consensus::kEngineNames.end()}},
      {"consensus.learning",
       "",
       Choice(&config.learning),
       "",
       "Which replicas tell the learners what was chosen: the master, every acceptor, or a set of distinguished "
       "learners.",
       0,
       0,
       {"distinguished", "everyone", "distinguished_set"}},
      {"consensus.distinguished_learners", "", &config.distinguished_learners, "replicas",
       "Size of the set for `distinguished_set`.", 1, 255},
      {"consensus.leases", "", &config.leases, "",
       "Let the master answer reads under its lease. False: every read barrier takes a round trip to a quorum."},
      {"consensus.clock_drift_ppm", "", &config.clock_drift_ppm, "parts per million",
       "Largest difference of clock rates between replicas. Leases rely on it.", 0, 100'000},
      {"consensus.tick_ms", "", &config.tick, "ms", "How often the engine checks its timers.", 1, 1'000},
      {"consensus.heartbeat_ms", "", &config.heartbeat, "ms",
       "Interval of the master's heartbeats. A replica that receives one promises not to support another candidate for "
       "three heartbeats and a tick, or for the shortest election time-out if that is less. The master's lease relies "
       "on the promises that it received, so replicas may have different values. Before a replica restarts with "
       "shorter times, it must be down for as long as it promised.",
       1, 60'000},
      {"consensus.election_timeout_min_ms", "", &config.election_timeout_min, "ms",
       "Shortest time without a heartbeat after which a replica starts an election. Distant replicas add their "
       "measured round trip to this and the next setting. On a busy machine both are extended by four times the "
       "longest delay of the last seconds (of ticks, syncs and heartbeats), up to a second, and time in which the "
       "replica itself was stopped does not count. A master whose process ended is replaced at once all the same.",
       10, 600'000},
      {"consensus.election_timeout_max_ms", "", &config.election_timeout_max, "ms",
       "Longest such time. Each replica picks a random value in this range.", 10, 600'000},
      {"consensus.slots_in_flight_max", "", &config.slots_in_flight_max, "positions",
       "Log positions that are proposed but not yet chosen.", 1, 1 << 20},
      {"consensus.bytes_in_flight_max", "", &config.bytes_in_flight_max, "bytes", "Total size of these proposals.",
       kMiB, 4'096 * kMiB},
      {"consensus.message_bytes_max", "", &config.message_bytes_max, "bytes",
       "Payload of one message between replicas.", 64 << 10, 256 * kMiB},
  };
}

}  // namespace conclave::server
