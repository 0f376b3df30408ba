// Sums over the descendants of a node, so that no request has to walk a large subtree. Most subtrees are small, and
// keep only their number of nodes, in the place of the pointer. Tree keeps it up to date.
#pragma once

#include <bit>
#include <cstdint>
#include <utility>

namespace conclave::state {

struct Totals {
  uint64_t nodes = 0;
  uint64_t path_bytes = 0;
  uint64_t data_bytes = 0;
  uint64_t child_name_bytes = 0;  // of the first level only
};

class Descendants {
 public:
  static constexpr uint64_t kSmallMax = 64;

  Descendants() = default;
  Descendants(Descendants&& other) noexcept : word_(std::exchange(other.word_, 1)) {}
  ~Descendants() { delete totals(); }

  // Null: the subtree has always been small.
  Totals* totals() const { return word_ % 2 == 0 ? std::bit_cast<Totals*>(word_) : nullptr; }
  // Adds a number of nodes, which may wrap around. Returns true if it is small no more, and keep() is due.
  // REQUIRES of both: totals() is null.
  bool count(uint64_t nodes) { return (word_ += 2 * nodes) / 2 > kSmallMax; }
  void keep(const Totals& totals) { word_ = std::bit_cast<uintptr_t>(new Totals(totals)); }

 private:
  uintptr_t word_ = 1;
};

}  // namespace conclave::state
