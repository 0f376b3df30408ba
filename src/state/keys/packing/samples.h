// Values from which a dictionary is made. They alternate between its content, and those that tune and judge it. Pure.
#pragma once

#include <optional>
#include <vector>

#include "base/work/budget.h"
#include "state/keys/packing/compressor.h"

namespace conclave::keys {

class Samples {
 public:
  static constexpr size_t kValueBytesMax = 32 << 10;  // A dictionary does little for larger values.

  // Spreads `sample_bytes` evenly over values whose weights add up to `total_weight`. Returns whether this one is due.
  bool is_due(size_t value_bytes, uint64_t weight, size_t sample_bytes, uint64_t total_weight) {
    if (value_bytes > kValueBytesMax) return false;
    weight_to_skip_ -= static_cast<int64_t>(weight);
    if (weight_to_skip_ > 0) return false;
    weight_to_skip_ = static_cast<int64_t>(value_bytes * total_weight / sample_bytes);
    return true;
  }
  void add(BytesView value) {
    const bool is_content = content_.size() <= others_.size();
    (is_content ? content_ : others_).append(value);
    if (!is_content) other_sizes_.push_back(value.size());
  }
  size_t bytes() const { return others_.empty() ? 0 : content_.size() + others_.size(); }

  std::optional<Dictionary> train(Budget& budget) const {
    budget.spend(bytes() * kTrainingCostPerByte);
    return others_.empty() ? std::nullopt : Dictionary::train(content_, others_, other_sizes_);
  }
  // Returns the compressed size of the samples that are not the content. The dictionary may be null.
  size_t packed_bytes(const Dictionary* dictionary, Compressor& compressor) const {
    size_t sum = 0;
    for (BytesView rest = others_; const size_t size : other_sizes_) {
      const BytesView sample = rest.substr(0, size);
      sum += compressor.compress(sample, dictionary, size).value_or(sample).size();
      rest.remove_prefix(size);
    }
    return sum;
  }

 private:
  static constexpr size_t kTrainingCostPerByte = 12;  // with judging the result

  int64_t weight_to_skip_ = 0;
  Bytes content_, others_;
  std::vector<size_t> other_sizes_;
};

}  // namespace conclave::keys
