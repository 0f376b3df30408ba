// `conclave export`: a tree as text. Returns the exit code: 0 done; 1 not.
#pragma once

#include <string>

#include "admin/subtree/session.h"

namespace conclave::cli {

struct ExportOptions {
  SubtreeServers servers;
  std::string path = "/";
  std::string file = "-";        // "-": standard output
  bool without_numbers = false;  // that come next
  bool without_spread = false;   // leave out spread directories
};

int run_export(const ExportOptions& options);

}  // namespace conclave::cli
