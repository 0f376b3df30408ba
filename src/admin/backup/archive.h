// `conclave backup archive`: keeps what a replica's log was.
#pragma once

#include <cstdint>
#include <string>

#include "base/time.h"
#include "process/options.h"

namespace conclave::cli {

struct ArchiveOptions {
  std::string from;                                   // data directory of a replica, which may run
  std::string journal;                                // where its journal is, if apart
  std::string to;                                     // the archive
  Duration every = {};                                // 0: once
  process::Options process = {.log_level = "error"};  // with `every`
};
// Ends after the first time, at an error, or at SIGINT or SIGTERM. Exit code: 0 done, 1 not.
int run_archive(const ArchiveOptions& options);

}  // namespace conclave::cli
