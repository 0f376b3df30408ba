#include "storage/journal/journal_start.h"

#include <fmt/format.h>

#include "storage/reserve.h"
#include "storage/segments/batch.h"

namespace conclave::storage {
namespace {

// On a nearly full disk, each start takes only a small part of the space that is left. A quota shows only when the
// allocation fails.
Result<uint64_t> allocate_first_segment(env::Files& files, JournalDisk& disk, const JournalOptions& options,
                                        uint64_t batch_bytes) {
  constexpr uint64_t kShare = 32;
  if (!options.waits_for_space) return segment_size(options.segment_bytes, batch_bytes);
  uint64_t wanted = std::min(options.segment_bytes, (disk.pool().free_bytes() + disk.pool().spare_bytes()) / kShare);
  for (;; wanted /= kShare) {
    const uint64_t size = segment_size(wanted, batch_bytes);
    const auto reserved = disk.reserve(size);
    if (reserved) return size;
    if (reserved.error().kind != ErrorKind::no_space || wanted == 0) return std::unexpected(reserved.error());
    release_reserve(files);
  }
}

}  // namespace

uint64_t segment_size(uint64_t wanted, uint64_t batch_bytes) {
  constexpr uint64_t kBytesMin = 16 << 10;
  const uint64_t bytes = std::max({wanted, kBytesMin, kSegmentHeaderBytes + batch_bytes});
  return (bytes + kSegmentHeaderBytes - 1) / kSegmentHeaderBytes * kSegmentHeaderBytes;
}

Result<> check_owner(const RecoveredJournal& recovered, const std::string& directory, const JournalOptions& options) {
  for (const RecoveredSegment& segment : recovered.segments) {
    const SegmentHeader& header = segment.header;
    const std::string file = directory + "/" + segment_name(segment.number);
    if (header.cell != options.cell || header.replica != options.replica) {
      return fail(ErrorKind::invalid_argument,
                  fmt::format("{}: belongs to replica {} of cell {:016x}, not to replica {} of cell {:016x}", file,
                              header.replica.value, header.cell.value, options.replica.value, options.cell.value));
    }
    if (header.engine != options.engine) {
      return fail(ErrorKind::invalid_argument,
                  fmt::format("{}: written by {}, but this replica is configured for {}: a cell cannot change its "
                              "engine (consensus.engine)",
                              file, options.engine_title(header.engine), options.engine_title(options.engine)));
    }
  }
  return {};
}

// Begins a new segment at every start. Its number is new, so nothing that a torn write left behind can pass for a part
// of it. Its first batch is the last batch found, written again: those bytes may only have been in the page cache, and
// after a failed sync even a second sync would not bring them to the disk (B36).
Result<Position> begin_segment(env::Files& files, JournalDisk& disk, const RecoveredJournal& recovered,
                               const JournalOptions& options) {
  Position position;
  for (const RecoveredSegment& segment : recovered.segments) {
    position.segments.push_back({segment.number, segment.size, segment.last, segment.header.first_sequence});
  }
  position.hard_state = recovered.hard_state;
  position.recent = recovered.recent;
  uint64_t previous = recovered.segments.empty() ? 0 : recovered.segments.back().number;
  uint64_t first_sequence = recovered.last_sequence + 1;
  Batch batch;
  bool supersedes = false;  // the segment that was the newest holds nothing that the new one does not
  if (recovered.last_batch_whole) {
    first_sequence = recovered.last_sequence;
    for (const RecoveredRecord& record : recovered.last_batch) {
      if (record.truncate_from) {
        batch.add_truncation(*record.truncate_from);
      } else {
        batch.add_entry(record.entry);
      }
    }
    supersedes = recovered.segments.back().header.first_sequence == first_sequence;
    if (supersedes) previous = recovered.segments.back().header.previous;
  } else if (!recovered.segments.empty()) {
    position.recent.push(recovered.last_touched);
    // The last batch stays where it is, with its damage, so make it as durable as it can be.
    if (auto ok = disk.sync_segment(previous); !ok) return std::unexpected(ok.error());
  }
  const uint64_t number = recovered.highest_number + 1;
  const uint64_t bytes = batch.sectors() * kSectorBytes;
  const auto allocated = allocate_first_segment(files, disk, options, bytes);
  if (!allocated) return std::unexpected(allocated.error());
  const uint64_t size = *allocated;
  batch.seal({.segment = number,
              .sequence = first_sequence,
              .start = kSegmentHeaderBytes,
              .hard_state = recovered.hard_state,
              .recent_batches = position.recent.count(),
              .recent = position.recent.touched()});
  position.recent.push(batch.touched());
  const SegmentHeader header{.cell = options.cell,
                             .replica = options.replica,
                             .engine = options.engine,
                             .number = number,
                             .previous = previous,
                             .first_sequence = first_sequence,
                             .segment_bytes = size,
                             .last_before = recovered.last_batch_whole ? recovered.last_before : position.last()};
  const auto written =
      disk.write({.new_segment = header, .segment_bytes = size, .offset = kSegmentHeaderBytes, .batch = batch.bytes()});
  if (!written) {
    if (written.error().kind == ErrorKind::no_space) release_reserve(files);  // for the next attempt
    return std::unexpected(written.error());
  }

  for (const uint64_t unused : recovered.void_segments) {
    if (auto ok = disk.recycle(unused); !ok) return std::unexpected(ok.error());
  }
  if (supersedes) {
    if (auto ok = disk.recycle(position.segments.back().number); !ok) return std::unexpected(ok.error());
    position.segments.pop_back();
  } else if (recovered.last_batch_whole && recovered.last_batch_in_segment) {
    // The rest of that segment will never be used: give it back, or many restarts would fill the disk.
    const uint64_t used = recovered.segments.back().last_batch_at;
    if (auto ok = disk.cut(previous, used); !ok) return std::unexpected(ok.error());
    position.segments.back().size = used;
  }
  position.offset = kSegmentHeaderBytes + bytes;
  position.segments.push_back({.number = number,
                               .size = size,
                               .last = batch.touched().last,
                               .first_sequence = first_sequence,
                               .written_to = position.offset,
                               .last_sequence = first_sequence});
  position.next_sequence = first_sequence + 1;
  return position;
}

}  // namespace conclave::storage
