#include <fmt/format.h>
#include <utility>

#include "admin/session/named_servers.h"
#include "admin/shell/command_line.h"
#include "admin/shell/shell.h"
#include "base/codec/text.h"
#include "cli/command/command_line.h"
#include "cli/command/print_text.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"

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
  if (named && is_mistyped(arguments.words)) return refuse(no_such_command(arguments.words[0]));
  auto servers = named ? parse_servers(arguments.words.front()) : zookeeper_servers(arguments.servers, arguments.tls);
  if (!servers) return refuse(servers.error());
  if (const auto good = check_auth(arguments.auth); !good) return refuse(good.error());
  auto tls = read_tls(arguments.tls);
  if (!tls) return refuse(tls.error());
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

// Declares the commands of the shell for completion. The shell parses them itself.
void add_shell_words(CommandLine* shell) {
  bool& flag = *shell->make<bool>();
  int& number = *shell->make<int>();
  std::string& text = *shell->make<std::string>();
  for (const CommandSpec& spec : shell_commands()) {
    CommandLine* command = shell->add_subcommand(spec.name, spec.help);
    command->add_flag("--json", flag, "");
    for (const char letter : spec.flags) command->add_flag(fmt::format("-{}", letter), flag, "");
    for (const char letter : spec.number_flags) command->add_option(fmt::format("-{}", letter), number, "");
    for (std::string_view rest = spec.text_options; !rest.empty();)
      command->add_option(fmt::format("-{}", take_until(' ', &rest)), text, "");
  }
}

}  // namespace

void declare_shell(CommandLine* command) {
  auto* arguments = command->make<ShellArguments>();
  add_servers_option(command, &arguments->servers, "ZooKeeper clients", kZooKeeperPort);
  add_json_option(command, &arguments->json);
  command->add_option("--session-timeout", arguments->session_timeout_ms, "requested session timeout (default 10s)")
      ->unit(settings::kMilliseconds)
      ->range(100, 3'600'000);
  command->add_option("--timeout", arguments->patience_ms, "connection timeout (default 10s)")
      ->unit(settings::kMilliseconds)
      ->range(1, 3'600'000);
  add_auth_option(command, &arguments->auth);
  add_tls_options(command, &arguments->tls);
  command->add_flag("--read-only", arguments->read_only,
                    "allow a read-only connection to a server that cannot reach a master");
  // What follows is a command of the shell, its options too.
  command->rest = &arguments->words;
  add_shell_words(command);
  command->footer =
      "Arguments: [HOST[:PORT],...] [COMMAND...]. Without a command, the shell reads standard input.\n\nCommands:\n" +
      commands_help() +
      "\nPut --json first or directly after the command name. Put other options before the server addresses. Exit "
      "codes: 0 done; 1 the command failed; 2 bad arguments; 3 no server could be reached.";
  command->example = "--servers 10.0.0.1 get /app/config";
  command->run = [=] {
    arguments->servers_given = command->given("--servers");
    return run(*arguments);
  };
}

}  // namespace conclave::cli
