#include "sim/cluster/disaster/archiver.h"

#include <array>
#include <fmt/format.h>
#include <utility>

#include "sim/cluster/disaster/workbench.h"
#include "storage/identity.h"
#include "storage/journal/journal_recovery.h"

namespace conclave::sim {

Archiver::Archiver(Cell& cell, const Atlas& atlas)
    : cell_(cell),
      atlas_(atlas),
      random_(static_cast<uint64_t>(cell.plan().seed) ^ 0xA4C1),
      checks_(cell),
      active_(cell.plan().archive_every > Duration{0}) {
  if (!active_) return;
  host().env();  // begins its first life
  host().disk().options().torn_writes = true;
  schedule();
}

void Archiver::schedule() {
  const auto pause = random_.between(1, 2 * static_cast<uint64_t>(cell_.plan().archive_every.us));
  cell_.world().scheduler().after(Duration::micros(static_cast<int64_t>(pause)), [this] {
    if (!active_) return;
    update();
    schedule();
  });
}

void Archiver::update() {
  if (source_ == ReplicaId() || random_.chance(1, 8))
    source_ = cell_.replicas()[random_.below(cell_.replicas().size())];
  if (cell_.has_foreign_disk(source_)) return;  // an empty archive would begin with the other cell's history
  const env::World source = Workbench(cell_.world()).with(cell_.world().host(source_).disk().image());
  if (archive_ == nullptr) {
    archive_ = std::make_unique<backup::Archive>(host().env().files,
                                                 static_cast<uint64_t>(cell_.plan().journal_segment_bytes) / 4);
  }
  const bool faulty = plan_fault();
  const auto updated = archive_->update({source.files, source.files});
  host().end_faults();

  std::optional<Index> committed;
  if (updated) {
    gaps_ += updated->gaps.size();
    const auto journal = storage::recover_journal(source.files, storage::kJournalDirectory, Index());
    committed = journal ? journal->hard_state.committed : Index();
  } else if (faulty) {
    const ErrorKind kind = updated.error().kind;
    if (!host().running() || kind == ErrorKind::io || kind == ErrorKind::no_space) ++faults_;
  } else if (atlas_.intact(source_)) {
    const auto held = backup::read_held_state(source.files, source.files, {});
    if (held && held->at.zxid != Zxid()) {
      checks_.complain(fmt::format("replica {} cannot be archived: {} (R4)", source_.value, updated.error().message));
    }
  }
  // A timer starts a new process for each update.
  if (!host().running() || random_.chance(1, 3)) restart(random_.chance(1, 2) ? Crash::kill : Crash::power_cut);
  checks_.check(host().env().files, committed);
}

bool Archiver::plan_fault() {
  if (!random_.chance(1, 3)) return false;
  const uint64_t call = random_.between(1, random_.chance(1, 2) ? 7 : 25);
  constexpr std::array kEffects = {DiskEffect::io_error, DiskEffect::no_space,  DiskEffect::kill,
                                   DiskEffect::kill,     DiskEffect::power_cut, DiskEffect::power_cut};
  const DiskEffect effect = kEffects.at(random_.below(kEffects.size()));
  // The virtual disk may drop a rename for good if the process dies in the sync of its directory. A kill cannot do
  // that.
  constexpr DiskOperations kKillable = {DiskOperation::create, DiskOperation::write,  DiskOperation::resize,
                                        DiskOperation::sync,   DiskOperation::rename, DiskOperation::make_directory};
  host().disk().inject(
      {.on = effect == DiskEffect::kill ? kKillable : kChangingOperations, .effect = effect, .nth = call});
  return true;
}

void Archiver::restart(Crash how) {
  archive_.reset();
  host().crash(how);
  host().restart();
}

void Archiver::finish() {
  if (!std::exchange(active_, false)) return;
  restart(Crash::power_cut);
  checks_.check_all(host().env().files);
}

void Archiver::count(RunFigures* figures) const {
  figures->archive_restores = checks_.restores();
  figures->archive_gaps = gaps_;
  figures->archiver_faults = faults_;
}

}  // namespace conclave::sim
