// `conclave migrate import`: data directories of a new cell from the files of a stopped Apache ZooKeeper server.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/engine_number.h"

namespace conclave::cli {

struct ApacheImportOptions {
  std::string from;  // dataDir of the server
  std::string logs;  // its dataLogDir; empty: the same
  std::string data;  // the new data directory; empty: only say what is there
  std::vector<int64_t> founders;
  EngineNumber engine = kFirstEngine;
};
// Exit code: 0 done, 1 not.
int run_apache_import(const ApacheImportOptions& options);

}  // namespace conclave::cli
