// Faults of disks.
#include <algorithm>

#include "sim/cluster/faults/nemesis.h"
#include "sim/cluster/plan/removal.h"

namespace conclave::sim {

bool Nemesis::strike_disk(const Fault& fault, Random& choice) {
  const auto id = resolve(fault.target, choice);
  if (!id) return false;
  Disk& disk = world_.host(*id).disk();
  switch (fault.kind) {
    case FaultKind::disk_stall:
      if (disk.stalled()) return false;
      disk.stall();
      undo_after(fault.lasting, [&disk] { disk.release(); });
      return true;
    case FaultKind::disk_error:
      may_end_.insert(*id);
      disk.inject({.on = {DiskOperation::write, DiskOperation::sync, DiskOperation::sync_directory,
                          DiskOperation::rename, DiskOperation::create, DiskOperation::resize},
                   .effect = DiskEffect::io_error,
                   .nth = fault.amount + 1});
      return true;
    case FaultKind::disk_slow: {
      const auto delay = [&options = disk.options()](int64_t us) {
        options.sync_time_min.us += us;
        options.sync_time_max.us += us;
      };
      const auto us = static_cast<int64_t>(std::min<uint64_t>(fault.amount, UINT32_MAX));
      delay(us);
      undo_after(fault.lasting, [delay, us] { delay(-us); });
      return true;
    }
    case FaultKind::disk_taken:
    case FaultKind::disk_full: {
      may_end_.insert(*id);
      disk.options().capacity_bytes = fault.kind == FaultKind::disk_full ? disk.used_bytes() : 0;
      undo_after(fault.lasting, [&disk] { disk.options().capacity_bytes = DiskOptions().capacity_bytes; });
      return true;
    }
    case FaultKind::disk_read_only: {
      may_end_.insert(*id);
      const DiskFaultId rule = disk.inject({.on = kChangingOperations, .per_million = 1'000'000});
      undo_after(fault.lasting, [&disk, rule] { disk.remove_fault(rule); });
      return true;
    }
    case FaultKind::delete_files:
      if (!cell_.up(*id) || cell_.is_witness(*id)) return false;
      cell_.engine_checks().note_snapshot_removed(*id);
      for (const FileInfo& file : disk.files()) disk.remove(file.name);
      return true;
    case FaultKind::bit_rot:
      return rot(*id, fault.amount != 0, choice);
    case FaultKind::misdirected_write:
      // A second one on the same disk could land on all that bears witness to the first.
      if (!atlas_.may_damage(*id) || !misdirected_.insert(*id).second) return false;
      damage(*id);
      disk.inject({.on = {DiskOperation::write}, .effect = DiskEffect::misdirect, .nth = fault.amount + 1});
      return true;
    default:
      return false;
  }
}

// While the process runs, which ends some time later, or while it is down.
bool Nemesis::remove_files(const Fault& fault, Random& choice) {
  const auto id = resolve(fault.target, choice);
  if (!id || fault.amount == 0 || fault.amount > kRemovals) return false;
  const bool while_it_runs = choice.chance(1, 2);
  Disk& disk = world_.host(*id).disk();
  const RemovedFiles removed = files_to_remove(static_cast<Removal>(fault.amount), disk.files(), choice);
  // Where members change, nobody knows on whom the cell will depend.
  const bool may_harm = cell_.plan().spares == 0 && atlas_.may_damage(*id);
  if (removed.names.empty() || (!removed.harmless && !may_harm)) return false;
  if (!removed.harmless) damage(*id);
  cell_.engine_checks().note_snapshot_removed(*id);
  if (!while_it_runs) crash(*id, Crash::kill, 0, fault.lasting);
  for (const std::string& name : removed.names) disk.remove(name);
  // Without journal and identity it starts as one that lost its disk (B38). While it runs it may go on to remove the
  // only segment that is left, when a snapshot covers it.
  const auto is_lost = [&disk] {
    return std::ranges::none_of(disk.files(), [](const FileInfo& file) {
      return file.name.starts_with("journal/segment-") || file.name == "journal/identity";
    });
  };
  if (!while_it_runs) {
    if (is_lost()) cell_.engine_checks().note_set_back(*id);
    return true;
  }
  if (is_lost()) cell_.engine_checks().note_emptied(*id);
  undo_after(fault.lasting, [this, id = *id, is_lost] {
    crash(id, Crash::kill, 0, Duration::millis(100));
    if (is_lost()) cell_.engine_checks().note_set_back(id);
  });
  return true;
}

bool Nemesis::mount_foreign_disk(const Fault& fault, Random& choice) {
  const auto id = resolve(fault.target, choice);
  if (!id || cell_.is_witness(*id) || cell_.replicas().size() < 2) return false;
  cell_.start_on_foreign_disk(*id);
  restart_after(*id, fault.lasting);
  return true;
}

void Nemesis::damage(ReplicaId id) {
  atlas_.damage(id);
  cell_.engine_checks().note_damaged(id);
}

bool Nemesis::rot(ReplicaId id, bool in_last_write, Random& choice) {
  if (!atlas_.may_damage(id)) return false;
  Disk& disk = world_.host(id).disk();
  if (in_last_write) {
    const uint64_t place = choice.u64();
    if (!disk.corrupt_last_write(place, static_cast<uint8_t>(1u << choice.below(8)))) return false;
    damage(id);
    return true;
  }
  const auto files = disk.files();
  if (files.empty()) return false;
  const auto& file = files[choice.below(files.size())];
  if (file.size == 0) return false;
  damage(id);
  // Most of a preallocated segment is empty: aim at the beginning, where the data is.
  const uint64_t reach = choice.chance(3, 4) ? std::min<uint64_t>(file.size, 64 << 10) : file.size;
  const auto mask = static_cast<uint8_t>(1u << choice.below(8));
  disk.corrupt(file.name, choice.below(reach), mask);
  return true;
}

}  // namespace conclave::sim
