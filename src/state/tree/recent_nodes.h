// A cache of nodes by parent and name. A search among siblings reads a dozen of them, each elsewhere in memory; here it
// reads one row and the node. A missing entry only costs a search, so the cache may drop entries and never has to move
// them. It grows while more nodes are in use than it has room for: to 16 bytes for each node of the tree, if all are
// used. A node is removed from it before it is freed. Loop thread only.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/assert.h"
#include "base/checksum.h"
#include "state/tree/node.h"

namespace conclave::state {

class RecentNodes {
 public:
  // Null: not known; there may be one.
  Node* find(const Node* parent, std::string_view name) const {
    const uint64_t hash = hash_of(parent, name);
    for (const Place& place : row_of(hash).places) {
      if (!place.may_be(hash)) continue;
      Node* node = place.node();
      if (node != nullptr && node->parent == parent && node->name() == name) return node;
    }
    return nullptr;
  }
  // `nodes`: how many the tree has. REQUIRES: this one is not known.
  void add(Node* node, uint64_t nodes) {
    const size_t room = rows_.size() * kPlaces;
    if (replaced_ > room / 2 && nodes > room) {
      rows_ = std::vector<Row>(2 * rows_.size());
      replaced_ = 0;
    }
    const uint64_t hash = hash_of(node->parent, node->name());
    auto& places = row_of(hash).places;
    const auto free = std::ranges::find(places, nullptr, &Place::node);
    (free != places.end() ? *free : places[replaced_++ % kPlaces]) = Place(node, hash);
  }
  void forget(const Node* node) {
    auto& places = row_of(hash_of(node->parent, node->name())).places;
    const auto known = std::ranges::find(places, node, &Place::node);
    if (known != places.end()) *known = {};
  }
  void forget_all() { rows_ = std::vector<Row>(kRowsMin); }

 private:
  static constexpr size_t kPlaces = 8;
  static constexpr size_t kRowsMin = 1024;

  // The address of a node, and above it the highest bits of its hash, so that others need not be looked at.
  class Place {
   public:
    Place() = default;
    Place(const Node* node, uint64_t hash)
        : bits_(reinterpret_cast<uintptr_t>(node) | hash >> kAddressBits << kAddressBits) {
      CONCLAVE_ASSERT(this->node() == node);
    }
    Node* node() const { return reinterpret_cast<Node*>(bits_ << kHashBits >> kHashBits); }
    bool may_be(uint64_t hash) const { return (bits_ ^ hash) >> kAddressBits == 0; }

   private:
    static constexpr int kAddressBits = 48;  // of a process's memory, on every platform that we build for
    static constexpr int kHashBits = 64 - kAddressBits;

    uint64_t bits_ = 0;
  };
  struct alignas(kPlaces * sizeof(Place)) Row {  // a line of the processor's cache
    std::array<Place, kPlaces> places;
  };

  static uint64_t hash_of(const Node* parent, std::string_view name) {
    return xxh3_64(name, reinterpret_cast<uintptr_t>(parent));
  }
  const Row& row_of(uint64_t hash) const { return rows_[hash & (rows_.size() - 1)]; }
  Row& row_of(uint64_t hash) { return rows_[hash & (rows_.size() - 1)]; }

  std::vector<Row> rows_ = std::vector<Row>(kRowsMin);  // a power of two
  size_t replaced_ = 0;                                 // places of rows that were full, since there are so many rows
};

}  // namespace conclave::state
