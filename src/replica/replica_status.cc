// What a replica tells of itself.
#include <algorithm>

#include "replica/replica.h"

namespace conclave::replica {

ReplicaFigures Replica::figures() const {
  ReplicaFigures figures{.proposer = requests_.proposer_figures(),
                         .forwarder = requests_.forwarder_figures(),
                         .engine = driver_.status(),
                         .journal = driver_.journal().holdings(),
                         .persists_waiting = driver_.persists_waiting(),
                         .life_signs = signs_.size(),
                         .snapshot = keeper_.newest(),
                         .snapshots = {},
                         .entries_due_for_snapshot = keeper_.entries_due(),
                         .taking_snapshot = keeper_.busy(),
                         .snapshot_failed = keeper_.waits_after_failure(),
                         .receiving_snapshot = transfer_.receiving(),
                         .sending_snapshots = transfer_.sending(),
                         .keeps_log_for_peers = keeper_.keeps_for_peers()};
  for (const storage::SnapshotFile& file : snapshots_->list()) figures.snapshots.push_back(file.meta.index);
  return figures;
}

Status Replica::status() const {
  const consensus::EngineStatus engine = driver_.status();
  Status status{
      .self = options_.consensus.self,
      .standing = Standing::seeking,
      .engine = std::string(consensus::to_string(options_.engine)),
      .master = role_.master,
      .ballot = to_string(engine.ballot),
      .committed = engine.committed,
      .applied = driver_.applied(),
      .last = engine.last,
      .snapshot = keeper_.newest(),
      .zxid = service_->last_zxid(),
      .lease_valid = engine.lease_valid,
      .damaged = engine.damaged,
      .sessions_global = service_->session_count(),
      .outstanding = requests_.outstanding(),
      .elections = elections_,
      .leading = Duration{-1},
      .syncs_waiting = engine.reads_waiting,
      .proposals = requests_.proposals(),
      .catch_ups = laggards_.catch_ups(),
      .syncs = driver_.journal().figures().syncs,
      .snapshots = keeper_.times(),
      .recovery = recovery_,
      .snapshot_zxid = {},
      .member_version = roster_.current().version,
      .member_change = reconfiguration_.state(),
      .waits_for = roster_.waits_for(),
      .peers = {},
      .digests = digests_.status(),
      .cell_uid = roster_.cell_uid(),
  };
  if (std::string foreign = master_known_ ? "" : admission_.waits_for(); !foreign.empty()) {
    status.waits_for = std::move(foreign);
  }
  status.outside = !status.waits_for.empty();
  status.bootstrapping = status.outside && roster_.met().may_found();
  if (!status.outside) status.waits_for = gap_.text(now());
  status.witness = witness_log_ != nullptr;
  if (status.witness) status.witness_log_bytes = witness_log_->bytes();
  if (!snapshots_->list().empty()) {
    const storage::SnapshotMeta& newest = snapshots_->list().front().meta;
    status.snapshot_zxid = newest.zxid;
    status.snapshot_taken_ms = newest.taken_ms;
  }
  if (role_.role == consensus::Role::master) {
    status.standing = Standing::master;
    status.leading = now() - leads_since_;
  } else if (serving_.has_master()) {
    status.standing = role_.role == consensus::Role::observer ? Standing::observer : Standing::follower;
  }
  const auto to_env = [](const state::HostPort& at) { return env::Address{at.host, at.port}; };
  const bool has_cell = roster_.cell_known();
  const MemberAddresses& addresses = has_cell ? roster_.members().all().addresses : options_.addresses;
  for (const consensus::Member& member : has_cell ? roster_.current().members : roster_.met().configured()) {
    PeerStatus peer{.id = member.id, .voter = member.voter, .witness = member.witness};
    if (const auto address = addresses.find(member.id); address != addresses.end()) {
      if (!address->second.peers.empty()) peer.peer_address = to_env(address->second.peers.front());
      if (address->second.client) peer.client_address = to_env(*address->second.client);
      peer.front_ends = address->second.front_ends;
    }
    peer.connected = member.id == options_.consensus.self || world_.peers.connected(member.id);
    const auto known = std::ranges::find(engine.peers, member.id, &consensus::EngineStatus::Peer::id);
    if (known != engine.peers.end()) {
      peer.match = known->match;
      peer.since_heard = known->since_heard;
      // A replica with another disk than the listed one follows the log, but cannot vote.
      const consensus::DiskId disk = roster_.met().disk_of(member.id);
      const bool has_lost_disk =
          disk != consensus::DiskId() && member.disk != consensus::DiskId() && disk != member.disk;
      peer.synced = peer.connected && !(member.voter && has_lost_disk) && peer.since_heard >= Duration{0} &&
                    peer.since_heard <= longest_silence(options_.consensus.election_timeout_max);
    }
    status.peers.push_back(std::move(peer));
  }
  return status;
}

}  // namespace conclave::replica
