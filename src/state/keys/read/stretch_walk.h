// Visits the keys of a range in slices, except for those in stretches (census.h) whose summary is enough for the
// caller. Pure.
#pragma once

#include <cstddef>
#include <iterator>
#include <utility>

#include "base/work/budget.h"
#include "state/keys/keyspace.h"

namespace conclave::keys {

class StretchWalk {
 public:
  StretchWalk(const Keyspace& keyspace, Span span)
      : index_(keyspace.keys_), census_(keyspace.census_), span_(span), next_key_(span.key) {}

  // Returns true at the end of the range. Adds the stretches and versions that it has looked at to `*looked_at`.
  //   `skip(const Census::Stretch&, bool is_whole)` returns true if the keys need no visit. `is_whole`: all of them are
  //     in the range, and none has been visited.
  //   `visit(const Version&)` gets a key's newest version, and returns true if it also needs the one before. It may do
  //     that only for a version that a pin keeps.
  template <class Skip, class Visit>
  bool advance(Budget& budget, size_t* looked_at, Skip skip, Visit visit) {
    const Census::Bounds& bounds = census_.bounds();
    BytesView from = next_key_;
    for (auto next = bounds.upper_bound(from); !budget.is_spent(); from = (next++)->first) {
      const auto& [first, number] = *std::prev(next);
      const bool is_last = next == bounds.end() || span_.ends_before(next->first);
      const bool is_whole = from == first && next_version_ == nullptr && (!is_last || span_.is_open());
      ++*looked_at;
      budget.spend(cost::kStep);
      const Span part{from, is_last ? span_.end : BytesView(next->first)};
      if (!skip(census_.stretch(number), is_whole) && !visit_keys(part, budget, looked_at, visit)) return false;
      if (is_last) return true;
    }
    next_key_ = Bytes(from);
    return false;
  }

 private:
  template <class Visit>
  bool visit_keys(Span part, Budget& budget, size_t* looked_at, Visit visit) {
    bool has_visited = false;
    for (auto key = index_.lower_bound(part.key); key != index_.end() && !part.ends_before((*key)->name()); ++key) {
      const Version* version = next_version_ != nullptr ? std::exchange(next_version_, nullptr) : (*key)->newest;
      for (; version != nullptr; version = visit(*version) ? version->previous : nullptr) {
        if (std::exchange(has_visited, true) && budget.is_spent()) {
          if (version != (*key)->newest) next_version_ = version;
          next_key_ = (*key)->name();
          return false;
        }
        ++*looked_at;
        budget.spend(cost::kStep);
      }
    }
    return true;
  }

  const Index& index_;
  const Census& census_;
  const Span span_;
  Bytes next_key_;
  const Version* next_version_ = nullptr;  // of that key, if the slice ended among its versions
};

}  // namespace conclave::keys
