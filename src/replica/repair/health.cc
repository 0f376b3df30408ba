#include "replica/repair/health.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/server_number.h"
#include "replica/log/catch_up_count.h"

namespace conclave::replica {
namespace {

constexpr Duration kLagMax = Duration::seconds(1);
// An earlier release shows its progress only by whole entries, which can take seconds.
constexpr Duration kStallMax = Duration::seconds(10);

}  // namespace

void Health::forget() {
  peers_.clear();
  goal_moved_at_.reset();
}

void Health::on_healthy(ReplicaId peer, const std::string& zone) {
  const auto known = peers_.find(peer);
  if (known == peers_.end()) return;
  known->second.reported_at = world_.clock.now();
  known->second.zone = zone;
}

bool Health::has_other_disk(const consensus::Member& member) const {
  const consensus::DiskId disk = roster_.met().disk_of(member.id);
  return disk != consensus::DiskId() && member.disk != consensus::DiskId() && disk != member.disk;
}

bool Health::is_misplaced(const consensus::Member& member) const {
  return has_other_disk(member) && admission_.has_other_address(member.id);
}

wire::admin::Ailment Health::failure_of(ReplicaId member) const {
  const Vitals* const vitals = vitals_.of(member);
  return vitals != nullptr && vitals->has_failed ? vitals->ailment : wire::admin::Ailment::none;
}

Condition Health::condition_of(const consensus::Member& member, const Peer& peer,
                               const consensus::EngineStatus& engine) const {
  if (member.id == options_.consensus.self) return Condition::healthy;
  if (has_other_disk(member)) return is_misplaced(member) ? Condition::silent : Condition::lost_disk;
  if (failure_of(member.id) != wire::admin::Ailment::none) return Condition::silent;
  const Duration patience = longest_silence(options_.consensus.election_timeout_max);
  const auto follower = std::ranges::find(engine.peers, member.id, &consensus::EngineStatus::Peer::id);
  if (follower == engine.peers.end() || follower->since_heard < Duration{0} || follower->since_heard > patience ||
      laggards_.stalled_for(member.id) > kStallMax) {
    return Condition::silent;
  }
  const bool is_fit = member.witness || (peer.reported_at && world_.clock.now() - *peer.reported_at <= patience);
  const bool keeps_up = world_.peers.connected(member.id) && follower->match >= goal_;
  return is_fit && keeps_up && member.disk != consensus::DiskId() ? Condition::healthy : Condition::unknown;
}

bool Health::is_heard_by_others(ReplicaId member) const {
  return std::ranges::any_of(roster_.current().members, [&](const consensus::Member& other) {
    const Vitals* const vitals = other.id == options_.consensus.self ? nullptr : vitals_.of(other.id);
    return vitals != nullptr && std::ranges::count(vitals->hears, member) > 0;
  });
}

void Health::update(Peer& peer, const consensus::Member& member, const consensus::EngineStatus& engine,
                    Duration elapsed, Duration stable_for) const {
  const Instant now = world_.clock.now();
  const Condition condition = condition_of(member, peer, engine);
  const auto follower = std::ranges::find(engine.peers, member.id, &consensus::EngineStatus::Peer::id);
  const bool catches_up = condition == Condition::unknown && follower != engine.peers.end() && follower->match < goal_;
  if (std::exchange(peer.condition, condition) != condition || catches_up) {
    peer.since = now;
  } else if (condition == Condition::silent) {
    peer.silent_for = peer.silent_for + elapsed;
    const bool is_own_fault = failure_of(member.id) != wire::admin::Ailment::none || has_other_disk(member);
    if (!is_own_fault && is_heard_by_others(member.id)) peer.disputed_for = peer.disputed_for + elapsed;
  } else if (condition == Condition::healthy && now - peer.since >= stable_for) {
    peer.silent_for = peer.disputed_for = Duration{0};
  }
}

std::vector<MemberHealth> Health::look(const consensus::EngineStatus& engine, const state::CellRecord& record) {
  const Instant now = world_.clock.now();
  // If this process has stalled, it does not know what the others did meanwhile.
  const Duration elapsed = now - std::exchange(looked_at_, now);
  if (elapsed > longest_silence(options_.consensus.election_timeout_max)) forget();
  if (!goal_moved_at_ || now - *goal_moved_at_ >= kLagMax) {
    goal_ = goal_moved_at_ ? next_goal_ : engine.committed;
    next_goal_ = engine.committed;
    goal_moved_at_ = now;
  }
  std::erase_if(peers_, [this](const auto& peer) { return roster_.current().find(peer.first) == nullptr; });
  std::vector<MemberHealth> members;
  for (const consensus::Member& member : roster_.current().members) {
    Peer& peer = peers_.try_emplace(member.id, Peer{.since = now}).first->second;
    update(peer, member, engine, elapsed, record.policy.stable_for);
    const bool is_silent = peer.condition == Condition::silent;
    const bool was_misplaced = std::exchange(peer.is_misplaced, is_misplaced(member));
    if (peer.is_misplaced && !was_misplaced) {
      log::warning("repair",
                   "a replica with a new disk is not readmitted, because its own peer address is not spelled as in the "
                   "member list: correct its configuration, or stop it if it has the wrong ID",
                   {{"replica", name_of(member.id)}});
    }
    members.push_back({.id = member.id,
                       .voter = member.voter,
                       .witness = member.witness,
                       .mark = record.mark_of(member.id),
                       .zone = member.id == options_.consensus.self ? options_.zone
                               : peer.reported_at                   ? peer.zone
                                                                    : record.zone_of(member.id),
                       .condition = peer.condition,
                       .since = is_silent ? peer.silent_for : now - peer.since,
                       .is_disputed = is_silent && peer.disputed_for * 2 > peer.silent_for});
  }
  return members;
}

}  // namespace conclave::replica
