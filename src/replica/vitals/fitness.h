// Decides from a replica's own progress whether it has failed, and whether it must drop its clients (ADR 33). Pure.
// T is Options::stall_timeout.
//
// Invariants:
//   V1  A disk has stalled after T only if a quorum of other voters syncs four times as fast, and otherwise after 5 T.
//   V2  A replica gives way only to a quorum of other voters that has been healthy for T. A problem that all replicas
//       share therefore moves neither the mastership nor any client.
//   V3  A replica that has given way returns after 3 T without a symptom, and serves only when it has caught up.
//   V4  A failed replica keeps its clients for as long as its data is current, that is, while it has applied what was
//       committed T ago. Some programs restart when they lose their connection, and that would gain them nothing.
//   V5  Any replica drops its clients when its data is older than the lag limit, and serves again below half of that.
//       This holds only while it has a master, because read-only mode exists to serve old data during a partition.
#pragma once

#include <optional>

#include "base/ids.h"
#include "base/time.h"
#include "replica/vitals/stall.h"
#include "wire/admin/conditions.h"

namespace conclave::replica {

using wire::admin::Ailment;

struct Symptoms {
  Stall journal_disk = {};
  Stall data_disk = {};
  bool is_disk_full = false;
  bool has_disk_error = false;
  bool journal_lacks_space = false;
  bool has_work_to_apply = false;
  bool has_master = true;
  std::optional<uint64_t> blocking_snapshot = {};  // the progress of a snapshot for which applying has to wait
  Index applied = {};
  Index cell_committed = {};
  std::optional<Duration> sync_time_of_others = {};  // It is empty unless they are a healthy quorum.
};

class Fitness {
 public:
  Fitness(Duration timeout, Duration lag_max) : timeout_(timeout), lag_max_(lag_max) {}

  void sample(const Symptoms& symptoms, Duration elapsed);

  Ailment ailment() const { return ailment_; }
  // It has an ailment, and the others can do without it. A master hands over.
  bool gives_way() const { return ailment_ != Ailment::none && others_healthy_for_ >= timeout_; }
  bool has_failed() const { return is_withdrawn_ || is_stuck_ || gives_way(); }
  // It must serve no clients.
  bool is_withdrawn() const { return is_withdrawn_ || (is_stale_ && has_master_); }

 private:
  Ailment diagnose(const Symptoms& symptoms) const;

  const Duration timeout_;
  const Duration lag_max_;
  Stall applying_;
  Duration full_for_{0}, failing_for_{0}, others_healthy_for_{0}, calm_for_{0};
  Index next_to_apply_;  // The replica has known for `behind_for_` that this much is committed.
  Duration behind_for_{0};
  Ailment ailment_ = Ailment::none;
  bool is_stuck_ = false;
  bool is_withdrawn_ = false;
  bool is_stale_ = false;
  bool has_master_ = true;
  Index goal_;  // This much was committed when the ailment ended.
};

}  // namespace conclave::replica
