// `conclave import`: makes a tree what a file says. Returns the exit code: 0 done; 1 not, or not all; 2 the file is
// none.
#pragma once

#include <cstdint>
#include <string>

#include "admin/subtree/session.h"

namespace conclave::cli {

struct ImportOptions {
  SubtreeServers servers;
  std::string file;         // "-": standard input
  std::string under = "/";  // below which node
  bool remove = false;      // what is not in the file
  bool dry_run = false;
  bool yes = false;
  bool json = false;
  int64_t request_bytes = 1'048'575;  // that a server takes unless it is told otherwise
};

int run_import(const ImportOptions& options);

}  // namespace conclave::cli
