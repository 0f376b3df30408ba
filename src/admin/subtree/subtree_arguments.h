// What commands are told that work on subtrees by ZooKeeper's protocol: export, import and mirror.
#pragma once

#include <string>
#include <vector>

#include "admin/subtree/session.h"
#include "cli/command/command_line.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"

namespace conclave::cli {

struct SubtreeArguments {
  std::string servers;
  std::vector<std::string> auth;
  TlsFiles tls;
};

void add_subtree_arguments(CommandLine* command, SubtreeArguments* arguments);
Result<SubtreeServers> read_servers(const SubtreeArguments& arguments);

// A slash at the end, as completion of directories leaves it, is no mistake, and is removed.
Result<> check_path(std::string* path);

}  // namespace conclave::cli
