// The warning about a tree that has reached its memory limit, in the same words wherever it is shown. Pure.
#pragma once

#include <cstdint>
#include <fmt/format.h>
#include <string>

namespace conclave {

// Empty if the tree has room, or no limit (0). A full tree stays a little below its limit, so the warning starts at 95
// %.
inline std::string tree_limit_warning(uint64_t bytes, uint64_t limit) {
  if (limit == 0 || bytes < limit - limit / 20) return {};
  const auto mebibytes = [](uint64_t count) { return static_cast<double>(count) / (1 << 20); };
  return fmt::format(
      "the tree takes {:.1f} MiB, {} this replica's memory limit of {:.1f} MiB for it: while this replica is master, "
      "writes beyond the limit are refused. Give it more memory, or delete data",
      mebibytes(bytes), bytes > limit ? "more than" : "close to", mebibytes(limit));
}

}  // namespace conclave
