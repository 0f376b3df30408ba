#include "consensus/parts/progress.h"

#include <algorithm>

namespace conclave::consensus {
namespace {

constexpr Duration kSnapshotPause = Duration::seconds(1);
// However few slots may be undecided: one that is behind must be able to catch up with a cell that decides as fast as
// its window lets it.
constexpr size_t kCatchUpSlots = 64;
constexpr size_t kBytesATick = 8 << 20;
constexpr size_t kEntryBytes = 128;  // in memory, beside its payload

}  // namespace

Progress::Window Progress::window(const Config& config, const Distance& distance) {
  const auto ticks = static_cast<size_t>(1 + distance.get().us / config.tick.us);
  return {.slots = std::max(config.slots_in_flight_max, kCatchUpSlots),
          .bytes = std::min(config.bytes_in_flight_max, kBytesATick * ticks),
          .undurable_bytes = std::max<size_t>(config.bytes_in_flight_max, 64 << 10)};
}

void Progress::report(Index received, Index durable, Instant sent) {
  state_ = State::streaming;
  const bool newest = !reported_at_ || sent >= *reported_at_;
  if (newest && received < received_) {
    received_ = received;
    durable_ = durable;
    undurable_.clear();
    undurable_bytes_ = 0;
    rewind();
  }
  if (newest) reported_at_ = sent;
  received_ = std::max(received_, received);
  durable_ = std::max(durable_, std::min(durable, received_));
  next_ = std::max(next_, received_.next());
  forget_received();
}

void Progress::accepted(Index first, Index last) {
  if (!placed()) return;
  Index& ahead = ahead_[first];
  ahead = std::max(ahead, last);
  for (auto range = ahead_.begin(); range != ahead_.end() && range->first <= durable_.next();) {
    durable_ = std::max(durable_, range->second);
    range = ahead_.erase(range);
  }
  if (first <= received_.next()) received_ = std::max(received_, last);
  received_ = std::max(received_, durable_);
  next_ = std::max(next_, received_.next());
  forget_received();
}

void Progress::forget_received() {
  while (!unacknowledged_.empty() && unacknowledged_.front().last <= received_) {
    const Batch& batch = undurable_.emplace_back(unacknowledged_.front());
    bytes_ -= batch.bytes;
    undurable_bytes_ += batch.bytes + batch.slots * kEntryBytes;
    unacknowledged_.pop_front();
  }
  auto durable = undurable_.begin();
  for (; durable != undurable_.end() && durable->last <= durable_; ++durable) {
    undurable_bytes_ -= durable->bytes + durable->slots * kEntryBytes;
  }
  undurable_.erase(undurable_.begin(), durable);
}

Progress::Window Progress::room(Window window) const {
  if (!placed() || !reachable_ || undurable_bytes_ > window.undurable_bytes) return {0, 0};
  const size_t slots = next_ - received_ - 1;
  return {.slots = pace_.bound(next_, window.slots > slots ? window.slots - slots : 0),
          .bytes = window.bytes > bytes_ ? window.bytes - bytes_ : 0};
}

void Progress::sent(Index last, size_t bytes) {
  unacknowledged_.push_back({.last = last, .bytes = bytes, .slots = last.next() - next_});
  pace_.sent(last.next() - next_, bytes);
  next_ = last.next();
  bytes_ += bytes;
}

void Progress::rewind() {
  next_ = received_.next();
  unacknowledged_.clear();
  ahead_.clear();
  bytes_ = 0;
  losses_ = {};
}

void Progress::probe(Index next) {
  received_ = Index();
  undurable_.clear();
  undurable_bytes_ = 0;
  rewind();
  state_ = State::probed;
  next_ = next;
}

bool Progress::heartbeat_answered(Instant sent) {
  if (!losses_.heartbeat_answered(sent, received_)) return false;
  rewind();
  return true;
}

bool Progress::snapshot_due(Instant now) {
  if (snapshot_at_ && now < *snapshot_at_ + kSnapshotPause) return false;
  snapshot_at_ = now;
  return true;
}

bool Progress::is_present(Instant now) const {
  return reachable_ && heard_ && *heard_ >= now - kSnapshotPause;
}

void Progress::fold(StateFold& fold) const {
  fold.add(static_cast<uint8_t>(state_), reachable_, next_, received_, durable_);
  fold.all(ahead_);
  fold.elapsed(reported_at_);
  fold.add(unacknowledged_.size(), bytes_);
  for (const Batch& batch : unacknowledged_) fold.add(batch.last, batch.bytes);
  losses_.fold(fold);
  pace_.fold(fold, next_);
  fold.elapsed(went_back_at_);
  fold.remaining(snapshot_at_ ? *snapshot_at_ + kSnapshotPause : fold.now());
}

}  // namespace conclave::consensus
