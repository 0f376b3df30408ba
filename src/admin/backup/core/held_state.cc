#include "admin/backup/core/held_state.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <vector>

#include "admin/backup/core/committed_log.h"
#include "base/log.h"
#include "base/plant.h"
#include "consensus/api/membership.h"
#include "consensus/factory/factory.h"
#include "state/txn/batch.h"
#include "state/txn/transaction.h"
#include "storage/identity.h"
#include "storage/inspect.h"

namespace conclave::backup {
namespace {

// Applies entries one after the other until there is one beyond the extent. One without effect does not count: its
// stamp may be that of a clock which was ahead.
class Replayer {
 public:
  Replayer(const Extent& extent, HeldState* held) : extent_(extent), held_(held) {}

  // False: the extent ends before the entry or within it, and no other will be applied.
  bool take(const consensus::Entry& entry) {
    if (ended_) return false;
    if (entry.kind == consensus::EntryKind::transaction) {
      const auto transactions = state::decode_transactions(entry.payload.view());
      if (!transactions) {
        unreadable_ = entry.index;
        ended_ = true;
        return false;
      }
      if (!std::ranges::all_of(*transactions, [this](const auto& txn) { return !ended_ && take(txn); })) return false;
    } else if (entry.kind == consensus::EntryKind::membership) {
      take_membership(entry.payload.view());
    }
    held_->at.index = entry.index;
    held_->at.ballot = entry.ballot;
    return true;
  }
  bool ended() const { return ended_; }
  std::optional<Index> unreadable() const { return unreadable_; }

