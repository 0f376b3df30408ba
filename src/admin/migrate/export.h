// `conclave migrate export`: data directories for servers of Apache ZooKeeper, from a backup of a cell.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "admin/migrate/core/write_nodes.h"
#include "state/service/service.h"

namespace conclave::cli {

struct ApacheExportOptions {
  std::string backup;
  std::string data;              // the new directory; for several servers a directory N in it for each
  std::vector<int64_t> servers;  // 0 to 254
};
// Exit code: 0 done, 1 not.
int run_apache_export(const ApacheExportOptions& options);

// Prints what ZooKeeper will lack of `service`, or needs to be configured for.
void print_losses(const migrate::WrittenState& written, const state::Service& service);

}  // namespace conclave::cli
