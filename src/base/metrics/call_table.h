// Counts the calls of a front end by method and result, and times them by method. Recording a call only indexes arrays,
// and the table never grows, whatever clients send. process/call_metrics.h formats it. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "base/metrics/histogram.h"

namespace conclave::metrics {

// Maps the codes of a protocol to Prometheus labels. All unknown codes share the last index.
class Labels {
 public:
  struct Value {
    Value(auto its_code, std::string_view its_name) : code(static_cast<int32_t>(its_code)), name(its_name) {}
    int32_t code;
    std::string_view name;
  };

  explicit Labels(std::string_view key, std::initializer_list<Value> values = {}) : key_(key) {
    texts_.push_back(key_ + "=\"other\"");
    for (const Value& value : values) add(value);
  }

  // `more` has further labels, each with a leading comma. REQUIRES: no other code has the same lowest byte.
  void add(Value value, std::string_view more = {}) {
    Slot& slot = slots_[static_cast<uint8_t>(value.code)];
    CONCLAVE_ASSERT(!slot.is_used);
    slot = {.code = value.code, .index = static_cast<uint8_t>(other()), .is_used = true};
    texts_.insert(texts_.end() - 1, (key_ + "=\"").append(value.name).append("\"").append(more));
  }

  size_t index_of(auto code) const {
    const Slot& slot = slots_[static_cast<uint8_t>(code)];
    return slot.is_used && slot.code == static_cast<int32_t>(code) ? slot.index : other();
  }
  size_t other() const { return size() - 1; }
  size_t size() const { return texts_.size(); }
  // For example, `method="create"`.
  const std::string& text(size_t index) const { return texts_[index]; }

 private:
  struct Slot {
    int32_t code = 0;
    uint8_t index = 0;
    bool is_used = false;
  };

  std::string key_;
  std::vector<std::string> texts_;
  std::array<Slot, 256> slots_{};
};

inline constexpr auto kCallBounds =
    std::to_array<int64_t>({100, 500, 1'000, 2'500, 5'000, 10'000, 25'000, 50'000, 100'000, 250'000, 500'000, 1'000'000,
                            2'500'000, 10'000'000});

class CallTable {
 public:
  // The arguments outlive the table. The first result means success.
  CallTable(const Labels& methods, const Labels& results, Bounds bounds = kCallBounds)
      : methods_(methods),
        results_(results),
        counts_(methods.size() * results.size()),
        times_(methods.size(), Histogram(bounds)) {}

  // Takes the codes of the protocol.
  void record(auto method, auto result, Duration time) {
    const size_t row = methods_.index_of(method);
    ++counts_[row * results_.size() + results_.index_of(result)];
    times_[row].add(time);
  }

  const Labels& methods() const { return methods_; }
  const Labels& results() const { return results_; }
  // These two take the indexes of the labels.
  uint64_t count(size_t method, size_t result) const { return counts_[method * results_.size() + result]; }
  const Histogram& times(size_t method) const { return times_[method]; }

 private:
  const Labels& methods_;
  const Labels& results_;
  std::vector<uint64_t> counts_;
  std::vector<Histogram> times_;
};

}  // namespace conclave::metrics
