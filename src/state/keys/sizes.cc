// The sizes of a keyspace and its history. The history has exact sums of plain sizes by position. Compression changes
// sizes later, so its savings are known only as sums over all versions that the sweep has not freed.
#include "state/keys/sizes.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "state/keys/keyspace.h"
#include "state/keys/samples.h"

namespace conclave::keys {
namespace {

uint64_t scaled(uint64_t bytes, uint64_t numerator, uint64_t denominator) {
  if (numerator == denominator || denominator == 0) return bytes;
  const double result = static_cast<double>(bytes) * static_cast<double>(numerator) / static_cast<double>(denominator);
  return static_cast<uint64_t>(std::min(result, 0x1p63));
}

uint64_t minus(uint64_t bytes, int64_t saved) {
  return static_cast<uint64_t>(std::max<int64_t>(static_cast<int64_t>(bytes) - saved, 0));
}

}  // namespace

Sizes Keyspace::sizes(Measure measure) const {
  const uint64_t history = totals_.bytes - totals_at(first_kept_).bytes;
  const uint64_t overwritten = history - deleted_bytes();
  if (measure == Measure::plain) return {plain_bytes(), history, overwritten};
  const uint64_t unswept = totals_.bytes - totals_at(swept_).bytes;
  const uint64_t unswept_overwritten =
      minus(unswept - (deleted_ - deleted_and_swept_), values_.figures().saved.overwritten);
  return {memory_bytes(), packed_bytes_of(history),
          std::min(overwritten, scaled(unswept_overwritten, history, unswept))};
}

uint64_t Keyspace::packed_bytes_of(uint64_t plain_history_bytes) const {
  const uint64_t unswept = totals_.bytes - totals_at(swept_).bytes;
  const Values::Savings& saved = values_.figures().saved;
  return scaled(minus(unswept, saved.overwritten + saved.deleted), plain_history_bytes, unswept);
}

uint64_t Keyspace::deleted_bytes() const {
  const auto samples_before = [](uint64_t position) { return (position + kChangesPerSample - 1) / kChangesPerSample; };
  const uint64_t sample = samples_before(first_kept_) - samples_before(swept_);
  return sample < deleted_before_.size() ? deleted_ - deleted_before_[sample] : 0;
}

uint64_t Keyspace::compacted_bytes_from(uint64_t position) const {
  return position < first_kept_ ? packed_bytes_of(totals_at(first_kept_).bytes - totals_at(position).bytes) : 0;
}

uint64_t Keyspace::settled_bytes() const {
  return minus(memory_bytes(), static_cast<int64_t>(compacted_bytes_from(swept_) + values_.figures().backlog_bytes));
}

// One part of the history may compress far better than another, so this weighs samples from all of it.
uint64_t Keyspace::position_after_share(double share) const {
  const uint64_t length = history_length();
  const auto positions = sample_positions(first_kept_, length);
  std::vector<double> sums{0};
  for (const uint64_t position : positions) {
    const Version* const replaced = change(position).previous;
    const uint64_t plain = totals_at(position + 1).bytes - totals_at(position).bytes;
    const uint64_t saved = replaced == nullptr ? 0 : version_bytes(*replaced) - keys::memory_bytes(*replaced);
    sums.push_back(sums.back() + static_cast<double>(plain - saved));
  }
  const double wanted = share * sums.back();
  const auto after = std::ranges::lower_bound(sums.begin() + 1, sums.end() - 1, wanted);
  const double samples = static_cast<double>(after - sums.begin()) - (*after - wanted) / (*after - *(after - 1));
  const auto changes =
      static_cast<uint64_t>(std::ceil(samples * static_cast<double>(length) / static_cast<double>(positions.size())));
  return first_kept_ + std::clamp<uint64_t>(changes, 1, length);
}

int64_t Keyspace::compaction_for(uint64_t history_bytes, Measure measure) const {
  const uint64_t now = sizes(measure).history;
  if (now <= history_bytes) return compacted_;
  uint64_t first_kept = 0;
  if (measure == Measure::plain || values_.figures().packed_plain_bytes == 0) {
    const uint64_t plain_now = sizes(Measure::plain).history;
    const uint64_t plain_bytes = std::min(scaled(history_bytes, plain_now, now), plain_now - 1);
    const auto is_too_early = [&](const Change& change) { return totals_.bytes - change.before.bytes > plain_bytes; };
    first_kept =
        swept_ + static_cast<uint64_t>(std::ranges::partition_point(history_, is_too_early) - history_.begin());
  } else {
    first_kept = position_after_share(static_cast<double>(now - history_bytes) / static_cast<double>(now));
  }
  return std::min(change(first_kept - 1).mod_revision + 1, revision_);
}

}  // namespace conclave::keys
