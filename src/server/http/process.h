// What the process uses of its machine. Any thread but the loop's: it reads files and directories.
#pragma once

#include <cstdint>

#include "frontend/zookeeper/settings.h"
#include "process/metrics.h"

namespace conclave::server {

struct ProcessUsage {
  frontend::zookeeper::ProcessFigures files;  // open ones, and the bytes of the data
  process::Usage usage;
};

inline ProcessUsage process_usage(const frontend::zookeeper::Settings& settings) {
  return {.files = settings.process_figures ? settings.process_figures() : frontend::zookeeper::ProcessFigures(),
          .usage = process::read_usage()};
}

}  // namespace conclave::server
