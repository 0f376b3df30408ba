// What the subtrees that have a limit hold (SubtreeLimit). It is no part of the replicated state: each replica counts
// for its own limits. Private to state/service. Loop thread only.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "state/service/service.h"
#include "state/tree/subtree_map.h"
#include "state/tree/tree.h"

namespace conclave::state {

class SubtreeMeter {
 public:
  struct Account {
    SubtreeLimit limit;
    int64_t bytes = 0;
    Zxid charged_by = {};  // the last transaction that has changed `bytes`
    int64_t bytes_before = 0;

    // Leaves out a multi that is applied in part.
    int64_t bytes_at(Zxid applied) const { return charged_by > applied ? bytes_before : bytes; }
  };

  // What `nodes` more nodes at `path`, and `data_bytes` more of data, count for.
  static int64_t bytes_of(std::string_view path, int64_t data_bytes, int64_t nodes) {
    return data_bytes + nodes * (SubtreeLimit::kNodeBytes + static_cast<int64_t>(path.size()));
  }

  void limit(std::vector<SubtreeLimit> limits, const Tree& tree);
  // The tree was replaced.
  void count_again(const Tree& tree);
  void charge(std::string_view path, int64_t bytes, Zxid by = {}) {
    const size_t* const place = places_.covering(path);
    if (place == nullptr) return;
    Account& account = accounts_[*place];
    if (std::exchange(account.charged_by, by) != by) account.bytes_before = account.bytes;
    account.bytes += bytes;
  }

  // Null: there is none. Both are valid until limit().
  const Account* covering(std::string_view path) const {
    const size_t* const place = places_.covering(path);
    return place == nullptr ? nullptr : &accounts_[*place];
  }
  const Account* find(std::string_view name) const;

 private:
  std::vector<Account> accounts_;
  absl::flat_hash_map<std::string_view, const Account*, std::hash<std::string_view>, std::equal_to<>>
      by_name_;                // never iterated
  SubtreeMap<size_t> places_;  // in accounts_
};

}  // namespace conclave::state
