#include "admin/backup/core/lineage.h"

#include <algorithm>
#include <fmt/format.h>
#include <ranges>
#include <string_view>
#include <utility>

#include "admin/backup/core/history.h"
#include "base/checksum.h"
#include "consensus/factory/factory.h"

namespace conclave::backup {
namespace {

std::unexpected<Error> foreign(std::string_view why) {
  return fail(ErrorKind::invalid_argument,
              fmt::format("cannot append this replica's log to the archive: {}. The archive is unchanged; keep it, and "
                          "start a new archive in another directory",
                          why));
}

// The cell's first master draws the secret at random, and every later state has it. Empty: no transaction yet.
Result<Bytes> secret_of(const Directory& directory, const Survey& surveyed) {
  for (const storage::SnapshotFile& file : std::views::reverse(surveyed.snapshots)) {
    const auto state = verify_state(directory.files, snapshot_path(file));
    if (state && !state->summary.cell_secret.empty()) return state->summary.cell_secret;
  }
  const auto history = read_history(directory.files, directory.journal, CheckSnapshots::needed);
  if (!history) return std::unexpected(history.error());
  if (history->cell_secret.empty() && !history->complete) {
    return fail(ErrorKind::unavailable,
                "cannot compare the replica with the archive: one of them has no readable state");
  }
  return history->cell_secret;
}

Result<Fingerprints::Match> compare_logs(const Directory& archive, const Survey& archived, const Directory& source,
                                         const Survey& offered) {
  const Fingerprints::Match match = archived.fingerprints.compare(offered.fingerprints);
  if (match != Fingerprints::Match::unknown || offered.log.committed >= archived.log.committed) return match;
  // The source is far behind, so the logs overlap at its end.
  const auto ours = survey(archive, offered.log.committed);
  if (!ours) return std::unexpected(ours.error());
  const auto theirs = survey(source, offered.log.committed);
  if (!theirs) return std::unexpected(theirs.error());
  return ours->fingerprints.compare(theirs->fingerprints);
}

}  // namespace

void Fingerprints::add(const consensus::Entry& entry) {
  entries_[entry.index] = {.kind = entry.kind, .checksum = xxh3_64(entry.payload.view())};
  if (entries_.size() > kEntriesMax) entries_.erase(entries_.begin());
}

// Only a transaction proves anything, by its zxid and its time: any two cells may have the same no-op.
Fingerprints::Match Fingerprints::compare(const Fingerprints& other) const {
  Match match = Match::unknown;
  for (const auto& [index, ours] : entries_) {
    const auto theirs = other.entries_.find(index);
    if (theirs == other.entries_.end()) continue;
    if (theirs->second.kind != ours.kind || theirs->second.checksum != ours.checksum) return Match::different;
    if (ours.kind == consensus::EntryKind::transaction) match = Match::same;
  }
  return match;
}

Result<Survey> survey(const Directory& directory, Index through) {
  Survey found;
  Index last(through.value - std::min<uint64_t>(through.value, Fingerprints::kEntriesMax));
  auto log = read_log(directory.journal, last, [&](const consensus::Entry& entry) {
    if (entry.index <= through) found.fingerprints.add(entry);
    if (std::exchange(last, entry.index).next() != entry.index) found.membership.reset();  // a newer one may be missing
    if (entry.kind != consensus::EntryKind::membership) return true;
    const auto next = consensus::decode_membership(entry.payload.view());
    if (next && (!found.membership || next->membership.version > found.membership->version)) {
      found.membership = next->membership;
    }
    return true;
  });
  if (!log) return std::unexpected(log.error());
  if (last < log->committed) found.membership.reset();
  found.log = *std::move(log);
  auto snapshots = complete_snapshots(directory.files);
  if (!snapshots) return std::unexpected(snapshots.error());
  found.snapshots = *std::move(snapshots);
  return found;
}

Result<> check_continues(const Directory& archive, const Survey& archived, const Directory& source,
                         const Survey& offered) {
  const storage::SegmentHeader& ours = archived.log.header;
  const storage::SegmentHeader& theirs = offered.log.header;
  if (ours.cell != theirs.cell) {
    return foreign(
        fmt::format("the replica belongs to another cell or incarnation than the archive (cell identity of the "
                    "replica: {:016x}; of the archive: {:016x})",
                    theirs.cell.value, ours.cell.value));
  }
  if (ours.engine != theirs.engine) {
    return foreign(fmt::format("the replica uses the consensus engine {}, but the archived cell used {}",
                               consensus::title_of(theirs.engine), consensus::title_of(ours.engine)));
  }

  const auto match = compare_logs(archive, archived, source, offered);
  if (!match) return std::unexpected(match.error());
  if (*match == Fingerprints::Match::same) return {};
  if (*match == Fingerprints::Match::different) {
    return foreign(
        "the replica's log and the archive have different entries at the same indexes, so the cell was bootstrapped "
        "again or rolled back");
  }

  // The logs do not overlap. The name of a snapshot has its transaction and the time at which it was taken.
  const auto name = &storage::SnapshotFile::name;
  if (std::ranges::find_first_of(archived.snapshots, offered.snapshots, {}, name, name) != archived.snapshots.end()) {
    return {};
  }
  const auto their_secret = secret_of(source, offered);
  if (!their_secret) return std::unexpected(their_secret.error());
  const auto our_secret = secret_of(archive, archived);
  if (!our_secret) return std::unexpected(our_secret.error());
  if (our_secret->empty() || *our_secret == *their_secret) return {};
  if (their_secret->empty()) return fail(ErrorKind::unavailable, "the replica has no data to archive yet");
  return foreign("the replica belongs to another cell than the archive, although the two cells have the same name");
}

}  // namespace conclave::backup
