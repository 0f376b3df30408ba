#include "server/memory/available.h"

#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <string>
#include <string_view>

#include "base/codec/text.h"

namespace conclave::server {
namespace {

constexpr uint64_t kUnknown = UINT64_MAX;

// The number with which `text` begins, after spaces. A group without a limit has "max" there.
uint64_t first_number(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  uint64_t number = kUnknown;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number == 0 ? kUnknown : number;
}

uint64_t of_machine(const settings::FileReader& read) {
  constexpr std::string_view kKey = "MemTotal:";
  const std::string text = read("/proc/meminfo").value_or("");
  const size_t at = text.find(kKey);
  const uint64_t kibibytes = at == std::string::npos ? kUnknown : first_number(text.substr(at + kKey.size()));
  return kibibytes == kUnknown ? kUnknown : kibibytes << 10;
}

// A container may see its own group as the root, while its path is still that of the host.
uint64_t of_group(const settings::FileReader& read, std::string_view root, std::string_view group,
                  std::string_view file) {
  uint64_t lowest = kUnknown;
  for (;; group = group.substr(0, group.rfind('/'))) {
    if (group == "/") group = {};
    lowest = std::min(lowest, first_number(read(fmt::format("{}{}/{}", root, group, file)).value_or("")));
    if (!group.contains('/')) return lowest;
  }
}

}  // namespace

uint64_t available_memory(const settings::FileReader& read) {
  uint64_t lowest = of_machine(read);
  const std::string groups = read("/proc/self/cgroup").value_or("");
  for (std::string_view lines = groups; !lines.empty();) {
    std::string_view line = take_until('\n', &lines);  // number:controllers:path
    take_until(':', &line);
    const std::string_view controllers = take_until(':', &line);
    if (!line.starts_with('/')) continue;
    if (controllers.empty()) {
      // Above memory.high the kernel slows a process down until it is of no use.
      for (const std::string_view file : {"memory.max", "memory.high"}) {
        lowest = std::min(lowest, of_group(read, "/sys/fs/cgroup", line, file));
      }
    } else if (fmt::format(",{},", controllers).contains(",memory,")) {
      lowest = std::min(lowest, of_group(read, "/sys/fs/cgroup/memory", line, "memory.limit_in_bytes"));
    }
  }
  return lowest == kUnknown ? 0 : lowest;
}

}  // namespace conclave::server
