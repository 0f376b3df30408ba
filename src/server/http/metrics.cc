#include "server/http/metrics.h"

#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <limits>
#include <utility>

#include "base/server_number.h"
#include "base/version/version.h"
#include "health/problems.h"
#include "health/tolerance.h"

namespace conclave::server {
namespace {

using Kind = Metric::Kind;
using frontend::zookeeper::ServerMode;

double milliseconds(Duration duration) {
  return static_cast<double>(duration.us) / 1e3;
}

class List {
 public:
  void gauge(std::string name, auto value, std::string_view help, std::string labels = {}) {
    add({std::move(name), Kind::gauge, help, {}, std::move(labels), {}}, value);
  }
  void counter(std::string name, auto value, std::string_view help, std::string labels = {}) {
    add({std::move(name), Kind::counter, help, {}, std::move(labels), {}}, value);
  }
  void summary(std::string name, std::string_view part, auto value, std::string_view help, std::string labels = {}) {
    add({std::move(name), Kind::summary, help, part, std::move(labels), {}}, value);
  }
  void histogram(std::string name, std::string_view part, auto value, std::string_view help, std::string labels) {
    add({std::move(name), Kind::histogram, help, part, std::move(labels), {}}, value);
  }
  void times(const std::string& name, const TimeSummary& times, std::string_view help) {
    for (const auto& [quantile, time] : {std::pair("0.5", times.p50), {"0.9", times.p90}, {"0.99", times.p99}}) {
      const double value = time < Duration{0} ? std::numeric_limits<double>::quiet_NaN() : milliseconds(time);
      summary(name, "", value, help, fmt::format("quantile=\"{}\"", quantile));
    }
    summary(name, "_sum", milliseconds(times.sum), help);
    summary(name, "_count", times.count, help);
  }
  void append(const std::vector<Metric>& more) { metrics_.insert(metrics_.end(), more.begin(), more.end()); }
  std::vector<Metric> take() { return std::move(metrics_); }

