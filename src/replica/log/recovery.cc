#include "replica/log/recovery.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/codec/codec.h"
#include "base/crypto/cell_uid.h"
#include "base/log.h"
#include "base/probe.h"
#include "replica/log/entry_applier.h"
#include "replica/members/members.h"

namespace conclave::replica {

namespace {

// A voter that lost its disk can undo what it took part in choosing (B38).
constexpr const char* kStartingEmpty =
    "To rebuild this replica from its peers, move its data directory away (docs/operate/membership.md). It then "
    "forgets the writes that it acknowledged, so do this only while every other replica runs and is up to date, and "
    "for one replica at a time";

// What was known to be committed here and is gone counts as damaged: this replica abstains until its peers have told it
// again (B34: it never starts as if it had held nothing).
Result<> note_missing_positions(consensus::Recovered& log, size_t missing_max) {
  std::vector<Index> missing;
  auto entry = log.entries.begin();
  auto damaged = log.damaged.begin();
  for (Index i = log.snapshot_index.next(); i <= log.hard_state.committed; i = i.next()) {
    while (entry != log.entries.end() && entry->index < i) ++entry;
    while (damaged != log.damaged.end() && *damaged < i) ++damaged;
    const bool held = entry != log.entries.end() && entry->index == i;
    const bool known_damaged = damaged != log.damaged.end() && *damaged == i;
    if (!held && !known_damaged) missing.push_back(i);
    if (missing.size() > missing_max) {
      return fail(ErrorKind::corrupt,
                  "the journal says that everything up to index " + to_string(log.hard_state.committed) +
                      " was committed, but neither it nor a usable snapshot holds index " + to_string(missing.front()) +
                      " or later: files are missing. Restore them if you can. " + kStartingEmpty);
    }
  }
  log.damaged.insert(log.damaged.end(), missing.begin(), missing.end());
  std::ranges::sort(log.damaged);
  return {};
}

// The directory of a witness has another name, so that nothing takes its files for snapshots of an empty tree.
const char* snapshot_directory(const Options& options) {
  return options.consensus.witness ? "witness" : "snapshots";
}

Result<> load_log_start(storage::SnapshotStore& starts, const storage::SnapshotFile& file, state::Service& service) {
  Bytes state;
  auto loaded = starts.load(file, [&state](BytesView chunk) -> Result<> {
    state.append(chunk);
    return {};
  });
  Decoder in(state);
  const BytesView membership = in.bytes();
  if (loaded && (!in.done() || (!membership.empty() && !decode_members(membership)))) {
    loaded = fail(ErrorKind::corrupt, "the file has no valid member list");
  }
  if (!loaded) return fail(loaded.error().kind, "log start file " + file.name + ": " + loaded.error().message);
  service.set_membership(membership);
  return {};
}

}  // namespace

// A witness's journal is about as short as its log.
uint64_t journal_segment_bytes(const Options& options) {
  const uint64_t bytes =
      std::min(options.journal_segment_bytes, options.disk_bytes == 0 ? UINT64_MAX : options.disk_bytes / 32);
  if (!options.consensus.witness) return bytes;
  return std::min(bytes, std::max<uint64_t>(options.witness_log_bytes / 4, 1 << 20));
}

Bytes witness_state(BytesView membership) {
  Bytes state;
  Encoder(&state).bytes(membership);
  return state;
}

Result<> load_snapshot(storage::SnapshotStore& snapshots, const storage::SnapshotFile& file, state::Service& service) {
  const auto loader = service.begin_load();
  auto loaded = snapshots.load(file, [&loader](BytesView chunk) { return loader->feed(chunk); });
  if (loaded) loaded = loader->finish();
  return check_loaded(file, service, std::move(loaded));
}

Result<> check_loaded(const storage::SnapshotFile& file, const state::Service& service, Result<> loaded) {
  if (loaded) {
    if (auto membership = membership_of(service); !membership) loaded = std::unexpected(membership.error());
  }
  if (!loaded) return fail(loaded.error().kind, "snapshot " + file.name + ": " + loaded.error().message);
  return {};
}

Result<ReplicaOnDisk> recover(const env::World& world, const Options& options, FirstState first) {
  ReplicaOnDisk recovered;
  if (auto locked = world.files.lock(); !locked) return std::unexpected(locked.error());
  if (&world.journal_files != &world.files) {
    if (auto locked = world.journal_files.lock(); !locked) return std::unexpected(locked.error());
  }
  auto snapshots = storage::SnapshotStore::open(world.files, world.snapshot_worker, world.faults,
                                                snapshot_directory(options), options.cell);
  if (!snapshots) return std::unexpected(snapshots.error());
  recovered.snapshots = std::move(*snapshots);
  recovered.service = std::make_unique<state::Service>();

  const std::vector<storage::SnapshotFile> files = recovered.snapshots->list();
  // The journal reaches back to the second newest snapshot, or to the beginning when there are fewer (SnapshotKeeper).
  const Index journal_from = files.size() >= 2 ? files[1].meta.index : Index();
  bool loaded = files.empty();
  for (const storage::SnapshotFile& file : files) {
    if (file.meta.index < journal_from) break;
    const auto load = options.consensus.witness ? load_log_start : load_snapshot;
    const auto result = load(*recovered.snapshots, file, *recovered.service);
    if (result) {
      recovered.log.snapshot_index = file.meta.index;
      recovered.log.snapshot_ballot = file.meta.ballot;
      recovered.snapshot_state_bytes = recovered.service->counted_bytes();
      loaded = true;
      break;
    }
    // A snapshot of another cell: it is valid, and needed when the configuration is corrected.
    if (result.error().kind == ErrorKind::invalid_argument) return std::unexpected(result.error());
    // Without a file descriptor, nothing is known about the file.
    if (result.error().kind == ErrorKind::limit) return std::unexpected(result.error());
    CONCLAVE_PROBE("replica.snapshot-put-aside");
    log::error("replica", "quarantined a damaged snapshot", {{"file", file.name}, {"reason", result.error().message}});
    if (auto aside = recovered.snapshots->quarantine(file); !aside) return std::unexpected(aside.error());
  }
  if (!loaded) {
    if (files.size() >= 2) {
      return fail(ErrorKind::corrupt, "the two newest snapshots (" + files[0].name + ", " + files[1].name +
                                          ") are damaged and the journal does not reach back to an older one. " +
                                          kStartingEmpty);
    }
    recovered.service = std::make_unique<state::Service>();  // the journal still begins at the beginning
  }

  if (first.service != nullptr) {
    CONCLAVE_ASSERT(files.empty());
    recovered.service = std::move(first.service);
    recovered.log.snapshot_index = first.index;
    recovered.log.snapshot_ballot = first.ballot;
  }

  auto identity = storage::open_identity(world.journal_files, storage::kJournalDirectory, options.cell,
                                         options.consensus.self, world.entropy, options.consensus.witness);
  if (!identity) return std::unexpected(identity.error());
  recovered.identity = *std::move(identity);
  const CellUid of_snapshot = cell_uid(options.cell, recovered.service->cell_secret());
  if (are_different_cells(recovered.identity.uid, of_snapshot)) {
    return fail(ErrorKind::invalid_argument,
                "the journal and the snapshots belong to different cells (cell identities " +
                    uid_text(recovered.identity.uid) + " and " + uid_text(of_snapshot) +
                    "). Check replica.data_directory and replica.journal_directory, or empty both and run conclave "
                    "member replace");
  }

  recovered.snapshot = recovered.log.snapshot_index;
  const auto& founders = recovered.identity.founders.empty() ? options.founders : recovered.identity.founders;
  Members members(founders, options.addresses, *recovered.service);
  const auto lists_this_disk = [&] {
    const consensus::Member* const self = members.current().find(options.consensus.self);
    return self != nullptr && self->disk == recovered.identity.disk;
  };
  bool was_listed = recovered.identity.listed;
  std::optional<Error> unreadable;
  EntryApplier applier(*recovered.service);
  const auto replay = [&](const consensus::Entry& entry) {
    if (options.consensus.witness || unreadable) return false;  // a witness's whole log stays in memory
    Budget all = Budget::unlimited();
    recovered.service->postpone_packing(options.evaluator.state_limit());
    if (auto applied = applier.apply(entry, all.left(), all); !applied) return unreadable = applied.error(), false;
    if (entry.kind == consensus::EntryKind::membership) {
      was_listed = was_listed || lists_this_disk();
      members.apply(entry);
      was_listed = was_listed || lists_this_disk();
    }
    if (options.engine_observer != nullptr) options.engine_observer->on_replayed(entry);
    recovered.service->discarded().free_some(all);
    recovered.applied_transactions += applier.transactions();
    recovered.applied_bytes += entry.payload.size();
    recovered.log.snapshot_index = entry.index;
    recovered.log.snapshot_ballot = entry.ballot;
    return true;
  };
  auto opened = storage::Journal::open(world.journal_files, world.journal_worker, world.clock, world.faults,
                                       storage::kJournalDirectory,
                                       {.cell = options.cell,
                                        .replica = options.consensus.self,
                                        .engine = consensus::number_of(options.engine),
                                        .engine_title = consensus::title_of,
                                        .segment_bytes = journal_segment_bytes(options),
                                        .slow_sync = options.slow_sync,
                                        .on_sync = options.on_sync,
                                        .waits_for_space = true},
                                       recovered.snapshot, {.take = replay, .bytes_kept = options.log_bytes_in_memory});
  if (!opened) return std::unexpected(opened.error());
  if (unreadable) return std::unexpected(*unreadable);
  // The engine sees only the last of the replayed memberships, but must know whether any has listed this disk.
  if (std::exchange(recovered.identity.listed, was_listed) != was_listed) {
    const auto saved = storage::save_identity(world.journal_files, storage::kJournalDirectory, recovered.identity);
    if (!saved) return std::unexpected(saved.error());
  }
  recovered.journal = std::move(opened->journal);
  const Index snapshot_index = recovered.log.snapshot_index;
  const consensus::Ballot snapshot_ballot = recovered.log.snapshot_ballot;
  recovered.log = std::move(opened->recovered);
  recovered.log.snapshot_index = snapshot_index;
  recovered.log.snapshot_ballot = snapshot_ballot;
  recovered.log.membership = membership_of(*recovered.service)->membership;
  if (auto complete = note_missing_positions(recovered.log, options.missing_positions_max); !complete) {
    return std::unexpected(complete.error());
  }
  log::info("replica", "recovered",
            {{"snapshot", to_string(recovered.snapshot)},
             {"applied", to_string(snapshot_index)},
             {"entries", recovered.log.entries.size()},
             {"promised", to_string(recovered.log.hard_state.promised)},
             {"damaged", recovered.log.damaged.size()}});
  for (const Index index : recovered.log.damaged) {
    CONCLAVE_PROBE("replica.damaged-entry");
    log::warning("replica", "a journal entry is damaged; it will be repaired from the other replicas",
                 {{"index", to_string(index)}});
  }
  return recovered;
}

}  // namespace conclave::replica
