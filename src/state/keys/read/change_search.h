// Finds the revisions that changed a range by following the versions of its keys. That is faster than reading the
// history if most changes belong to other keys. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/container/btree_set.h"
#include "state/keys/read/stretch_walk.h"

namespace conclave::keys {

class ChangeSearch {
 public:
  using Revisions = absl::btree_set<int64_t>;
  struct Limits {
    size_t steps = 0;
    size_t revisions = 0;
  };

  // Searches the revisions from `first` on. A pin must keep them.
  ChangeSearch(const Keyspace& keyspace, Span span, int64_t first, Limits limits)
      : walk_(keyspace, span), first_(first), limits_(limits) {}

  // Returns true when it has ended. Revisions that are made meanwhile may be missing from the result.
  bool advance(Budget& budget);
  // Returns nothing if a limit was reached.
  std::optional<Revisions> take_result();

 private:
  bool is_beyond_limits() const { return steps_ > limits_.steps || found_.size() > limits_.revisions; }

  StretchWalk walk_;
  const int64_t first_;
  const Limits limits_;
  size_t steps_ = 0;
  Revisions found_;
};

}  // namespace conclave::keys
