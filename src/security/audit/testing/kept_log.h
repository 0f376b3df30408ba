// For tests: keeps all records.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "security/audit/filter.h"
#include "security/audit/log.h"

namespace conclave::audit {

class KeptLog final : public Log {
 public:
  bool wants(Operation operation, std::string_view node) const override { return filter.wants(operation, node); }
  bool wants_range(Operation operation, std::string_view first, std::string_view end) const override {
    return filter.wants_range(operation, first, end);
  }
  void add(Record record) override { records.push_back(std::move(record)); }

  // "create /a", "delete /b: no node", "setData /c?" if that is not known; what came since the last call.
  std::vector<std::string> take() {
    std::vector<std::string> out;
    for (const Record& record : std::exchange(records, {})) {
      std::string& line = out.emplace_back(to_string(record.operation));
      if (!record.node.empty()) line += " " + record.node;
      if (record.result == Result::invoked) line += "?";
      if (record.result == Result::failure) line += ": " + record.reason;
    }
    return out;
  }

  // All operations.
  Filter filter = Filter(
      [] {
        std::vector<Operation> all;
        all.reserve(kOperations);
        for (size_t i = 0; i < kOperations; ++i) all.push_back(static_cast<Operation>(i));
        return all;
      }(),
      {});
  std::vector<Record> records;
};

}  // namespace conclave::audit
