// Decides how long a connection may let its client believe that the session is alive. Pure.
//
// A session lasts for its timeout from the last heartbeat that the master has confirmed. A client trusts its session
// for two thirds of the timeout from the last byte that it received, and a close may never reach it. Therefore:
//   H1  In the first third after that heartbeat, anything may be sent. Later output waits until a newer heartbeat is
//       confirmed.
//   H2  If none is confirmed after two thirds, the connection closes. The client has the rest to find another replica.
//   H3  A client that has sent no newer heartbeat still gets its watch events, since some libraries ping less often.
//       Its connection then closes shortly before the timeout, unless it sends a heartbeat.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace conclave::frontend::zookeeper {

class Heartbeats {
 public:
  Heartbeats() = default;
  // `asked_at` is the time of the connect request, which counts as confirmed once the master has granted it.
  Heartbeats(Duration timeout, Instant asked_at) : sixth_(timeout / 6), confirmed_at_(asked_at), newest_{0, asked_at} {}

  // Records a heartbeat that goes to the master in this batch.
  void add(uint64_t batch, Instant now) {
    newest_ = {batch, now};
    if (!is_waiting_) waits_since_ = now;
    if (!is_waiting_ || oldest_.batch == batch) oldest_ = newest_;
    is_waiting_ = true;
  }
  // Batches between the oldest and the newest are not remembered, which can only delay a confirmation.
  void confirm_up_to(uint64_t batch) {
    if (!is_waiting_ || batch < oldest_.batch) return;
    is_waiting_ = batch < newest_.batch;
    confirmed_at_ = is_waiting_ ? oldest_.at : newest_.at;
    oldest_ = newest_;
    waits_since_ = newest_.at;
  }

  uint64_t newest_batch() const { return newest_.batch; }
  bool has_recent(Instant now) const { return now < newest_.at + sixth_; }
  bool is_fresh(Instant now) const { return now <= confirmed_at_ + sixth_ * 2 + kPingJitter; }
  bool may_send(Instant now) const { return is_fresh(now) || (!is_waiting_ && !must_close(now)); }
  bool must_close(Instant now) const {
    if (!is_waiting_) return now >= confirmed_at_ + sixth_ * 6 - std::min(sixth_, kTimeToClose);
    return now >= std::max(confirmed_at_ + sixth_ * 4, waits_since_ + sixth_);  // a late ping needs time, too
  }

 private:
  // A punctual ping is answered at once. The master adds at least twice this much to every timeout.
  static constexpr Duration kPingJitter = Duration::millis(10);
  static constexpr Duration kTimeToClose = Duration::millis(500);  // deadlines are checked four times a second

  struct Heartbeat {
    uint64_t batch = 0;
    Instant at;
  };

  Duration sixth_;  // of the session timeout
  Instant confirmed_at_;
  Heartbeat newest_;
  // The other two fields are valid while some heartbeat waits for its confirmation.
  bool is_waiting_ = false;
  Heartbeat oldest_;
  Instant waits_since_;
};

}  // namespace conclave::frontend::zookeeper
