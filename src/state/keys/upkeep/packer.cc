#include "state/keys/upkeep/packer.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/probe.h"

namespace conclave::keys {
namespace {

constexpr uint64_t kRoundBytesMax = 16 << 20;

}  // namespace

bool Packer::pack_some(Keyspace& keyspace, const Conditions& now, Budget& budget) {
  Values& values = keyspace.values_;
  // Near the limit nothing may wait, or the master would refuse writes for memory that compression is about to free.
  const bool has_room = now.state_bytes < now.state_bytes_max - now.state_bytes_max / 8;
  backlog_bytes_max_ = has_room ? std::min<uint64_t>(now.options.backlog_bytes_max, now.state_bytes_max / 64) : 0;
  // After a change of the workload, up to two rounds pass before there is a good dictionary for it.
  const uint64_t round_bytes_max = std::min(kRoundBytesMax, now.state_bytes_max / 128);
  values.dictionaries().set_limits(now.options.sample_bytes, round_bytes_max);
  values.follow_users(budget);
  if (std::abs(now.now_ms - marked_ms_) >= now.options.cold_after.ms()) {
    marked_ms_ = now.now_ms;
    cold_ = std::exchange(marked_, values.end_of_queue());
    values.clear_cache();
    if (!keyspace.unwritten_) values.drop_unused_dictionaries();
    const uint8_t outdated = values.dictionaries().find_outdated(now.now_ms, now.options.dictionary_life);
    if (outdated != Dictionaries::kNone && !renewal_) renewal_.emplace(values, outdated);
  }

  const auto has_backlog = [&] { return values.figures().backlog_bytes > backlog_bytes_max_ / 2; };
  while (!budget.is_spent()) {
    if (values.has_queued_before(cold_) || has_backlog()) {
      values.pack_next(budget);
      continue;
    }
    if (!renewal_ || !has_room) return true;  // A renewal may make values larger.
    if (renewal_->advance(keyspace, values, budget)) renewal_.reset();
  }
  return false;
}

bool Packer::keep_up(Keyspace& keyspace, Budget& budget) {
  Values& values = keyspace.values_;
  const uint64_t& backlog = values.figures().backlog_bytes;
  if (backlog_seen_) owed_ += 2 * (backlog - std::min(backlog, *backlog_seen_));
  while (owed_ > 0 && backlog > backlog_bytes_max_ && !budget.is_spent()) {
    CONCLAVE_PROBE("keys.applying-waits-for-packing");
    const uint64_t before = backlog;
    values.pack_next(budget);
    owed_ -= std::min(owed_, before - backlog);
  }
  if (backlog <= backlog_bytes_max_) owed_ = 0;
  backlog_seen_ = backlog;
  return owed_ == 0;
}

void Packer::postpone(const Keyspace& keyspace, uint64_t state_bytes, uint64_t state_bytes_max) {
  const uint64_t others = state_bytes - std::min(state_bytes, keyspace.values_.figures().backlog_bytes);
  const uint64_t comfortable = state_bytes_max / 4 * 3;
  backlog_bytes_max_ = std::min(comfortable - std::min(comfortable, others), state_bytes_max / 8);
}

bool Packer::pack_to_fit(Keyspace& keyspace, uint64_t bytes_max) {
  Budget all = Budget::unlimited();
  while (keyspace.values_.figures().backlog_bytes > 0 &&
         room_in(keyspace.sizes(Measure::packed), 0, bytes_max / 4 * 3) == 0)
    keyspace.values_.pack_next(all);
  return keyspace.memory_bytes() <= bytes_max;
}

}  // namespace conclave::keys
