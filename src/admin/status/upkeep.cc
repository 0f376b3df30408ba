#include "admin/status/upkeep.h"

#include <algorithm>
#include <fmt/format.h>
#include <tuple>

namespace conclave::cli {

std::string upkeep_text(const CellReport& cell) {
  if (cell.spans_cells()) return {};
  // The data format only rises, so the replica that reports the newest is right. Release 0.2.0 does not report it.
  const auto knowledge = [](const ReplicaReport& replica) {
    const auto upkeep = replica.status.upkeep.value_or(wire::admin::Upkeep());
    return std::tuple(replica.status.upkeep.has_value(), upkeep.data_format, upkeep.is_finalized, replica.leads());
  };
  const auto best = std::ranges::max_element(cell.replicas, {}, knowledge);
  if (best == cell.replicas.end() || !best->status.upkeep) return {};
  const wire::admin::Upkeep& upkeep = *best->status.upkeep;
  std::string out = upkeep.is_finalized
                        ? "rollback: not possible to an earlier release, because the cell is finalized\n"
                        : "rollback: possible until you run `conclave upgrade finalize`\n";
  if (best->status.services.runs_as_etcd) out.clear();  // It would be mistaken for the rollback to etcd.
  if (upkeep.data_format && !upkeep.is_finalized) out += fmt::format("data format: {}\n", *upkeep.data_format);
  if (const TreeUse& use = best->status.memory; use.has_keys && use.keyspace_bytes != 0) {
    out += fmt::format(
        "etcd keys and history: {:.1f} MiB in memory, {:.1f} MiB uncompressed{}\n",
        static_cast<double>(use.keyspace_bytes) / (1 << 20), static_cast<double>(use.keyspace_plain_bytes) / (1 << 20),
        upkeep.is_finalized ? "" : "; the memory limit counts them as uncompressed until the cell is finalized");
  }
  const auto is_marked = [](const wire::admin::Member& member) { return member.mark != wire::admin::Mark::none; };
  if (upkeep.repair != wire::admin::Repair::disabled || std::ranges::any_of(best->status.members, is_marked)) {
    out += fmt::format("automatic repair: {}\n", upkeep.repair_text);
  }
  if (const wire::admin::Backups* const newest = cell.newest_backups()) {
    out += fmt::format("last verified backup: {}{}\n",
                       newest->age_s ? health::age_text(*newest->age_s) + " ago" : "none found",
                       newest->gap_at > newest->taken_at ? "; since then, the archive has missed log entries" : "");
  }
  return out;
}

}  // namespace conclave::cli
