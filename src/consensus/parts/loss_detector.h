// Whether something that a peer was sent is lost: two heartbeats in a row that were sent after it and answered without
// any progress prove it. Slow disks do not, since what a peer has received does not wait for them (B10).
// A heartbeat that overtakes entries proves nothing, and must not be watched. Pure.
#pragma once

#include <optional>

#include "base/ids.h"
#include "base/time.h"
#include "consensus/api/state_fold.h"

namespace conclave::consensus {

class LossDetector {
 public:
  // A heartbeat left at `at`, when all up to `last` was sent and all up to `received` known to have arrived. One is
  // watched at a time.
  void heartbeat_sent(Instant at, Index last, Index received) {
    if (!watched_) watched_ = Heartbeat{.at = at, .last = last, .received = received};
  }
  // The heartbeat sent at `sent` was answered; by now all up to `received` has arrived. True: something is lost.
  bool heartbeat_answered(Instant sent, Index received) {
    if (!watched_ || sent < watched_->at) return false;
    const bool progress = received >= watched_->last || received > watched_->received;
    watched_.reset();
    fruitless_ = progress ? 0 : fruitless_ + 1;
    return fruitless_ >= 2;
  }
  void fold(StateFold& fold) const {
    fold.add(fruitless_, watched_.has_value());
    if (!watched_) return;
    fold.elapsed(watched_->at);
    fold.add(watched_->last, watched_->received);
  }

 private:
  struct Heartbeat {
    Instant at;
    Index last;
    Index received;
  };
  std::optional<Heartbeat> watched_;
  int fruitless_ = 0;  // in a row
};

}  // namespace conclave::consensus
