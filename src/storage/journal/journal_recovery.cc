#include "storage/journal/journal_recovery.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "storage/journal/journal_scan.h"
#include "storage/journal/recovered_positions.h"

namespace conclave::storage {
namespace {

class Gather final : public JournalScanVisitor {
 public:
  Gather(Index snapshot_index, Replay replay)
      : snapshot_index_(snapshot_index), replay_(std::move(replay)), positions_(snapshot_index) {}

  void on_segment(const SegmentSeen& segment) override {
    out_.highest_number = std::max(out_.highest_number, segment.number);
    if (segment.standing != SegmentStanding::live) {
      out_.void_segments.push_back(segment.number);
      return;
    }
    if (out_.segments.empty()) {
      oldest_ = segment.path;
      if (segment.header.previous != 0) gone_through_ = segment.header.last_before;
    }
    out_.last_before = std::max(out_.last_before, segment.covered_through.value_or(Index()));
    out_.segments.push_back({.number = segment.number,
                             .size = segment.size,
                             .last = segment.covered_through.value_or(Index()),
                             .header = segment.header});
  }

  void on_batch(const BatchSeen& batch) override {
    replay_committed();  // by now it is known if something of the batch before is lost
    RecoveredSegment* const segment = segment_of(batch.mark.segment);
    out_.last_batch_in_segment = segment != nullptr;
    if (segment != nullptr) {
      ++segment->batches;
      segment->last_batch_at = batch.mark.start;
    }
    out_.hard_state = batch.mark.hard_state;
    next_is(batch.mark.sequence, {});
    out_.last_batch_whole = true;
    out_.last_batch.clear();
    for (const RecordSeen& record : batch.records) {
      ++out_.records;
      if (!record.header) {
        out_.last_batch_whole = false;
        continue;
      }
      take_in(*record.header, record, batch.content);
    }
    if (segment != nullptr) segment->last = std::max(segment->last, out_.last_touched.last);
  }

  void on_lost(const LostBatches& lost) override {
    // The next batch follows in the same segment or in the next one: the lost ones may be in either.
    for (RecoveredSegment& segment : out_.segments) segment.last = std::max(segment.last, lost.touched.last);
    // As many batches as there were, each perhaps with all of it: the next one is written again with what is counted
    // here. The first may have been told already, by the records of it that are known.
    const uint64_t end = lost.first_sequence + lost.count;
    for (uint64_t sequence = lost.first_sequence; sequence < end; ++sequence) next_is(sequence, lost.touched);
    if (const Index from = lost.touched.truncated_from; from.value != 0) {
      // Nobody knows whether what stands from there on was made void: its positions are in doubt.
      positions_.damage_from(from);
    }
    for (uint64_t n = lost.touched.positions_above(positions_.covered()); n > 0; --n) {
      positions_.set(Index(lost.touched.last.value - n + 1), std::nullopt);
    }
  }

  void on_torn(const TornTail& torn) override {
    CONCLAVE_PROBE("journal.torn-tail");
    log::info("journal", "discarded the last write, which a crash had left incomplete",
              {{"file", torn.path}, {"offset", torn.offset}, {"batch", torn.sequence}});
  }

  void on_problem(const JournalProblem& problem) override {
    CONCLAVE_PROBE("journal.damage");
    log::warning("journal", "damage found: " + problem.what, {{"file", problem.path}, {"offset", problem.offset}});
  }

  Result<RecoveredJournal> take() {
    if (auto noted = note_gone(); !noted) return std::unexpected(noted.error());
    out_.most_bytes_held = positions_.most_bytes();
    out_.entries.reserve(positions_.size());
    positions_.give_all([this](Index index, RecoveredPositions::Position entry) {
      if (index == snapshot_index_) out_.at_snapshot = entry ? entry->ballot : consensus::Ballot();
      if (index <= snapshot_index_) {
        if (entry && entry->ballot && index > out_.hard_state.committed) out_.doubtful.push_back(index);
      } else if (entry) {
        out_.entries.push_back(std::move(*entry));
      } else {
        out_.damaged.push_back(index);
      }
    });
    return std::move(out_);
  }

