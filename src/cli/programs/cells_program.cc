// `conclave cells`.
#include <fmt/format.h>
#include <memory>

#include "cli/cells/backup.h"
#include "cli/cells/spread.h"
#include "cli/cells/status.h"
#include "cli/commands/cell_arguments.h"
#include "cli/commands/common_options.h"
#include "cli/commands/tls_files.h"
#include "cli/programs/one_command.h"
#include "cli/programs/programs.h"
#include "cli/terminal/print_text.h"
#include "client/chubby/cells/cell_list.h"

namespace conclave::cli {
namespace {

// Of the commands that go by the configuration files of this machine.
struct LocalArguments {
  std::vector<std::string> configurations;
  TlsFiles tls;
  bool json = false;
};

std::shared_ptr<LocalArguments> add_local_arguments(CLI::App* command) {
  const auto arguments = std::make_shared<LocalArguments>();
  command
      ->add_option("--config,-c", arguments->configurations,
                   fmt::format("configuration of a cell's server, or a directory of such files; may be repeated "
                               "(default: {})",
                               kCellsDirectory))
      ->option_text("FILE|DIR")
      ->expected(1)
      ->take_all()
      ->allow_extra_args(false);
  add_tls_options(command, &arguments->tls);
  add_json_option(command, &arguments->json);
  return arguments;
}

int refuse_cells(const CLI::App& command, std::string_view why) {
  print_error("conclave cells {}: {}\n", command.get_name(), why);
  return kExitUsage;
}

int with_local_cells(const CLI::App& command, LocalArguments arguments,
                     const std::function<int(const std::vector<LocalCell>&, const TlsContext&)>& run) {
  if (arguments.configurations.empty()) arguments.configurations = {kCellsDirectory};
  const auto tls = read_tls(arguments.tls);
  if (!tls) return refuse_cells(command, tls.error().message);
  const auto cells = read_local_cells(arguments.configurations, *tls != nullptr);
  if (!cells) return refuse_cells(command, cells.error().message);
  return run(*cells, *tls);
}

void add_cells_status(CLI::App* cells, int* exit_code) {
  CLI::App* command = cells->add_subcommand("status", "show each cell of this machine, and where the masters are");
  const auto timeout_ms = std::make_shared<int64_t>(2'000);
  command->add_option("--timeout", *timeout_ms, "time to wait for each answer, in ms (default 2000)")
      ->check(CLI::Range(1, 600'000));
  const auto arguments = add_local_arguments(command);
  command->callback([=] {
    *exit_code = with_local_cells(*command, *arguments, [&](const auto& local, const TlsContext& tls) {
      return run_cells_status(local, tls, Duration::millis(*timeout_ms), arguments->json);
    });
  });
}

void add_cells_backup(CLI::App* cells, int* exit_code) {
  CLI::App* command =
      cells->add_subcommand("backup", "save all cells of this machine, with each transaction in all or in none");
  const auto options = std::make_shared<CellsBackupOptions>();
  command->add_option("directory", options->directory, "is created, with a file NAME.backup for each cell")
      ->required()
      ->type_name("DIR")
      ->check([](const std::string& directory) { return directory.empty() ? "it is empty" : ""; });
  add_auth_option(command, &options->auth, "credentials, if the cells require a login; may be repeated");
  const auto arguments = add_local_arguments(command);
  command->callback([=] {
    *exit_code = with_local_cells(*command, *arguments, [&](const auto& local, const TlsContext& tls) {
      if (const auto good = check_auth(options->auth); !good) return refuse_cells(*command, good.error().message);
      options->tls = tls;
      options->json = arguments->json;
      return run_cells_backup(local, *options);
    });
  });
}

void add_name_command(CLI::App* command, void (*run)(CellRun&, const std::string&), int* exit_code) {
  const auto name = std::make_shared<std::string>();
  command->add_option("name", *name, "of the node")->required()->type_name("NODE");
  const auto cell = add_cell_arguments(command);
  cell->command = "cells " + command->get_name();
  cell->over_cells = true;
  command->remove_option(command->get_option("--cell"));
  command->get_option("--servers")
      ->description("the list of cells, with addresses for clients of the lock service (default: CONCLAVE_SERVERS)")
      ->option_text("NAME=HOST[:PORT],...;...");
  command->callback([=] {
    *exit_code = chubby::is_cell_list(cell->servers)
                     ? run_with(*cell, [&](CellRun& started) { run(started, *name); })
                     : refuse_cells(*command, "give the list of cells, in quotes: --servers 'a=HOST:PORT,...;b=...'");
  });
}

void add_cells_command(CLI::App& app, int* exit_code) {
  CLI::App* cells = app.add_subcommand(kCells.name, kCells.what);
  cells->require_subcommand(1);
  cells->footer(
      "docs/cells.md explains them. Exit codes: 0 done; 1 refused, not saved, or a cell has no master; 2 bad "
      "arguments; 3 a cell did not answer.");
  add_cells_status(cells, exit_code);
  add_cells_backup(cells, exit_code);
  add_name_command(cells->add_subcommand("spread", "make a directory whose children are spread over the cells"),
                   run_spread, exit_code);
  add_name_command(cells->add_subcommand("where", "show the cell and the path that a name stands for"), run_where,
                   exit_code);
}

}  // namespace
}  // namespace conclave::cli

int main(int argc, char** argv) {
  return conclave::cli::run_one_command(argc, argv, conclave::cli::add_cells_command);
}
