#include "sim/cluster/disaster/saved_state.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "admin/backup/core/new_cell.h"
#include "storage/identity.h"
#include "storage/journal/journal_recovery.h"

namespace conclave::sim {

void Saving::complain(ReplicaId id, const std::string& what) {
  cell_.findings().add("disaster", fmt::format("what was saved from the disk of replica {} {}", id.value, what));
}

std::optional<backup::HeldState> Saving::read(ReplicaId id, const backup::Extent& extent, Zxid applied) {
  const env::World env = workbench_.with(cell_.world().host(id).disk().image());
  auto held = backup::read_held_state(env.files, env.files, extent);
  if (held && cell_.is_witness(id) && atlas_.intact(id)) complain(id, "is a state, though it is a witness");
  if (held) return *std::move(held);
  if (atlas_.intact(id) && applied != Zxid()) {
    complain(id, fmt::format("is nothing, though its disk is in order: {}", held.error().message));
  }
  return std::nullopt;
}

std::optional<SavedState> Saving::save(ReplicaId id, const backup::Extent& extent, Zxid applied) {
  const auto held = read(id, extent, applied);
  if (!held) return std::nullopt;
  const bool goes_back = extent.zxid_max != Zxid(UINT64_MAX) || extent.time_ms_max != INT64_MAX;
  if (!held->whole && atlas_.intact(id) && !goes_back) {
    complain(id, fmt::format("lacks index {}, though its disk is in order", held->at.index.next().value));
  }
  if (!held->whole || held->at.zxid == Zxid()) return std::nullopt;
  check_history(id, *held);
  check_extent(id, *held, extent, applied);
  return through_file(*held);
}

std::optional<SavedState> Saving::through_file(const backup::HeldState& held) {
  const env::World env = workbench_.with();
  const auto file = backup::write_state(env.files, "backup", held.at, *held.service, {});
  auto service = std::make_unique<state::Service>();
  const auto at = file ? backup::load_state(env.files, "backup/" + file->name, *service)
                       : Result<storage::SnapshotMeta>(std::unexpected(file.error()));
  if (!at || service->digest() != held.service->digest()) {
    complain(held.replica, fmt::format("is not what its file holds: {}", at ? "another state" : at.error().message));
    return std::nullopt;
  }
  auto log = std::make_unique<LogRecorder>(cell_.log());
  log->forget_after(at->zxid);
  return SavedState{.service = std::move(service), .at = *at, .promised = at->ballot, .log = std::move(log)};
}

std::optional<SavedState> Saving::last_replica(ReplicaId id, bool undecided) {
  auto held = read(id, {}, Zxid());
  if (!held || held->at.index == Index()) return std::nullopt;
  check_history(id, *held);
  auto log = std::make_unique<LogRecorder>(cell_.log());
  log->forget_after(held->at.zxid);
  if (undecided) {
    const Index decided = held->at.index;
    held = read(id, {.undecided = true}, held->at.zxid);
    if (!held) return std::nullopt;
    check_accepted(id, *held, decided);
    add_undecided(*held, decided, log.get());
    if (held->at.zxid != log->last()) {
      complain(id, fmt::format("ends with {:#x}, and the last transaction that it had accepted was {:#x} (D3)",
                               held->at.zxid.value, log->last().value));
    }
  }
  if (held->at.zxid == Zxid()) return std::nullopt;
  return SavedState{
      .service = std::move(held->service), .at = held->at, .promised = held->promised, .log = std::move(log)};
}

// D1
void Saving::check_history(ReplicaId id, const backup::HeldState& held) {
  const Zxid zxid = held.at.zxid;
  if (zxid == Zxid()) return;
  const auto known = cell_.state_checks().digest_at(zxid);
  if (cell_.log().index_of(zxid) == Index()) {
    complain(id, fmt::format("ends with {:#x}, which never took effect (D1)", zxid.value));
  } else if (known && *known != held.service->digest()) {
    complain(id, fmt::format("differs from what the cell had at {:#x} (D1)", zxid.value));
  }
}

// D2
void Saving::check_extent(ReplicaId id, const backup::HeldState& held, const backup::Extent& extent, Zxid applied) {
  const auto& log = cell_.log().log();
  const auto next = std::ranges::upper_bound(log, held.at.zxid, {}, &check::Transaction::zxid);
  if (next != log.begin() && !extent.holds(std::prev(next)->zxid, std::prev(next)->time_ms)) {
    complain(id, fmt::format("ends with {:#x}, which is later than was asked for (D2)", held.at.zxid.value));
  }
  if (next != log.end() && next->zxid <= applied && extent.holds(next->zxid, next->time_ms)) {
    complain(id, fmt::format("ends with {:#x}; it lacks {:#x}, and {:#x} had been applied there when it was begun (D2)",
                             held.at.zxid.value, next->zxid.value, applied.value));
  }
}

// D3
void Saving::check_accepted(ReplicaId id, const backup::HeldState& held, Index decided) {
  if (!atlas_.intact(id)) return;
  const auto accepted = cell_.engine_checks().on_disk(id, decided);
  if (held.at.index < accepted.through) {
    complain(id, fmt::format("ends at index {}, and it had accepted everything up to {} (D3)", held.at.index.value,
                             accepted.through.value));
  }
  if (!held.whole && accepted.last <= held.at.index) {
    complain(id, fmt::format("is said to lack index {}, and it never had one there (D3)", held.at.index.next().value));
  }
}

void Saving::add_undecided(const backup::HeldState& held, Index decided, LogRecorder* log) {
  const env::World env = workbench_.with(cell_.world().host(held.replica).disk().image());
  const auto journal = storage::recover_journal(env.files, storage::kJournalDirectory, decided);
  if (!journal) return complain(held.replica, "cannot be read again: " + journal.error().message);
  for (const consensus::Entry& entry : journal->entries) {
    if (entry.index <= held.at.index) log->committed(entry);
  }
}

}  // namespace conclave::sim
