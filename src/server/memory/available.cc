#include "server/memory/available.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>

#include "server/process/cgroup.h"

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

}  // namespace

uint64_t available_memory(const settings::FileReader& read) {
  uint64_t lowest = of_machine(read);
  for (const std::string& directory : cgroup_directories(read, "memory")) {
    // Above memory.high the kernel slows a process down until it is of no use.
    for (const char* const file : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
      lowest = std::min(lowest, first_number(read(directory + file).value_or("")));
    }
  }
  return lowest == kUnknown ? 0 : lowest;
}

}  // namespace conclave::server
