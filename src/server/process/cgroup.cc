#include "server/process/cgroup.h"

#include <fmt/format.h>

#include "base/codec/text.h"

namespace conclave::server {

std::vector<std::string> cgroup_directories(const settings::FileReader& read, std::string_view controller) {
  std::vector<std::string> directories;
  const std::string groups = read("/proc/self/cgroup").value_or("");
  for (std::string_view lines = groups; !lines.empty();) {
    std::string_view path = take_until('\n', &lines);  // number:controllers:path
    take_until(':', &path);
    const std::string_view controllers = take_until(':', &path);
    const bool is_v1 = fmt::format(",{},", controllers).contains(fmt::format(",{},", controller));
    if (!path.starts_with('/') || (!is_v1 && !controllers.empty())) continue;
    const std::string root = is_v1 ? fmt::format("/sys/fs/cgroup/{}", controller) : "/sys/fs/cgroup";
    for (; path.size() > 1; path = path.substr(0, path.rfind('/'))) directories.push_back(root + std::string(path));
    directories.push_back(root);
  }
  return directories;
}

}  // namespace conclave::server
