// Options that mean the same in every command.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/command/command_line.h"
#include "process/options.h"

namespace conclave::cli {

// Whom to ask where nobody says it: a replica on this machine.
inline constexpr char kLocalServer[] = "127.0.0.1";
inline constexpr char kServersVariable[] = "CONCLAVE_SERVERS";

// --servers, the environment variable, or the local one. `whose`: what the port is for.
void add_servers_option(CommandLine* command, std::string* servers, const std::string& whose, uint16_t default_port);

// --auth, which may be repeated, or the environment variable CONCLAVE_AUTH: it keeps the password out of the list of
// processes.
void add_auth_option(CommandLine* command, std::vector<std::string>* auth,
                     const std::string& help = "credentials to authenticate with; may be repeated");
Result<> check_auth(const std::vector<std::string>& auth);

// --log-level, --log-file, --core-files and --metrics-listen, for a long-running command.
void add_process_options(CommandLine* command, process::Options* options);

}  // namespace conclave::cli
