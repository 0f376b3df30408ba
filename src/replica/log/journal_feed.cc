#include "replica/log/journal_feed.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "base/server_number.h"
#include "storage/identity.h"

namespace conclave::replica {
namespace {

constexpr uint64_t kJournalReadBytes = 1 << 20;
// An unused feed is dropped after this time, and the choice of a snapshot is made again.
constexpr Duration kFeedTimeout = Duration::seconds(10);
// For a peer that prefers the log, a snapshot costs this multiple of Options::log_bytes_in_memory more.
constexpr uint64_t kInterruptionCost = 4;

}  // namespace

void JournalFeed::on_entries_needed(const consensus::EntriesNeeded& needed, bool is_witness) {
  Feed& feed = feeds_[needed.to];
  if (feed.snapshot_from && feed.needed.from == needed.from) return;
  feed.snapshot_from.reset();
  feed.needed = needed;
  feed.is_witness = is_witness;
  feed.expires = world_.clock.now() + kFeedTimeout;
  if (CONCLAVE_PLANT(old_entries_not_read)) return choose_snapshot(feed, driver_.applied(), "planted");
  if (feed.excerpt != nullptr && feed.excerpt->holds(needed.from)) {
    return driver_.feed(consensus::EntriesRead{.needed = needed, .excerpt = feed.excerpt});
  }
  if (feed.is_reading) return;
  if (feed.cursor == nullptr || feed.next != needed.from) seek(feed);
  read(feed);
}

void JournalFeed::on_snapshot_needed(ReplicaId peer) const {
  const auto feed = feeds_.find(peer);
  if (feed != feeds_.end() && feed->second.snapshot_from) send_snapshot_(peer, *feed->second.snapshot_from);
}

void JournalFeed::on_tick() {
  if (feeds_.empty()) return;
  const Instant now = world_.clock.now();
  std::erase_if(feeds_, [now](const auto& one) { return now >= one.second.expires && !one.second.is_reading; });
}

void JournalFeed::seek(Feed& feed) {
  feed.next = feed.needed.from;
  feed.before.reset();
  if (feed.next.prev() == Index()) feed.before.emplace();
  for (const storage::SnapshotFile& file : store_.list()) {
    if (file.meta.index == feed.next.prev()) feed.before = file.meta.ballot;
  }
  feed.cursor = std::make_shared<storage::JournalCursor>(world_.journal_files, storage::kJournalDirectory,
                                                         feed.before ? feed.next : feed.next.prev());
}

void JournalFeed::read(Feed& feed) {
  feed.is_reading = true;
  feed.excerpt.reset();
  const auto result = std::make_shared<Result<storage::JournalCursor::Read>>();
  world_.snapshot_worker.submit([cursor = feed.cursor, extent = driver_.journal().extent(),
                                 result] { *result = cursor->next(extent, kJournalReadBytes); },
                                alive_.guard([this, &feed, result] { on_read(feed, std::move(*result)); }));
}

void JournalFeed::on_read(Feed& feed, Result<storage::JournalCursor::Read> result) {
  feed.is_reading = false;
  if (feed.next != feed.needed.from) {  // The engine has rewound meanwhile, and will ask again.
    feed.cursor.reset();
    return;
  }
  if (!result) {
    if (result.error().kind != ErrorKind::not_found) {
      log::warning("replica", "cannot read old log entries for a peer", {{"reason", result.error().message}});
    }
    return choose_snapshot(feed, feed.next, "the journal does not have the entries that it lacks");
  }
  std::vector<consensus::Entry>& entries = result->entries;
  if (!feed.before && !entries.empty()) {
    feed.before = entries.front().ballot;
    entries.erase(entries.begin());
  }
  if (entries.empty()) {
    if (!result->is_at_end) read(feed);
    return;
  }
  CONCLAVE_ASSERT(entries.front().index == feed.next);
  // After a restart from an older snapshot, the journal may know of more commits than the engine.
  if (entries.back().index > driver_.committed()) return choose_snapshot(feed, feed.next, "the journal is ahead");

  uint64_t log_bytes = result->bytes_left;
  for (const consensus::Entry& entry : entries) log_bytes += entry.payload.size();
  if (const auto at_least = cheaper_snapshot(feed, log_bytes)) {
    return choose_snapshot(feed, *at_least, "a snapshot is smaller than the entries that it lacks");
  }
  CONCLAVE_PROBE("replica.entries-from-the-journal");
  const consensus::Ballot before = *std::exchange(feed.before, entries.back().ballot);
  feed.next = entries.back().index.next();
  feed.excerpt = std::make_shared<const consensus::LogExcerpt>(consensus::LogExcerpt{before, std::move(entries)});
  laggards_.on_reading(feed.needed.to);
  driver_.feed(consensus::EntriesRead{.needed = feed.needed, .excerpt = feed.excerpt});
}

std::optional<Index> JournalFeed::cheaper_snapshot(const Feed& feed, uint64_t log_bytes) const {
  const uint64_t extra = laggards_.prefers_log(feed.needed.to) ? kInterruptionCost * options_.log_bytes_in_memory : 0;
  if (log_bytes <= extra) return std::nullopt;
  if (feed.is_witness) return feed.next;
  const bool newest_helps = !store_.list().empty() && store_.list().front().meta.index >= feed.next;
  const uint64_t of_newest = newest_helps ? store_.list().front().size + keeper_.log_bytes_since_newest() : UINT64_MAX;
  const uint64_t of_new = keeper_.waits_after_failure() ? UINT64_MAX : 2 * keeper_.expected_bytes();
  if (std::min(of_newest, of_new) >= log_bytes - extra) return std::nullopt;
  return of_newest <= of_new ? feed.next : std::max(feed.next, driver_.applied());
}

void JournalFeed::choose_snapshot(Feed& feed, Index at_least, std::string_view why) {
  log::info("replica", "a peer needs a snapshot",
            {{"peer", name_of(feed.needed.to)}, {"lacks_from", to_string(feed.needed.from)}, {"reason", why}});
  feed.cursor.reset();
  feed.snapshot_from = at_least;
  feed.expires = world_.clock.now() + kFeedTimeout;
  send_snapshot_(feed.needed.to, at_least);
}

}  // namespace conclave::replica
