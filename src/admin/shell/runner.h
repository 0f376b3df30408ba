// Runs one command of the shell against a session. Pure but for the calls of Access.
#pragma once

#include <string>

#include "admin/session/access.h"
#include "admin/shell/command_line.h"

namespace conclave::cli {

struct CommandResult {
  std::string output;  // for standard output, newline included
  std::string error;   // one line without newline; empty: it worked
  bool quit = false;
  bool watching = false;  // it left a watch behind whose events the user waits for
  bool ok() const { return error.empty(); }
};

CommandResult run_command(const Command& command, Access& access);

}  // namespace conclave::cli
