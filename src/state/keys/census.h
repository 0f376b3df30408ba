// How many keys there are in each stretch of the index, so that a count need not look at all of them: every page of a
// list has the count of what is left. Pure.
#pragma once

#include <cstddef>
#include <functional>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "state/keys/version.h"

namespace conclave::keys {

using Index = absl::btree_set<Key*, ByName>;

class Census {
 public:
  struct Counts {
    size_t indexed = 0;  // with deleted keys that are still in the history
    size_t existing = 0;
  };

  explicit Census(const Index& index) : index_(index) {}

  // After a key has entered the index, without a version; after one that does not exist has left it.
  void entered(BytesView key);
  void left(BytesView key);
  // After it has got the version by which it exists, or exists no more.
  void changed(BytesView key, bool exists);
  void clear() { stretches_ = {{Bytes(), {}}}; }

  // Adds the number of keys and stretches that it has looked at to `*looked_at`.
  Counts count(Span span, size_t* looked_at) const;

 private:
  static constexpr size_t kStretchMax = 512;

  // From `first` on, while `goes_on(key)`.
  template <class GoesOn>
  Counts walk(BytesView first, const GoesOn& goes_on) const;

  const Index& index_;
  absl::btree_map<Bytes, Counts, std::less<>> stretches_{{Bytes(), {}}};  // each up to the first key of the next
};

}  // namespace conclave::keys
