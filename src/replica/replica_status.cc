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
                         .sending_snapshots = transfer_.uploads().size(),
                         .keeps_journal_for_peers = keeper_.keeps_journal_for_peers()};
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
      .peers = {},
      .digests = digests_.status(),
      .cell_uid = roster_.cell_uid(),
      .change = reconfiguration_.progress(),
      .is_withdrawn = serving_.is_withdrawn(),
      .is_catching_up = is_catching_up(),
      .disk = progress_.disk_status(),
  };
  Waiting waiting = roster_.waits_for();
  if (std::string foreign = master_known_ ? "" : admission_.waits_for(); !foreign.empty()) {
    waiting = {Wait::foreign, std::move(foreign)};
  }
  status.outside = static_cast<bool>(waiting);
  status.bootstrapping = status.outside && roster_.met().may_found();
  if (std::string gap = gap_.text(now()); !waiting && !gap.empty()) waiting = {Wait::log_gap, std::move(gap)};
  status.wait = waiting.cause;
  status.waits_for = std::move(waiting.text);
  status.witness = mode_.is_witness();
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
  for (const consensus::Member& member :
       roster_.cell_known() ? roster_.current().members : roster_.met().configured()) {
    status.peers.push_back(status_of(member, engine));
  }
  return status;
}

MemberView Replica::view_of(ReplicaId member) const {
  const Vitals* const vitals = progress_.peers().of(member);
  return {.is_connected = world_.peers.connected(member),
          .can_vote = vitals == nullptr || (vitals->may_vote && !vitals->has_failed),
          .stalled_for = laggards_.stalled_for(member),
          .hears = vitals == nullptr ? std::nullopt : std::optional(vitals->hears)};
}

PeerStatus Replica::status_of(const consensus::Member& member, const consensus::EngineStatus& engine) const {
  using wire::admin::Link;
  PeerStatus peer{.id = member.id, .voter = member.voter, .witness = member.witness};
  const bool is_listed = roster_.cell_known() && !admission_.has_moved(member.id);
  const MemberAddresses& addresses = is_listed ? roster_.members().all().addresses : options_.addresses;
  if (const auto address = addresses.find(member.id); address != addresses.end()) {
    const auto to_env = [](const state::HostPort& at) { return env::Address{at.host, at.port}; };
    if (!address->second.peers.empty()) peer.peer_address = to_env(address->second.peers.front());
    if (address->second.client) peer.client_address = to_env(*address->second.client);
    peer.front_ends = address->second.front_ends;
  }
  peer.connected = member.id == options_.consensus.self || world_.peers.connected(member.id);
  peer.link = progress_.peers().hears(member.id) ? Link::up
              : admission_.is_too_old(member.id) ? Link::too_old
              : admission_.is_foreign(member.id) ? Link::foreign
                                                 : Link::down;
  peer.trouble = world_.peers.trouble(member.id);
  if (const Vitals* const vitals = progress_.peers().of(member.id)) peer.vitals = *vitals;
  // A replica with another disk than the listed one follows the log, but cannot vote.
  const consensus::DiskId disk = roster_.met().disk_of(member.id);
  peer.has_lost_disk = disk != consensus::DiskId() && member.disk != consensus::DiskId() && disk != member.disk;
  peer.has_joined = member.voter || member.disk != consensus::DiskId();
  const auto known = std::ranges::find(engine.peers, member.id, &consensus::EngineStatus::Peer::id);
  if (known == engine.peers.end()) return peer;
  peer.match = known->match;
  peer.since_heard = known->since_heard;
  peer.is_behind = !progress_.keeps_up(*known);
  const bool has_failed = (member.voter && peer.has_lost_disk) || (peer.vitals && peer.vitals->has_failed);
  peer.synced = peer.connected && !has_failed && peer.since_heard >= Duration{0} &&
                peer.since_heard <= longest_silence(options_.consensus.election_timeout_max);
  return peer;
}

}  // namespace conclave::replica
