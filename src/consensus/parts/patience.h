// How long a silence is borne beyond what is configured: a machine that has much to do delays signs of life, and a cell
// is to change its master for a reason only (FD-02).
//
//   1  Time in which this replica itself stood still is no silence of the others: what they sent meanwhile may not have
//      been read yet. Deadlines that end a silence are moved by what passes() returns.
//   2  Timeouts leave room for a multiple of the longest delay of the last seconds: of own ticks, of own writes to the
//      disk, of answers to a campaign, and of signs of life that came late after all. A silence that does not end
//      teaches nothing: who crashed stays suspected.
//   3  Less than a tick is no delay, and the room is never more than kRoomMax. Without Config::distance_max there is
//      none, nor before there ever was anybody to listen to: then clocks may jump.
//   4  An outage is not a delay: neither a pause that is longer than kRoomMax, nor one during which this replica was
//      replaced as the master.
//   5  No promise to a lease and no lease depends on any of this.
// Volatile. Pure.
#pragma once

#include <algorithm>
#include <utility>

#include "base/time.h"
#include "consensus/api/engine.h"
#include "consensus/api/state_fold.h"

namespace conclave::consensus {

class Patience {
 public:
  explicit Patience(const Config& config)
      : tick_(config.tick),
        heartbeat_(config.heartbeat),
        timeout_(config.election_timeout_min),
        max_(std::min(config.distance_max, kRoomMax)) {}

  // The room that timeouts leave.
  Duration get() const;
  Duration added_to(Duration timeout) const { return timeout + get(); }

  // With every event, before all else. Returns how long this replica stood still, as far as that was not told yet. A
  // tick that is late by less than another one is as usual.
  Duration passes(Instant now, bool is_tick);

  // Whoever is listened to, a master or a quorum, was heard at `at`.
  void heard(Instant at) {
    if (heard_ < at) paused(at - std::exchange(heard_, at) - heartbeat_ - tick_);
  }
  // Somebody else is listened to from now on.
  void listen(Instant now) { heard_ = now; }

  // Number `persist` is on its way to the disk; everything up to it is there. Disks that take less than a heartbeat are
  // as usual, whatever the machine does.
  void writes(uint64_t persist, Instant now) {
    if (timed_write_ == 0) timed_write_ = persist, written_from_ = now;
  }
  void written(uint64_t persist, Instant now) {
    if (timed_write_ != 0 && timed_write_ <= persist) timed_write_ = 0, late(now - written_from_ - heartbeat_);
  }

  // Something took so much longer than it should.
  void late(Duration delay) { lately_ = std::max(lately_, delay); }

  // This replica is no longer the master.
  void deposed(Instant now);

  void fold(StateFold& fold) const;

 private:
  bool listens() const { return heard_.us != INT64_MIN / 2; }
  void paused(Duration time) {
    if (time <= kRoomMax) late(time);
  }

  static constexpr Duration kRoomMax = Duration::seconds(1);
  static constexpr int64_t kRoom = 4;  // times the longest delay: as TCP takes four times the deviation (RFC 6298)
  static constexpr Duration kSpan = Duration::seconds(5);  // a delay is remembered for one to two of these

  Duration tick_;
  Duration heartbeat_;
  Duration timeout_;
  Duration max_;
  Instant resumed_at_{INT64_MIN / 2};  // after a pause that was longer than the election timeout
  Instant ticked_at_{INT64_MIN / 2};
  Duration told_{0};  // since then, by passes()
  Instant heard_{INT64_MIN / 2};
  uint64_t timed_write_ = 0;  // 0: none
  Instant written_from_;
  Duration before_{0};
  Duration lately_{0};
  Instant turn_at_{INT64_MIN / 2};
};

}  // namespace conclave::consensus
