#include "health/tolerance.h"

#include <algorithm>
#include <fmt/format.h>
#include <functional>

#include "health/problems.h"
#include "health/roll.h"

namespace conclave::health {
namespace {

int64_t majority_of(const std::vector<Seat>& roll) {
  return std::ranges::count_if(roll, [](const Seat& seat) { return seat.member->voter; }) / 2 + 1;
}

// Returns for each possible master how many healthy voters it reaches, including itself. The largest comes first.
std::vector<int64_t> reaches_of(std::vector<Seat> roll) {
  std::erase_if(roll, [](const Seat& seat) {
    return !seat.member->voter || seat.failure || (seat.progress != nullptr && !seat.progress->may_vote);
  });
  std::vector<int64_t> reaches;
  for (const Seat& master : roll) {
    if (master.member->witness) continue;
    reaches.push_back(std::ranges::count_if(roll, [&](const Seat& other) { return !is_cut(master, other); }));
  }
  std::ranges::sort(reaches, std::greater());
  return reaches;
}

int64_t left_without(std::vector<Seat> roll, int64_t id) {
  std::erase_if(roll, [id](const Seat& seat) { return seat.member->id == id; });
  const std::vector<int64_t> reaches = reaches_of(std::move(roll));
  return reaches.empty() ? 0 : reaches.front();
}

}  // namespace

// After n failures one of the n + 1 best possible masters is left, and it has lost at most n voters.
std::optional<int64_t> failures_tolerated(const CellReport& cell) {
  if (cell.master() == nullptr || !cell.master()->status.lists_followers || cell.spans_cells()) return std::nullopt;
  const std::vector<Seat> roll = roll_of(cell);
  int64_t failures = 0;
  for (const int64_t reach : reaches_of(roll)) {
    if (reach - failures < majority_of(roll)) break;
    ++failures;
  }
  return std::max<int64_t>(failures - 1, 0);
}

int64_t voters_left_without(const CellReport& cell, int64_t id) {
  if (failures_tolerated(cell)) return left_without(roll_of(cell), id);
  return std::max<int64_t>(cell.voters().up - 1, 0);
}

Result<> may_stop(const CellReport& before, CellReport cell, int64_t id) {
  const auto refuse = [](std::string why) { return fail(ErrorKind::unavailable, std::move(why)); };
  if (cell.master() == nullptr || cell.spans_cells()) return refuse(cell.verdict_with_causes());
  const admin::ReplicaStatus& master = cell.master()->status;
  if (!master.lists_followers) {
    return refuse(master.detail == admin::Detail::role ? "the master has refused the status request: check that --auth "
                                                         "names the super user and the correct password"
                                                       : "the master does not report its followers");
  }
  if (master.find(id) == nullptr) return fail(ErrorKind::not_found, fmt::format("{} is not a member", id));
  if (master.change.state == admin::Change::running) return refuse("a membership change is in progress");
  if (!master.find(id)->voter) return {};

  measure_lag(before, &cell);
  std::string reasons;
  for (const Problem& problem : problems_of(cell)) {
    if (problem.replica != id || problem.peer) reasons += "; " + summary_of(problem);
  }
  const std::vector<Seat> earlier = roll_of(before);
  std::vector<Seat> roll = roll_of(cell);
  for (Seat& seat : roll) {
    if (seat.failure || !seat.member->voter || seat.member->id == id) continue;
    if (seat.report == nullptr && before.find(seat.member->id) != nullptr) {
      seat.failure = Cause::unreachable;
      reasons += fmt::format("; replica {} has stopped answering during this check", seat.member->id);
    }
    if (seat.failure || seat.progress == nullptr) continue;
    const auto was = std::ranges::find(earlier, seat.member->id, [](const Seat& one) { return one.member->id; });
    const uint64_t syncs = was == earlier.end() || was->progress == nullptr ? 0 : was->progress->syncs;
    if (seat.progress->syncs != syncs) continue;
    seat.failure = Cause::disk_stalled;
    reasons += fmt::format("; replica {} has not completed a sync during this check", seat.member->id);
  }
  const int64_t left = left_without(roll, id);
  if (left < majority_of(roll)) {
    return refuse(fmt::format("a quorum needs {} healthy and connected voters, and {} would be left{}",
                              majority_of(roll), left, reasons));
  }
  std::erase_if(roll, [](const Seat& seat) {
    return seat.failure || !seat.member->voter || seat.member->witness ||
           (seat.progress != nullptr && !seat.progress->serves_locks);
  });
  if (roll.size() == 1 && roll.front().member->id == id && roll.front().progress != nullptr) {
    return refuse("no other healthy voter serves the lock service");
  }
  return {};
}

}  // namespace conclave::health
