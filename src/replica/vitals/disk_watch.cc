#include "replica/vitals/disk_watch.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace conclave::replica {
namespace {

// A failure is not fatal, because nothing depends on the contents of the file.
bool sync_probe_file(env::Files& files) {
  constexpr const char* kName = "PROBE";
  auto file = files.open(kName, env::Files::Open::read_write);
  if (!file) file = files.open(kName, env::Files::Open::create_new);
  return file && (*file)->write_and_sync(0, "The server syncs this file to check that the disk responds.\n");
}

}  // namespace

DiskUse DiskWatch::use() const {
  return {.data_room = std::max(rooms_.data, rooms_before_.data),
          .journal_room = std::max(rooms_.journal, rooms_before_.journal),
          .is_shared = &world_.files == &world_.journal_files,
          .snapshots = keeper_.usage(),
          .journal = journal_.usage(),
          .state_bytes = service_.memory_bytes()};
}

void DiskWatch::sample(Duration elapsed, bool is_urgent, bool is_dispensable) {
  const DiskUse now = use();
  if (free_bytes_) budget_ = budget_for(now);
  keeper_.set_budget(budget_.snapshots);
  // If the data has outgrown only this disk, the remaining space is kept for a smaller snapshot from the master.
  const bool has_outgrown = is_dispensable && keeper_.waits_after_failure();
  budget_.journal.admits_held_batch = !keeper_.is_freeing_space() && !has_outgrown;
  journal_.adapt(budget_.journal);
  is_journal_held_ = now.journal.is_held;
  journal_lacks_space_ = now.journal.lacks_space;

  const bool is_busy = now.journal.is_writing || is_probing_;
  const uint64_t syncs_before = std::exchange(syncs_, now.journal.syncs + probes_);
  idle_for_ = is_busy || syncs_ != syncs_before ? Duration{0} : idle_for_ + elapsed;
  journal_disk_.sample(is_busy, syncs_, elapsed);
  data_disk_.sample(is_measuring_ && !now.is_shared, measurements_, elapsed);
  if (interval_ == Duration{0}) {
    if (idle_for_ >= Duration::seconds(1)) journal_disk_ = {};  // No probe will show that the disk has recovered.
    return;
  }
  if (idle_for_ >= (is_urgent ? interval_ / 5 : interval_ * 2)) probe();
  if (!is_measuring_ && world_.clock.now() >= next_measurement_) measure();
}

void DiskWatch::measure() {
  is_measuring_ = true;
  next_measurement_ = world_.clock.now() + interval_;
  const auto free = std::make_shared<std::optional<Rooms>>();
  world_.snapshot_worker.submit(
      [data = &world_.files, journal = &world_.journal_files, probes = measurements_ % 8 == 0, free] {
        if (probes && data != journal) sync_probe_file(*data);
        const Result<uint64_t> of_data = data->free_bytes();
        const Result<uint64_t> of_journal = data == journal ? of_data : journal->free_bytes();
        if (of_data && of_journal) *free = Rooms{*of_data, *of_journal};
      },
      alive_.guard([this, free] {
        is_measuring_ = false;
        ++measurements_;
        if (!*free) return;
        const auto [data, journal] = **free;
        const DiskUse own = use();
        free_bytes_ = std::min(data, journal);
        rooms_before_ = std::exchange(rooms_, {data + own.in_data_directory(), journal + own.in_journal_directory()});
      }));
}

void DiskWatch::probe() {
  is_probing_ = true;
  idle_for_ = Duration{0};
  const auto has_synced = std::make_shared<bool>(false);
  world_.journal_worker.submit([files = &world_.journal_files, has_synced] { *has_synced = sync_probe_file(*files); },
                               alive_.guard([this, has_synced] {
                                 is_probing_ = false;
                                 if (*has_synced) ++probes_;
                               }));
}

}  // namespace conclave::replica
