#include "env/link/send_window.h"

#include <utility>

#include "base/assert.h"

namespace conclave::env {
namespace {

constexpr uint64_t kRestartBytes = 64 << 10;  // for each kQueueTime of the horizon
// A longer round trip is a pause of one of the processes.
constexpr Duration kRoundTripMax = Duration::seconds(2);

}  // namespace

bool SendWindow::admits(uint64_t bytes, Instant now) {
  if (in_flight() > 0 && in_flight() + bytes > bytes_) {
    was_limited_ = true;
    is_draining_ = is_draining_ || now - probed_at_ >= period();
    return false;
  }
  return !is_draining_ || (in_flight() == 0 && marks_.empty());
}

void SendWindow::on_mark(Instant now) {
  if (is_draining_ && in_flight() == 0 && marks_.empty()) {
    is_draining_ = false;
    is_probing_ = true;
    probed_at_ = now;
  }
  marks_.push_back({.at = now, .bytes = sent_});
  marked_ = sent_;
}

bool SendWindow::on_receipt(Instant now) {
  if (marks_.empty()) return false;
  const Point mark = marks_.front();
  marks_.pop_front();
  CONCLAVE_ASSERT(mark.bytes >= delivered_ && mark.bytes <= sent_);

  const Duration trip = std::min(now - mark.at, kRoundTripMax);
  if (is_probing_) look_for_longer_path(std::min(round_trip_, trip));
  longer_path_ = std::min(longer_path_, trip);
  round_trip_ = std::exchange(is_probing_, false) ? trip : std::min(round_trip_, trip);
  shortest_trip_ = std::exchange(has_trip_, true) ? std::min(shortest_trip_, trip) : trip;

  advance(now);
  receipts_.push_back({.at = now, .bytes = std::clamp(sent_before_idle_, delivered_, mark.bytes)});
  delivered_ = mark.bytes;
  while (now - receipts_.front().at >= horizon()) receipts_.pop_front();
  peak_ = std::max(peak_, delivered_ - receipts_.front().bytes);
  bytes_ = std::max(bytes_, peak_);
  return true;
}

void SendWindow::look_for_longer_path(Duration trip) {
  recent_trips_ = {recent_trips_[1], recent_trips_[2], trip};
  const auto [least, most] = std::ranges::minmax(recent_trips_);
  const bool is_long_and_steady = least >= shortest_trip_ + kTripGrowthMax * 4 / 5 && most - least <= least / 16;
  if (is_long_and_steady && bytes_ <= 4 * kBytesMin) longer_path_ = least;
}

void SendWindow::advance(Instant now) {
  if (now < period_ends_) return;
  const uint64_t restart = kRestartBytes * static_cast<uint64_t>(horizon().us) / kQueueTime.us;
  const bool was_idle = now >= period_ends_ + period();
  bytes_ = was_limited_ ? peak_ : std::min(bytes_, std::max(peak_, restart));
  bytes_ = std::max(kBytesMin, was_idle ? std::min(bytes_, restart) : bytes_);
  if (was_idle) sent_before_idle_ = sent_;
  peak_ = 0;
  was_limited_ = false;
  period_ends_ = now + period();
}

}  // namespace conclave::env
