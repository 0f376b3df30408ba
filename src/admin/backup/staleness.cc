#include "admin/backup/staleness.h"

#include <cstdint>
#include <filesystem>
#include <fmt/format.h>
#include <system_error>
#include <vector>

#include "admin/backup/core/new_cell.h"
#include "consensus/api/membership.h"
#include "os/clock.h"
#include "os/log/log_line.h"
#include "server/site/marks.h"
#include "storage/snapshots/snapshot_reader.h"

namespace conclave::cli {
namespace {

constexpr int64_t kUnchangedMsMax = int64_t{12} * 3600 * 1000;
constexpr int kSuccessorDepthMax = 2;  // DIR/restored/2, after --replicas

// Every new incarnation leaps kRoundsAhead epochs ahead, and begins with a snapshot.
uint64_t incarnation_number(const Source& source) {
  const auto snapshots = backup::complete_snapshots(source.data());
  return snapshots && !snapshots->empty() ? snapshots->back().meta.zxid.epoch().value / backup::kRoundsAhead : 0;
}

std::optional<std::string> running_successor(const std::filesystem::path& directory, uint64_t incarnation, int depth) {
  std::error_code error, ignored;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (!at->is_directory(ignored)) continue;
    const auto below = Source::open(at->path().string(), "");
    if (below && below->in_use() && incarnation_number(*below) > incarnation) return at->path().string();
    if (depth == kSuccessorDepthMax) continue;
    if (auto deeper = running_successor(at->path(), incarnation, depth + 1)) return deeper;
  }
  return std::nullopt;
}

std::optional<std::string> why_unchanged(const Source& source, const SavedState& state, const std::string& backups) {
  const auto files = open_existing_directory(backups);
  if (!files) return std::nullopt;
  const int64_t now_ms = os::Clock().wall_ms();
  for (const std::string& name : (*files)->list("").value_or(std::vector<std::string>())) {
    std::error_code ignored;
    if (!std::filesystem::is_regular_file(std::filesystem::path(backups) / name, ignored)) continue;
    const auto saved = storage::read_snapshot_meta(**files, name);
    if (!saved || saved->cell != state.at.cell || saved->index != state.at.index || saved->zxid != state.at.zxid)
      continue;
    if (now_ms - saved->taken_ms < kUnchangedMsMax) continue;
    return fmt::format(
        "no replica is running on {}, and the data in that directory has not changed since the backup {} taken at {}",
        source.directory(), name, os::format_utc(saved->taken_ms));
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> why_replaced(const Source& source) {
  if (auto why = server::why_superseded(source.directory())) return why;
  if (const auto identity = backup::read_identity(source.journal()); identity && identity->outdated) {
    return fmt::format(
        "the data directory {} is an older copy of a replica's data, so the cell has rejected the directory",
        source.directory());
  }
  if (source.in_use()) return std::nullopt;
  const auto successor = running_successor(source.directory(), incarnation_number(source), 1);
  if (!successor) return std::nullopt;
  return fmt::format(
      "no replica is running on {}; that directory was replaced by the recovered or restored data directory {}",
      source.directory(), *successor);
}

std::optional<std::string> why_stale(const Source& source, const SavedState& state, const std::string& backups) {
  if (!backup::is_data_directory(source.journal())) return std::nullopt;
  if (auto why = why_replaced(source)) return why;
  const auto members = consensus::decode_membership(state.membership);  // an error: the founders
  if (members && members->membership.find(state.replica) == nullptr) return removed_replica_text(source);
  return source.in_use() ? std::nullopt : why_unchanged(source, state, backups);
}

std::optional<std::string> why_maybe_stale(const Source& source) {
  if (source.in_use() || !backup::is_data_directory(source.journal())) return std::nullopt;
  return fmt::format("no replica is running on {}, so the cell may have newer data than this directory",
                     source.directory());
}

std::string removed_replica_text(const Source& source) {
  return fmt::format("the replica that uses {} is not a member of the cell any more, and receives no new writes",
                     source.directory());
}

}  // namespace conclave::cli
