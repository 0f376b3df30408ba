#include "admin/backup/core/archive_files.h"

#include <cstdint>
#include <fmt/format.h>
#include <string>
#include <string_view>

#include "admin/backup/core/archive_writer.h"
#include "admin/backup/core/held_state.h"
#include "base/codec/text.h"
#include "env/whole_file.h"
#include "storage/identity.h"
#include "storage/segments/journal_format.h"
#include "storage/segments/segment_reader.h"

namespace conclave::backup {
namespace {

constexpr const char* kEndFile = "END";

std::unexpected<Error> missing(std::string_view what) {
  return fail(ErrorKind::invalid_argument,
              fmt::format("{} was deleted from the archive (see conclave backup verify). Start a new archive in "
                          "another directory, and delete archives only as a whole",
                          what));
}

}  // namespace

// The first batch that commits anything either has the entry with index 1, or was written after a snapshot.
Result<bool> begins_after_snapshot(env::Files& archive) {
  const std::string path = segment_path(kFirstArchiveSegment);
  if (const auto there = archive.exists(path); !there || !*there) return there;
  auto reader = storage::SegmentReader::open(archive, path, kFirstArchiveSegment);
  if (!reader) return std::unexpected(reader.error());
  const auto header = reader->header();
  if (!header) return std::unexpected(header.error());
  if (!header->header || header->header->previous != 0) return false;  // an earlier release began the archive
  for (uint64_t offset = storage::kSegmentHeaderBytes;;) {
    const auto mark = reader->head_at(offset);
    if (!mark) return std::unexpected(mark.error());
    if (!*mark) return false;
    offset = (*mark)->end();
    if ((*mark)->hard_state.committed == Index()) continue;
    const auto batch = reader->load(**mark);
    if (!batch) return std::unexpected(batch.error());
    for (const storage::RecordSeen& record : batch->records()) {
      if (!record.header) return false;  // torn by a crash
      if (record.header->type == storage::RecordType::entry) return record.header->index != Index(1);
    }
    return batch->tail_ok;
  }
}

Result<> check_no_file_is_missing(env::Files& archive, size_t snapshots_min) {
  const auto snapshots = complete_snapshots(archive);
  if (!snapshots) return std::unexpected(snapshots.error());
  if (snapshots->size() < snapshots_min) return missing("a snapshot");
  const auto names = archive.list(storage::kJournalDirectory);
  if (!names) return names.error().kind == ErrorKind::not_found ? Result<>() : std::unexpected(names.error());
  uint64_t expected = kFirstArchiveSegment;
  for (const std::string& name : *names) {  // sorted
    const uint64_t number = storage::parse_segment_name(name).value_or(0);
    if (number < kFirstArchiveSegment) continue;
    if (number != expected) return missing(segment_path(expected));
    ++expected;
  }
  return {};
}

Index recorded_end(env::Files& archive) {
  const auto file = archive.open(kEndFile, env::Files::Open::read_only);
  const Bytes text = file ? (*file)->read_at(0, 32).value_or("") : "";
  return Index(parse_number<uint64_t>(trimmed(text, "\r\n")).value_or(0));
}

Result<> record_end(env::Files& archive, Index end) {
  if (end <= recorded_end(archive)) return {};
  return env::write_whole(archive, kEndFile, fmt::format("{}\n", end.value));
}

}  // namespace conclave::backup
