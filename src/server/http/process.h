// What the process uses of its machine. Any thread; it reads only /proc, so it works while a disk hangs.
#pragma once

#include <cstdint>

#include "frontend/zookeeper/settings.h"
#include "process/metrics.h"

namespace conclave::server {

struct ProcessUsage {
  frontend::zookeeper::ProcessFigures files;
  process::Usage usage;
};

inline ProcessUsage process_usage(const frontend::zookeeper::Settings& settings) {
  return {.files = settings.open_files(), .usage = process::read_usage()};
}

}  // namespace conclave::server
