// Data directories of a new cell, and what the operator does next.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "admin/backup/core/new_cell.h"

namespace conclave::cli {

struct WantedCell {
  std::string directory;          // where to; for several founders a directory N in it for each
  std::vector<int64_t> founders;  // the numbers that people know them by
  EngineNumber engine = kFirstEngine;
  CellId identity = CellId();                                                 // 0: a random one
  std::function<Result<>(const std::string& directory)> add_files = nullptr;  // to that of each founder
};

// Error: invalid_argument, for numbers that cannot be in one cell.
Result<> check_founders(const std::vector<int64_t>& founders);

// Makes them, all or none, and prints how to go on.
Result<> make_cell(const WantedCell& wanted, state::Service& service, const storage::SnapshotMeta& at,
                   consensus::Ballot promised);

}  // namespace conclave::cli
