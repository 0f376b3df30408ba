#include "state/keys/packing/dictionaries.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/probe.h"

namespace conclave::keys {
namespace {

constexpr size_t kSampledValueBytesMax = 32 << 10;  // A dictionary does little for larger values.
constexpr size_t kSpacingMax = 512;                 // With the default options, a round then covers 200 MiB.
constexpr size_t kDictionaryBytesMax = 1 << 20;
constexpr size_t kTrainingCostPerByte = 12;

}  // namespace

bool Dictionaries::load(uint8_t number, int64_t trained_ms, BytesView bytes) {
  const bool is_free = number != kNone && number <= kNumberMax && !kept_.contains(number);
  if (!is_free || trained_ms < 0 || bytes.size() > kDictionaryBytesMax) return false;
  auto dictionary = Dictionary::load(bytes);
  if (!dictionary) return false;
  if (current_ == kNone || trained_ms == 0 || trained_ms >= kept_.at(current_).trained_ms) current_ = number;
  keep(number, {.dictionary = *std::move(dictionary), .trained_ms = trained_ms});
  spacing_ = std::min(2 * spacing_, kSpacingMax);
  return true;
}

void Dictionaries::keep(uint8_t number, Kept kept) {
  memory_bytes_ += kept.dictionary.memory_bytes();
  kept_.emplace(number, std::move(kept));
}

bool Dictionaries::wants_sample(size_t value_bytes) {
  if (value_bytes > kSampledValueBytesMax) return false;
  bytes_to_skip_ -= static_cast<int64_t>(value_bytes);
  if (bytes_to_skip_ >= 0) return false;
  bytes_to_skip_ = static_cast<int64_t>(value_bytes * (spacing_ - 1));
  return true;
}

void Dictionaries::add_sample(BytesView value, size_t sample_bytes, Compressor& compressor, Budget& budget) {
  if (content_.size() <= samples_.size()) {
    content_.append(value);
  } else {
    samples_.append(value);
    sample_sizes_.push_back(value.size());
  }
  if (samples_.empty() || content_.size() + samples_.size() < sample_bytes) return;
  end_round(compressor, budget);
  Bytes().swap(content_);
  Bytes().swap(samples_);
  sample_sizes_.clear();
  spacing_ = std::min(2 * spacing_, kSpacingMax);
}

void Dictionaries::end_round(Compressor& compressor, Budget& budget) {
  uint8_t number = 1;
  while (kept_.contains(number)) ++number;
  if (number > kNumberMax) return;
  budget.spend((content_.size() + samples_.size()) * kTrainingCostPerByte);
  auto trained = Dictionary::train(content_, samples_, sample_sizes_);
  if (!trained) return;
  const auto packed_bytes_with = [&](const Dictionary* dictionary) {
    size_t sum = 0;
    for (BytesView rest = samples_; const size_t size : sample_sizes_) {
      const BytesView sample = rest.substr(0, size);
      sum += compressor.compress(sample, dictionary, size).value_or(sample).size();
      rest.remove_prefix(size);
    }
    return sum;
  };
  const size_t bytes_now = packed_bytes_with(find(current_));
  if (packed_bytes_with(&*trained) > bytes_now - bytes_now / 10) return;
  CONCLAVE_PROBE("keys.dictionary-trained");
  keep(current_ = number, {.dictionary = *std::move(trained)});
}

void Dictionaries::start_over() {
  current_ = kNone;
  spacing_ = 1;
  bytes_to_skip_ = 0;
  Bytes().swap(content_);
  Bytes().swap(samples_);
  sample_sizes_.clear();
}

bool Dictionaries::expire(int64_t now_ms, Duration life) {
  bool is_any_in_use = false;
  for (auto& [number, kept] : kept_) {
    if (kept.trained_ms == 0) kept.trained_ms = std::max<int64_t>(now_ms, 0);
    kept.has_expired = kept.has_expired || std::abs(now_ms - kept.trained_ms) >= life.ms();
    if (kept.has_expired && number == current_) start_over();
    is_any_in_use = is_any_in_use || (kept.has_expired && kept.uses > 0);
  }
  return is_any_in_use;
}

void Dictionaries::drop_unused(Compressor& compressor) {
  std::erase_if(kept_, [&](const auto& numbered) {
    const auto& [number, kept] = numbered;
    if (kept.uses > 0 || number == current_) return false;
    memory_bytes_ -= kept.dictionary.memory_bytes();
    compressor.forget_dictionary();
    return true;
  });
}

}  // namespace conclave::keys
