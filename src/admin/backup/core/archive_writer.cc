#include "admin/backup/core/archive_writer.h"

#include <algorithm>
#include <fmt/format.h>
#include <string>

#include "admin/backup/core/held_state.h"
#include "env/whole_file.h"
#include "storage/identity.h"
#include "storage/snapshots/snapshot_reader.h"

namespace conclave::backup {
namespace {

constexpr size_t kCopiedAtOnce = 1 << 20;
constexpr size_t kCopiedPerSync = 32 << 20;  // Unwritten pages count against the memory limit of a container.

Result<> make_durable_directory(env::Files& archive, const char* name) {
  if (auto made = archive.make_directory(name); !made) return made;
  return archive.sync_directory("");
}

Result<> write_segment(env::Files& archive, const storage::SegmentHeader& header, BytesView batch) {
  if (auto made = make_durable_directory(archive, storage::kJournalDirectory); !made) return made;
  const std::string temporary = fmt::format("{}/copying", storage::kJournalDirectory);
  auto file = archive.open(temporary, env::Files::Open::create_or_truncate);
  if (!file) return std::unexpected(file.error());
  if (auto written = (*file)->write_and_sync(0, storage::encode_segment_header(header).append(batch)); !written) {
    (void)archive.remove(temporary);
    return written;
  }
  return env::put_in_place(archive, temporary, segment_path(header.number));
}

Result<> extend_segment(env::Files& archive, uint64_t number, uint64_t offset, BytesView batch) {
  auto file = archive.open(segment_path(number), env::Files::Open::read_write);
  if (!file) return std::unexpected(file.error());
  return (*file)->write_and_sync(offset, batch);
}

// After a failed sync the page cache may show a batch that the disk does not have, and only writing it again helps.
// The sectors of a torn batch after it carry the same stamps as those of the next one, so they must not mix.
Result<> rewrite_last_batch(env::Files& archive, const storage::BatchMark& last) {
  auto file = archive.open(segment_path(last.segment), env::Files::Open::read_write);
  if (!file) return std::unexpected(file.error());
  const auto bytes = (*file)->read_at(last.start, last.end() - last.start);
  if (!bytes) return std::unexpected(bytes.error());
  if (auto written = (*file)->write_at(last.start, *bytes); !written) return written;
  if (auto cut = (*file)->resize(last.end()); !cut) return cut;
  return (*file)->sync();
}

}  // namespace

std::string segment_path(uint64_t number) {
  return fmt::format("{}/{}", storage::kJournalDirectory, storage::segment_name(number));
}

Result<> settle_archive(env::Files& archive, const LogEnd& end) {
  if (end.header.number >= kFirstArchiveSegment) {
    if (auto rewritten = rewrite_last_batch(archive, end.last_batch); !rewritten) return rewritten;
  }
  for (const char* directory : {storage::kJournalDirectory, kSnapshotDirectory}) {
    if (auto synced = archive.sync_directory(directory); !synced && synced.error().kind != ErrorKind::not_found) {
      return synced;
    }
  }
  return {};
}

Result<> append_batch(env::Files& archive, const storage::SegmentHeader& source, const consensus::HardState& state,
                      uint64_t segment_bytes, storage::Batch& batch, LogEnd* end) {
  storage::SegmentHeader& header = end->header;
  const uint64_t sequence = end->last_batch.sequence + 1;
  const bool continues = header.number >= kFirstArchiveSegment && end->last_batch.end() < segment_bytes &&
                         header.cell == source.cell && header.engine == source.engine;
  if (!continues) {
    header = {.cell = source.cell,
              .replica = source.replica,
              .engine = source.engine,
              .number = std::max(header.number + 1, kFirstArchiveSegment),
              .previous = header.number,
              .first_sequence = sequence,
              .segment_bytes = segment_bytes,
              .last_before = end->highest};
  }
  const uint64_t start = continues ? end->last_batch.end() : storage::kSegmentHeaderBytes;
  end->last_batch = {
      .segment = header.number, .sequence = sequence, .start = start, .sectors = batch.sectors(), .hard_state = state};
  batch.seal({.segment = header.number,
              .sequence = sequence,
              .start = start,
              .hard_state = state,
              .recent_batches = end->recent.count(),
              .recent = end->recent.touched()});
  end->recent.push(batch.touched());
  end->committed = state.committed;
  end->highest = std::max(end->highest, batch.touched().last);
  return continues ? extend_segment(archive, header.number, start, batch.bytes())
                   : write_segment(archive, header, batch.bytes());
}

Result<> copy_file(env::Files& source, const std::string& path, env::Files& target, const std::string& to) {
  auto original = source.open(path, env::Files::Open::read_only);
  if (!original) return fail(ErrorKind::corrupt, original.error().message);
  auto copy = target.open(to, env::Files::Open::create_or_truncate);
  if (!copy) return std::unexpected(copy.error());
  for (uint64_t at = 0;;) {
    const auto piece = (*original)->read_at(at, kCopiedAtOnce);
    if (!piece) return fail(ErrorKind::corrupt, piece.error().message);
    if (piece->empty()) return (*copy)->sync();
    if (auto written = (*copy)->write_at(at, *piece); !written) return written;
    at += piece->size();
    if (auto synced = at % kCopiedPerSync == 0 ? (*copy)->sync() : Result<>(); !synced) return synced;
  }
}

Result<> copy_snapshot(env::Files& source, const storage::SnapshotFile& file, CellId cell, env::Files& archive) {
  if (auto made = make_durable_directory(archive, kSnapshotDirectory); !made) return made;
  const std::string temporary = fmt::format("{}/copying", kSnapshotDirectory);
  const auto written = copy_file(source, snapshot_path(file), archive, temporary);
  const auto ignore = [](const storage::SnapshotChunkSeen&) { return Result<>(); };
  const auto copied = written ? storage::read_snapshot(archive, temporary, storage::AtBadChunk::stop, ignore)
                              : std::unexpected(written.error());
  if (copied && copied->meta.cell == cell && copied->meta.index == file.meta.index) {
    return env::put_in_place(archive, temporary, snapshot_path(file));
  }
  (void)archive.remove(temporary);
  if (!copied) return std::unexpected(copied.error());
  return fail(ErrorKind::corrupt, snapshot_path(file) + ": the snapshot has the wrong cell identity or log index");
}

}  // namespace conclave::backup
