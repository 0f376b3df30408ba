// Adds up the digests of nodes and key versions in a bounded table. Private to summary/. Pure.
//
// Most records add a term of their own. Only three kinds of names need memory: a parent, whose digest includes the
// number of its children, and a node or a key of which a later record replaces an earlier one. A round therefore reads
// the stream twice: mark_*() finds those names, and add_*() sums up. If the table fills up, the round handles only a
// range of the names' hashes, and the next round continues after it.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/result.h"
#include "state/keys/version.h"
#include "state/service/snapshot_records.h"
#include "state/tree/tree.h"

namespace conclave::state {

class NameSums {
 public:
  struct Totals {
    uint64_t nodes = 0, of_nodes = 0;
    uint64_t keys = 0, of_live_keys = 0, of_history = 0;
  };

  // Clients must not know `seed`, or they could choose names with equal hashes.
  NameSums(size_t names_max, uint64_t seed) : names_max_(names_max), seed_(seed) {}

  void mark_node(std::string_view path, bool is_change);
  void mark_changed_key(BytesView key) { mark(name_of_key(key)); }

  Result<> add_node(std::string_view path, const snapshot::NodeFields& fields, uint64_t acl_hash, bool is_change);
  Result<> erase_node(std::string_view path);
  void add_version(const keys::Entry& version, uint64_t digest, bool is_change);

  // Returns whether another round is needed.
  Result<bool> end_round();
  const Totals& totals() const { return totals_; }

 private:
  // The children of a node share their first number, and directly precede the entry that counts them.
  using Name = std::pair<uint64_t, uint64_t>;
  static constexpr uint64_t kParent = UINT64_MAX;

  struct Known {
    bool exists = false;
    uint64_t digest = 0;  // For a parent, this is the hash of its path.
    // These are only for a parent.
    Zxid pzxid = {};
    int64_t creates = 0;
    int64_t children = 0;
  };

  Name name_of_node(std::string_view path) const;
  Name name_of_parent(std::string_view path) const;
  Name name_of_key(BytesView key) const;
  bool is_in_round(const Name& name) const { return first_ <= name && name <= last_; }
  void mark(const Name& name);
  Known* find(const Name& name);
  void count_child(const Name& name, int64_t difference);

  const size_t names_max_;
  const uint64_t seed_;
  Name first_{0, 0}, last_{UINT64_MAX, kParent};
  absl::flat_hash_map<Name, Known> known_;
  // The children of the parent that the previous round, and this round, has left to the next one.
  int64_t children_before_ = 0, children_left_ = 0;
  Tree scratch_;  // Its root holds one node at a time, to compute its digest.
  Totals totals_;
};

}  // namespace conclave::state
