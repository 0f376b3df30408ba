// `conclave migrate export`: data directories for servers of Apache ZooKeeper, from a backup of a cell.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace conclave::cli {

struct ApacheExportOptions {
  std::string backup;
  std::string data;              // the new directory; for several servers a directory N in it for each
  std::vector<int64_t> servers;  // 0 to 254
};
// Exit code: 0 done, 1 not.
int run_apache_export(const ApacheExportOptions& options);

}  // namespace conclave::cli
