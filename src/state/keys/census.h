// Summaries of stretches of the index, each of up to 512 keys. With them a count, a quota or a search for changes does
// not have to look at every key of a range. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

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
    uint64_t bytes = 0;  // of the names and values of the existing keys
  };
  struct Stretch {
    // Returns how many keys existed before this position of the history, if the stretch still knows that.
    std::optional<size_t> existing_before(uint64_t position) const;

    Counts counts;
    int64_t last_revision = 0;  // no key of the stretch was written after it
    // All creations and deletions from the position `known_from` on, each as twice its position, plus 1 for a creation.
    std::vector<uint64_t> turnover = {};
    uint64_t known_from = 0;
  };
  // The number of each stretch, by its lowest key. A stretch ends where the next one begins.
  using Bounds = absl::btree_map<Bytes, uint32_t, std::less<>>;

  explicit Census(const Index& index) : index_(index) {}

  // A key without a version has entered the index, while the history ends at `position`.
  void entered(Key* key, uint64_t position);
  // A key that does not exist has left the index.
  void left(const Key& key);
  // The version has become the newest one of its key.
  void written(const Version& version);
  // The version has entered the history at `position`.
  void logged(const Version& version, uint64_t position);
  void clear();

  // Adds the number of keys and stretches that it has looked at to `*looked_at`.
  Counts count(Span span, size_t* looked_at) const;
  const Bounds& bounds() const { return bounds_; }
  const Stretch& stretch(uint32_t number) const { return stretches_[number]; }

 private:
  static constexpr size_t kStretchMax = 512;
  static constexpr size_t kTurnoverMax = 64;

  // From `first` on, while `goes_on(key)`.
  template <class GoesOn>
  Counts walk(BytesView first, const GoesOn& goes_on) const;
  void split(BytesView first, uint32_t number, uint64_t position);

  const Index& index_;
  Bounds bounds_{{Bytes(), 0}};
  std::vector<Stretch> stretches_{1};
  std::vector<uint32_t> unused_;  // numbers in stretches_
};

}  // namespace conclave::keys
