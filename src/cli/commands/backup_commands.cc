#include <fmt/format.h>
#include <memory>
#include <string>
#include <string_view>

#include "cli/backup/archive.h"
#include "cli/backup/backup.h"
#include "cli/backup/recover.h"
#include "cli/commands/commands.h"
#include "cli/commands/common_options.h"
#include "cli/commands/named_servers.h"
#include "cli/commands/tls_files.h"
#include "cli/terminal/print_text.h"
#include "consensus/factory/engine_kind.h"
#include "consensus/factory/factory.h"

namespace conclave::cli {
namespace {

constexpr char kJournalHelp[] = "its journal directory, if replica.journal_directory is set";
constexpr char kDataHelp[] =
    "the new data directory, which is created; with several replicas it gets a directory for each";
constexpr char kBackupExitCodes[] =
    "docs/backup.md explains the next steps. Exit codes: 0 done; 1 not; 2 bad arguments.";

int refuse_save(std::string_view why) {
  print_error("conclave backup save: {}\n", why);
  return kExitUsage;
}

// Exit code of bad arguments; 0: they are fine, and the cell is read from them.
int read_cell(const std::string& servers, const TlsFiles& files, SaveOptions* options) {
  auto addresses = zookeeper_servers(servers, files);
  if (!addresses) return refuse_save(addresses.error().message);
  options->cell.servers = *std::move(addresses);
  if (auto good = check_auth(options->cell.auth); !good) return refuse_save(good.error().message);
  auto tls = read_tls(files);
  if (!tls) return refuse_save(tls.error().message);
  options->cell.tls = *std::move(tls);
  return 0;
}

void add_save(CLI::App* backup, int* exit_code) {
  CLI::App* command = backup->add_subcommand("save", "copy the state of a running cell, or of a replica, into a file");
  const auto options = std::make_shared<SaveOptions>();
  const auto servers = std::make_shared<std::string>();
  const auto tls = std::make_shared<TlsFiles>();
  command->add_option("file", options->file, "the backup file, which is created")->required();
  add_servers_option(command, servers.get(), "clients of ZooKeeper", kZooKeeperPort);
  add_auth_option(command, &options->cell.auth, "digest:super:PASSWORD; only the super user may save a backup");
  add_tls_options(command, tls.get());
  CLI::Option* from =
      command->add_option("--from", options->from, "read the data directory of a replica instead of asking a cell")
          ->excludes(command->get_option("--servers"))
          ->check([](const std::string& directory) { return directory.empty() ? "it is empty" : ""; });
  command->add_option("--journal", options->journal, kJournalHelp)->needs(from);
  command->add_option("--until", options->until, "the state after a transaction (0x...) or at a time in UTC")
      ->needs(from)
      ->check([](const std::string& moment) { return moment.empty() ? "it is empty" : ""; });
  command->add_flag("--force", options->force, "save even if the cell has left this data directory behind")
      ->needs(from);
  add_json_option(command, &options->json);
  command->callback([options, servers, tls, exit_code] {
    *exit_code = options->from.empty() ? read_cell(*servers, *tls, options.get()) : 0;
    if (*exit_code == 0) *exit_code = run_backup_save(*options);
  });
}

void add_archive(CLI::App* backup, int* exit_code) {
  CLI::App* command = backup->add_subcommand("archive", "copy the log of a replica, to restore any moment since");
  const auto options = std::make_shared<ArchiveOptions>();
  command->add_option("archive", options->to, "the archive directory, which is created")->required();
  command->add_option("--from", options->from, "data directory of a replica")->required();
  command->add_option("--journal", options->journal, kJournalHelp);
  command->add_option("--every", options->every_s, "keep running, and copy new entries at this interval in seconds")
      ->check(CLI::Range(1, 3600));
  command->callback([options, exit_code] { *exit_code = run_archive(*options); });
}

void add_restore(CLI::App* backup, int* exit_code) {
  CLI::App* command = backup->add_subcommand("restore", "make a new cell from a backup");
  const auto options = std::make_shared<RestoreOptions>();
  const auto engine = std::make_shared<std::string>(to_string(consensus::kDefaultEngine));
  command->add_option("file", options->file, "the backup")->required();
  command->add_option("--data", options->data, kDataHelp)->required();
  command->add_option("--replicas", options->founders, "N,N,...: the first replicas of the cell (default 1)")
      ->delimiter(',')
      ->allow_extra_args(false);
  command->add_option("--engine", *engine, "the future consensus.engine (default paxos)")
      ->check(CLI::IsMember(consensus::engine_names(), CLI::ignore_case));
  command->callback([options, engine, exit_code] {
    if (options->founders.empty()) options->founders = {1};
    options->engine = consensus::number_of(*consensus::parse_engine_kind(*engine));
    *exit_code = run_backup_restore(*options);
  });
}

}  // namespace

void add_recover_command(CLI::App& app, int* exit_code) {
  CLI::App* command =
      app.add_subcommand("recover", "make a new cell from the data of one replica, when the others are lost");
  const auto options = std::make_shared<RecoverOptions>();
  command->add_option("--from", options->from, "data directory of that replica, which stays unchanged")->required();
  command->add_option("--journal", options->journal, kJournalHelp);
  command->add_option("--data", options->data, kDataHelp)->required();
  command
      ->add_option("--replicas", options->founders,
                   "N,N,...: the first replicas of the cell (default: that replica alone)")
      ->delimiter(',')
      ->allow_extra_args(false);
  command->add_flag("--committed-only", options->committed_only,
                    "leave out entries that the replica did not know to be committed");
  command->add_flag("--yes", options->yes, "do not ask");
  command->footer(kBackupExitCodes);
  command->callback([options, exit_code] { *exit_code = run_recover(*options); });
}

void add_backup_command(CLI::App& app, int* exit_code) {
  CLI::App* command = app.add_subcommand("backup", "save the state of a cell, and make a new cell from it");
  command->require_subcommand(1);
  command->footer(kBackupExitCodes);
  add_save(command, exit_code);
  add_archive(command, exit_code);

  CLI::App* verify = command->add_subcommand("verify", "check a backup, or an archive and which times it can restore");
  const auto file = std::make_shared<std::string>();
  verify->add_option("file", *file, "the backup, or the archive directory")->required();
  const auto json = std::make_shared<bool>(false);
  add_json_option(verify, json.get());
  verify->callback([file, json, exit_code] { *exit_code = run_backup_verify(*file, *json); });

  CLI::App* list = command->add_subcommand("list", "list the backups in a directory");
  const auto directory = std::make_shared<std::string>(".");
  list->add_option("directory", *directory, "directory (default: the current one)");
  add_json_option(list, json.get());
  list->callback([directory, json, exit_code] { *exit_code = run_backup_list(*directory, *json); });

  add_restore(command, exit_code);
}

}  // namespace conclave::cli