 private:
  template <class T>
  void add(Metric metric, T value) {
    if constexpr (std::is_floating_point_v<T>) {
      metric.value = value;
    } else {
      metric.value = static_cast<int64_t>(value);
    }
    metrics_.push_back(std::move(metric));
  }
  std::vector<Metric> metrics_;
};

void add_clients(const Figures& figures, List& list) {
  const frontend::zookeeper::ServerStatistics& s = figures.clients;
  list.gauge("avg_latency", s.latencies.average_ms(), "Average request latency, in ms");
  list.gauge("min_latency", s.latencies.min_ms, "Minimum request latency, in ms");
  list.gauge("max_latency", s.latencies.max_ms, "Maximum request latency, in ms");
  list.times("readlatency", figures.reads, "Latency of reads, pings and syncs, in ms");
  list.times("updatelatency", figures.updates, "Latency of write requests, in ms");
  list.gauge("packets_received", s.received, "ZooKeeper requests received");
  list.gauge("packets_sent", s.sent, "Responses and watch events sent");
  list.gauge("num_alive_connections", figures.connections, "Open connections of ZooKeeper clients");
  list.gauge("outstanding_requests", s.outstanding, "Requests in progress");
  list.gauge("auth_failed_count", s.auth_failed, "Failed ZooKeeper logins");
  list.gauge("last_client_response_size", s.responses.last, "Bytes in the last response; -1 if none");
  list.gauge("min_client_response_size", s.responses.min, "Bytes in the smallest response; -1 if none");
  list.gauge("max_client_response_size", s.responses.max, "Bytes in the largest response; -1 if none");
  list.counter("bytes_received_count", s.received_bytes, "Bytes from ZooKeeper clients");
  list.counter("response_bytes", s.sent_bytes, "Bytes to ZooKeeper clients");
  list.counter("connection_request_count", s.connect_requests, "Admitted ZooKeeper connect requests");
  list.counter("connection_revalidate_count", s.sessions_resumed, "Admitted reconnect requests");
  list.counter("revalidate_count", s.sessions_confirmed, "Session revalidations that this replica sent to the master");
  list.counter("connection_rejected", s.connections_rejected, "Connections refused by a limit");
  list.counter("connection_drop_count", s.connections_dropped, "Connections dropped, for example after a timeout");
  list.gauge("conclave_watch_events_sent", s.watch_events, "Watch events sent");
}

void add_state(const Figures& figures, List& list) {
  list.gauge("znode_count", figures.nodes, "Nodes in the tree");
  list.gauge("ephemerals_count", figures.ephemerals, "Ephemeral nodes");
  list.gauge("approximate_data_size", figures.data_bytes, "Approximate size of all paths and data, in bytes");
  list.gauge("watch_count", figures.watches, "ZooKeeper watches on this server");
  list.gauge("global_sessions", figures.replica.sessions_global, "Sessions replicated across the cell");
  list.gauge("local_sessions", figures.local_sessions, "Sessions local to this server");
}

void add_leader(const replica::Status& replica, List& list) {
  int64_t learners = 0, followers = 0, observers = 0;
  for (const replica::PeerStatus& peer : replica.peers) {
    if (peer.id == replica.self) continue;
    learners += peer.connected;
    (peer.voter ? followers : observers) += peer.synced;
  }
  list.gauge("learners", learners, "Replicas connected to the master");
  list.gauge("synced_followers", followers, "Healthy, responsive voting followers, even if lagging");
  list.gauge("synced_observers", observers, "Healthy, responsive observers, even if lagging");
  list.gauge("synced_non_voting_followers", 0, "Always 0, because non-voting members count as observers");
  list.gauge("pending_syncs", replica.syncs_waiting, "Pending batches of syncs and linearizable reads");
  list.gauge("leader_uptime", replica.leading.ms(), "Time since this replica became master, in ms");
  list.gauge("last_proposal_size", replica.proposals.last, "Bytes in the last transaction; -1 if none");
  list.gauge("min_proposal_size", replica.proposals.min, "Bytes in the smallest transaction; -1 if none");
  list.gauge("max_proposal_size", replica.proposals.max, "Bytes in the largest transaction; -1 if none");
}

void add_cell(const Figures& figures, List& list) {
  const replica::Status& replica = figures.replica;
  if (in_ensemble(figures.mode)) {
    list.gauge("quorum_size", std::ranges::count_if(replica.peers, &replica::PeerStatus::voter),
               "Voters; absent if standalone");
  }
  if (figures.mode == ServerMode::leader) add_leader(replica, list);
  list.counter("looking_count", replica.elections, "Times this replica became a candidate");
  list.counter("diff_count", replica.catch_ups.by_log, "Times a replica caught up from this master's log");
  list.counter("snap_count", replica.catch_ups.by_snapshot, "Times a replica caught up from this master's snapshot");
  list.counter("commit_count", figures.history.commits, "Transactions committed by this replica as the master");
  list.counter("stale_sessions_expired", figures.history.expired, "Sessions that this replica expired as the master");
  list.times("election_time", figures.history.elections,
             "Time without a known master per election, excluding start-up, in ms");
  constexpr std::string_view kOutages = "Duration of this replica's outages, excluding start-up, in ms";
  list.summary("unavailable_time", "_sum", milliseconds(figures.history.outage), kOutages);
  list.summary("unavailable_time", "_count", figures.history.outages, kOutages);
  list.times("fsynctime", replica.syncs, "Time to write and sync a journal batch, in ms");
  list.times("snapshottime", replica.snapshots, "Time to write a snapshot, in ms");
  const Duration recovery = replica.recovery;
  list.times("dbinittime", {.count = 1, .sum = recovery, .p50 = recovery, .p90 = recovery, .p99 = recovery},
             "Time to load the snapshot and journal at start-up, in ms");
}

void add_process(const Figures& figures, const ProcessUsage& process, List& list) {
  list.gauge("uptime", figures.uptime.ms(), "Time since the start of the server, in ms");
  list.gauge("open_file_descriptor_count", process.files.file_descriptors_open, "Open file descriptors");
  list.gauge("max_file_descriptor_count", process.files.file_descriptors_max, "Limit on open file descriptors");
  list.append(usage_metrics(process.usage, process.files.file_descriptors_open, process.files.file_descriptors_max));
}

void add_digests(const replica::DigestStatus& digests, List& list) {
  using enum replica::DigestStatus::Verdict;
  list.gauge("conclave_state_wrong", digests.verdict == differs || digests.verdict == healing,
             "1 if this replica's state is corrupt and not yet replaced");
  list.gauge("conclave_state_disputed", digests.verdict == disputed,
             "1 if the replicas' state checksums differ and no majority agrees on one");
  list.gauge("conclave_digest_confirmed", digests.confirmed.value,
             "Last log position at which a majority confirmed this replica's state checksum");
  list.counter("conclave_digest_comparisons", digests.comparisons, "State checksums compared with other replicas");
  list.counter("digest_mismatches_count", digests.differences, "Times this replica's state was found corrupt");
  list.counter("conclave_heals", digests.heals, "Times this replica replaced its corrupt state with a peer's copy");
  list.counter("conclave_scrubs", digests.scrubs, "Completed checksum verifications of the whole state");
}

// A replica that is cut off would blame all others, so only the master reports the problems of its peers.
void add_health(const wire::admin::ReplicaStatus& status, List& list) {
  const health::CellReport cell{{{.status = status}}};
  constexpr std::string_view kHelp =
      "1 for each current problem, with the labels `replica` and `cause`, and `peer` for a link";
  list.gauge("conclave_problem", 0, kHelp, fmt::format(R"(replica="{}",cause="none")", status.id.value_or(0)));
  for (const health::Problem& problem : problems_of(cell)) {
    if (problem.replica != status.id && cell.master() == nullptr) continue;
    list.gauge("conclave_problem", 1, kHelp,
               fmt::format(R"(replica="{}",cause="{}"{})", problem.replica.value_or(0), health::name_of(problem.cause),
                           problem.peer ? fmt::format(R"(,peer="{}")", *problem.peer) : ""));
  }
  if (const auto failures = failures_tolerated(cell)) {
    list.gauge("conclave_failures_tolerated", *failures, "Further voters that can fail without stopping the cell");
  }
  if (status.disk.free_bytes)
    list.gauge("conclave_disk_free_bytes", *status.disk.free_bytes, "Free space on the fuller of the replica's disks");
  if (status.disk.data_bytes_max) {
    list.gauge("conclave_disk_tree_bytes_max", *status.disk.data_bytes_max,
               "Size of the tree for which the disk has room, or 0 if the disk is full");
  }
}

void add_own(const Figures& figures, List& list) {
  const replica::Status& replica = figures.replica;
  list.gauge("conclave_build_info", 1, "Always 1; the labels identify the build",
             fmt::format("build=\"{}\",engine=\"{}\"", build_name(), replica.engine));
  list.gauge("conclave_serving", figures.serving, "1 if this replica serves clients");
  list.gauge("conclave_witness", replica.witness, "1 if this replica is a witness");
  list.gauge("conclave_witness_log_bytes", replica.witness_log_bytes, "Size of the committed log on a witness");
  list.gauge("conclave_master", number_of(replica.master), "ID of the master, or 0 if unknown");
  list.gauge("conclave_committed", replica.committed.value, "Last log position known to be committed");
  list.gauge("conclave_applied", replica.applied.value, "Last log position applied");
  list.gauge("conclave_last", replica.last.value, "Last position in this replica's log");
  list.gauge("conclave_snapshot", replica.snapshot.value, "Log position of the newest snapshot");
  list.gauge("conclave_damaged", replica.damaged, "Log entries to refetch after corruption");
  list.gauge("conclave_lease_valid", replica.lease_valid, "1 if this replica holds the master's read lease");
  list.gauge("conclave_member_version", replica.member_version, "Version of the list of members");
  list.gauge("conclave_journal_bytes", replica.disk.journal_bytes, "Bytes of the journal on disk");
  list.gauge("conclave_snapshot_bytes", replica.disk.snapshot_bytes, "Bytes of the snapshots on disk");
  for (const replica::PeerStatus& peer : replica.peers) {
    if (peer.id == replica.self) continue;
    list.gauge("conclave_peer_connected", peer.connected, "1 if the peer in the `replica` label is connected",
               fmt::format("replica=\"{}\"", name_of(peer.id)));
  }
  if (replica.standing == replica::Standing::master) {
    for (const replica::PeerStatus& peer : replica.peers) {
      if (peer.id == replica.self) continue;
      const int64_t lag = static_cast<int64_t>(replica.last.value) - static_cast<int64_t>(peer.match.value);
      list.gauge("conclave_peer_lag", std::max<int64_t>(lag, 0),
                 "Log entries that the peer in the `replica` label has not acknowledged",
                 fmt::format("replica=\"{}\"", name_of(peer.id)));
    }
  }
  for (const PartFigures& part : figures.parts) {
    for (const auto& [name, value] : part.figures) {
      if (part.kind == PartFigures::Kind::counter) {
        list.counter(fmt::format("conclave_{}", name), value, part.help, part.labels);
      } else if (part.kind == PartFigures::Kind::histogram) {
        const size_t suffix = name.rfind('_');
        list.histogram(fmt::format("conclave_{}", name.substr(0, suffix)), name.substr(suffix), value, part.help,
                       part.labels);
      } else {
        list.gauge(fmt::format("conclave_{}", name), value, part.help, part.labels);
      }
    }
  }
}

}  // namespace

std::vector<Metric> metrics_of(const Figures& figures, const ProcessUsage& process) {
  List list;
  add_clients(figures, list);
  if (!figures.replica.witness) add_state(figures, list);
  add_cell(figures, list);
  add_process(figures, process, list);
  add_digests(figures.replica.digests, list);
  add_health(figures.status, list);
  add_own(figures, list);
  list.append(figures.exported);
  return list.take();
}

}  // namespace conclave::server
