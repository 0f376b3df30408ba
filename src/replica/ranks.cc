#include "replica/ranks.h"

#include <algorithm>
#include <utility>

namespace conclave::replica {
namespace {

constexpr Duration kRankValid = Duration::seconds(1);
constexpr Duration kAttemptMax =
    Duration::seconds(3);  // the engine has given up by then, also between distant replicas
constexpr Duration kFailureKept = Duration::seconds(3600);
constexpr size_t kFailuresMax = 8;

}  // namespace

void Ranks::heard(ReplicaId peer, uint32_t rank, Instant now) {
  Peer& known = peers_[peer];
  known.rank = rank;
  known.heard_at = now;
}

void Ranks::on_master(ReplicaId master, Instant now) {
  peers_.clear();
  if (master == ReplicaId()) return;
  if (attempt_ && attempt_->to != master) note_failure(attempt_->to, now);
  attempt_.reset();
  const ReplicaId former = std::exchange(last_master_, master);
  if (former != ReplicaId() && former != master) note_failure(former, now);
}

uint32_t Ranks::of(ReplicaId peer, Instant now) const {
  const auto known = peers_.find(peer);
  return known != peers_.end() && now - known->second.heard_at <= kRankValid ? known->second.rank : 0;
}

bool Ranks::outranked() const {
  return std::ranges::any_of(peers_, [this](const auto& peer) { return peer.second.rank > own_; });
}

std::optional<ReplicaId> Ranks::successor(const consensus::EngineStatus& engine, const consensus::Membership& members,
                                          Instant now) {
  // Under load no follower has the newest entries; one that is in step has those of a moment ago.
  const Index needed = std::exchange(committed_before_, engine.committed);
  if (attempt_) {
    if (now < attempt_->until) return std::nullopt;
    note_failure(attempt_->to, now);
    peers_.erase(attempt_->to);
    attempt_.reset();
  }
  std::optional<ReplicaId> best;
  for (auto& [id, peer] : peers_) {
    const auto progress = std::ranges::find(engine.peers, id, &consensus::EngineStatus::Peer::id);
    const bool in_step = progress != engine.peers.end() && progress->match >= needed;
    if (!in_step || of(id, now) <= own_ || !members.is_voter(id) || !engine.membership_firm) {
      peer.in_step_since.reset();
      continue;
    }
    if (!peer.in_step_since) peer.in_step_since = now;
    if (!best || peer.rank > peers_.at(*best).rank) best = id;
  }
  // Only the highest counts: a detour over a lower rank would cost the clients a second change of master.
  if (!best || now - *peers_.at(*best).in_step_since < wait_for(*best, now)) return std::nullopt;
  attempt_ = Attempt{.to = *best, .until = now + kAttemptMax};
  return best;
}

void Ranks::note_failure(ReplicaId peer, Instant now) {
  std::deque<Instant>& failures = failures_[peer];
  failures.push_back(now);
  if (failures.size() > kFailuresMax) failures.pop_front();
}

Duration Ranks::wait_for(ReplicaId peer, Instant now) const {
  const auto failures = failures_.find(peer);
  if (failures == failures_.end()) return wait_;
  const auto recent = std::ranges::count_if(failures->second, [now](Instant at) { return now - at < kFailureKept; });
  return recent <= 1 ? wait_ : wait_ * (int64_t{1} << (recent - 1));
}

}  // namespace conclave::replica
