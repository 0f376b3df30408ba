#include "state/keys/census.h"

#include <algorithm>
#include <iterator>

namespace conclave::keys {
namespace {

bool exists(const Version* version) {
  return version != nullptr && !version->is_deletion();
}

uint64_t stored_bytes(const Version& version) {
  return version.key->size + version.value_size();
}

}  // namespace

std::optional<size_t> Census::Stretch::existing_before(uint64_t position) const {
  if (position < known_from) return std::nullopt;
  size_t existing = counts.existing;
  for (auto change = turnover.rbegin(); change != turnover.rend() && *change / 2 >= position; ++change) {
    *change % 2 == 1 ? --existing : ++existing;
  }
  return existing;
}

template <class GoesOn>
Census::Counts Census::walk(BytesView first, const GoesOn& goes_on) const {
  Counts counts;
  for (auto key = index_.lower_bound(first); key != index_.end() && goes_on((*key)->name()); ++key) {
    ++counts.indexed;
    if (!exists((*key)->newest)) continue;
    ++counts.existing;
    counts.bytes += stored_bytes(*(*key)->newest);
  }
  return counts;
}

void Census::entered(Key* key, uint64_t position) {
  const auto& [first, number] = *std::prev(bounds_.upper_bound(key->name()));
  key->stretch = number;
  if (++stretches_[number].counts.indexed > kStretchMax) split(first, number, position);
}

// The turnover does not say which half it belongs to, so both halves forget it.
void Census::split(BytesView first, uint32_t number, uint64_t position) {
  BytesView middle;
  size_t seen = 0;
  const Counts lower = walk(first, [&](BytesView name) {
    middle = name;
    return seen++ < kStretchMax / 2;
  });
  if (unused_.empty()) {
    unused_.push_back(static_cast<uint32_t>(stretches_.size()));
    stretches_.emplace_back();
  }
  const uint32_t added = unused_.back();
  unused_.pop_back();
  const Counts all = stretches_[number].counts;
  const Counts upper{all.indexed - lower.indexed, all.existing - lower.existing, all.bytes - lower.bytes};
  const int64_t last_revision = stretches_[number].last_revision;
  stretches_[number] = {.counts = lower, .last_revision = last_revision, .known_from = position};
  stretches_[added] = {.counts = upper, .last_revision = last_revision, .known_from = position};
  auto key = index_.find(middle);
  for (size_t left = upper.indexed; left > 0; --left, ++key) (*key)->stretch = added;
  bounds_.emplace(middle, added);
}

void Census::left(const Key& key) {
  if (--stretches_[key.stretch].counts.indexed > 0 || key.stretch == 0) return;
  stretches_[key.stretch] = {};
  unused_.push_back(key.stretch);
  bounds_.erase(std::prev(bounds_.upper_bound(key.name())));
}

void Census::written(const Version& version) {
  Stretch& stretch = stretches_[version.key->stretch];
  stretch.last_revision = std::max(stretch.last_revision, version.mod_revision);
  if (exists(version.previous)) {
    --stretch.counts.existing;
    stretch.counts.bytes -= stored_bytes(*version.previous);
  }
  if (exists(&version)) {
    ++stretch.counts.existing;
    stretch.counts.bytes += stored_bytes(version);
  }
}

void Census::logged(const Version& version, uint64_t position) {
  if (exists(version.previous) == exists(&version)) return;
  Stretch& stretch = stretches_[version.key->stretch];
  if (stretch.turnover.size() == kTurnoverMax) {
    stretch.known_from = stretch.turnover[kTurnoverMax / 4 - 1] / 2 + 1;
    stretch.turnover.erase(stretch.turnover.begin(), stretch.turnover.begin() + kTurnoverMax / 4);
  }
  stretch.turnover.push_back(2 * position + (exists(&version) ? 1 : 0));
}

void Census::clear() {
  bounds_ = {{Bytes(), 0}};
  stretches_ = std::vector<Stretch>(1);
  unused_.clear();
}

Census::Counts Census::count(Span span, size_t* looked_at) const {
  const auto within = [&](BytesView key) { return !span.ends_before(key); };
  auto next = bounds_.upper_bound(span.key);
  const bool crosses = next != bounds_.end() && within(next->first);
  Counts sum = walk(span.key, [&](BytesView key) { return crosses ? key < next->first : within(key); });
  *looked_at += sum.indexed;
  if (!crosses) return sum;
  const auto add = [&sum](const Counts& more) {
    sum = {sum.indexed + more.indexed, sum.existing + more.existing, sum.bytes + more.bytes};
  };
  const auto last = std::prev(span.is_open() ? bounds_.end() : bounds_.lower_bound(span.end));
  for (; next != last; ++next, ++*looked_at) add(stretches_[next->second].counts);
  const Counts rest = span.is_open() ? stretches_[last->second].counts : walk(last->first, within);
  *looked_at += rest.indexed;
  add(rest);
  return sum;
}

}  // namespace conclave::keys
