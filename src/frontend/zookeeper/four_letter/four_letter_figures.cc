#include "frontend/zookeeper/four_letter/four_letter_figures.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <string_view>

#include "base/server_number.h"
#include "frontend/zookeeper/server_mode.h"
#include "state/tree/path.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::frontend::zookeeper {
namespace {

// Returns the members in the format of /zookeeper/config, or nothing if the replica knows no cell yet.
std::string member_list(const ServerView& view, const replica::Status& status) {
  const auto node = view.hub.replica.state().get(state::kConfigPath, state::super_identities());
  if (node && !node->data.empty() && !view.hub.replica.healing()) return std::string(node->data);
  if (status.member_version == 0 || status.peers.empty()) return {};
  conclave::wire::zookeeper::MemberConfig config{.version = status.member_version};  // a witness has no tree
  for (const replica::PeerStatus& peer : status.peers) {
    auto& server = config.servers.emplace_back();
    server.id = number_of(peer.id);
    server.peers.push_back({peer.peer_address.host, peer.peer_address.port});
    server.observer = !peer.voter;
    if (peer.client_address.port != 0) server.client = {peer.client_address.host, peer.client_address.port};
  }
  return format_member_config(config);
}

// Returns "2=130 3=128": the members that answer the master, each with the last position that it has acknowledged.
std::string followers_of(const replica::Status& status) {
  std::string text;
  for (const replica::PeerStatus& peer : status.peers) {
    if (peer.id == status.self || !peer.synced) continue;
    text += fmt::format("{}{}={}", text.empty() ? "" : " ", number_of(peer.id), peer.match.value);
  }
  return text.empty() ? "none" : text;
}

class Rows {
 public:
  Rows(std::string_view prefix, Bytes* out) : prefix_(prefix), out_(out) {}
  void operator()(std::string_view name, const auto& value) const {
    *out_ += fmt::format("{}{}\t{}\n", prefix_, name, value);
  }

 private:
  std::string_view prefix_;
  Bytes* out_;
};

void write_server(const ServerView& view, const replica::Status& status, const Rows& row) {
  const ServerStatistics& s = view.hub.statistics;
  const state::Service& state = view.hub.replica.state();
  const ProcessFigures process = view.hub.settings.open_files();
  row("ephemerals_count", state.ephemeral_count());
  row("num_alive_connections", view.connections.size());
  row("avg_latency", decimal(s.latencies.average_ms()));
  row("outstanding_requests", s.outstanding);
  row("znode_count", state.node_count());
  row("global_sessions", status.sessions_global);
  row("local_sessions", view.hub.local_sessions.size());
  row("packets_sent", s.sent);
  row("packets_received", s.received);
  row("watch_count", view.hub.watches.watch_count());
  row("auth_failed_count", s.auth_failed);
  row("min_latency", s.latencies.min_ms);
  row("max_latency", s.latencies.max_ms);
  row("open_file_descriptor_count", process.file_descriptors_open);
  row("max_file_descriptor_count", process.file_descriptors_max);
  row("approximate_data_size", state.approximate_data_bytes());
  row("uptime", (view.hub.clock.now() - view.started).ms());
  row("last_client_response_size", s.responses.last);
  row("min_client_response_size", s.responses.min);
  row("max_client_response_size", s.responses.max);
  row("bytes_received_count", s.received_bytes);
  row("response_bytes", s.sent_bytes);
  row("connection_revalidate_count", s.sessions_resumed);
  row("revalidate_count", s.sessions_confirmed);
  row("connection_rejected", s.connections_rejected);
  row("connection_drop_count", s.connections_dropped);
  row("watch_events_sent", s.watch_events);
  row("looking_count", status.elections);
  row("diff_count", status.catch_ups.by_log);
  row("snap_count", status.catch_ups.by_snapshot);
}

// It has no tree and no clients, and answers without a master too.
void write_witness(const ServerView& view, const replica::Status& status, const Rows& row) {
  row("uptime", (view.hub.clock.now() - view.started).ms());
  row("conclave_witness_log_bytes", status.witness_log_bytes);
  const std::string_view otherwise = works_as_witness(status) ? "nothing" : "no master is known";
  row("waits_for", status.waits_for.empty() ? otherwise : status.waits_for);
}

void write_leader(const replica::Status& status, const Rows& row) {
  size_t learners = 0, followers = 0, observers = 0;
  for (const replica::PeerStatus& peer : status.peers) {
    if (peer.id == status.self) continue;
    learners += peer.connected;
    followers += peer.synced && peer.voter;
    observers += peer.synced && !peer.voter;
  }
  row("learners", learners);
  row("synced_followers", followers);
  row("synced_non_voting_followers", 0);  // who does not vote is an observer here
  row("synced_observers", observers);
  row("pending_syncs", status.syncs_waiting);
  row("leader_uptime", status.leading.ms());
  row("last_proposal_size", status.proposals.last);
  row("min_proposal_size", status.proposals.min);
  row("max_proposal_size", status.proposals.max);
}

// What ZooKeeper has no figures for and is a number.
void write_own(const ServerView& view, const replica::Status& status, const Rows& row) {
  row("master", number_of(status.master));
  row("ballot", status.ballot);
  row("committed", status.committed.value);
  row("applied", status.applied.value);
  row("last", status.last.value);
  row("snapshot", status.snapshot.value);
  row("lease_valid", status.lease_valid ? 1 : 0);
  row("damaged", status.damaged);
  row("fsync_p50_us", std::max<int64_t>(status.syncs.p50.us, 0));
  row("fsync_p99_us", std::max<int64_t>(status.syncs.p99.us, 0));
  if (!view.hub.settings.other_figures) return;
  for (const auto& [name, value] : view.hub.settings.other_figures()) row(name, value);
}

std::string_view verdict_name(replica::DigestStatus::Verdict verdict) {
  constexpr std::array<std::string_view, 5> kNames = {"unchecked", "sound", "disputed", "wrong", "healing"};
  return kNames.at(static_cast<size_t>(verdict));
}

void write_digests(const replica::DigestStatus& digests, const Rows& row) {
  row("state", verdict_name(digests.verdict));
  row("digest_confirmed", digests.confirmed.value);
  row("scrubs", digests.scrubs);
  row("heals", digests.heals);
  if (!digests.why.empty()) row("state_reason", digests.why);
  if (!digests.waits_for.empty()) row("healing_waits_for", digests.waits_for);
  if (!digests.kept.empty()) row("wrong_state_file", digests.kept);
}

}  // namespace

