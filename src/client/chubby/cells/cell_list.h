// A list of cells as text: "a=10.0.0.1:2190,10.0.0.2:2190;b=10.0.0.1:2191,10.0.0.2:2191". Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace conclave::chubby {

inline constexpr size_t kCellsMax = 64;

struct ListedCell {
  std::string name;
  std::string servers;  // not parsed
  friend bool operator==(const ListedCell&, const ListedCell&) = default;
};

// False: it is meant as the servers of one cell.
bool is_cell_list(std::string_view text);
// Letters, digits, '.', '_' and '-'; not "local", which names reserve for the home cell.
bool is_cell_name(std::string_view name);
// In the order given. Error: invalid_argument.
Result<std::vector<ListedCell>> parse_cell_list(std::string_view text);

}  // namespace conclave::chubby
