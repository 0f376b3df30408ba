// The digest with which servers compare their trees after each transaction (wire/apache/tree_digest.h), for our state.
// It is unknown after a change of a non-ASCII path, for which servers disagree, and after one of a node with a time to
// live. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "admin/migrate/core/apache_tree.h"
#include "state/service/service.h"
#include "wire/apache/transaction.h"

namespace conclave::ensemble {

// The digest of the applied state.
class TreeSum {
 public:
  // There is another tree. Nothing: its sum is not known.
  void begin(std::optional<uint64_t> sum) { sum_ = sum; }
  // Around each transaction: `state` is as it was before, and as it is behind.
  void leave(const wire::apache::Transaction& transaction, const state::Service& state);
  void enter(const state::Service& state);
  std::optional<uint64_t> get() const { return sum_; }

 private:
  std::optional<uint64_t> sum_;
  std::set<std::string> changed_;
};

// After what a leader has proposed: it keeps the nodes that are changed by what is not applied yet.
class ProposedSum {
 public:
  // Nothing is open. Without a sum there will be none.
  void begin(std::optional<uint64_t> sum) { sum_ = sum; }
  // After `transaction`, the next one. `state`: all that is applied.
  std::optional<uint64_t> after(const wire::apache::Transaction& transaction, const state::Service& state);
  // This one was applied, and all before it.
  void applied(Zxid zxid);

 private:
  std::optional<uint64_t> sum_;
  migrate::ApacheTree tree_;
  std::map<std::string, Zxid> open_;  // what changed each node last, of those in the tree or gone from it
  std::deque<std::pair<Zxid, std::set<std::string>>> changes_;
};

}  // namespace conclave::ensemble
