#include "admin/session/cell_arguments.h"

#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <unistd.h>

#include "admin/session/named_servers.h"
#include "cli/command/output.h"
#include "cli/options/addresses.h"
#include "cli/options/passwords.h"
#include "cli/options/tls_files.h"
#include "client/chubby/cells/cell_list.h"

namespace conclave::cli {
namespace {

constexpr char kPasswordFileVariable[] = "CONCLAVE_PASSWORD_FILE";

Result<std::string> password_of(const std::string& user) {
  const char* const file = std::getenv(kPasswordFileVariable);
  if (file != nullptr && *file != '\0') return read_password_file(file);
  if (::isatty(STDIN_FILENO) != 0) return ask_password(user, false);
  // Without the user: it may be a password that lacks its name.
  return fail(ErrorKind::invalid_argument,
              fmt::format("the password is missing for --user: set {} to a file that contains it (--user USER:PASSWORD "
                          "does not log in; it sets a digest identity, which the cell does not verify)",
                          kPasswordFileVariable));
}

// Fills in `servers`, and `cells` if the command is to work on a whole list of cells.
Result<> read_servers(const CellArguments& arguments, CellOptions* options) {
  options->servers_text = arguments.servers;
  if (!chubby::is_cell_list(arguments.servers)) {
    auto servers = lock_servers(arguments.servers, arguments.tls);
    if (!servers) return std::unexpected(servers.error());
    options->servers = *std::move(servers);
    return {};
  }
  const auto listed = chubby::parse_cell_list(arguments.servers);
  if (!listed) return std::unexpected(listed.error());
  for (const chubby::ListedCell& cell : *listed) {
    auto servers = parse_servers(cell.servers, kChubbyPort);
    if (!servers) return fail(servers.error().kind, fmt::format("cell {}: {}", cell.name, servers.error().message));
    if (cell.name == arguments.cell) {
      options->servers = *servers;
      options->servers_text = cell.servers;
    }
    options->cells.push_back({.name = cell.name, .replicas = *std::move(servers)});
  }
  if (!arguments.cell.empty()) {
    options->cells.clear();
    if (options->servers.empty())
      return fail(ErrorKind::invalid_argument, "the list of cells has no cell named " + arguments.cell);
    return {};
  }
  if (!arguments.over_cells) {
    return fail(ErrorKind::invalid_argument,
                "several cells are listed, but this command works on one cell: choose it with --cell NAME");
  }
  options->servers = options->cells.front().replicas;
  return {};
}

}  // namespace

CellArguments* add_connection_arguments(CommandLine* command) {
  auto* arguments = command->make<CellArguments>();
  add_servers_option(command, &arguments->servers, "lock service clients", kChubbyPort);
  command
      ->add_option("--user", arguments->users,
                   "log in as USER (password from a prompt or CONCLAVE_PASSWORD_FILE), or use the unverified digest "
                   "identity USER:PASSWORD, which may be repeated")
      ->value_name("USER[:PASSWORD]")
      ->environment("CONCLAVE_USER");
  command
      ->add_option("--cell", arguments->cell,
                   "name of the cell to connect to; selects the cell if --servers lists several")
      ->value_name("NAME");
  add_tls_options(command, &arguments->tls);
  return arguments;
}

CellArguments* add_cell_arguments(CommandLine* command) {
  CellArguments* arguments = add_connection_arguments(command);
  command
      ->add_option("--timeout", arguments->timeout_ms,
                   "time to wait for the cell (default: up to 10s; most commands wait 75s once connected)")
      ->unit(settings::kMilliseconds)
      ->range(1, 86'400'000);
  add_json_option(command, &arguments->json);
  return arguments;
}

int cell_options(const CellArguments& arguments, CellOptions* options) {
  if (const auto read = read_servers(arguments, options); !read) return refuse(read.error());
  for (const std::string& user : arguments.users) {
    if (user.empty() || user.starts_with(':')) return refuse("--user is not of the form user or user:password");
    if (user.contains(':')) {
      options->users.push_back(user);
      continue;
    }
    if (!options->user.empty()) return refuse("--user USER was given more than once, but only one user can log in");
    auto password = password_of(user);
    if (!password) return refuse(password.error());
    options->user = user;
    options->password = *std::move(password);
    const char* const file = std::getenv(kPasswordFileVariable);
    if (std::error_code ignored; file != nullptr && std::filesystem::is_regular_file(file, ignored))
      options->password_file = file;
  }
  options->cell = arguments.cell;
  if (arguments.timeout_ms > 0) {
    options->patience = Duration::millis(arguments.timeout_ms);
    options->patience_is_for_all = true;
  }
  options->waits_for_listener = arguments.timeout_ms > 0 || options->servers.size() > 1 || !options->cells.empty();
  options->json = arguments.json;
  if (const TlsFiles& files = arguments.tls; !files.authorities.empty()) {
    options->tls =
        blocking::TlsOptions{.authorities = files.authorities, .certificate = files.certificate, .key = files.key};
  }
  return 0;
}

int run_with(const CellArguments& arguments, const std::function<void(CellRun&)>& start) {
  CellOptions options;
  if (const int code = cell_options(arguments, &options); code != 0) return code;
  options.caches = false;
  return run_on_cell(std::move(options), [&](CellRun& run) {
    start(run);
    return nullptr;
  });
}

}  // namespace conclave::cli
