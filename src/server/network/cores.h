// How many cores this process may use, and the number of network threads that follows.
#pragma once

#include <cstddef>
#include <cstdint>

#include "settings/load.h"

namespace conclave::server {

// The cores in the affinity mask, which reflects `taskset` and a container's cpuset.
int64_t schedulable_cores();
// Lowers `cores` to the whole cores that the CPU quotas of the process's cgroups allow, but not below one.
int64_t cores_within_quota(int64_t cores, const settings::FileReader& read);
// `memory_bytes` is the server's memory limit, or 0 if that is unknown.
int64_t default_network_threads(int64_t cores, size_t memory_bytes);

}  // namespace conclave::server
