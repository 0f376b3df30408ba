#include "replica/repair/repair.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "base/server_number.h"

namespace conclave::replica {
namespace {

using consensus::Member;
using state::duration_text;
using state::Mark;
using state::PendingRepair;
using state::RepairAction;
using Kind = RepairAction::Kind;

constexpr Duration kWritePatience = Duration::seconds(1);
constexpr Duration kRetryPause = Duration::seconds(60);
constexpr Duration kHandOverPause = Duration::seconds(2);

std::string reason_for(const RepairAction& action, const state::CellRecord& record, bool is_misplaced,
                       wire::admin::Ailment failure) {
  const std::string member = name_of(action.member);
  if (action.kind == Kind::promote) {
    return fmt::format("The master promotes learner {}, because it has been caught up for {}.", member,
                       duration_text(record.policy.stable_for));
  }
  if (action.kind == Kind::readmit) {
    return fmt::format("The master readmits replica {}, because it has returned with a new disk.", member);
  }
  const std::string zone = record.zone_of(action.spare);
  const std::string place = zone.empty()                            ? ""
                            : zone == record.zone_of(action.member) ? " in the same zone"
                                                                    : " in zone " + zone;
  return fmt::format("The master replaces replica {} with spare {}{}, because replica {} has {} for {}.", member,
                     name_of(action.spare), place, member,
                     is_misplaced ? "had a new disk and another peer address than the listed one"
                     : failure == wire::admin::Ailment::disk_stalled  ? "had a stalled disk"
                     : failure == wire::admin::Ailment::disk_full     ? "had a full disk"
                     : failure != wire::admin::Ailment::none          ? "made no progress"
                     : record.mark_of(action.member) == Mark::learner ? "not been fit to vote"
                                                                      : "not answered, or made no progress,",
                     duration_text(record.policy.replace_after));
}

bool is_done(const PendingRepair& pending, const consensus::Membership& members) {
  const RepairAction& action = pending.action;
  if (action.kind == Kind::promote) return members.is_voter(action.member);
  if (action.kind == Kind::replace) return members.is_voter(action.spare) && !members.is_voter(action.member);
  const Member* const member = members.find(action.member);
  // The old disk may have come back between the removal and the addition.
  return member != nullptr && (member->disk.value != pending.disk || (pending.voter && !member->voter));
}

}  // namespace

void Repair::on_suspicion(ReplicaId member) {
  suspected_until_[member] = world_.clock.now() + record_.policy.replace_after * 2 + kRetryPause;
}

void Repair::on_tick(ReplicaId master, bool is_fit_to_vote) {
  std::erase_if(suspected_until_, [this](const auto& one) { return world_.clock.now() >= one.second; });
  if (record_bytes_ != service_.cell_record()) {
    record_bytes_ = service_.cell_record();
    record_ = state::record_of(record_bytes_);
    writing_until_ = Instant{0};
  }
  if (!record_.pending || !requests_.leads()) tried_while_listed_.reset();
  if (requests_.leads() && (record_.policy.enabled || record_.pending || !record_.marks.empty())) return lead();
  health_.forget();
  // A full tree may be slightly above the limit. A replica far above its own would refuse all writes as the master.
  const bool has_memory = service_.counted_bytes() / 11 * 10 <= options_.evaluator.state_limit();
  if (record_.policy.enabled && is_fit_to_vote && has_memory && master != ReplicaId() &&
      master != options_.consensus.self) {
    world_.peers.send(master, encode(wire::peer::Healthy{options_.zone}), env::PeerLane::urgent);
  }
}

void Repair::lead() {
  const std::vector<MemberHealth> members = health_.look(driver_.status(), record_);
  for (const MemberHealth& member : members) {
    const bool has_recovered = member.condition == Condition::healthy && member.since >= record_.policy.stable_for;
    if (has_recovered) suspected_until_.erase(member.id);
  }
  // The engine refuses a new voter that has fallen behind. The change must not wait for its return.
  const bool gives_vote = record_.pending && record_.pending->action.kind != Kind::readmit && tried_while_listed_;
  if (gives_vote && plan(members) != record_.pending->action && reconfiguration_.withdraw())
    tried_while_listed_.reset();
  const bool is_changing = reconfiguration_.under_way() || roster_.current().joint() ||
                           driver_.has_unapplied_membership() || !driver_.status().membership_firm;
  if (is_changing || world_.clock.now() < writing_until_) return;
  if (record_.pending) return carry_on(*record_.pending, members);
  if (update_record(members)) return;
  if (const auto action = plan(members)) return begin(*action);
  ask_second_judge(members);
}

// Returns the voter that should take over before this member is replaced, if there is one.
std::optional<ReplicaId> Repair::second_judge(const MemberHealth& member,
                                              const std::vector<MemberHealth>& members) const {
  if (!member.is_disputed || !member.voter || suspected_until_.contains(member.id)) return std::nullopt;
  if (CONCLAVE_PLANT(master_blames_healthy_voter)) return std::nullopt;
  for (const MemberHealth& other : members) {
    const bool may_lead = other.id != options_.consensus.self && other.condition == Condition::healthy &&
                          vitals_.could_lead(other.id) && (vitals_.serves_locks(other.id) || !options_.serves_locks());
    if (may_lead && (world_.peers.features(other.id) & env::kHearsSuspicions) != 0) return other.id;
  }
  return std::nullopt;
}

// The first master waits for half of the time, and the second one for all of it.
void Repair::ask_second_judge(std::vector<MemberHealth> members) {
  if (world_.clock.now() < hand_over_at_) return;
  for (MemberHealth& member : members) {
    const auto judge = second_judge(member, members);
    if (!judge || member.since < record_.policy.replace_after / 2) continue;
    member.since = record_.policy.replace_after;
    member.is_disputed = false;
    const auto action = plan(members);
    if (!action || action->member != member.id) return;
    CONCLAVE_PROBE("repair.asks-second-master");
    log::warning(
        "repair",
        "transferring leadership, because a voter that other replicas hear makes no progress under this master",
        {{"voter", name_of(member.id)}, {"to", name_of(*judge)}});
    for (const MemberHealth& other : members) {
      if ((world_.peers.features(other.id) & env::kHearsSuspicions) == 0 || other.id == member.id) continue;
      world_.peers.send(other.id, encode(wire::peer::Suspicion{member.id}), env::PeerLane::urgent);
    }
    hand_over_at_ = world_.clock.now() + kHandOverPause;
    return driver_.feed(consensus::TransferLead{*judge});
  }
}

bool Repair::update_record(const std::vector<MemberHealth>& members) {
  const consensus::Membership& listed = roster_.current();
  state::CellChange change;
  for (const auto& [id, mark] : record_.marks) {
    if (listed.find(id) == nullptr || listed.is_voter(id)) change.marks[id] = Mark::none;
  }
  for (const auto& [id, zone] : record_.zones) {
    if (listed.find(id) == nullptr) change.zones[id] = "";
  }
  for (const MemberHealth& member : members) {
    if (member.zone != record_.zone_of(member.id)) change.zones[member.id] = member.zone;
  }
  if (change == state::CellChange()) return false;
  write(change);
  return true;
}

std::optional<RepairAction> Repair::plan(std::vector<MemberHealth> members) const {
  if (!options_.may_repair || !record_.repairs_at(world_.clock.wall_ms())) return std::nullopt;
  for (MemberHealth& member : members) {
    if (second_judge(member, members)) member.since = member.since / 2;  // The transfer may keep failing.
    const auto failed = retry_at_.find(member.id);
    if (failed == retry_at_.end() || world_.clock.now() >= failed->second) continue;
    member.condition = Condition::unknown;
    member.since = Duration{0};
  }
  return next_repair(members, record_.policy);
}

void Repair::begin(const RepairAction& action) {
  const Member& member = *roster_.current().find(action.member);
  PendingRepair pending{.action = action, .disk = member.disk.value, .voter = member.voter, .witness = member.witness};
  const MemberAddresses& addresses = roster_.members().all().addresses;
  if (addresses.contains(member.id)) pending.address = addresses.at(member.id);
  write({.begins = std::move(pending),
         .event = reason_for(action, record_, health_.is_misplaced(member), health_.failure_of(member.id))});
}

void Repair::carry_on(const PendingRepair& pending, const std::vector<MemberHealth>& members) {
  if (is_done(pending, roster_.current())) return complete(pending);
  const bool is_listed = roster_.current().find(pending.action.member) != nullptr;
  if (tried_while_listed_ == is_listed) return give_up(pending, reconfiguration_.state());
  const bool is_half_done = pending.action.kind == Kind::readmit && !is_listed;  // P5
  if (!is_half_done && plan(members) != pending.action) {
    return write({.ends = true,
                  .event = fmt::format("The repair of replica {} was cancelled before it changed anything, because "
                                       "repair was paused, or the master or the health of a replica changed.",
                                       name_of(pending.action.member))});
  }
  tried_while_listed_ = is_listed;
  if (const auto taken = reconfiguration_.want(wanted_for(pending, members), world_.clock.now()); !taken) {
    give_up(pending, "failed: " + taken.error().message);
  }
}

WantedMembers Repair::wanted_for(const PendingRepair& pending, const std::vector<MemberHealth>& members) const {
  const RepairAction& action = pending.action;
  WantedMembers wanted{.members = roster_.current().members, .addresses = {}};
  if (action.kind != Kind::readmit) {
    for (size_t i = 0; i < members.size(); ++i) {
      Member& member = wanted.members[i];
      if (member.id == action.member) member.voter = action.kind == Kind::promote;
      if (member.id == action.spare) member.voter = true;
      if (members[i].mark == Mark::spare && members[i].condition == Condition::healthy &&
          CONCLAVE_PLANT(all_spares_promoted_at_once)) {
        member.voter = true;
      }
    }
  } else if (std::erase_if(wanted.members, [&](const Member& member) { return member.id == action.member; }) == 0) {
    wanted.promotes_later = true;
    wanted.members.push_back({.id = action.member, .voter = false, .disk = {}, .witness = pending.witness});
    std::ranges::sort(wanted.members, {}, &Member::id);
    wanted.addresses[action.member] = pending.address;
  }
  return wanted;
}

void Repair::complete(const PendingRepair& pending) {
  const RepairAction& action = pending.action;
  const std::string member = name_of(action.member);
  state::CellChange change{.ends = true};
  if (action.kind == Kind::replace) {
    change.marks = {{action.member, Mark::spare}, {action.spare, Mark::none}};
    change.event = fmt::format("Replica {} is now a voter, and replica {} is a spare.", name_of(action.spare), member);
  } else if (roster_.current().is_voter(action.member)) {
    change.marks = {{action.member, Mark::none}};
    change.event = fmt::format("Replica {} is now a voter.", member);
  } else if (pending.voter) {
    change.marks = {{action.member, Mark::learner}};
    change.event = fmt::format("Replica {} is now a learner, and will vote again when it has caught up.", member);
  } else {
    change.event = fmt::format("Replica {} is a member again.", member);
  }
  write(change);
}

void Repair::give_up(const PendingRepair& pending, const std::string& why) {
  retry_at_[pending.action.member] = world_.clock.now() + kRetryPause;
  write({.ends = true,
         .event = fmt::format("The repair of replica {} did not complete (membership change: {}).",
                              name_of(pending.action.member), why)});
}

void Repair::write(const state::CellChange& change) {
  if (!change.event.empty()) log::info("repair", change.event);
  writing_until_ = world_.clock.now() + kWritePatience;
  requests_.change_cell(change);
}

}  // namespace conclave::replica