 private:
  // The segments before the oldest one were released, behind a snapshot; or somebody has removed one that is still
  // needed. What it held is not to be taken for positions where nothing was ever accepted. Of those that were known to
  // be committed the hint tells, however many there are.
  Result<> note_gone() {
    const Index known = std::max(positions_.covered(), out_.hard_state.committed);
    if (gone_through_ <= known) return {};
    const uint64_t positions = gone_through_ - known;
    if (positions > kLostPositionsMax) {
      return fail(
          ErrorKind::corrupt,
          fmt::format(
              "{}: offset 0: the journal segment before this one is missing, so up to {} log entries may be lost",
              oldest_, positions));
    }
    for (Index i = known.next(); i <= gone_through_; i = i.next()) positions_.add_damaged(i);
    // The next start has to know it too: what tells of it stays as long.
    for (RecoveredSegment& segment : out_.segments) segment.last = std::max(segment.last, gone_through_);
    out_.last_before = std::max(out_.last_before, gone_through_);
    return {};
  }

  // Null: it is in a segment that was not finished.
  RecoveredSegment* segment_of(uint64_t number) {
    const auto segment = std::ranges::find(out_.segments, number, &RecoveredSegment::number);
    return segment == out_.segments.end() ? nullptr : &*segment;
  }

  // The batch seen last becomes one of the recent ones, unless it is the same again.
  void next_is(uint64_t sequence, const TouchedRange& touched) {
    if (out_.last_sequence != 0 && sequence != out_.last_sequence) {
      out_.recent.push(out_.last_touched);
      out_.last_before = std::max(out_.last_before, out_.last_touched.last);
    }
    out_.last_sequence = sequence;
    out_.last_touched = touched;
  }

  // The batches so far are a journal that a crash could have left. What a restart may apply of it is chosen, whatever
  // follows: all up to the committed hint, if all of it is there. Done behind each batch, so that a restart holds
  // hardly more than it keeps.
  void replay_committed() {
    if (CONCLAVE_PLANT(restart_gathers_all)) return;
    const Index committed = out_.hard_state.committed;
    if (!replay_.take || !positions_.whole_through(committed)) return;
    while (const consensus::Entry* const entry = positions_.oldest(committed, replay_.bytes_kept)) {
      if (!replay_.take(*entry)) {
        replay_.take = nullptr;
        return;
      }
      replayed_ = entry->index;
      out_.at_snapshot = entry->ballot;
      positions_.cover_oldest();
    }
  }

  void take_in(const RecordHeader& header, const RecordSeen& record, const std::shared_ptr<const Bytes>& content) {
    if (header.type == RecordType::truncation) {
      positions_.remove_from(header.index);
      gone_through_ = std::min(gone_through_, header.index.prev());
      out_.last_batch.push_back({.truncate_from = header.index});
      out_.last_touched.add({.truncated_from = header.index});
      return;
    }
    out_.last_touched.add({.first = header.index, .last = header.index});
    if (!record.payload_ok) {
      out_.last_batch_whole = false;
      if (header.index > replayed_ && !CONCLAVE_PLANT(damage_forgotten)) positions_.set(header.index, std::nullopt);
      return;
    }
    consensus::Entry entry{.index = header.index, .ballot = header.ballot, .kind = header.kind};
    if (!record.payload.empty()) entry.payload = Blob(content, record.payload);
    out_.last_batch.push_back({.entry = entry});
    if (header.index <= replayed_) return;
    if (header.index <= snapshot_index_) entry.payload = {};  // only who made it is still asked for
    positions_.set(header.index, std::move(entry));
  }

  const Index snapshot_index_;
  Replay replay_;
  Index replayed_;      // zero: nothing yet
  std::string oldest_;  // segment that is there
  Index gone_through_;  // what those before it may have held, and nothing has made void since
  RecoveredJournal out_;
  RecoveredPositions positions_;
};

}  // namespace

Result<RecoveredJournal> recover_journal(env::Files& files, const std::string& directory, Index snapshot_index,
                                         Replay replay) {
  Gather gather(snapshot_index, std::move(replay));
  if (auto ok = scan_journal(files, directory, snapshot_index, AtFatal::stop, gather); !ok)
    return std::unexpected(ok.error());
  return gather.take();
}

}  // namespace conclave::storage
