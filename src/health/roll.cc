#include "health/roll.h"

#include <algorithm>

namespace conclave::health {
namespace {

bool lists_as_heard(const Seat& listener, const Seat& speaker) {
  return listener.progress != nullptr && std::ranges::count(listener.progress->hears, speaker.member->id) > 0;
}

const admin::Progress* progress_of(const CellReport& cell, int64_t id) {
  if (const ReplicaReport* const own = cell.find(id); own != nullptr && own->status.progress() != nullptr) {
    return own->status.progress();
  }
  for (const ReplicaReport& replica : cell.replicas) {
    const admin::Member* const member = replica.status.find(id);
    if (member != nullptr && member->progress) return &*member->progress;
  }
  return nullptr;
}

std::optional<Cause> failure_of(const Seat& seat, const std::vector<Seat>& roll, const admin::ReplicaStatus& lister) {
  const admin::Member& member = *seat.member;
  if (member.link == admin::Link::too_old) return Cause::old_release;
  if (member.link == admin::Link::foreign) return Cause::foreign_data;
  if (member.has_lost_disk) return Cause::lost_disk;
  // It would not come back from a restart.
  if (seat.progress != nullptr && seat.progress->ailment == admin::Ailment::files_missing) return Cause::files_missing;
  if (seat.progress != nullptr && seat.progress->has_failed) return cause_of(seat.progress->ailment);
  if (const auto own = seat.report == nullptr ? std::nullopt : own_failure(seat.report->status)) return own;
  if (member.id == lister.id) return std::nullopt;
  const bool is_heard = std::ranges::any_of(roll, [&](const Seat& other) { return lists_as_heard(other, seat); });
  if (member.link == admin::Link::down && !is_heard) return Cause::unreachable;
  if (!lister.lists_followers) return std::nullopt;
  if (!member.acknowledged) {
    const auto is_cut_master = [&](const Seat& other) { return other.member->id == lister.id && is_cut(other, seat); };
    return std::ranges::any_of(roll, is_cut_master) ? Cause::link_down : Cause::unreachable;
  }
  if (member.is_behind || (seat.report != nullptr && seat.report->status.is_catching_up)) return Cause::behind;
  return seat.report != nullptr && !seat.report->works() ? std::optional(Cause::not_serving) : std::nullopt;
}

}  // namespace

std::vector<Seat> roll_of(const CellReport& cell) {
  const auto authority = [](const ReplicaReport& one) {
    return std::tuple(!one.status.members.empty(), one.leads(), one.works(), one.status.member_version);
  };
  const auto lister = std::ranges::max_element(cell.replicas, {}, authority);
  std::vector<Seat> roll;
  if (lister == cell.replicas.end() || cell.spans_cells()) return roll;
  for (const admin::Member& member : lister->status.members) {
    roll.push_back({&member, cell.find(member.id), progress_of(cell, member.id)});
  }
  for (Seat& seat : roll) seat.failure = failure_of(seat, roll, lister->status);
  return roll;
}

bool is_cut(const Seat& one, const Seat& other) {
  const auto misses = [](const Seat& a, const Seat& b) { return a.progress != nullptr && !lists_as_heard(a, b); };
  return one.member != other.member && (misses(one, other) || misses(other, one));
}

Cause cause_of(admin::Ailment ailment) {
  switch (ailment) {
    case admin::Ailment::none:
      return Cause::behind;
    case admin::Ailment::disk_stalled:
      return Cause::disk_stalled;
    case admin::Ailment::disk_full:
      return Cause::disk_full;
    case admin::Ailment::disk_error:
      return Cause::disk_error;
    case admin::Ailment::files_missing:
      return Cause::files_missing;
    case admin::Ailment::not_applying:
    case admin::Ailment::other:
      break;
  }
  return Cause::not_applying;
}

std::optional<Cause> own_failure(const admin::ReplicaStatus& status) {
  if (status.integrity.state == admin::State::healing) return Cause::corrupt_state;
  if (status.waiting.cause == admin::Wait::lost_disk) return Cause::lost_disk;
  if (status.waiting.cause == admin::Wait::foreign) return Cause::foreign_data;
  if (status.waiting) return Cause::waiting;
  return status.integrity.damaged_entries > 0 ? std::optional(Cause::damaged_log) : std::nullopt;
}

void measure_lag(const CellReport& before, CellReport* cell) {
  if (before.master() == nullptr) return;
  const uint64_t committed = before.master()->status.log.value_or(admin::Log()).committed;
  for (ReplicaReport& replica : cell->replicas) {
    for (admin::Member& member : replica.status.members) {
      if (member.acknowledged && *member.acknowledged < committed) member.is_behind = true;
    }
  }
}

}  // namespace conclave::health
