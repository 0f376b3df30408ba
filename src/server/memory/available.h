// How much memory this process may have. Pure: the caller gives a function that reads files.
#pragma once

#include <cstdint>

#include "settings/load.h"

namespace conclave::server {

// The lowest of the limits of its control group and those above it (version 1 or 2), and of the machine's memory.
// 0: none of them can be read.
uint64_t available_memory(const settings::FileReader& read);

}  // namespace conclave::server
