#include "backup/held_state.h"

#include <algorithm>
#include <vector>

#include "backup/still_journal.h"
#include "base/assert.h"
#include "base/log.h"
#include "base/plant.h"
#include "consensus/api/membership.h"
#include "consensus/factory/factory.h"
#include "state/txn/transaction.h"
#include "storage/identity.h"
#include "storage/inspect.h"
#include "storage/journal/journal_recovery.h"

namespace conclave::backup {
namespace {

// The primary-order rule (S2 of state/service).
bool takes_effect(Zxid zxid, Zxid last) {
  if (zxid.epoch() == last.epoch()) return zxid.value == last.value + 1;
  return zxid.epoch() > last.epoch() && zxid.counter() == 1;
}

// Applies entries one after the other until there is one beyond the extent. One without effect does not count: its
// stamp may be that of a clock which was ahead.
class Replayer {
 public:
  Replayer(const Extent& extent, HeldState* held) : extent_(extent), held_(held) {}

  // False: it was not applied, and none will be.
  bool take(const consensus::Entry& entry) {
    if (ended_) return false;
    if (entry.kind == consensus::EntryKind::transaction) {
      const auto txn = state::decode_transaction(entry.payload.view());
      CONCLAVE_ASSERT(txn.has_value());  // the journal has checked the bytes, and a master made them
      const bool counts = takes_effect(txn->zxid, held_->service->last_zxid());
      ended_ = counts && !extent_.holds(txn->zxid, txn->time_ms);
      if (CONCLAVE_PLANT(log_left_out_of_backup)) ended_ = true;
      if (ended_ && !CONCLAVE_PLANT(one_transaction_too_many)) return false;
      if (counts && extent_.before_each) extent_.before_each(*held_->service, *txn);
      held_->service->apply(*txn);
    } else if (entry.kind == consensus::EntryKind::membership) {
      take_membership(entry.payload.view());
    }
    held_->at.index = entry.index;
    held_->at.ballot = entry.ballot;
    return true;
  }
  bool ended() const { return ended_; }

 private:
  // As a replica does: one that cannot follow the membership in force is passed over.
  void take_membership(BytesView payload) {
    const auto next = consensus::decode_membership(payload);
    const auto now = consensus::decode_membership(held_->service->membership());  // an error: the founding one
    if (next && (!now || consensus::why_not(now->membership, next->membership).empty())) {
      held_->service->set_membership(payload);
    }
  }

  const Extent extent_;
  HeldState* held_;
  bool ended_ = false;
};

// The newest snapshot that is whole and not beyond the extent; none: the log begins at the beginning.
Result<> load_newest_snapshot(env::Files& files, const Extent& extent, HeldState* held) {
  const auto there = files.exists(kSnapshotDirectory);
  if (!there) return std::unexpected(there.error());
  if (!*there) return {};
  const auto files_there = storage::list_snapshots(files, kSnapshotDirectory);
  if (!files_there) return std::unexpected(files_there.error());
  std::vector<std::string> names;
  for (const storage::SnapshotDirectoryEntry& file : *files_there) {
    if (file.kind == storage::SnapshotNameKind::complete) names.push_back(file.name);
  }
  std::ranges::sort(names, std::ranges::greater());  // the index stands first
  for (const std::string& name : names) {
    const auto named = storage::parse_snapshot_name(name, CellId());
    if (!named || !extent.holds(named->meta.zxid, INT64_MIN) || named->meta.zxid > extent.snapshot_max) continue;
    const auto meta = load_state(files, std::string(kSnapshotDirectory) + "/" + name, *held->service);
    if (!meta) {
      log::warning("backup", "passes over a snapshot that cannot be read", {{"reason", meta.error().message}});
    } else if (extent.holds(meta->zxid, held->service->last_time_ms())) {
      held->at = *meta;
      return {};
    }
  }
  held->service = std::make_unique<state::Service>();
  return {};
}

}  // namespace

// Without a readable identity the journal decides: that of a witness lacks its beginning, or is a whole log.
Result<> refuse_witness(env::Files& journal) {
  const auto file = journal.open(std::string(storage::kJournalDirectory) + "/identity", env::Files::Open::read_only);
  const auto size = file ? (*file)->size() : std::unexpected(file.error());
  const auto bytes = size ? (*file)->read_at(0, *size) : std::unexpected(size.error());
  const auto identity = bytes ? storage::decode_identity(*bytes) : std::unexpected(bytes.error());
  if (!identity || !identity->witness) return {};
  return fail(ErrorKind::unsupported, "this is the data of a witness, which has no tree: use that of a full replica");
}

Result<storage::SnapshotMeta> load_state(env::Files& files, const std::string& path, state::Service& service) {
  const auto loader = service.begin_load();
  const auto read =
      storage::read_snapshot(files, path, storage::AtBadChunk::stop,
                             [&](const storage::SnapshotChunkSeen& chunk) { return loader->feed(chunk.data); });
  if (!read) return std::unexpected(read.error());
  if (auto whole = loader->finish(); !whole) return fail(whole.error().kind, path + ": " + whole.error().message);
  return read->meta;
}

Result<HeldState> read_held_state(env::Files& files, env::Files& journal, const Extent& extent) {
  if (auto full = refuse_witness(journal); !full) return std::unexpected(full.error());
  HeldState held;
  held.service = std::make_unique<state::Service>();
  if (auto loaded = load_newest_snapshot(files, extent, &held); !loaded) return std::unexpected(loaded.error());
  const auto there = journal.exists(storage::kJournalDirectory);
  if (!there) return std::unexpected(there.error());
  if (!*there) return fail(ErrorKind::not_found, "there is no journal");

  Replayer replayer(extent, &held);
  const auto replay = [&replayer](const consensus::Entry& entry) { return replayer.take(entry); };
  StillJournal still(journal);
  const auto read =
      storage::recover_journal(still, storage::kJournalDirectory, held.at.index, {.take = replay, .bytes_kept = 0});
  if (!read) return std::unexpected(read.error());
  if (read->segments.empty()) return fail(ErrorKind::not_found, "the journal is empty");
  const storage::SegmentHeader& header = read->segments.back().header;
  held.at.cell = header.cell;
  held.replica = header.replica;
  held.engine = header.engine;
  held.promised = read->hard_state.promised;
  held.committed = std::max(read->hard_state.committed, held.at.index);

  // In a log that was copied from a leader, entries that follow another one than the snapshot's are void.
  const bool follows =
      !consensus::copies_a_log(held.engine) || !read->at_snapshot || *read->at_snapshot == held.at.ballot;
  const bool goes_on = extent.undecided && follows && !CONCLAVE_PLANT(undecided_left_out);
  for (const consensus::Entry& entry : read->entries) {
    if (!entry.ballot || (entry.index > held.committed && !goes_on)) continue;
    if (entry.index != held.at.index.next()) {
      ++held.left_out;
    } else if (!replayer.take(entry)) {
      break;
    }
  }
  if (replayer.ended()) held.left_out = 0;
  held.whole = replayer.ended() || (held.at.index >= held.committed && held.left_out == 0);
  held.at.zxid = held.service->last_zxid();
  return held;
}

}  // namespace conclave::backup
