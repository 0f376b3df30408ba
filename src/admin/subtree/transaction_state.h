// The nodes in which a cell keeps the state of transactions across databases. An export omits them, and an import does
// not touch them: with another cell's name or an earlier history, recovery would roll back committed transactions.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "commit/names.h"

namespace conclave::cli {

class TransactionState {
 public:
  // Besides /txn, a directory of transactions is recognized by the files of its history.
  template <class NodesByPath>
  explicit TransactionState(const NodesByPath& nodes) : directories_{commit::kDirectory} {
    for (const auto& [path, node] : nodes) notice(path);
  }

  bool contains(std::string_view path) const;
  const std::set<std::string, std::less<>>& directories() const { return directories_; }

 private:
  void notice(std::string_view path);

  std::set<std::string, std::less<>> directories_;
};

}  // namespace conclave::cli
