// The command registry: what the agent of this machine, or another one, says.
#pragma once

#include <string>

#include "env/network.h"

namespace conclave::cli {

// Prints the answer to `method` `target`, if it has one. Returns the exit code: kCellDone, kCellRefused,
// kCellUnreachable.
int ask_agent(const env::Address& agent, const std::string& target, const std::string& method = "GET");

}  // namespace conclave::cli
