#include "admin/status/upkeep.h"

#include <algorithm>
#include <fmt/format.h>
#include <tuple>

namespace conclave::cli {

const ReplicaReport* newest_backup(const CellReport& cell) {
  const auto time_of = [](const ReplicaReport& replica) { return replica.number("backup_time_seconds"); };
  const auto newest = std::ranges::max_element(cell.replicas, {}, time_of);
  return newest != cell.replicas.end() && time_of(*newest) ? &*newest : nullptr;
}

bool has_new_gap(const ReplicaReport& replica) {
  return replica.number("backup_gap_time_seconds") > replica.number("backup_time_seconds").value_or(0);
}

std::string age_text(int64_t seconds) {
  if (seconds < 120) return fmt::format("{} s", seconds);
  if (seconds < int64_t{2} * 3600) return fmt::format("{} min", seconds / 60);
  if (seconds < int64_t{2} * 86'400) return fmt::format("{} h", seconds / 3600);
  return fmt::format("{} days", seconds / 86'400);
}

std::string upkeep_text(const CellReport& cell) {
  if (cell.spans_cells()) return {};
  // The data format only rises, so the replica that reports the newest is right. Release 0.2.0 does not report it.
  const auto knowledge = [](const ReplicaReport& replica) {
    return std::tuple(replica.number("data_format"), replica.number("finalized"), replica.leads());
  };
  const auto best = std::ranges::max_element(cell.replicas, {}, knowledge);
  if (best == cell.replicas.end() || !best->number("finalized")) return {};
  std::string out = best->number("finalized") == 1 ? "rollback: not possible, because the cell is finalized\n"
                                                   : "rollback: possible until you run `conclave upgrade finalize`\n";
  if (const auto format = best->number("data_format"); format && best->number("finalized") == 0) {
    out += fmt::format("data format: {}\n", *format);
  }
  if (best->text("repair") != "disabled") out += fmt::format("automatic repair: {}\n", best->text("repair"));
  if (const ReplicaReport* const newest = newest_backup(cell)) {
    const auto age = newest->number("backup_age_seconds");
    out += fmt::format("last verified backup: {}{}\n", age ? age_text(*age) + " ago" : "none found",
                       has_new_gap(*newest) ? "; since then, the archive has missed log entries" : "");
  }
  return out;
}

}  // namespace conclave::cli
