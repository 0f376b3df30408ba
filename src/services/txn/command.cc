// `conclave txn`. A program of its own, since it needs the client libraries of databases.
#include <fmt/format.h>
#include <string>

#include "admin/session/cell_arguments.h"
#include "cli/command/command_line.h"
#include "cli/options/common_options.h"
#include "services/txn/txn.h"

namespace conclave::cli {
namespace {

struct TxnArguments {
  std::string name;
  std::string database;
  TxnRecoverOptions recover;
  int64_t every_ms = 0;
  int64_t wait_ms = 30'000;
  int64_t keep_s = 3'600;
};

// A subcommand that runs `run(CellOptions)`.
template <class Run>
CommandLine* add(CommandLine* txn, const std::string& name, const std::string& what, TxnArguments* arguments,
                 const Run& run) {
  CommandLine* command = txn->add_subcommand(name, what);
  command
      ->add_option("--directory", arguments->recover.directory,
                   fmt::format("directory of transaction records in the cell (default {})", txn::kDirectory))
      ->value_name("NODE");
  auto* cell = add_cell_arguments(command);
  command->run = [=] {
    CellOptions options;
    const int code = cell_options(*cell, &options);
    return code != 0 ? code : run(options);
  };
  return command;
}

void add_recover(CommandLine* txn, TxnArguments* arguments) {
  CommandLine* command = add(txn, "recover", "commit or roll back abandoned transactions", arguments,
                             [arguments](const CellOptions& cell) {
                               TxnRecoverOptions options = arguments->recover;
                               options.every = Duration::millis(arguments->every_ms);
                               options.wait = Duration::millis(arguments->wait_ms);
                               options.kept = Duration::seconds(arguments->keep_s);
                               return recover_transactions(cell, options);
                             });
  const auto add_databases = [&](const char* name, std::vector<std::string>* where, const char* what,
                                 const char* form) { command->add_option(name, *where, what)->value_name(form); };
  add_databases("--postgres", &arguments->recover.postgres,
                "PostgreSQL database, as a libpq connection string; may be repeated", "\"host=... dbname=...\"");
  add_databases("--mariadb", &arguments->recover.mariadb,
                "MariaDB connection as KEY=VALUE pairs, with the keys host, port, socket, user, password and defaults "
                "(an option file); may be repeated",
                "\"host=... user=...\"");
  add_databases(
      "--conclave", &arguments->recover.cells,
      "addresses of another participating cell, reached with the same connection options as --servers; may be repeated",
      "HOST:PORT,...");
  command
      ->add_option("--every", arguments->every_ms,
                   "run continuously, recovering abandoned transactions at this interval")
      ->unit(settings::kMilliseconds)
      ->range(1, 3'600'000);
  command
      ->add_option("--wait", arguments->wait_ms,
                   "how long to wait for running transactions and slow databases (default 30s; ignored with --every)")
      ->unit(settings::kMilliseconds)
      ->range(0, 86'400'000);
  command->add_option("--keep", arguments->keep_s, "how long to keep records of recovered commits (default 1h)")
      ->unit(settings::kSeconds)
      ->range(0, 31'536'000);
  add_process_options(command, &arguments->recover.process);
  command->footer =
      "Transactions prepared by other software are listed but not resolved. Several recovery processes can safely run "
      "at once. Exit codes: 0 the transactions found at startup finished, or a signal stopped a run with --every; 1 "
      "failed or timed out; 2 bad arguments; 3 the cell did not answer.";
  command->example = "--every 500ms --postgres 'host=db1 dbname=orders'";
}

}  // namespace

void declare_txn(CommandLine* txn) {
  auto* arguments = txn->make<TxnArguments>();
  constexpr char kCodes[] = "Exit codes: 0 done; 1 refused, or not found; 2 bad arguments; 3 the cell did not answer.";
  add(txn, "list", "list distributed transactions", arguments, [arguments](const CellOptions& cell) {
    return list_transactions(cell, arguments->recover.directory);
  })->footer = kCodes;
  CommandLine* show = add(txn, "show", "show one transaction", arguments, [arguments](const CellOptions& cell) {
    return show_transaction(cell, arguments->recover.directory, arguments->name);
  });
  show->add_option("id", arguments->name, "transaction name, or a unique prefix")->required()->value_name("ID");
  show->footer = kCodes;
  CommandLine* forget =
      add(txn, "forget", "make a decided transaction stop waiting for a database that was lost or recreated", arguments,
          [arguments](const CellOptions& cell) {
            return forget_database(cell, arguments->recover.directory, arguments->name, arguments->database);
          });
  forget->add_option("id", arguments->name, "transaction name, or a unique prefix")->required()->value_name("ID");
  forget->add_option("database", arguments->database, "name of the database, as `conclave txn show` prints it")
      ->required()
      ->value_name("DATABASE");
  forget->footer = kCodes;
  add_recover(txn, arguments);
  show->example = "3f9a";
  forget->example = "3f9a 'postgres 7301/orders'";
}

}  // namespace conclave::cli
