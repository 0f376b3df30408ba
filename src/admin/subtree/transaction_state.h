// The nodes in which a cell keeps the state of transactions across databases. An export omits them, and an import does
// not delete them: with another cell's name or an earlier history, recovery would roll back committed transactions.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "client/subtree/nodes.h"

namespace conclave::cli {

class TransactionState {
 public:
  // Besides /txn, a directory of transactions is recognized by the files of its history.
  explicit TransactionState(const subtree::TreeNodes& nodes);

  bool contains(std::string_view path) const;
  const std::set<std::string, std::less<>>& directories() const { return directories_; }

 private:
  std::set<std::string, std::less<>> directories_;
};

}  // namespace conclave::cli
