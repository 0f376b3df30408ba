// Keyspace::for_each in slices. Between two slices, a pin must keep the history after the moment. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <utility>

#include "base/work/budget.h"
#include "state/keys/keyspace.h"

namespace conclave::keys {

class Scan {
 public:
  Scan(const Keyspace& keyspace, Span span, Moment moment) : keyspace_(keyspace), span_(span), moment_(moment) {}

  // Returns true at the end of the span, or when `visit(const Version&)` returns false; the next call then starts over.
  // Adds the number of versions that it has looked at to `*looked_at`.
  template <class Visit>
  bool advance(Budget& budget, size_t* looked_at, Visit visit) {
    if (budget.is_spent()) return false;
    if (span_.is_one_key()) {
      const std::array found{keyspace_.names_.find(span_.key)};
      return walk(found.begin(), found[0] == nullptr ? found.begin() : found.end(), budget, looked_at, visit);
    }
    const Index& keys = keyspace_.keys_;
    return walk(keys.lower_bound(next_key_.empty() ? span_.key : next_key_), keys.end(), budget, looked_at, visit);
  }

 private:
  template <class Iterator, class Visit>
  bool walk(Iterator key, Iterator end, Budget& budget, size_t* looked_at, Visit& visit) {
    for (; key != end && !span_.ends_before((*key)->name()); ++key) {
      if (budget.is_spent()) return stop_at(**key, nullptr);
      const Version* version = next_version_ != nullptr ? std::exchange(next_version_, nullptr) : (*key)->newest;
      for (; version != nullptr && version->is_after(moment_); version = version->previous, ++*looked_at) {
        if (budget.is_spent()) return stop_at(**key, version);
        budget.spend(cost::kStep);
      }
      ++*looked_at;
      budget.spend(cost::kStep);
      if (version != nullptr && !version->is_deletion() && !visit(*version)) break;
    }
    budget.spend(cost::kItem);
    next_key_.clear();
    return true;
  }

  bool stop_at(const Key& key, const Version* version) {
    next_key_ = key.name();
    next_version_ = version;
    return false;
  }

  const Keyspace& keyspace_;
  const Span span_;
  const Moment moment_;
  Bytes next_key_;                         // empty at the start
  const Version* next_version_ = nullptr;  // of that key, if the slice ended among its later versions
};

}  // namespace conclave::keys
