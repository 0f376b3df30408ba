#include "server/memory/settings.h"

#include <algorithm>
#include <fmt/format.h>

#include "server/memory/available.h"
#include "settings/ranges.h"

namespace conclave::server {
namespace {

constexpr size_t kServerBytesMin = 64 << 20;
constexpr size_t kTreeBytesMin = 64 << 10;
constexpr size_t kBusyServerBytes =
    48 << 20;  // the program, and the buffers of journal, snapshots and peers under load

}  // namespace

// The rest is for the log in memory, for clients, and for what the allocator cannot use again. Their limits do not grow
// with the memory beyond a few GiB.
size_t tree_share_of(size_t bytes) {
  constexpr size_t kAmpleRestBytes = size_t{2} << 30;
  const size_t of_large_server = std::min(bytes / 10 * 7, bytes - std::min(bytes, kAmpleRestBytes + kBusyServerBytes));
  return std::max({of_large_server, (bytes - std::min(bytes, kBusyServerBytes)) / 2, bytes / 8});
}

size_t MemorySettings::share(size_t parts, size_t min, size_t max) const {
  return bytes == 0 ? max : std::min(std::max(bytes / parts, min), max);
}

std::vector<settings::Setting> memory_section(MemorySettings& s) {
  using namespace settings;
  constexpr int64_t kBytesMax = int64_t{1} << 50;
  return {
      {"memory.bytes", "", &s.bytes, "bytes",
       "Memory that this server may use (0 means the cgroup limit, or else the machine's memory). The default tree and "
       "buffer limits are derived from `memory.bytes`.",
       0, kBytesMax},
      {"memory.tree_bytes_max", "", &s.tree_bytes_max, "bytes",
       "Memory limit of the data tree (0 means under half of `memory.bytes` up to 4 GiB, and 70 % from 7 GiB on). "
       "Above it, writes that add data are refused.",
       0, kBytesMax},
      {"memory.warning_percent", "", &s.warning_percent, "%",
       "Log a warning when the tree reaches this percentage of its memory limit.", 1, 100},
  };
}

void check(MemorySettings& memory, const settings::FileReader& read, settings::Report& report) {
  const uint64_t available = available_memory(read);
  if (memory.bytes != 0 && memory.bytes < kServerBytesMin) {
    report.error("memory.bytes", fmt::format("a memory limit of {} bytes is below the minimum of {} (64 MiB)",
                                             memory.bytes, kServerBytesMin));
  } else if (available != 0 && memory.bytes > available) {
    report.warn("memory.bytes", fmt::format("the memory limit of {} MiB exceeds the {} MiB available to this process",
                                            memory.bytes >> 20, available >> 20));
  }
  memory.bytes_given = memory.bytes != 0;
  memory.tree_bytes_max_given = memory.tree_bytes_max != 0;
  if (memory.bytes == 0) memory.bytes = available;
  if (memory.tree_bytes_max == 0) {
    memory.tree_bytes_max = tree_share_of(memory.bytes);
  } else if (memory.tree_bytes_max < kTreeBytesMin) {
    report.error("memory.tree_bytes_max",
                 fmt::format("the data tree's memory limit of {} bytes is below the minimum of {} (64 KiB)",
                             memory.tree_bytes_max, kTreeBytesMin));
  } else if (memory.bytes != 0 && memory.tree_bytes_max > tree_share_of(memory.bytes)) {
    report.warn(
        "memory.tree_bytes_max",
        fmt::format("with a tree of more than {} MiB, a server limited to {} MiB may run out of memory and be killed",
                    tree_share_of(memory.bytes) >> 20, memory.bytes >> 20));
  }
}

}  // namespace conclave::server