void write_healing(const ServerView& view, Bytes* out) {
  write_digests(view.hub.replica.status().digests, Rows("zk_conclave_", out));
}

std::string decimal(double value) {
  std::string text = fmt::format("{:.4f}", value);
  while (text.ends_with('0') && !text.ends_with(".0")) text.pop_back();
  return text;
}

void write_figures(const ServerView& view, Bytes* out) {
  const replica::Status status = view.hub.replica.status();
  const ServerMode mode = server_mode(status, view.read_only);
  const Rows row("zk_", out);
  row("version", view.hub.settings.version);
  row("server_state", name_of(mode));
  if (in_ensemble(mode)) row("peer_state", peer_state(mode));
  if (mode == ServerMode::observer) row("observer_master_id", number_of(status.master));
  if (status.witness) {
    write_witness(view, status, row);
  } else {
    write_server(view, status, row);
  }
  if (in_ensemble(mode)) row("quorum_size", std::ranges::count_if(status.peers, &replica::PeerStatus::voter));
  if (mode == ServerMode::leader) write_leader(status, row);
  row("member_version", status.member_version);
  write_own(view, status, Rows("zk_conclave_", out));
}

void write_cell(const ServerView& view, Bytes* out) {
  const replica::Status status = view.hub.replica.status();
  const Rows row("conclave_", out);
  row("engine", status.engine);
  write_own(view, status, row);
  if (status.cell_uid != CellUid()) row("cell_identity", uid_text(status.cell_uid));
  row("applied_zxid", status.zxid.value);
  row("serving", view.hub.replica.serving() ? 1 : 0);
  write_digests(status.digests, row);
  std::string lock_service;
  for (const replica::PeerStatus& peer : status.peers) {
    const auto at = peer.front_ends.find(kLockService);
    if (at == peer.front_ends.end() || at->second.port == 0) continue;
    lock_service += (lock_service.empty() ? "" : ",") + env::to_string({at->second.host, at->second.port});
  }
  if (!lock_service.empty()) row("lock_service", lock_service);
  // With these, `conclave status` finds the other replicas without a session, which would need a quorum and a login.
  if (std::string list = member_list(view, status); !list.empty()) {
    std::ranges::replace(list, '\n', ' ');
    row("id", name_of(view.hub.replica.id()));
    row("members", list);
  }
  if (view.hub.settings.other_facts) {
    for (const auto& [name, value] : view.hub.settings.other_facts()) row(name, value);
  }
  if (status.standing == replica::Standing::master && status.peers.size() > 1) row("followers", followers_of(status));
  const Rows members("zk_", out);
  members("member_version", status.member_version);
  members("waits_for", status.waits_for.empty() ? "nothing" : status.waits_for);
  if (status.standing != replica::Standing::master) return;
  members("member_change", status.member_change.empty() ? "none" : status.member_change);
}

}  // namespace conclave::frontend::zookeeper
