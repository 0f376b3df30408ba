#include "state/keys/census.h"

#include <iterator>

namespace conclave::keys {

template <class GoesOn>
Census::Counts Census::walk(BytesView first, const GoesOn& goes_on) const {
  Counts counts;
  for (auto key = index_.lower_bound(first); key != index_.end() && goes_on((*key)->name()); ++key) {
    ++counts.indexed;
    if ((*key)->newest != nullptr && !(*key)->newest->is_deletion()) ++counts.existing;
  }
  return counts;
}

void Census::entered(BytesView key) {
  auto& [first, counts] = *std::prev(stretches_.upper_bound(key));
  if (++counts.indexed <= kStretchMax) return;
  BytesView middle;
  size_t seen = 0;
  const Counts lower = walk(first, [&](BytesView name) {
    middle = name;
    return seen++ < kStretchMax / 2;
  });
  const Counts upper{counts.indexed - lower.indexed, counts.existing - lower.existing};
  counts = lower;
  stretches_.emplace(middle, upper);
}

void Census::left(BytesView key) {
  const auto stretch = std::prev(stretches_.upper_bound(key));
  if (--stretch->second.indexed == 0 && stretch != stretches_.begin()) stretches_.erase(stretch);
}

void Census::changed(BytesView key, bool exists) {
  size_t& existing = std::prev(stretches_.upper_bound(key))->second.existing;
  exists ? ++existing : --existing;
}

Census::Counts Census::count(Span span, size_t* looked_at) const {
  const auto within = [&](BytesView key) { return !span.ends_before(key); };
  auto stretch = stretches_.upper_bound(span.key);
  const bool crosses = stretch != stretches_.end() && within(stretch->first);
  Counts sum = walk(span.key, [&](BytesView key) { return crosses ? key < stretch->first : within(key); });
  *looked_at += sum.indexed;
  if (!crosses) return sum;
  const auto add = [&sum](const Counts& more) { sum = {sum.indexed + more.indexed, sum.existing + more.existing}; };
  const auto last = std::prev(span.is_open() ? stretches_.end() : stretches_.lower_bound(span.end));
  for (; stretch != last; ++stretch, ++*looked_at) add(stretch->second);
  const Counts rest = span.is_open() ? last->second : walk(last->first, within);
  *looked_at += rest.indexed;
  add(rest);
  return sum;
}

}  // namespace conclave::keys
