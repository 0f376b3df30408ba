#include "health/report.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <set>
#include <utility>

namespace conclave::health {

std::string_view ReplicaReport::mode() const {
  constexpr std::array<std::string_view, 8> kModes = {"",         "leader",    "standalone", "follower",
                                                      "observer", "read-only", "witness",    "other"};
  return kModes.at(std::to_underlying(status.role));
}

std::string ReplicaReport::problem() const {
  if (reach != Reach::answered || serves()) return error;
  if (is_witness()) {
    return "a witness: " + (works()          ? "it serves no clients"
                            : status.waiting ? status.waiting.text
                                             : "no master is known");
  }
  if (status.integrity.state == admin::State::healing) {
    return fmt::format("not serving because the replica's state has diverged: {}; waiting for {}",
                       status.integrity.reason, status.integrity.healing_waits_for);
  }
  if (status.has_failed()) return fmt::format("not serving because it {}", failure_text(status.progress()->ailment));
  if (status.master && !status.waiting && status.is_catching_up) return "it is catching up with its master";
  if (status.master && !status.waiting) return "it is behind its master, or the master does not hear it";
  return "reachable, knows no master" + (status.waiting ? ": " + status.waiting.text : "");
}

std::string ReplicaReport::name() const {
  return status.id ? fmt::format("replica {} ({})", *status.id, env::to_string(address)) : env::to_string(address);
}

std::string_view ReplicaReport::figure(std::string_view key) const {
  const auto found = figures.find(key);
  return found == figures.end() ? std::string_view() : std::string_view(found->second);
}

std::vector<const ReplicaReport*> CellReport::leaders() const {
  std::vector<const ReplicaReport*> out;
  for (const ReplicaReport& replica : replicas) {
    if (replica.leads()) out.push_back(&replica);
  }
  return out;
}

const ReplicaReport* CellReport::master() const {
  const auto leading = leaders();
  return leading.size() == 1 ? leading.front() : nullptr;
}

const ReplicaReport* CellReport::find(int64_t id) const {
  const auto found = std::ranges::find(replicas, id, [](const ReplicaReport& one) { return one.status.id; });
  return found == replicas.end() ? nullptr : &*found;
}

bool CellReport::has_answer() const {
  return std::ranges::count(replicas, Reach::answered, &ReplicaReport::reach) > 0;
}

bool CellReport::spans_cells() const {
  std::set<std::string_view> identities;
  for (const ReplicaReport& replica : replicas) {
    if (replica.status.role != admin::Role::none) identities.insert(replica.status.cell_identity);
  }
  identities.erase("");
  return identities.size() > 1;
}

CellReport::Voters CellReport::voters() const {
  if (master() == nullptr) return {};
  const admin::ReplicaStatus& leader = master()->status;
  const int64_t itself = leader.has_failed() ? 0 : 1;
  if (leader.role == admin::Role::standalone) return {.up = itself, .all = 1};
  if (leader.detail == admin::Detail::role) return {};
  std::set<std::string> seen;  // a replica may have been asked under two addresses
  for (const ReplicaReport& r : replicas) {
    if (!r.works() || r.status.has_failed() || (r.status.role != admin::Role::follower && !r.is_witness())) continue;
    seen.insert(r.status.id ? std::to_string(*r.status.id) : env::to_string(r.address));
  }
  return {.up = itself + std::max(leader.following_voters, std::ssize(seen)),
          .all = leader.voters.value_or(std::ssize(replicas))};
}

bool CellReport::is_rolled_back() const {
  return std::ranges::any_of(replicas, [](const ReplicaReport& one) { return one.status.services.is_rolled_back; });
}

bool CellReport::healthy() const {
  if (is_rolled_back() || spans_cells() || named_are_out) return false;
  if (master() == nullptr) return leaders().empty() && master_elsewhere;
  // A master that reports only its role would step down without a quorum.
  return master()->status.detail == admin::Detail::role || voters().up > voters().all / 2;
}

std::string CellReport::verdict() const {
  if (spans_cells())
    return "these replicas belong to different cells: --wide shows the identity of each replica's cell";
  if (!has_answer()) return "no replica could be queried";
  if (is_rolled_back()) return "the cell serves no clients, because it is rolled back to etcd";
  const auto leading = leaders();
  if (leading.empty())
    return master_elsewhere ? "there is a master, but it is not among the queried replicas" : "no master";
  if (leading.size() > 1) {
    std::string names;
    for (const ReplicaReport* leader : leading) {
      names += (names.empty() ? "" : " and ") + env::to_string(leader->address);
    }
    return fmt::format("{} say that they are master", names);
  }
  const std::string master = env::to_string(leading.front()->address);
  if (named_are_out) return fmt::format("{} is master, but none of the named replicas serves", master);
  return healthy() ? fmt::format("{} is master", master) : fmt::format("{} is master, without a quorum", master);
}

std::string CellReport::verdict_with_causes() const {
  std::string text = verdict();
  for (const ReplicaReport& replica : replicas) {
    if (!replica.works()) text += fmt::format("; {}: {}", replica.name(), replica.problem());
  }
  return text;
}

std::map<std::string, std::string, std::less<>> CellReport::builds() const {
  std::map<std::string, std::string, std::less<>> builds;
  for (const ReplicaReport& replica : replicas) {
    if (replica.status.build.empty()) continue;
    std::string& who = builds[replica.status.build];
    who += (who.empty() ? "" : ", ") + env::to_string(replica.address);
  }
  return builds;
}

const admin::Backups* CellReport::newest_backups() const {
  const admin::Backups* newest = nullptr;
  for (const ReplicaReport& replica : replicas) {
    const std::optional<admin::Backups>& own = replica.status.backups;
    if (replica.serves() && own && (newest == nullptr || own->taken_at > newest->taken_at)) newest = &*own;
  }
  return newest;
}

std::string_view failure_text(admin::Ailment ailment) {
  switch (ailment) {
    case admin::Ailment::none:
      return "is catching up after a failure";
    case admin::Ailment::disk_stalled:
      return "has a stalled disk";
    case admin::Ailment::disk_full:
      return "has a full disk";
    case admin::Ailment::disk_error:
      return "cannot write to its disk";
    case admin::Ailment::files_missing:
      return "has lost files of its data directory";
    case admin::Ailment::not_applying:
    case admin::Ailment::other:
      break;
  }
  return "has stopped applying transactions";
}

std::string age_text(int64_t seconds) {
  if (seconds < 120) return fmt::format("{} s", seconds);
  if (seconds < int64_t{2} * 3600) return fmt::format("{} min", seconds / 60);
  if (seconds < int64_t{2} * 86'400) return fmt::format("{} h", seconds / 3600);
  return fmt::format("{} days", seconds / 86'400);
}

}  // namespace conclave::health
