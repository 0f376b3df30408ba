#include "admin/status/builds.h"

#include <fmt/format.h>

namespace conclave::cli {

std::map<std::string, std::string, std::less<>> builds_of(const CellReport& cell) {
  std::map<std::string, std::string, std::less<>> builds;
  for (const ReplicaReport& replica : cell.replicas) {
    std::string_view build = replica.text("version");
    constexpr std::string_view kOurs = "-conclave-";  // between the release of ZooKeeper that it behaves like, and ours
    if (const size_t at = build.find(kOurs); at != std::string_view::npos) build.remove_prefix(at + kOurs.size());
    build = build.substr(0, build.find(','));  // what follows is the date
    if (build.empty()) continue;
    std::string& who = builds[std::string(build)];
    who += (who.empty() ? "" : ", ") + env::to_string(replica.address);
  }
  return builds;
}

std::string builds_text(const CellReport& cell) {
  const auto builds = builds_of(cell);
  if (builds.empty()) return "";
  if (builds.size() == 1) return fmt::format("build {}\n", builds.begin()->first);
  std::string out = "builds differ:";
  for (const auto& [build, who] : builds) out += fmt::format("\n  {} at {}", build, who);
  return out + "\n";
}

}  // namespace conclave::cli
