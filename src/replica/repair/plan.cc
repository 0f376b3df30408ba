#include "replica/repair/plan.h"

#include <algorithm>
#include <tuple>

#include "base/plant.h"

namespace conclave::replica {
namespace {

using Kind = state::RepairAction::Kind;
using state::Mark;

bool has_been(Condition condition, Duration time, const MemberHealth& member) {
  return member.condition == condition && member.since >= time;
}

// Prefers the zone of the lost member, and then the zone with the fewest other voters.
const MemberHealth* spare_for(const MemberHealth& lost, std::span<const MemberHealth> members, Duration stable_for) {
  const auto order_of = [&](const MemberHealth& spare) {
    const auto neighbours = std::ranges::count_if(members, [&](const MemberHealth& other) {
      return other.voter && other.id != lost.id && other.zone == spare.zone;
    });
    return std::tuple(lost.zone.empty() || spare.zone != lost.zone, neighbours, spare.id);
  };
  const MemberHealth* best = nullptr;
  for (const MemberHealth& spare : members) {
    if (spare.voter || spare.mark != Mark::spare) continue;
    if (!has_been(Condition::healthy, stable_for, spare) && !CONCLAVE_PLANT(unhealthy_spare_promoted)) continue;
    if (best == nullptr || order_of(spare) < order_of(*best)) best = &spare;
  }
  return best;
}

}  // namespace

std::optional<state::RepairAction> next_repair(std::span<const MemberHealth> members,
                                               const state::RepairPolicy& policy) {
  for (const MemberHealth& member : members) {
    if (!member.voter && member.mark == Mark::learner && has_been(Condition::healthy, policy.stable_for, member)) {
      return state::RepairAction{.kind = Kind::promote, .member = member.id};
    }
  }
  for (const MemberHealth& member : members) {
    const bool is_lost = has_been(Condition::lost_disk, policy.stable_for, member) ||
                         (has_been(Condition::silent, policy.replace_after, member) &&
                          CONCLAVE_PLANT(silent_voter_removed_without_spare));
    if (is_lost) return state::RepairAction{.kind = Kind::readmit, .member = member.id};
  }
  // A witness is placed to break ties between sites, which a spare at one of them cannot do.
  for (const MemberHealth& member : members) {
    const Duration silence = CONCLAVE_PLANT(voter_replaced_early) ? Duration{0} : policy.replace_after;
    const bool is_learner = !member.voter && member.mark == Mark::learner;
    const bool is_lost = ((member.voter || is_learner) && has_been(Condition::silent, silence, member)) ||
                         (is_learner && has_been(Condition::unknown, policy.replace_after, member));
    if (!is_lost || member.witness) continue;
    if (const MemberHealth* const spare = spare_for(member, members, policy.stable_for)) {
      return state::RepairAction{.kind = Kind::replace, .member = member.id, .spare = spare->id};
    }
  }
  return std::nullopt;
}

}  // namespace conclave::replica
