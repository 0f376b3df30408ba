// Identifies the network namespace of this process.
#pragma once

#include <cstdint>

namespace conclave::os {

// A hash that is equal for processes that share their addresses and ports. It differs between machines, between
// containers with networks of their own, and after a reboot. Returns 0 if /proc cannot be read.
uint64_t network_namespace_id();

}  // namespace conclave::os
