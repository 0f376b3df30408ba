#include "health/tolerance.h"

#include <algorithm>
#include <fmt/format.h>
#include <functional>

#include "health/advice.h"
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

int64_t left_without(std::vector<Seat> roll, std::optional<int64_t> id) {
  std::erase_if(roll, [id](const Seat& seat) { return seat.member->id == id; });
  const std::vector<int64_t> reaches = reaches_of(std::move(roll));
  return reaches.empty() ? 0 : reaches.front();
}

// Returns whether this replica is the only healthy one with a property. One that does not report is assumed to have it.
bool is_only_one(const std::vector<Seat>& roll, int64_t id, const std::function<bool(const Seat&)>& has_property) {
  const auto has_it = [&](const Seat& seat) { return !seat.failure && !seat.member->witness && has_property(seat); };
  const auto own = std::ranges::find_if(roll, has_it);
  return own != roll.end() && own->member->id == id && own->progress != nullptr &&
         std::ranges::count_if(roll, has_it) == 1;
}

const admin::ReplicaStatus* full_status_of(const Seat& seat) {
  return seat.report != nullptr && seat.report->status.detail >= admin::Detail::progress ? &seat.report->status
                                                                                         : nullptr;
}

std::string why_writes_need(std::vector<Seat> roll, const admin::ReplicaStatus& master, int64_t id) {
  for (Seat& seat : roll) {
    const admin::ReplicaStatus* const status = full_status_of(seat);
    if (status == nullptr || seat.failure || !seat.member->voter || seat.member->witness) continue;
    if (master.id == id && !master.memory.is_full() && status->memory.is_full()) {
      return fmt::format("replica {} could become the master, and would refuse writes for lack of memory",
                         seat.member->id);
    }
    if (status->disk.data_bytes_max.value_or(UINT64_MAX) <= master.memory.bytes) seat.failure = Cause::disk_low;
  }
  const bool is_needed = left_without(roll, {}) >= majority_of(roll) && left_without(roll, id) < majority_of(roll);
  return is_needed ? "the cell would refuse writes, because no quorum of the other voters has enough disk space" : "";
}

std::string why_roll_needs(const std::vector<Seat>& roll, const admin::ReplicaStatus& master, int64_t id,
                           const std::string& reasons) {
  if (const int64_t left = left_without(roll, id); master.find(id)->voter && left < majority_of(roll)) {
    return fmt::format("a quorum needs {} healthy and connected voters, and {} would be left{}", majority_of(roll),
                       left, reasons);
  }
  const auto serves_locks = [](const Seat& seat) {
    return seat.member->voter && (seat.progress == nullptr || seat.progress->serves_locks);
  };
  const auto serves_etcd = [id](const Seat& seat) {
    return full_status_of(seat) == nullptr ? seat.member->id != id : full_status_of(seat)->services.has_etcd;
  };
  const auto serves_clients = [](const Seat& seat) { return !seat.failure && !seat.member->witness; };
  const auto takes_its_clients = [&](const Seat& seat) {
    const admin::ReplicaStatus* const status = full_status_of(seat);
    return seat.member->id != id && serves_clients(seat) &&
           (status == nullptr || !status->services.refuses_connections);
  };
  const auto own = std::ranges::find(roll, id, [](const Seat& seat) { return seat.member->id; });
  if (is_only_one(roll, id, serves_locks)) return "no other healthy voter serves the lock service";
  if (is_only_one(roll, id, serves_etcd)) return "no other healthy replica serves the etcd API";
  if (own != roll.end() && serves_clients(*own) && std::ranges::none_of(roll, takes_its_clients)) {
    return "all other healthy replicas refuse new connections, so its clients could not move; close unused "
           "connections, or stop it without this check";
  }
  return why_writes_need(roll, master, id);
}

std::string other_problems_text(const CellReport& cell, int64_t id) {
  std::string text;
  for (const Problem& problem : problems_of(cell)) {
    if (problem.replica != id || problem.peer) text += "; " + summary_of(problem);
  }
  return text;
}

// Connections that are open hide a bad certificate or name, and a restart needs new ones.
std::string why_it_cannot_rejoin(const CellReport& cell, int64_t id) {
  constexpr uint64_t kRestartBytes = 64 << 10;
  const ReplicaReport* const own = cell.find(id);
  if (own == nullptr) return {};  // It has stopped already.
  for (const Problem& problem : problems_of(cell)) {
    const auto is_up = [&](std::optional<int64_t> member) {
      return own->status.find(member) != nullptr && own->status.find(member)->link == admin::Link::up;
    };
    const bool lacks_files = problem.cause == Cause::disk_error || problem.cause == Cause::files_missing ||
                             problem.cause == Cause::unusable_file ||
                             (problem.cause == Cause::disk_full && own->status.disk.free_bytes < kRestartBytes);
    const bool lacks_name = problem.cause == Cause::name_resolution && is_up(problem.peer);
    const bool is_obstacle = problem.cause == Cause::certificate_refused
                                 ? is_up(problem.replica)
                                 : problem.replica == id && (lacks_files || lacks_name);
    if (is_obstacle) return "it could not rejoin the cell: " + advice_for(problem, cell).problem;
  }
  return {};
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

std::string why_needed(const CellReport& cell, int64_t id) {
  const admin::ReplicaStatus& master = cell.master()->status;
  if (failures_tolerated(cell) && master.find(id) != nullptr) {
    return why_roll_needs(roll_of(cell), master, id, other_problems_text(cell, id));
  }
  return cell.voters().up - 1 > cell.voters().all / 2 ? "" : "the other voters would not be a quorum";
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

  measure_lag(before, &cell);
  std::string reasons = other_problems_text(cell, id);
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
  std::string why = why_roll_needs(roll, master, id, reasons);
  if (why.empty()) why = why_it_cannot_rejoin(cell, id);
  return why.empty() ? Result<>() : refuse(std::move(why));
}

}  // namespace conclave::health