 private:
  bool take(const state::Transaction& txn) {
    const bool counts = takes_effect(txn.zxid, held_->service->last_zxid());
    ended_ = counts && !extent_.holds(txn.zxid, txn.time_ms);
    if (CONCLAVE_PLANT(log_left_out_of_backup)) ended_ = true;
    if (ended_ && !CONCLAVE_PLANT(one_transaction_too_many)) return false;
    if (counts && extent_.before_each) extent_.before_each(*held_->service, txn);
    held_->service->apply(txn);
    return true;
  }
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
  std::optional<Index> unreadable_;
};

// The newest snapshot that is whole and not beyond the extent; none: the log begins at the beginning.
Result<> load_newest_snapshot(env::Files& files, const Extent& extent, HeldState* held) {
  const auto snapshots = complete_snapshots(files);
  if (!snapshots) return std::unexpected(snapshots.error());
  for (const storage::SnapshotFile& file : std::views::reverse(*snapshots)) {
    if (!extent.holds(file.meta.zxid, INT64_MIN) || file.meta.zxid > extent.snapshot_max) continue;
    const auto meta = load_state(files, snapshot_path(file), *held->service);
    if (!meta) {
      log::warning("backup", "skipping a snapshot that cannot be read", {{"reason", meta.error().message}});
    } else if (extent.holds(meta->zxid, held->service->last_time_ms())) {
      held->at = *meta;
      return {};
    }
  }
  held->service = std::make_unique<state::Service>();
  return {};
}

std::optional<storage::SnapshotFooter> read_footer(env::Files& files, const std::string& path) {
  const auto file = files.open(path, env::Files::Open::read_only);
  const uint64_t size = file ? (*file)->size().value_or(0) : 0;
  if (size < storage::kSnapshotHeaderSize + storage::kSnapshotFooterSize) return std::nullopt;
  const auto header = (*file)->read_at(0, storage::kSnapshotHeaderSize);
  const auto end = (*file)->read_at(size - storage::kSnapshotFooterSize, storage::kSnapshotFooterSize);
  if (!header || !end) return std::nullopt;
  const auto footer = storage::decode_snapshot_footer(*end, storage::snapshot_key(*header));
  return footer && footer->file_bytes == size ? footer : std::nullopt;
}

}  // namespace

Result<std::vector<storage::SnapshotFile>> complete_snapshots(env::Files& files) {
  std::vector<storage::SnapshotFile> snapshots;
  const auto there = files.exists(kSnapshotDirectory);
  if (!there) return std::unexpected(there.error());
  if (!*there) return snapshots;
  const auto listed = storage::list_snapshots(files, kSnapshotDirectory);
  if (!listed) return std::unexpected(listed.error());
  for (const storage::SnapshotDirectoryEntry& file : *listed) {  // sorted by name, which begins with the index
    const auto named = storage::parse_snapshot_name(file.name, CellId());
    if (named && named->kind == storage::SnapshotNameKind::complete) {
      snapshots.push_back({.meta = named->meta, .name = file.name, .size = file.size});
    }
  }
  return snapshots;
}

std::string snapshot_path(const storage::SnapshotFile& file) {
  return std::string(kSnapshotDirectory) + "/" + file.name;
}

bool takes_effect(Zxid zxid, Zxid last) {
  if (zxid.epoch() == last.epoch()) return zxid.value == last.value + 1;
  return zxid.epoch() > last.epoch() && zxid.counter() == 1;
}

bool is_data_directory(env::Files& journal) {
  return journal.exists(std::string(storage::kJournalDirectory) + "/identity").value_or(false);
}

Result<storage::Identity> read_identity(env::Files& journal) {
  const auto file = journal.open(std::string(storage::kJournalDirectory) + "/identity", env::Files::Open::read_only);
  const auto size = file ? (*file)->size() : std::unexpected(file.error());
  const auto bytes = size ? (*file)->read_at(0, *size) : std::unexpected(size.error());
  return bytes ? storage::decode_identity(*bytes) : std::unexpected(bytes.error());
}

// Without a readable identity the journal decides: that of a witness lacks its beginning, or is a whole log.
Result<> refuse_witness(env::Files& journal) {
  const auto identity = read_identity(journal);
  if (!identity || !identity->witness) return {};
  return fail(
      ErrorKind::unsupported,
      "the directory holds the data of a witness, which stores only recent log entries: use a full replica's data");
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

Result<VerifiedState> verify_state(env::Files& files, const std::string& path) {
  VerifiedState state;
  bool is_file_damaged = false;  // Such an error already names the file.
  auto summary = state::summarize([&](const auto& feed) -> Result<> {
    Result<> fed;
    const auto read =
        storage::read_snapshot(files, path, storage::AtBadChunk::stop,
                               [&](const storage::SnapshotChunkSeen& chunk) { return fed = feed(chunk.data); });
    is_file_damaged = !read && fed;
    if (!read) return std::unexpected(read.error());
    state.meta = read->meta;
    state.file_bytes = read->file_bytes;
    return {};
  });
  if (!summary) return fail(summary.error().kind, (is_file_damaged ? "" : path + ": ") + summary.error().message);
  state.summary = *std::move(summary);
  return state;
}

bool has_small_state(env::Files& files, env::Files& journal) {
  constexpr uint64_t kSmallBytes = 32 << 20;
  const auto snapshots = complete_snapshots(files).value_or(std::vector<storage::SnapshotFile>());
  const auto footer = snapshots.empty() ? std::nullopt : read_footer(files, snapshot_path(snapshots.back()));
  uint64_t bytes = footer ? footer->raw_bytes : 0;
  const auto add = [&bytes](const consensus::Entry& entry) { return (bytes += entry.payload.size()) <= kSmallBytes; };
  // The caller reports a journal that cannot be read.
  if (bytes <= kSmallBytes) (void)read_log(journal, snapshots.empty() ? Index() : snapshots.back().meta.index, add);
  return bytes <= kSmallBytes;
}

bool has_its_end(env::Files& files, const std::string& path) {
  return read_footer(files, path).has_value();
}

Error written_by_newer_release(Index index) {
  return {ErrorKind::unsupported,
          "log entry " + to_string(index) + " was written by a newer release: run this command with that release"};
}

Result<HeldState> read_held_state(env::Files& files, env::Files& journal, const Extent& extent) {
  if (auto full = refuse_witness(journal); !full) return std::unexpected(full.error());
  HeldState held;
  held.service = std::make_unique<state::Service>();
  if (auto loaded = load_newest_snapshot(files, extent, &held); !loaded) return std::unexpected(loaded.error());

  Replayer replayer(extent, &held);
  const auto replay = [&](const consensus::Entry& entry) {
    if (entry.index == held.at.index.next()) return replayer.take(entry);
    ++held.left_out;
    return true;
  };
  const Index snapshot = held.at.index;
  const auto read = read_log(journal, snapshot, replay);
  if (!read) return std::unexpected(read.error());
  for (const std::string& damage : read->damage) log::warning("journal", "damage found: " + damage);
  held.at.cell = read->header.cell;
  held.replica = read->header.replica;
  held.engine = read->header.engine;
  held.promised = read->last_batch.hard_state.promised;
  held.committed = std::max(read->committed, held.at.index);

  // In a log that was copied from a leader, entries that follow another one than the snapshot's are void.
  const bool follows = !consensus::copies_a_log(held.engine) || held.at.index > snapshot || !read->ballot_at_start ||
                       *read->ballot_at_start == held.at.ballot;
  if (extent.undecided && follows && !CONCLAVE_PLANT(undecided_left_out)) {
    for (const consensus::Entry& entry : read->undecided) {
      if (!replay(entry)) break;
    }
  }
  if (const auto index = replayer.unreadable()) return std::unexpected(written_by_newer_release(*index));
  if (replayer.ended()) held.left_out = 0;
  held.whole = replayer.ended() || (held.at.index >= held.committed && held.left_out == 0);
  held.at.zxid = held.service->last_zxid();
  return held;
}

}  // namespace conclave::backup
