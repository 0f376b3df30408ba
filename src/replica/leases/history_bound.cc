#include "replica/leases/history_bound.h"

#include <algorithm>
#include <iterator>

#include "state/keys/keyspace.h"

namespace conclave::replica {

bool HistoryBound::note(const keys::Keyspace& keyspace, Instant now) {
  constexpr size_t kMarksMax = 100'000;
  if (!keyspace.is_open() || now < next_) return false;
  next_ = now + Duration::seconds(1);
  // After healing the revision may be lower than it was.
  while (!marks_.empty() && marks_.back().revision > keyspace.revision()) marks_.pop_back();
  while (!marks_.empty() && marks_.front().revision <= keyspace.compacted()) marks_.pop_front();
  if (marks_.size() == kMarksMax)
    std::erase_if(marks_, [keep = false](const Mark&) mutable { return !(keep = !keep); });
  if (marks_.empty() || marks_.back().revision < keyspace.revision()) marks_.push_back({now, keyspace.revision()});
  return true;
}

int64_t HistoryBound::revision_at(Instant then) const {
  const auto younger = std::ranges::upper_bound(marks_, then, {}, &Mark::at);
  return younger == marks_.begin() ? 0 : std::prev(younger)->revision;
}

// Puts are refused when the history has half of the limit, whatever `etcd.history_bytes` says (keys::room_in).
std::optional<int64_t> HistoryBound::due(const keys::Keyspace& keyspace, keys::Measure measure, uint64_t state_bytes,
                                         uint64_t state_bytes_max, Instant now) const {
  const uint64_t history = keyspace.sizes(measure).history;
  const bool is_short_of_memory = state_bytes > state_bytes_max / 10 * 9;
  // What the last revision has deleted goes only with a later one, which no client can make while puts are refused.
  if ((is_short_of_memory || history > state_bytes_max / 4) && keyspace.compacted() == keyspace.revision() &&
      history > state_bytes_max / 32) {
    return keyspace.revision() + 1;
  }
  // Clients may still need old versions, so only as many go as it takes to get back to a comfortable size.
  const uint64_t others = state_bytes - std::min(state_bytes, history);
  const uint64_t comfortable = state_bytes_max / 10 * 8;
  const uint64_t room = is_short_of_memory ? comfortable - std::min(comfortable, others) : UINT64_MAX;
  const auto leaving = [&](uint64_t bytes) { return keyspace.compaction_for(bytes, measure); };
  const int64_t by_memory = leaving(std::min(room, state_bytes_max / 3));
  const int64_t by_size =
      std::min(leaving(std::min(options_.bytes_max, state_bytes_max / 4)), revision_at(now - options_.age_wanted));
  const int64_t by_age = options_.age_max == Duration{0} ? 0 : revision_at(now - options_.age_max);
  const int64_t revision = std::min(std::max({by_memory, by_size, by_age}), revision_at(now - options_.age_min));
  return revision > std::max<int64_t>(keyspace.compacted(), 1) ? std::optional(revision) : std::nullopt;
}

}  // namespace conclave::replica
