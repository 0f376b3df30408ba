#include "admin/backup/core/committed_log.h"

#include <algorithm>
#include <cstdint>
#include <fmt/format.h>
#include <map>
#include <utility>

#include "admin/backup/core/still_journal.h"
#include "storage/identity.h"
#include "storage/journal/journal_scan.h"

namespace conclave::backup {
namespace {

// A later record may still supply an index that is missing, so the entries after it are held back, up to these sizes.
// A replica repairs a damaged entry at the end of its journal, which may be far away.
constexpr uint64_t kHeldAfterMissingBytes = uint64_t{64} << 20;
constexpr uint64_t kHeldAfterDamagedBytes = uint64_t{1} << 30;
constexpr uint64_t kHeldEntryBytes = 128;  // in memory, besides the payload
constexpr size_t kDamageReportsMax = 20;

class LogReader final : public storage::JournalScanVisitor {
 public:
  LogReader(Index after, const std::function<bool(const consensus::Entry&)>& take)
      : after_(after), passed_(after), take_(take) {}

  void on_segment(const storage::SegmentSeen& segment) override {
    if (segment.standing != storage::SegmentStanding::live) return;
    end_.header = segment.header;
    end_.highest = std::max(end_.highest, segment.header.last_before);
  }

  void on_batch(const storage::BatchSeen& batch) override {
    deliver(false);  // only now is it known whether a part of the previous batch is lost
    end_.last_batch = batch.mark;
    storage::TouchedRange touched;
    for (const storage::RecordSeen& record : batch.records) {
      if (!record.header) continue;
      const storage::RecordHeader& header = *record.header;
      if (header.type == storage::RecordType::truncation) {
        touched.add({.truncated_from = header.index});
        truncate(header.index);
        continue;
      }
      touched.add({.first = header.index, .last = header.index});
      if (!record.payload_ok) {
        hold(header.index, std::nullopt);
        continue;
      }
      consensus::Entry entry{.index = header.index, .ballot = header.ballot, .kind = header.kind};
      if (!record.payload.empty()) entry.payload = Blob(batch.content, record.payload);
      hold(header.index, std::move(entry));
    }
    end_.recent.push(touched);
  }

  void on_lost(const storage::LostBatches& lost) override {
    for (uint64_t n = 0; n < lost.count; ++n) end_.recent.push(lost.touched);
    if (const Index from = lost.touched.truncated_from; from != Index()) {
      if (from <= after_ && end_.ballot_at_start) end_.ballot_at_start = consensus::Ballot();
      for (auto it = held_.lower_bound(from); it != held_.end(); ++it) hold(it->first, std::nullopt);
    }
    for (uint64_t n = lost.touched.positions_above(passed_); n > 0; --n) {
      hold(Index(lost.touched.last.value - n + 1), std::nullopt);
    }
  }

  void on_problem(const storage::JournalProblem& problem) override {
    if (end_.damage.size() == kDamageReportsMax) return;
    end_.damage.push_back(fmt::format("{}: offset {}: {}", problem.path, problem.offset, problem.what));
  }

  LogEnd finish() {
    deliver(true);
    end_.committed = std::max(end_.committed, end_.last_batch.hard_state.committed);
    for (auto& [index, entry] : held_) {
      if (entry && entry->ballot) end_.undecided.push_back(*std::move(entry));
    }
    return std::move(end_);
  }

 private:
  using Position = std::optional<consensus::Entry>;  // nullopt: damaged; without a ballot: voided by the engine

  static uint64_t bytes_of(const Position& position) {
    return kHeldEntryBytes + (position ? position->payload.size() : 0);
  }

  void hold(Index index, Position position) {
    end_.highest = std::max(end_.highest, index);
    if (index == after_) end_.ballot_at_start = position ? position->ballot : consensus::Ballot();
    if (stopped_ || index <= passed_) return;
    const auto [it, is_new] = held_.try_emplace(index);
    held_bytes_ += bytes_of(position);
    if (!is_new) held_bytes_ -= bytes_of(it->second);
    it->second = std::move(position);
  }

  void truncate(Index from) {
    if (from <= after_) end_.ballot_at_start.reset();
    for (auto it = held_.lower_bound(from); it != held_.end(); it = held_.erase(it)) {
      held_bytes_ -= bytes_of(it->second);
    }
  }

  void deliver(bool at_end) {
    while (!held_.empty() && held_.begin()->first <= end_.last_batch.hard_state.committed) {
      const auto first = held_.begin();
      const Position& position = first->second;
      const bool readable = position && position->ballot;
      const bool may_wait = !at_end && held_bytes_ <= (position ? kHeldAfterMissingBytes : kHeldAfterDamagedBytes);
      if ((!readable || first->first != passed_.next()) && may_wait) return;
      end_.committed = passed_ = first->first;
      if (readable && !take_(*position)) {
        stopped_ = true;
        held_.clear();
        return;
      }
      held_bytes_ -= bytes_of(position);
      held_.erase(first);
    }
  }

  const Index after_;
  Index passed_;  // delivered or skipped up to here
  const std::function<bool(const consensus::Entry&)>& take_;
  bool stopped_ = false;
  std::map<Index, Position> held_;
  uint64_t held_bytes_ = 0;
  LogEnd end_;
};

}  // namespace

Result<LogEnd> read_log(env::Files& journal, Index after, const std::function<bool(const consensus::Entry&)>& take) {
  const auto there = journal.exists(storage::kJournalDirectory);
  if (!there) return std::unexpected(there.error());
  if (!*there) return fail(ErrorKind::not_found, "there is no journal");
  StillJournal still(journal);
  LogReader reader(after, take);
  const auto scanned = storage::scan_journal(still, storage::kJournalDirectory, after, storage::AtFatal::stop, reader);
  if (!scanned) return std::unexpected(scanned.error());
  LogEnd end = reader.finish();
  if (end.header.number == 0) return fail(ErrorKind::not_found, "the journal is empty");
  return end;
}

}  // namespace conclave::backup
