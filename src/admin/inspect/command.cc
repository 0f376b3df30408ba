#include <stdio.h>

#include "admin/inspect/inspect.h"
#include "cli/command/command_line.h"
#include "cli/options/common_options.h"

namespace conclave::cli {
namespace {

constexpr char kExitCodes[] = "Exit codes: 0 no damage; 1 damage was found; 2 bad arguments or unreadable input.";

}  // namespace

void declare_journal(CommandLine* journal) {
  journal->footer = kExitCodes;
  auto* inspection = journal->make<JournalInspection>();
  for (const bool dump : {true, false}) {
    CommandLine* command = dump ? journal->add_subcommand("dump", "print every record")
                                : journal->add_subcommand("verify", "check the whole journal, and report any damage");
    command->add_option("path", inspection->path, "data directory, journal directory or journal file")
        ->required()
        ->value_name("FILE");
    if (dump) command->add_flag("--payload", inspection->payload, "decode the transactions");
    add_json_option(command, &inspection->json);
    command->example = "/var/lib/conclave";
    command->run = [=] {
      inspection->records = dump;
      return inspect_journal_command(*inspection, stdout, stderr);
    };
  }
}

void declare_snapshot(CommandLine* snapshot) {
  snapshot->footer = kExitCodes;
  auto* inspection = snapshot->make<SnapshotInspection>();
  for (const bool inspect : {true, false}) {
    CommandLine* command = inspect ? snapshot->add_subcommand("inspect", "print a snapshot's metadata and chunks")
                                   : snapshot->add_subcommand("verify", "check the whole snapshot for damage");
    command->add_option("file", inspection->path, "snapshot file")->required()->value_name("FILE");
    add_json_option(command, &inspection->json);
    command->example = "cell.backup";
    command->run = [=] {
      inspection->chunks = inspect;
      return inspect_snapshot_command(*inspection, stdout, stderr);
    };
  }
}

}  // namespace conclave::cli
