#include "replica/vitals/fitness.h"

#include <algorithm>

namespace conclave::replica {

Ailment Fitness::diagnose(const Symptoms& symptoms) const {
  if (failing_for_ >= timeout_) return Ailment::disk_error;
  if (full_for_ >= timeout_) return Ailment::disk_full;
  if (symptoms.has_disk_error) return Ailment::none;  // A journal that waits for the error to end has not stalled.
  const Duration limit = std::clamp(symptoms.sync_time_of_others.value_or(timeout_ * 5) * 4, timeout_, timeout_ * 5);
  if (symptoms.journal_disk.current() >= limit) {
    return symptoms.journal_lacks_space ? Ailment::disk_full : Ailment::disk_stalled;
  }
  const bool is_still_slow = ailment_ == Ailment::disk_stalled && symptoms.journal_disk.recent() >= limit / 2;
  // The check of the data directory may wait while a large snapshot is synced or verified.
  if ((is_still_slow && gives_way()) || symptoms.data_disk.current() >= timeout_ * 30) return Ailment::disk_stalled;
  // One large transaction, or its watch events, can take seconds.
  const bool is_stuck = applying_.current() >= (symptoms.blocking_snapshot ? limit : timeout_ * 10);
  return is_stuck ? Ailment::not_applying : Ailment::none;
}

void Fitness::sample(const Symptoms& symptoms, Duration elapsed) {
  const auto count = [elapsed](Duration* time, bool holds) { *time = holds ? *time + elapsed : Duration{0}; };
  applying_.sample(symptoms.has_work_to_apply, symptoms.applied.value + symptoms.blocking_snapshot.value_or(0),
                   elapsed);
  if (symptoms.applied >= next_to_apply_ && behind_for_ < lag_max_ / 2) is_stale_ = false;
  count(&behind_for_, symptoms.applied < next_to_apply_);
  is_stale_ = is_stale_ || behind_for_ >= lag_max_;
  has_master_ = symptoms.has_master;
  if (symptoms.applied >= next_to_apply_) next_to_apply_ = symptoms.cell_committed;
  count(&full_for_, symptoms.is_disk_full);
  count(&failing_for_, symptoms.has_disk_error);
  const std::optional<Duration> others = symptoms.sync_time_of_others;
  count(&others_healthy_for_, others && *others <= std::max(timeout_, symptoms.journal_disk.recent() / 4));

  const Ailment found = diagnose(symptoms);
  count(&calm_for_, found == Ailment::none);
  if (found != Ailment::none || !gives_way() || calm_for_ >= timeout_ * 3) ailment_ = found;
  is_stuck_ = found != Ailment::none && (found != Ailment::disk_full || symptoms.journal_disk.current() >= timeout_);

  if (ailment_ != Ailment::none) goal_ = symptoms.cell_committed;
  if (found != Ailment::none && behind_for_ >= timeout_) {
    is_withdrawn_ = true;
  } else if (!gives_way() && symptoms.applied >= goal_) {
    is_withdrawn_ = false;
  }
}

}  // namespace conclave::replica
