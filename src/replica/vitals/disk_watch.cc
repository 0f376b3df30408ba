#include "replica/vitals/disk_watch.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/plant.h"
#include "replica/log/recovery.h"

namespace conclave::replica {
namespace {

constexpr uint64_t kReserveBytesMax = 64 << 20;  // twice the writes that can be in flight

// Nothing depends on the contents of the file. After an error it is replaced, so that no failed sync is repeated.
Result<> sync_probe_file(env::Files& files) {
  constexpr const char* kName = "PROBE";
  auto file = files.open(kName, env::Files::Open::read_write);
  if (!file && file.error().kind == ErrorKind::not_found) file = files.open(kName, env::Files::Open::create_new);
  const Result<> synced =
      file ? (*file)->write_and_sync(0, "The server syncs this file to check that the disk responds.\n")
           : std::unexpected(file.error());
  if (!synced) (void)files.remove(kName);
  return synced;
}

std::optional<Error> error_of(const auto& result) {
  return result ? std::nullopt : std::optional(result.error());
}

}  // namespace

DiskUse DiskWatch::use() const {
  const bool is_shared = &world_.files == &world_.journal_files;
  return {.data_room = (is_shared ? journal_room_ : data_room_).room(),
          .journal_room = journal_room_.room(),
          .is_shared = is_shared,
          .snapshots = keeper_.usage(),
          .journal = journal_.usage(),
          .state_bytes = service_.counted_bytes()};
}

std::string DiskWatch::error() const {
  for (const std::optional<Error>* error : {&journal_error_, &data_error_, &keeper_.disk_error()}) {
    if (*error && (*error)->kind != ErrorKind::no_space) return (*error)->message;
  }
  return {};
}

void DiskWatch::sample(Duration elapsed, bool is_urgent, bool is_dispensable) {
  const DiskUse now = use();
  if (free_bytes_) budget_ = budget_for(now);
  const uint64_t limit = std::min<uint64_t>(journal_room_.limit(), INT64_MAX);
  budget_.journal.quota = limit - std::min(limit, now.is_shared ? now.snapshots.bytes : 0);
  keeper_.set_budget(budget_.snapshots);
  // If the data has outgrown only this disk, the remaining space is kept for a smaller snapshot from the master.
  const bool has_outgrown = is_dispensable && keeper_.waits_after_failure();
  budget_.journal.admits_held_batch = !keeper_.is_freeing_space() && !has_outgrown;
  journal_.adapt(budget_.journal);
  is_journal_held_ = now.journal.is_held;
  journal_lacks_space_ = now.journal.lacks_space();
  if (std::exchange(journal_syncs_, now.journal.syncs) != now.journal.syncs) probe_error_.reset();
  journal_error_ = now.journal.obstacle ? now.journal.obstacle : probe_error_;

  const bool is_busy = now.journal.is_writing || is_probing_;
  const uint64_t syncs_before = std::exchange(syncs_, now.journal.syncs + probes_);
  idle_for_ = is_busy || syncs_ != syncs_before ? Duration{0} : idle_for_ + elapsed;
  journal_disk_.sample(is_busy, syncs_, elapsed);
  data_disk_.sample(is_measuring_ && !now.is_shared, measurements_, elapsed);
  if (interval_ == Duration{0}) {
    if (idle_for_ >= Duration::seconds(1)) journal_disk_ = {};  // No probe will show that the disk has recovered.
    return;
  }
  if (idle_for_ >= (is_urgent || probe_error_ ? interval_ / 5 : interval_ * 2)) probe();
  if (!is_measuring_ && world_.clock.now() >= next_measurement_) measure(now);
}

void DiskWatch::measure(const DiskUse& now) {
  struct Measurement {
    storage::ReserveRequest of_journal, of_data;
    Result<storage::FreeSpace> journal = {}, data = {};
    std::optional<Result<>> probe = {};
  };
  is_measuring_ = true;
  const Instant time = world_.clock.now();
  next_measurement_ = time + interval_;
  if (std::exchange(journal_space_errors_, now.journal.space_errors) != now.journal.space_errors) {
    journal_room_.note_failed_allocation();
  }
  if (std::exchange(snapshot_space_errors_, now.snapshots.space_errors) != now.snapshots.space_errors) {
    (now.is_shared ? journal_room_ : data_room_).note_failed_allocation();
  }
  const bool is_tight = budget_.journal.is_tight || is_full();
  const bool is_short = is_tight || now.state_bytes > budget_.state_bytes_max / 2;
  const uint64_t reserve_max = is_tight ? 0 : std::min(kReserveBytesMax, journal_segment_bytes(options_));
  const auto taken =
      std::make_shared<Measurement>(journal_room_.request(now.in_journal_directory(), reserve_max, is_short, time),
                                    data_room_.request(now.in_data_directory(), 0, is_short, time));
  world_.snapshot_worker.submit(
      [data = &world_.files, journal = &world_.journal_files, probes = measurements_ % 8 == 0 || data_error_, taken] {
        taken->journal = storage::adjust_reserve(*journal, taken->of_journal);
        if (data == journal) return;
        if (probes) taken->probe = sync_probe_file(*data);
        taken->data = storage::adjust_reserve(*data, taken->of_data);
      },
      alive_.guard([this, taken] {
        is_measuring_ = false;
        ++measurements_;
        data_error_ = !taken->journal ? error_of(taken->journal)
                      : !taken->data  ? error_of(taken->data)
                                      : error_of(taken->probe.value_or(Result<>()));
        if (!taken->journal || !taken->data) return;
        const DiskUse own = use();
        journal_room_.take(taken->of_journal, *taken->journal, own.in_journal_directory(), world_.clock.now());
        if (!own.is_shared) data_room_.take(taken->of_data, *taken->data, own.in_data_directory(), world_.clock.now());
        free_bytes_ = std::min(journal_room_.free_bytes(), own.is_shared ? UINT64_MAX : data_room_.free_bytes());
      }));
}

void DiskWatch::probe() {
  is_probing_ = true;
  idle_for_ = Duration{0};
  const auto synced = std::make_shared<Result<>>();
  world_.journal_worker.submit([files = &world_.journal_files, synced] { *synced = sync_probe_file(*files); },
                               alive_.guard([this, synced] {
                                 is_probing_ = false;
                                 if (*synced) ++probes_;
                                 if (!CONCLAVE_PLANT(failed_probe_ignored)) probe_error_ = error_of(*synced);
                               }));
}

}  // namespace conclave::replica
