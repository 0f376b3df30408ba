#include <fmt/format.h>
#include <memory>
#include <utility>

#include "cli/commands/commands.h"
#include "cli/commands/common_options.h"
#include "cli/commands/named_servers.h"
#include "cli/commands/tls_files.h"
#include "cli/shell/command_line.h"
#include "cli/shell/shell.h"
#include "cli/terminal/print_text.h"

namespace conclave::cli {
namespace {

struct ShellArguments {
  std::string servers;
  std::vector<std::string> words;  // [SERVERS] [COMMAND...]
  bool servers_given = false;      // by the option
  bool json = false;
  int64_t session_timeout_ms = 10'000;
  int64_t patience_ms = 10'000;
  std::vector<std::string> auth;
  TlsFiles tls;
  bool read_only = false;
};

// What is no command of the shell names the servers. One that is called like a command is written with its port.
bool takes_servers(const ShellArguments& arguments) {
  return !arguments.servers_given && !arguments.words.empty() && find_command(arguments.words.front()) == nullptr;
}

// "gte /a" names no server: a command of the shell would stand behind it.
bool is_mistyped(const std::vector<std::string>& words) {
  return words.size() > 1 && find_command(words[1]) == nullptr && !hint_on_command(words[0]).empty();
}

int run(const ShellArguments& arguments) {
  const bool named = takes_servers(arguments);
  if (named && is_mistyped(arguments.words)) {
    print_error("conclave shell: {}\n", no_such_command(arguments.words[0]));
    return kExitUsage;
  }
  auto servers = named ? parse_servers(arguments.words.front()) : zookeeper_servers(arguments.servers, arguments.tls);
  if (!servers) {
    print_error("conclave shell: {}\n", servers.error().message);
    return kExitUsage;
  }
  if (const auto good = check_auth(arguments.auth); !good) {
    print_error("conclave shell: {}\n", good.error().message);
    return kExitUsage;
  }
  auto tls = read_tls(arguments.tls);
  if (!tls) {
    print_error("conclave shell: {}\n", tls.error().message);
    return kExitUsage;
  }
  ShellOptions options;
  options.servers = *std::move(servers);
  options.tls = *std::move(tls);
  options.command.assign(arguments.words.begin() + (named ? 1 : 0), arguments.words.end());
  options.json = arguments.json;
  options.session_timeout = Duration::millis(arguments.session_timeout_ms);
  options.connect_patience = Duration::millis(arguments.patience_ms);
  options.auth = arguments.auth;
  options.read_only = arguments.read_only;
  // A line that is wrong in itself is not worth a connection.
  if (!options.command.empty()) {
    if (const auto command = parse_command(options.command); !command) {
      print_error("{}\n", command.error().message);
      return kExitUsage;
    }
  }
  return run_shell(options);
}

}  // namespace

void add_shell_command(CLI::App& app, int* exit_code) {
  CLI::App* command = app.add_subcommand("shell", "show and change the tree: [OPTIONS] [HOST[:PORT],...] [COMMAND...]");
  const auto arguments = std::make_shared<ShellArguments>();
  add_servers_option(command, &arguments->servers, "clients of ZooKeeper", kZooKeeperPort);
  add_json_option(command, &arguments->json);
  command->add_option("--session-timeout", arguments->session_timeout_ms, "session time-out, in ms (default 10000)")
      ->check(CLI::Range(100, 3'600'000));
  command->add_option("--timeout", arguments->patience_ms, "time to connect, in ms (default 10000)")
      ->check(CLI::Range(1, 3'600'000));
  add_auth_option(command, &arguments->auth);
  add_tls_options(command, &arguments->tls);
  command->add_flag("--read-only", arguments->read_only, "accept a server that knows no master");
  // What follows is a command of the shell, its options too.
  command->prefix_command();
  command->footer("Commands:\n" + commands_help() +
                  "\n--json stands right behind the name of a command, or before all. Other options of conclave stand "
                  "before the servers. Exit codes: 0 done; 1 the command failed; 2 it is "
                  "malformed; 3 no server could be reached.");
  command->callback([arguments, command, exit_code] {
    arguments->words = command->remaining();
    arguments->servers_given = command->count("--servers") > 0;
    *exit_code = run(*arguments);
  });
}

}  // namespace conclave::cli
