// The options with which commands that change a cell connect to it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "admin/member/session.h"
#include "cli/command/command_line.h"
#include "cli/options/tls_files.h"

namespace conclave::cli {

struct ConnectionArguments {
  std::string servers;
  std::vector<std::string> auth;
  TlsFiles tls;
  Duration timeout{0};
};

// Also adds --json. `timeout_text` shows the default `timeout` in the help.
void add_connection_options(CommandLine* command, ConnectionArguments* arguments, Duration timeout,
                            std::string_view timeout_text);
Result<MemberOptions> read_options(const ConnectionArguments& arguments);

}  // namespace conclave::cli
