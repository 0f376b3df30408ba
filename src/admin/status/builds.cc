#include "admin/status/builds.h"

#include <fmt/format.h>

namespace conclave::cli {

std::string builds_text(const CellReport& cell) {
  const auto builds = cell.builds();
  if (builds.empty()) return "";
  if (builds.size() == 1) return fmt::format("build {}\n", builds.begin()->first);
  std::string out = "builds differ:";
  for (const auto& [build, who] : builds) out += fmt::format("\n  {} at {}", build, who);
  return out + "\n";
}

}  // namespace conclave::cli
