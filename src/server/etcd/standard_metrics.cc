#include "server/etcd/standard_metrics.h"

#include <fmt/format.h>
#include <string>
#include <utility>

#include "frontend/etcd/core/call_metrics.h"
#include "process/call_metrics.h"

namespace conclave::server {
namespace {

struct EtcdMetricList {
  void gauge(std::string name, uint64_t value, std::string_view help) {
    all.push_back({.name = std::move(name), .help = help, .value = static_cast<int64_t>(value)});
  }
  void counter(std::string name, uint64_t value, std::string_view help, std::string labels = {}) {
    all.push_back(
        {std::move(name), process::Metric::Kind::counter, help, {}, std::move(labels), static_cast<int64_t>(value)});
  }

  std::vector<process::Metric> all;
};

void add_etcd_calls(const frontend::etcd::CallMetrics& calls, EtcdMetricList& list) {
  const metrics::Labels& methods = calls.handled.methods();
  for (size_t method = 0; method < methods.other(); ++method) {
    list.counter("grpc_server_started_total", calls.started[method], "Calls started over gRPC or JSON",
                 methods.text(method));
  }
  process::append_calls({"grpc_server_handled_total", "Completed calls, by method and result code"},
                        {"grpc_server_handling_seconds", "Time from the start of a call to its end"}, calls.handled,
                        /*shows_zeros=*/true, &list.all);
  list.counter("etcd_network_client_grpc_received_bytes_total", calls.received_bytes,
               "Bytes of request messages, in protobuf or JSON");
  list.counter("etcd_network_client_grpc_sent_bytes_total", calls.sent_bytes,
               "Bytes of response messages, in protobuf or JSON");
  list.gauge("etcd_server_proposals_pending", calls.proposals_pending,
             "Writes of this replica's etcd clients that are in progress");
  list.counter("etcd_server_proposals_failed_total", calls.proposals_failed,
               "Writes of this replica's etcd clients that found no master, timed out or were canceled");
}

void add_peer_traffic(const os::Peers& peers, EtcdMetricList& list) {
  const auto all = peers.traffic();
  const auto add = [&](const char* name, const char* label, uint64_t os::PeerTraffic::* field, std::string_view help) {
    for (const auto& [id, traffic] : all) {
      list.counter(name, traffic.*field, help, fmt::format("{}=\"{:x}\"", label, id.value));
    }
  };
  add("etcd_network_peer_sent_bytes_total", "To", &os::PeerTraffic::sent_bytes, "Bytes of messages to a peer");
  add("etcd_network_peer_received_bytes_total", "From", &os::PeerTraffic::received_bytes,
      "Bytes of messages from a peer");
  add("etcd_network_peer_sent_failures_total", "To", &os::PeerTraffic::send_failures,
      "Messages dropped because the peer was disconnected or could not take them");
}

}  // namespace

StandardEtcdMetrics::StandardEtcdMetrics(os::World& world, ReplicaPart& replica, const frontend::etcd::Server& server)
    : world_(world), replica_(replica), server_(server) {
  note_master(replica_.replica().status().master);
  replica_.replica().add_observer(this);
}

// As in etcd, the first master counts, and so does the same master after a period without one.
void StandardEtcdMetrics::note_master(ReplicaId master) {
  if (std::exchange(master_, master) != master && master != ReplicaId()) ++master_changes_;
}

std::vector<process::Metric> StandardEtcdMetrics::collect() const {
  EtcdMetricList list;
  const replica::Status status = replica_.replica().status();
  list.gauge("etcd_server_has_leader", status.master != ReplicaId(), "1 if this replica knows a master");
  list.gauge("etcd_server_is_leader", status.master == status.self, "1 if this replica is the master");
  list.counter("etcd_server_leader_changes_seen_total", master_changes_, "Times this replica learned of a new master");
  list.gauge("etcd_server_proposals_committed_total", status.committed.value,
             "Last log position known to be committed");
  list.gauge("etcd_server_proposals_applied_total", status.applied.value, "Last log position applied");

  const frontend::etcd::ServerFigures figures = server_.figures();
  list.gauge("etcd_mvcc_db_total_size_in_bytes", figures.database_bytes,
             "Size of the keyspace with its history, as `etcdctl endpoint status` shows it");
  list.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", figures.database_bytes,
             "Equal to the total size, because the keyspace has no free pages");
  if (figures.quota_bytes) {
    list.gauge("etcd_server_quota_backend_bytes", *figures.quota_bytes,
               "Keyspace size limit; overwritten values can raise the NOSPACE alarm earlier");
  }
  process::append_histogram({"etcd_disk_wal_fsync_duration_seconds", "Time to write and sync a journal batch"}, "",
                            replica_.sync_times(), &list.all);
  add_etcd_calls(server_.call_metrics(), list);
  if (world_.peers() != nullptr) add_peer_traffic(*world_.peers(), list);
  return std::move(list.all);
}

}  // namespace conclave::server
