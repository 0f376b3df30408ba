// What all commands of the lock service are told in the same way.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "admin/session/cell_run.h"
#include "base/result.h"
#include "cli/command/command_line.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"

namespace conclave::cli {

struct CellArguments {
  std::string servers;
  std::string cell;
  std::vector<std::string> users;
  int64_t timeout_ms = 0;  // 0: not given
  TlsFiles tls;
  bool json = false;
  bool over_cells = false;  // the command takes a list of cells; other commands need --cell to choose one
};

// Adds the options that say where the cell is and how to log in.
CellArguments* add_connection_arguments(CommandLine* command);
// Adds those, --timeout and --json.
CellArguments* add_cell_arguments(CommandLine* command);
// Says what is wrong and returns the exit code for it; 0: nothing, and `options` is filled.
int cell_options(const CellArguments& arguments, CellOptions* options);
// The whole way of a command that needs nothing more.
int run_with(const CellArguments& arguments, const std::function<void(CellRun&)>& start);

}  // namespace conclave::cli
