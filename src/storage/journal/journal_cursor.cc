#include "storage/journal/journal_cursor.h"

#include <algorithm>
#include <fmt/format.h>

namespace conclave::storage {
namespace {

constexpr uint64_t kEntryBytesInMessage = 8;  // beside its payload

}  // namespace

Result<JournalCursor::Read> JournalCursor::next(const JournalExtent& extent, uint64_t bytes) {
  const auto start_of = [](const LiveSegment& segment) {
    return Place{.segment = segment.number, .sequence = segment.first_sequence, .offset = kSegmentHeaderBytes};
  };
  if (!place_) {
    const auto may_hold = [this](const LiveSegment& segment) { return segment.last > positions_.covered(); };
    const auto first = std::ranges::find_if(extent.segments, may_hold);
    if (first == extent.segments.end()) return Read{.entries = {}, .is_at_end = true};
    place_ = start_of(*first);
  }
  Read read;
  std::optional<SegmentReader> reader;
  for (const uint64_t until = file_bytes_ + bytes; file_bytes_ < until && place_->sequence < extent.end_sequence;) {
    // A restart writes the last batch again, as the first one of a new segment. That copy counts.
    const auto later = std::ranges::upper_bound(extent.segments, place_->segment, {}, &LiveSegment::number);
    if (later != extent.segments.end() && later->first_sequence <= place_->sequence) {
      place_ = start_of(*later);
      reader.reset();
      continue;
    }
    if (!reader) {
      auto opened = SegmentReader::open(files_, directory_ + "/" + segment_name(place_->segment), place_->segment);
      if (!opened) return std::unexpected(opened.error());
      reader.emplace(*std::move(opened));
    }
    if (auto ok = read_batch(*reader, &read.entries); !ok) return std::unexpected(ok.error());
  }
  read.is_at_end = place_->sequence >= extent.end_sequence;
  read.bytes_left = bytes_left(extent);
  return read;
}

Result<> JournalCursor::read_batch(SegmentReader& reader, std::vector<consensus::Entry>* entries) {
  const auto damage = [&] {
    return fail(ErrorKind::corrupt,
                fmt::format("{}: offset {}: batch {} is damaged", reader.path(), place_->offset, place_->sequence));
  };
  const auto head = reader.head_at(place_->offset);
  if (!head) return std::unexpected(head.error());
  if (!*head || (*head)->sequence != place_->sequence) return damage();
  const BatchMark& mark = **head;
  const auto image = reader.load(mark);
  if (!image) return std::unexpected(image.error());

  for (const RecordSeen& record : image->records()) {
    if (!record.header) return damage();
    const RecordHeader& header = *record.header;
    entry_bytes_ += header.payload_bytes + kEntryBytesInMessage;
    if (header.type == RecordType::truncation) {
      positions_.remove_from(header.index);
    } else if (header.index > positions_.covered()) {
      if (!record.payload_ok) return damage();
      const Blob payload = record.payload.empty() ? Blob() : Blob(image->content, record.payload);
      positions_.set(header.index, consensus::Entry{header.index, header.ballot, header.kind, payload});
    }
  }
  file_bytes_ += mark.end() - place_->offset;
  place_->offset = mark.end();
  ++place_->sequence;

  const Index committed = mark.hard_state.committed;
  if (!positions_.whole_through(committed)) return std::unexpected(missing());
  while (const consensus::Entry* const entry = positions_.oldest(committed, /*bytes_kept=*/0)) {
    entries->push_back(*entry);
    positions_.cover_oldest();
  }
  return {};
}

uint64_t JournalCursor::bytes_left(const JournalExtent& extent) const {
  uint64_t bytes = 0;
  for (const LiveSegment& segment : extent.segments) {
    const uint64_t passed = segment.number == place_->segment ? place_->offset : kSegmentHeaderBytes;
    if (segment.number >= place_->segment) bytes += segment.size - std::min(segment.size, passed);
  }
  const double share = file_bytes_ == 0 ? 1 : static_cast<double>(entry_bytes_) / static_cast<double>(file_bytes_);
  return static_cast<uint64_t>(static_cast<double>(bytes) * share);
}

Error JournalCursor::missing() const {
  return {ErrorKind::not_found, fmt::format("{}: the journal does not have all entries after index {}", directory_,
                                            positions_.covered().value)};
}

}  // namespace conclave::storage
