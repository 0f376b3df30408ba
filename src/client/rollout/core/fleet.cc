#include "client/rollout/core/fleet.h"

#include <algorithm>

#include "base/plant.h"

namespace conclave::rollout {
namespace {

Standing standing_of(const Report& report, const std::string& version, const std::string& revision) {
  const bool is_current = !revision.empty() && report.revision == revision;
  if (report.version == version && is_current) return Standing::running;
  if (std::ranges::count(report.ready, version) == 0) return Standing::lacking;
  if (CONCLAVE_PLANT(fetched_taken_for_running)) return Standing::running;
  return report.failing && is_current ? Standing::failing : Standing::switching;
}

}  // namespace

Standing Member::standing(const std::string& version, const std::string& revision) const {
  if (reports.empty()) return has_reported ? Standing::lost : Standing::silent;
  Standing worst = Standing::running;
  for (const Report& report : reports) worst = std::min(worst, standing_of(report, version, revision));
  return worst;
}

std::string_view Member::error() const {
  const auto found = std::ranges::find_if(reports, [](const Report& report) { return !report.error.empty(); });
  return found == reports.end() ? std::string_view() : std::string_view(found->error);
}

void Fleet::note_health(const std::map<std::string, bool>& health) {
  if (CONCLAVE_PLANT(dead_machine_forgotten)) {
    std::erase_if(members_,
                  [&](const auto& one) { return one.second.healthy.has_value() && !health.contains(one.first); });
  }
  for (auto& [name, member] : members_) {
    if (member.healthy) member.healthy = false;
  }
  for (const auto& [name, healthy] : health) {
    Member& member = members_[name];
    member.healthy = healthy;
    if (healthy) member.excused = false;
  }
}

void Fleet::note_reports(const std::vector<Report>& reports) {
  for (auto& [name, member] : members_) member.reports.clear();
  for (const Report& report : reports) {
    Member& member = members_[report.machine];
    member.has_reported = true;
    member.reports.push_back(report);
  }
}

bool Fleet::is_watched() const {
  return std::ranges::any_of(members_, [](const auto& one) { return one.second.healthy.has_value(); });
}

std::vector<std::string> Fleet::unmatched() const {
  std::vector<std::string> names;
  if (std::ranges::all_of(members_, [](const auto& one) { return one.second.has_reported; })) return names;
  for (const auto& [name, member] : members_) {
    if (!member.healthy.has_value()) names.push_back(name);
  }
  return names;
}

}  // namespace conclave::rollout
