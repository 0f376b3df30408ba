#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <string>
#include <utility>

#include "admin/chubby/elect.h"
#include "admin/chubby/holding.h"
#include "admin/session/cell_arguments.h"
#include "cli/command/command_line.h"

namespace conclave::cli {
namespace {

constexpr char kHeldCodes[] =
    "The command gets CONCLAVE_SEQUENCER, CONCLAVE_LOCK (the lock's path) and CONCLAVE_SERVERS in its environment. "
    "Signals are forwarded to the command, and the command is stopped (SIGTERM, then SIGKILL) when the lock is lost. "
    "Exit codes: that of the command (128 plus the signal that ended it); 2 bad arguments; 123 the lock was not "
    "acquired; 124 the lock was lost; 125 the request was refused, or the cell did not answer; 126 the command cannot "
    "be run; 127 the command was not found.";

void add_hold_options(CommandLine* command, HoldOptions* hold, std::string* jeopardy) {
  command->add_flag("--parents,-p", hold->parents, "create missing parent directories");
  command
      ->add_option("--lock-delay", hold->lock_delay_ms,
                   "how long the lock stays unavailable after its holder's session expires (default 0: no delay)")
      ->unit(settings::kMilliseconds)
      ->range(0, 60'000);
  command
      ->add_option(
          "--jeopardy", *jeopardy,
          "what happens to the command while no master is reachable: go (keep running, default), pause or stop")
      ->choices({"go", "pause", "stop"}, Option::Case::ignored);
  command->add_option("--kill-after", hold->kill_after, "time between sending SIGTERM and SIGKILL to the command")
      ->unit(settings::kMilliseconds)
      ->range(0, 600'000)
      ->show_default();
  command->after_dashes = &hold->command;
}

InJeopardy jeopardy_of(std::string_view word) {
  return word == "pause" ? InJeopardy::pause : word == "stop" ? InJeopardy::stop : InJeopardy::go_on;
}

}  // namespace

void declare_lock(CommandLine* command) {
  struct Arguments {
    LockOptions lock;
    std::string jeopardy;
  };
  auto* arguments = command->make<Arguments>();
  command
      ->add_option("name", arguments->lock.hold.names,
                   "files to lock, created if missing; either all locks are acquired or none")
      ->required()
      ->value_name("NODE");
  add_hold_options(command, &arguments->lock.hold, &arguments->jeopardy);
  command->add_flag("--shared", arguments->lock.shared, "acquire the lock in shared mode");
  command->add_flag("--try", arguments->lock.attempt, "fail at once if the lock is not free");
  command->footer = std::string(
                        "--timeout limits the time to acquire the lock. Without --timeout, `conclave lock` waits 10 s "
                        "for the cell to answer, and then waits for the lock indefinitely.\n") +
                    kHeldCodes;
  auto* cell = add_cell_arguments(command);
  cell->over_cells = true;
  command->example = "-p /jobs/nightly --timeout 30s -- ./report.sh";
  command->run = [=] {
    LockOptions options = arguments->lock;
    options.hold.in_jeopardy = jeopardy_of(arguments->jeopardy);
    if (options.hold.command.empty()) return refuse("the command to run is missing: give it after --");
    CellOptions at;
    if (const int code = cell_options(*cell, &at); code != 0) return code;
    at.unreachable = kLockFailed;
    if (cell->timeout_ms > 0) options.patience = at.patience;
    at.patience = std::min(at.patience, CellOptions().patience);
    at.patience_is_for_all = false;
    return run_on_cell(std::move(at), [&](CellRun& run) { return std::make_shared<LockCommand>(run, options); });
  };
}

void declare_elect(CommandLine* command) {
  struct Arguments {
    HoldOptions hold;
    std::string id;
    std::string jeopardy;
    bool follow = false;
  };
  auto* arguments = command->make<Arguments>();
  arguments->hold.names.resize(1);
  command->add_option("name", arguments->hold.names.front(), "path of the election's lock file, created if missing")
      ->required()
      ->value_name("NODE");
  add_hold_options(command, &arguments->hold, &arguments->jeopardy);
  command->add_option("--id", arguments->id, "identity that this candidate publishes, such as its address")
      ->value_name("ID");
  command->add_flag("--follow", arguments->follow,
                    "keep running and print each new primary (only if no command is given)");
  command->footer = std::string(
                        "If no command is given, `conclave elect` prints the current primary; the exit code is 1 if "
                        "there is no primary, and 3 if the cell did not answer.\n") +
                    kHeldCodes;
  auto* cell = add_cell_arguments(command);
  cell->over_cells = true;
  command->example = "-p /app/primary --id web1:8000 -- ./serve";
  command->run = [=] {
    const std::vector<std::string>& behind = arguments->hold.command;
    if (behind.empty() != arguments->id.empty()) return refuse("--id and a command after -- must be given together");
    if (!behind.empty() && arguments->follow)
      return refuse("--follow cannot be used with a command to run (the arguments after --)");
    CellOptions at;
    if (const int code = cell_options(*cell, &at); code != 0) return code;
    if (behind.empty()) {
      return run_on_cell(std::move(at), [&](CellRun& run) {
        return std::make_shared<PrimaryCommand>(run, arguments->hold.names.front(), arguments->follow);
      });
    }
    at.unreachable = kLockFailed;
    HoldOptions hold = arguments->hold;
    hold.in_jeopardy = jeopardy_of(arguments->jeopardy);
    return run_on_cell(std::move(at),
                       [&](CellRun& run) { return std::make_shared<ElectCommand>(run, hold, arguments->id); });
  };
}

}  // namespace conclave::cli
