#include <fmt/format.h>
#include <string>
#include <string_view>

#include "admin/backup/archive.h"
#include "admin/backup/backup.h"
#include "admin/backup/recover.h"
#include "admin/backup/scheduled/round.h"
#include "admin/session/local_administration.h"
#include "admin/session/named_servers.h"
#include "cli/command/command_line.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"
#include "consensus/factory/engine_kind.h"
#include "consensus/factory/factory.h"

namespace conclave::cli {
namespace {

constexpr char kJournalHelp[] = "the replica's journal directory, if replica.journal_directory is set";
constexpr char kDataHelp[] = "data directory to create, with one subdirectory per replica if there are several";
constexpr char kBackupExitCodes[] =
    "docs/operate/backup.md explains how to back up, restore and recover a cell. Exit codes: 0 done; 1 failed; 2 bad "
    "arguments.";

// Exit code of bad arguments; 0: they are fine, and the cell is read from them.
int read_cell(const std::string& servers, const TlsFiles& files, SaveOptions* options) {
  auto addresses = zookeeper_servers(servers, files);
  if (!addresses) return refuse(addresses.error());
  options->cell.servers = *std::move(addresses);
  if (auto good = check_auth(options->cell.auth); !good) return refuse(good.error());
  auto tls = read_tls(files);
  if (!tls) return refuse(tls.error());
  options->cell.tls = *std::move(tls);
  if (options->cell.tls == nullptr) add_local_credentials(options->cell.servers, &options->cell.auth);
  return 0;
}

void add_save(CommandLine* backup) {
  CommandLine* command =
      backup->add_subcommand("save", "copy the state of a running cell, or of a replica, into a file");
  auto* options = command->make<SaveOptions>();
  auto* servers = command->make<std::string>();
  auto* tls = command->make<TlsFiles>();
  command->add_option("file", options->file, "backup file to create")->required();
  add_servers_option(command, servers, "ZooKeeper clients", kZooKeeperPort);
  add_auth_option(command, &options->cell.auth, "credentials of the super user, in the form digest:super:PASSWORD");
  add_tls_options(command, tls);
  Option* from =
      command
          ->add_option("--from", options->from, "read this data directory or archive instead of connecting to the cell")
          ->excludes(command->find("--servers"))
          ->not_empty();
  command->add_option("--journal", options->journal, kJournalHelp)->needs(from);
  command
      ->add_option("--until", options->until,
                   "with --from, save the state as of this transaction ID (0x...) or UTC time")
      ->needs(from)
      ->not_empty();
  command->add_flag("--force", options->force, "save the backup even if the data directory is out of date")
      ->needs(from);
  add_json_option(command, &options->json);
  command->example = "cell.backup --auth digest:super:PASSWORD";
  command->run = [=] {
    const int code = options->from.empty() ? read_cell(*servers, *tls, options) : 0;
    return code != 0 ? code : run_backup_save(*options);
  };
}

void add_archive(CommandLine* backup) {
  CommandLine* command = backup->add_subcommand("archive", "archive a replica's log for point-in-time restore");
  auto* options = command->make<ArchiveOptions>();
  command->add_option("archive", options->to, "archive directory, created if missing")->required();
  command->add_option("--from", options->from, "data directory of a replica")->required();
  command->add_option("--journal", options->journal, kJournalHelp);
  command->add_option("--every", options->every, "keep running, and copy new log entries at this interval")
      ->unit(settings::kSeconds)
      ->range(1, 3600);
  add_process_options(command, &options->process);
  for (const char* name : {"--log-level", "--log-file", "--metrics-listen", "--core-files"})
    command->find(name)->needs(command->find("--every"));
  add_json_option(command);
  command->example = "/backups/log --from /var/lib/conclave --every 5s";
  command->run = [=] { return run_archive(*options); };
}

// Only the server of the same build passes these options, so they are not an interface.
void add_scheduled(CommandLine* backup) {
  CommandLine* command = backup->add_subcommand("scheduled", "used by a server that has the setting backup.directory");
  auto* options = command->make<ScheduledOptions>();
  const auto add = [command](std::string_view name, auto& target) {
    return command->add_option(name, target, "set by the server")->hidden();
  };
  add("--directory", options->directory);
  add("--cell-identity", options->cell_identity);
  add("--from", options->from);
  add("--journal", options->journal);
  add("--every", options->every);
  add("--archive-every", options->archive_every);
  add("--keep", options->keep)->range(1, INT32_MAX);
  add("--replica", options->replica);
  add("--log-bytes-max", options->log_bytes_max);
  add("--own-backup", options->own_backup);
  command->add_flag("--may-back-up", options->may_back_up, "set by the server")->hidden();
  command->add_flag("--may-replay", options->may_replay, "set by the server")->hidden();
  add("--parent", options->parent);
  command->example = "--help";
  command->run = [=] { return run_scheduled_round(*options); };
}

void add_restore(CommandLine* backup) {
  CommandLine* command =
      backup->add_subcommand("restore", "create a new cell from a backup, or the newest state in a directory");
  auto* options = command->make<RestoreOptions>();
  auto* engine = command->make<std::string>(to_string(consensus::kDefaultEngine));
  command->add_option("file", options->file, "backup file, archive, or directory of scheduled backups")->required();
  command->add_flag("--force", options->force, "restore the newest intact state even if a newer one is damaged");
  command->add_option("--data", options->data, kDataHelp)->required();
  command->add_option("--replica-ids", options->founders, "IDs of the new cell's replicas (default 1)")
      ->alias("--replicas")
      ->value_name("N,N,...")
      ->comma_separated();
  command->add_option("--engine", *engine, "consensus engine of the new cell (default paxos)")
      ->choices(consensus::engine_names(), Option::Case::ignored);
  add_json_option(command);
  command->example = "/backups --data restored --replica-ids 1,2,3";
  command->run = [=] {
    if (options->founders.empty()) options->founders = {1};
    options->engine = consensus::number_of(*consensus::parse_engine_kind(*engine));
    return run_backup_restore(*options);
  };
}

}  // namespace

void declare_recover(CommandLine* command) {
  auto* options = command->make<RecoverOptions>();
  command->add_option("--from", options->from, "data directory of the surviving replica, which is not modified")
      ->required();
  command->add_option("--journal", options->journal, kJournalHelp);
  command->add_option("--data", options->data, kDataHelp)->required();
  command
      ->add_option("--replica-ids", options->founders,
                   "IDs of the new cell's replicas (default: the surviving replica's ID)")
      ->alias("--replicas")
      ->value_name("N,N,...")
      ->comma_separated();
  command->add_flag("--committed-only", options->committed_only, "discard log entries not known to be committed");
  command->add_flag("--yes", options->yes, "do not ask for confirmation");
  add_json_option(command);
  command->footer = kBackupExitCodes;
  command->example = "--from /var/lib/conclave --data recovered";
  command->run = [=] { return run_recover(*options); };
}

void declare_backup(CommandLine* command) {
  command->footer = kBackupExitCodes;
  add_save(command);
  add_archive(command);

  CommandLine* verify = command->add_subcommand("verify", "check a backup or archive, and show what it can restore");
  auto* file = verify->make<std::string>();
  verify->add_option("file", *file, "backup file, archive, or directory of scheduled backups (newest state only)")
      ->required();
  auto* json = verify->make<bool>(false);
  add_json_option(verify, json);
  verify->example = "cell.backup";
  verify->run = [=] { return run_backup_verify(*file, *json); };

  CommandLine* list = command->add_subcommand("list", "list the backups in a directory");
  auto* directory = list->make<std::string>(".");
  list->add_option("directory", *directory, "directory of backups (default: the current directory)");
  add_json_option(list, json);
  list->example = "/backups";
  list->run = [=] { return run_backup_list(*directory, *json); };

  add_restore(command);
  add_scheduled(command);
}

}  // namespace conclave::cli
