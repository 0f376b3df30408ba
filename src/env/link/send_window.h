// Limits the bulk data that is in flight on one connection, so that a heartbeat never waits long behind it, whether the
// queue would build up in the kernel, in a proxy or in a router. Pure.
//
// The sender puts marks between its data, and the receiver answers each mark with a receipt.
//
//   1  The window is the most that was delivered within one horizon, lately. The horizon is two round trips plus
//      kQueueTime. One round trip fills the link, and the other lets TCP repeat lost packets without losing speed.
//   2  The round trip is measured when nothing is in flight. Otherwise it would include this sender's own queue, and
//      both would keep growing. It still includes the queues of other senders on the link. So only one of the two
//      round trips follows the measurement, by at most kTripGrowthMax, and the other is the shortest ever seen.
//   3  If the path becomes longer than the horizon, the window collapses. So if the window is small, and the round trip
//      is long and steady, the horizon covers that path too. The queues of other senders are rarely steady.
//   4  A window that is not used shrinks to a restart size, because the link may have become slower meanwhile.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>

#include "base/time.h"

namespace conclave::env {

class SendWindow {
 public:
  static constexpr uint64_t kBytesMin = 8 << 10;
  static constexpr Duration kQueueTime = Duration::millis(25);
  static constexpr Duration kTripGrowthMax = Duration::millis(250);

  // Call it before the others, whenever time has passed.
  void advance(Instant now);
  uint64_t bytes() const { return bytes_; }
  uint64_t in_flight() const { return sent_ - delivered_; }
  uint64_t delivered() const { return delivered_; }
  uint64_t unmarked() const { return sent_ - marked_; }

  // Returns whether so many bytes may be sent now. If not, all that was sent needs a mark, and a receipt brings room.
  bool admits(uint64_t bytes, Instant now);
  // A mark must precede the next bytes, to measure the round trip.
  bool wants_probe() const { return is_draining_; }
  void on_sent(uint64_t bytes) { sent_ += bytes; }
  void on_mark(Instant now);
  // Returns false if no mark is waiting for a receipt.
  [[nodiscard]] bool on_receipt(Instant now);

 private:
  struct Point {
    Instant at;
    uint64_t bytes = 0;
  };

  Duration horizon() const {
    const Duration usual = std::min(round_trip_, shortest_trip_ + kTripGrowthMax) + shortest_trip_ + kQueueTime;
    return std::max(usual, longer_path_ * 5 / 4);
  }
  // The window shrinks, and the round trip is measured, at most once in this time.
  Duration period() const { return std::max({Duration::seconds(1), shortest_trip_ * 32, longer_path_ * 16}); }
  void look_for_longer_path(Duration trip);

  uint64_t bytes_ = 2 * kBytesMin;
  uint64_t sent_ = 0;
  uint64_t marked_ = 0;
  uint64_t delivered_ = 0;
  uint64_t sent_before_idle_ = 0;  // A late receipt for these bytes says nothing about the rate.
  std::deque<Point> marks_;        // without a receipt, each with the total that was sent before it
  std::deque<Point> receipts_;     // within the horizon, each with the total that was delivered before it

  Instant period_ends_{INT64_MIN / 2};
  uint64_t peak_ = 0;         // the most that was delivered within a horizon, in this period
  bool was_limited_ = false;  // Data had to wait in this period.

  Duration round_trip_{0};
  Duration shortest_trip_{0};
  Duration longer_path_{0};
  std::array<Duration, 3> recent_trips_{};  // Each is the shortest between two probes. The newest comes last.
  bool has_trip_ = false;
  bool is_draining_ = true;  // Nothing is sent until the link is empty.
  bool is_probing_ = false;  // The oldest mark was sent into an empty link.
  Instant probed_at_;
};

}  // namespace conclave::env
