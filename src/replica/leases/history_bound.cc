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

std::optional<int64_t> HistoryBound::due(const keys::Keyspace& keyspace, Instant now, uint64_t bytes_max) const {
  const int64_t by_size = keyspace.compaction_for(std::min(bytes_max, options_.bytes_max));
  const int64_t by_age = options_.age_max == Duration{0} ? 0 : revision_at(now - options_.age_max);
  const int64_t revision = std::min(std::max(by_size, by_age), revision_at(now - options_.age_min));
  return revision > std::max<int64_t>(keyspace.compacted(), 1) ? std::optional(revision) : std::nullopt;
}

}  // namespace conclave::replica
