#include "admin/member/arguments.h"

#include <fmt/format.h>
#include <utility>

#include "admin/session/local_administration.h"
#include "admin/session/named_servers.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"

namespace conclave::cli {

void add_connection_options(CommandLine* command, ConnectionArguments* arguments, Duration timeout,
                            std::string_view timeout_text) {
  arguments->timeout = timeout;
  add_servers_option(command, &arguments->servers, "ZooKeeper clients", kZooKeeperPort);
  add_auth_option(command, &arguments->auth);
  add_tls_options(command, &arguments->tls);
  command
      ->add_option("--timeout", arguments->timeout,
                   fmt::format("how long to wait for the cell (default {}); at most 10s for connecting, and for each "
                               "request other than a membership change",
                               timeout_text))
      ->unit(settings::kSeconds)
      ->range(1, 86'400);
  add_json_option(command);
}

Result<MemberOptions> read_options(const ConnectionArguments& arguments) {
  auto servers = zookeeper_servers(arguments.servers, arguments.tls);
  if (!servers) return std::unexpected(servers.error());
  if (auto good = check_auth(arguments.auth); !good) return std::unexpected(good.error());
  auto tls = read_tls(arguments.tls);
  if (!tls) return std::unexpected(tls.error());
  std::vector<std::string> auth = arguments.auth;
  if (*tls == nullptr) add_local_credentials(*servers, &auth);
  return MemberOptions{.servers = *std::move(servers),
                       .tls = *std::move(tls),
                       .auth = std::move(auth),
                       .timeout = arguments.timeout,
                       .on_obstacle = [](const std::string& why) { refuse(why); }};
}

}  // namespace conclave::cli
