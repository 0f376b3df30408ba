// Where the children of a spread directory are, and the file that says so (docs/internals/formats/spread.md). Pure.
//
// Under the directory's name each of its cells has a file, the marker. The children are in one directory per cell, its
// part. A file cannot have children, so the cell itself refuses a client that does not know of spreading.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/chubby/cells/marker.h"
#include "client/chubby/types.h"

namespace conclave::chubby {

struct Layout {
  std::string id;                  // 16 hexadecimal digits, drawn when the directory is made
  std::vector<std::string> cells;  // sorted, not empty; the first has the directory's lock
  friend bool operator==(const Layout&, const Layout&) = default;

  // The path of the part, the same in each cell.
  std::string part() const;
  const std::string& cell_of(std::string_view child) const;
};

// Errors: too_large, if the names of the cells do not fit.
Outcome<Bytes> marker_of(const Layout& layout);
// Nothing: an ordinary file. Errors: not_supported, for a marker that is damaged or of a later release.
Outcome<std::optional<Layout>> parse_marker(BytesView contents);

}  // namespace conclave::chubby
