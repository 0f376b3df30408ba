// What `conclave txn` prints, for people and as JSON. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/blocking/txn/names.h"
#include "client/blocking/txn/recovery.h"

namespace conclave::cli {

struct ListedTransaction {
  std::string name;
  int64_t modified_ms = 0;
  txn::Record record;
};

std::string transactions_text(const std::vector<ListedTransaction>& transactions);
std::string transactions_json(const std::vector<ListedTransaction>& transactions);
std::string transaction_text(const ListedTransaction& transaction);
std::string transaction_json(const ListedTransaction& transaction);

// What recovery tells of its rounds: each thing when it comes, and again only when it has gone meanwhile.
class RecoveryText {
 public:
  explicit RecoveryText(bool json) : json_(json) {}
  // Lines, each with its end; may be empty.
  std::string lines(const txn::RecoveryReport& report);

 private:
  const bool json_;
  std::vector<std::string> told_;  // of what stays until somebody does something
};

}  // namespace conclave::cli
