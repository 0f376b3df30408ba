#include "admin/backup/core/history.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "admin/backup/core/archive_files.h"
#include "admin/backup/core/committed_log.h"
#include "base/plant.h"
#include "state/txn/batch.h"
#include "state/txn/transaction.h"

namespace conclave::backup {
namespace {

void exclude(const TimeRange& excluded, std::vector<TimeRange>* times) {
  std::vector<TimeRange> rest;
  for (const TimeRange& range : *times) {
    const TimeRange before{range.first_ms, std::min(range.last_ms, excluded.first_ms - 1)};
    const TimeRange after{std::max(range.first_ms, excluded.last_ms + 1), range.last_ms};
    for (const TimeRange& part : {before, after}) {
      if (part.first_ms <= part.last_ms) rest.push_back(part);
    }
  }
  *times = std::move(rest);
}

// Follows the log as a restore would, without applying it.
class HistoryReader {
 public:
  HistoryReader(env::Files& files, std::vector<storage::SnapshotFile> snapshots, CheckSnapshots check)
      : files_(files), snapshots_(std::move(snapshots)), check_(check) {}

  void take(const consensus::Entry& entry) {
    pass_snapshots(entry.index.prev());
    if (entry.index != at_.next()) return;
    if (entry.kind == consensus::EntryKind::transaction) {
      const auto transactions = state::decode_transactions(entry.payload.view());
      if (!transactions) return history_.damage.push_back(written_by_newer_release(entry.index).message);
      for (const state::Transaction& txn : *transactions) {
        if (!takes_effect(txn.zxid, last_)) continue;
        add_point(txn.zxid, txn.time_ms);
        const auto* const start = txn.facts.empty() ? nullptr : std::get_if<state::EpochStartTxn>(&txn.facts.front());
        if (start != nullptr && history_.cell_secret.empty()) history_.cell_secret = start->secret;
      }
    }
    at_ = entry.index;
  }

  History finish(const LogEnd& end, Index recorded) {
    pass_snapshots(Index(UINT64_MAX));
    history_.cell = end.header.cell;
    history_.complete = at_ >= end.committed;
    if (history_.complete && at_ < recorded) {
      history_.damage.push_back(
          fmt::format("the end of the archive was cut off: it had reached log index {}, and now ends at {}",
                      recorded.value, at_.value));
    }
    history_.damage.insert(history_.damage.end(), end.damage.begin(), end.damage.end());
    for (Span& span : history_.spans) {
      std::erase_if(span.times, [](const TimeRange& range) { return range.first_ms > range.last_ms; });
      for (const TimeRange& range : repeated_) exclude(range, &span.times);
    }
    return std::move(history_);
  }

 private:
  void add_point(Zxid zxid, int64_t time_ms) {
    if (!history_.spans.empty()) {
      const int64_t previous_ms = history_.spans.back().times.front().last_ms;
      if (time_ms < previous_ms) repeated_.push_back({time_ms, previous_ms});
    }
    if (std::exchange(after_gap_, false)) history_.spans.push_back({zxid, zxid, {{time_ms, time_ms}}});
    history_.spans.back().last = last_ = zxid;
    history_.spans.back().times.front().last_ms = time_ms;
  }

  // A snapshot that the log has not reached begins a new span.
  void pass_snapshots(Index through) {
    for (; passed_ < snapshots_.size() && snapshots_[passed_].meta.index <= through; ++passed_) {
      const storage::SnapshotFile& file = snapshots_[passed_];
      const bool reached = file.meta.index <= at_;
      if (reached && file.meta.zxid != last_) {
        history_.damage.push_back(snapshot_path(file) + ": the snapshot's zxid does not match the log");
      }
      if (reached && check_ == CheckSnapshots::needed) continue;
      if (const auto state = verify_state(files_, snapshot_path(file)); !state) {
        history_.damage.push_back(state.error().message);
      } else if (!reached) {
        at_ = file.meta.index;
        history_.cell_secret = state->summary.cell_secret;
        if (state->summary.last_zxid == last_) continue;  // no transaction is missing
        after_gap_ = true;
        add_point(state->summary.last_zxid, state->summary.last_time_ms);
      }
    }
  }

  env::Files& files_;
  const std::vector<storage::SnapshotFile> snapshots_;
  const CheckSnapshots check_;
  size_t passed_ = 0;  // of snapshots_
  Index at_;           // a restore can reach this index
  Zxid last_;          // and has then applied this transaction
  bool after_gap_ = true;
  std::vector<TimeRange> repeated_;  // because the clock was set back
  History history_;
};

Result<HeldState> read_state_at_time(env::Files& files, env::Files& journal, const Extent& moment) {
  const auto history = read_history(files, journal, CheckSnapshots::needed);
  if (!history) return std::unexpected(history.error());
  const auto has_it = [&](const TimeRange& range) {
    return range.first_ms <= moment.time_ms_max && moment.time_ms_max <= range.last_ms;
  };
  for (const Span& span : history->spans) {
    if (std::ranges::none_of(span.times, has_it)) continue;
    auto held = read_held_state(files, journal, moment);
    if (!held || (held->whole && held->at.zxid >= span.first) || held->at.zxid == span.last) return held;
  }
  return fail(ErrorKind::limit, "the log does not cover the requested time");
}

Result<HeldState> read_state_at_transaction(env::Files& files, env::Files& journal, const Extent& moment) {
  auto held = read_held_state(files, journal, moment);
  if (!held || (held->at.zxid == moment.zxid_max && held->at.zxid != Zxid())) return held;
  if (CONCLAVE_PLANT(earlier_state_restored)) return held;
  return fail(ErrorKind::limit, "the log does not contain the requested transaction");
}

}  // namespace

Result<History> read_history(env::Files& files, env::Files& journal, CheckSnapshots check) {
  if (auto full = refuse_witness(journal); !full) return std::unexpected(full.error());
  const Index recorded = recorded_end(files);  // It is read first, because the archive may be growing.
  auto snapshots = complete_snapshots(files);
  if (!snapshots) return std::unexpected(snapshots.error());
  HistoryReader reader(files, *std::move(snapshots), check);
  const auto end = read_log(journal, Index(), [&reader](const consensus::Entry& entry) {
    reader.take(entry);
    return true;
  });
  if (!end) return std::unexpected(end.error());
  return reader.finish(*end, recorded);
}

Result<HeldState> read_state_at(env::Files& files, env::Files& journal, const Extent& moment) {
  auto held = moment.time_ms_max != INT64_MAX ? read_state_at_time(files, journal, moment)
                                              : read_state_at_transaction(files, journal, moment);
  if (held) held->whole = true;  // a gap after that point does not matter
  return held;
}

}  // namespace conclave::backup
