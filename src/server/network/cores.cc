#include "server/network/cores.h"

#include <algorithm>
#include <array>
#include <sched.h>
#include <string>

#include "base/codec/text.h"
#include "server/process/cgroup.h"

namespace conclave::server {

int64_t schedulable_cores() {
  std::array<cpu_set_t, 8> mask{};  // the kernel supports up to 8,192 cores
  return sched_getaffinity(0, sizeof(mask), mask.data()) == 0 ? CPU_COUNT_S(sizeof(mask), mask.data()) : 1;
}

int64_t cores_within_quota(int64_t cores, const settings::FileReader& read) {
  for (const std::string& directory : cgroup_directories(read, "cpu")) {
    const auto line_of = [&](const char* file) {
      const std::string text = read(directory + file).value_or("");
      return text.substr(0, text.find('\n'));
    };
    std::string limit = line_of("/cpu.max");
    if (limit.empty()) limit = line_of("/cpu.cfs_quota_us") + " " + line_of("/cpu.cfs_period_us");
    std::string_view fields = limit;  // without a limit, the quota is "max" or -1
    const int64_t quota = parse_number<int64_t>(take_until(' ', &fields)).value_or(0);
    const int64_t period = parse_number<int64_t>(fields).value_or(0);
    if (quota > 0 && period > 0) cores = std::clamp<int64_t>(quota / period, 1, cores);
  }
  return cores;
}

// The loop and the disk workers keep two cores. That also keeps the process within its quota: when a quota is used up,
// the kernel stops all threads, and a stopped loop can cause an election. Eight threads can keep the loop busy.
int64_t default_network_threads(int64_t cores, size_t memory_bytes) {
  constexpr size_t kMemoryPerThread = 128 << 20;  // each has buffers and a heap of its own
  const int64_t threads = std::clamp<int64_t>(cores - 2, 0, 8);
  return memory_bytes == 0 ? threads : std::min(threads, static_cast<int64_t>(memory_bytes / kMemoryPerThread));
}

}  // namespace conclave::server
