#include "admin/subtree/subtree_arguments.h"

#include <fmt/format.h>

#include "admin/session/named_servers.h"
#include "cli/options/addresses.h"
#include "state/tree/path.h"

namespace conclave::cli {

void add_subtree_arguments(CommandLine* command, SubtreeArguments* arguments) {
  add_servers_option(command, &arguments->servers, "ZooKeeper clients", kZooKeeperPort);
  add_auth_option(command, &arguments->auth);
  add_tls_options(command, &arguments->tls);
}

Result<SubtreeServers> read_servers(const SubtreeArguments& arguments) {
  auto servers = zookeeper_servers(arguments.servers, arguments.tls);
  if (!servers) return std::unexpected(servers.error());
  if (auto good = check_auth(arguments.auth); !good) return std::unexpected(good.error());
  auto tls = read_tls(arguments.tls);
  if (!tls) return std::unexpected(tls.error());
  return SubtreeServers{.servers = *std::move(servers), .tls = *std::move(tls), .auth = arguments.auth};
}

Result<> check_path(std::string* path) {
  while (path->size() > 1 && path->ends_with('/')) path->pop_back();
  if (state::valid_path(*path)) return {};
  return fail(ErrorKind::invalid_argument, fmt::format("{}: not a valid node path (example: /app/config)", *path));
}

}  // namespace conclave::cli
