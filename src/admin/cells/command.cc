// `conclave cells`.
#include <fmt/format.h>

#include "admin/cells/backup.h"
#include "admin/cells/spread.h"
#include "admin/cells/status.h"
#include "admin/session/cell_arguments.h"
#include "cli/command/command_line.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"
#include "client/chubby/cells/cell_list.h"

namespace conclave::cli {
namespace {

// Of the commands that go by the configuration files of this machine.
struct LocalArguments {
  std::vector<std::string> configurations;
  TlsFiles tls;
  bool json = false;
};

LocalArguments* add_local_arguments(CommandLine* command) {
  auto* arguments = command->make<LocalArguments>();
  command
      ->add_option(
          "--config,-c", arguments->configurations,
          fmt::format("a cell's configuration file, or a directory of .toml files; may be repeated (default: {})",
                      kCellsDirectory))
      ->value_name("FILE|DIR");
  add_tls_options(command, &arguments->tls);
  add_json_option(command, &arguments->json);
  return arguments;
}

int with_local_cells(LocalArguments arguments,
                     const std::function<int(const std::vector<LocalCell>&, const TlsContext&)>& run) {
  if (arguments.configurations.empty()) arguments.configurations = {kCellsDirectory};
  const auto tls = read_tls(arguments.tls);
  if (!tls) return refuse(tls.error());
  const auto cells = read_local_cells(arguments.configurations, *tls != nullptr);
  if (!cells) return refuse(cells.error());
  return run(*cells, *tls);
}

void add_cells_status(CommandLine* cells) {
  CommandLine* command = cells->add_subcommand("status", "show the status and master of each cell on this machine");
  auto* timeout_ms = command->make<int64_t>(2'000);
  command->add_option("--timeout", *timeout_ms, "time to wait for each server's reply (default 2s)")
      ->unit(settings::kMilliseconds)
      ->range(1, 600'000);
  auto* arguments = add_local_arguments(command);
  command->run = [=] {
    return with_local_cells(*arguments, [&](const auto& local, const TlsContext& tls) {
      return run_cells_status(local, tls, Duration::millis(*timeout_ms), arguments->json);
    });
  };
}

void add_cells_backup(CommandLine* cells) {
  CommandLine* command = cells->add_subcommand("backup", "take one consistent backup of all cells on this machine");
  auto* options = command->make<CellsBackupOptions>();
  command->add_option("directory", options->directory, "directory to create, with one NAME.backup for each cell")
      ->required()
      ->value_name("DIR")
      ->not_empty();
  add_auth_option(command, &options->auth, "credentials, if the cells require a login; may be repeated");
  auto* arguments = add_local_arguments(command);
  command->example = "/backups/today";
  command->run = [=] {
    return with_local_cells(*arguments, [&](const auto& local, const TlsContext& tls) {
      if (const auto good = check_auth(options->auth); !good) return refuse(good.error());
      options->tls = tls;
      options->json = arguments->json;
      return run_cells_backup(local, *options);
    });
  };
}

void add_name_command(CommandLine* command, void (*run)(CellRun&, const std::string&)) {
  auto* name = command->make<std::string>();
  command->add_option("name", *name, "path of the node")->required()->value_name("NODE");
  auto* cell = add_cell_arguments(command);
  cell->over_cells = true;
  command->options.remove_if([](const Option& option) { return option.name() == "--cell"; });
  command->find("--servers")->value_name("NAME=HOST[:PORT],...;...")->help =
      "the cells and their lock service addresses (default: CONCLAVE_SERVERS)";
  command->example = "/users --servers 'a=10.0.0.1:2190;b=10.0.0.1:2191'";
  command->run = [=] {
    return chubby::is_cell_list(cell->servers)
               ? run_with(*cell, [&](CellRun& started) { run(started, *name); })
               : refuse("a list of cells is required, in quotes: --servers 'a=HOST:PORT,...;b=...'");
  };
}

}  // namespace

void declare_cells(CommandLine* cells) {
  cells->footer =
      "See docs/operate/cells.md. Exit codes: 0 done; 1 failed, or a cell is unavailable; 2 bad arguments; "
      "3 `spread` or `where` got no answer.";
  add_cells_status(cells);
  add_cells_backup(cells);
  add_name_command(cells->add_subcommand("spread", "create a directory whose children are sharded across the cells"),
                   run_spread);
  add_name_command(cells->add_subcommand("where", "show which cell stores a node, and the node's path in that cell"),
                   run_where);
}

}  // namespace conclave::cli
