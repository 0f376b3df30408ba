#include "replica/vitals/report.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/server_number.h"

namespace conclave::replica {
namespace {

namespace admin = wire::admin;

admin::Role reported_role(const Status& status, bool serves) {
  if (status.witness) return admin::Role::witness;
  if (!serves) return admin::Role::none;
  if (status.standing == Standing::observer) return admin::Role::observer;
  if (status.peers.size() <= 1) return admin::Role::standalone;
  return status.standing == Standing::master ? admin::Role::master : admin::Role::follower;
}

admin::State reported_state(DigestStatus::Verdict verdict) {
  switch (verdict) {
    case DigestStatus::Verdict::unchecked:
      return admin::State::unchecked;
    case DigestStatus::Verdict::sound:
      return admin::State::sound;
    case DigestStatus::Verdict::disputed:
      return admin::State::disputed;
    case DigestStatus::Verdict::differs:
      return admin::State::wrong;
    case DigestStatus::Verdict::healing:
      return admin::State::healing;
  }
  return admin::State::other;
}

admin::Member reported_member(const PeerStatus& peer) {
  admin::Member member{.id = number_of(peer.id),
                       .voter = peer.voter,
                       .witness = peer.witness,
                       .peer = peer.peer_address,
                       .client = peer.client_address,
                       .link = peer.link,
                       .has_lost_disk = peer.has_lost_disk,
                       .is_behind = peer.is_behind};
  if (!peer.trouble.resolver.empty()) member.resolver_error = peer.trouble.resolver;
  if (peer.trouble.stalls >= 2) member.stalled_connections = peer.trouble.stalls;
  member.saturated_bytes_per_second = peer.trouble.saturated_bytes_per_second;
  if (peer.synced) member.acknowledged = peer.match.value;
  if (!peer.vitals) return member;
  member.progress = admin::Progress{.ailment = peer.vitals->ailment,
                                    .has_failed = peer.vitals->has_failed,
                                    .may_vote = peer.vitals->may_vote,
                                    .serves_locks = peer.vitals->serves_locks,
                                    .refuses_clients = peer.vitals->refuses_clients,
                                    .syncs = peer.vitals->syncs};
  for (const ReplicaId id : peer.vitals->hears) member.progress->hears.push_back(number_of(id));
  return member;
}

}  // namespace

admin::ReplicaStatus report_of(const ReplicaPort& replica) {
  const Status status = replica.status();
  const DigestStatus& digests = status.digests;
  admin::ReplicaStatus report{
      .id = number_of(status.self),
      .cell_identity = status.cell_uid == CellUid() ? "" : uid_text(status.cell_uid),
      .data_format_max = std::to_underlying(kNewestDataFormat),
      .role = reported_role(status, replica.serving()),
      .serves = replica.serving(),
      .is_catching_up = status.is_catching_up,
      .waiting = {status.wait, status.waits_for},
      .log = admin::Log{status.committed.value, status.applied.value, status.last.value, status.snapshot.value},
      .zxid = status.zxid.value,
      .member_version = status.member_version,
      .integrity = {status.damaged, reported_state(digests.verdict), digests.heals, digests.why, digests.waits_for,
                    digests.kept},
      .disk = {.sync_p99_us = status.syncs.p99.us,
               .free_bytes = status.disk.free_bytes,
               .has_refused = status.disk.has_refused,
               .error = status.disk.error,
               .loss = status.disk.loss},
      .memory = {.bytes = replica.state().counted_bytes()}};
  if (status.master != ReplicaId()) report.master = number_of(status.master);
  for (const PeerStatus& peer : status.peers) {
    report.members.push_back(reported_member(peer));
    if (peer.id == status.self && peer.vitals && peer.vitals->state_bytes_max != UINT64_MAX) {
      report.disk.data_bytes_max = peer.vitals->state_bytes_max;
    }
    if (peer.id != status.self && peer.voter && peer.synced) ++report.following_voters;
    const auto locks = peer.front_ends.find(kLockService);
    if (locks == peer.front_ends.end() || locks->second.port == 0) continue;
    std::string& list = report.services.lock_addresses;
    list += (list.empty() ? "" : ",") + env::to_string({locks->second.host, locks->second.port});
  }
  if (status.standing != Standing::master) return report;
  report.change = {status.change, status.member_change};
  report.voters = std::ranges::count_if(status.peers, &PeerStatus::voter);
  report.lists_followers = true;
  return report;
}

}  // namespace conclave::replica
