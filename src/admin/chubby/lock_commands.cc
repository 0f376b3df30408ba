#include <algorithm>
#include <csignal>
#include <memory>
#include <string>
#include <utility>

#include "admin/chubby/acquisition.h"
#include "admin/chubby/primary.h"
#include "admin/session/cell_arguments.h"
#include "cli/command/command_line.h"
#include "os/process/signal_origin.h"

namespace conclave::cli {
namespace {

constexpr int64_t kOncePerMsMax = int64_t{366} * 86'400'000;

constexpr char kHeldCodes[] =
    "The command gets CONCLAVE_LOCK (the lock's path), CONCLAVE_GENERATION and CONCLAVE_SEQUENCER (fencing tokens) and "
    "CONCLAVE_SERVERS in its environment. Common signals are forwarded to it. By default, its processes are paused "
    "before the lease can expire, and killed when the lock is lost. Exit codes: that of the "
    "command (128 plus the signal that ended it); 2 bad arguments; 123 `conclave lock` did not get the lock; 124 the "
    "lock was lost; 125 the request was refused, or the cell did not answer; 126 the command cannot be run; 127 the "
    "command was not found.";

struct HoldArguments {
  LockOptions lock;
  std::vector<std::string> job;
  std::string jeopardy;
  Duration ttl, kill_after;
};

void add_hold_options(CommandLine* command, HoldArguments* arguments) {
  command->add_flag("--parents,-p", arguments->lock.parents, "create missing parent directories");
  command
      ->add_option("--ttl", arguments->ttl,
                   "session lease: how long the lock outlives a failed holder (default: set by the cell, usually 12s; "
                   "limited by chubby.lease_max_ms, usually 1m)")
      ->range(1'000, 600'000);
  command
      ->add_option("--lock-delay", arguments->lock.hold.lock_delay,
                   "how long the lock stays unavailable after its holder's session expires, which a stopped command "
                   "can use to clean up (default: 0, but with --jeopardy stop 5s or --kill-after)")
      ->unit(settings::kMilliseconds)
      ->range(0, 60'000);
  command
      ->add_option("--jeopardy", arguments->jeopardy,
                   "what happens to the command when the lease cannot be renewed: pause (default), stop, or go (keep "
                   "running; only for commands that use fencing)")
      ->choices({"go", "pause", "stop"}, Option::Case::ignored);
  command
      ->add_option("--kill-after", arguments->kill_after,
                   "time between SIGTERM and SIGKILL when the lock is lost, even if the next command has started "
                   "(default: none); also the limit for "
                   "processes that outlive a stopped command")
      ->unit(settings::kMilliseconds)
      ->range(0, 600'000);
  command->after_dashes = &arguments->job;
}

InJeopardy jeopardy_of(std::string_view word) {
  return word == "go" ? InJeopardy::go_on : word == "stop" ? InJeopardy::stop : InJeopardy::pause;
}

int run_under_lock(CommandLine* command, const HoldArguments& arguments, CellOptions at) {
  LockOptions options = arguments.lock;
  options.hold.in_jeopardy = jeopardy_of(arguments.jeopardy);
  if (command->given("--kill-after")) options.hold.kill_after = arguments.kill_after;
  if (options.hold.in_jeopardy == InJeopardy::stop && !command->given("--lock-delay"))
    options.hold.lock_delay = std::min(options.hold.kill_after.value_or(kCleanUpTime), Duration::seconds(60));
  options.hold.is_service = !options.identity.empty() && !has_terminal();
  at.unreachable = kLockFailed;
  at.ttl = arguments.ttl;
  auto supervisor = fork_supervisor(arguments.job, arguments.kill_after == Duration() ? SIGKILL : SIGTERM);
  if (!supervisor) return refuse(supervisor.error(), kCommandNotRun);
  const int code = run_on_cell(
      std::move(at), [&](CellRun& run) { return std::make_shared<Acquisition>(run, options, *std::move(supervisor)); });
  // After Ctrl-C, a calling script stops only if this process dies of the signal too.
  if (code == 128 + SIGINT && os::last_origin(SIGINT) == os::SignalOrigin::kernel) raise(SIGINT);
  return code;
}

}  // namespace

void declare_lock(CommandLine* command) {
  auto* arguments = command->make<HoldArguments>();
  command
      ->add_option("name", arguments->lock.hold.names,
                   "files to lock, created if missing; either all locks are acquired or none")
      ->required()
      ->value_name("NODE");
  add_hold_options(command, arguments);
  Option* const shared = command->add_flag("--shared", arguments->lock.shared, "acquire the lock in shared mode");
  command->add_flag("--try", arguments->lock.attempt, "fail at once if the lock is not free");
  command
      ->add_option("--once-per", arguments->lock.once_per,
                   "skip the command and exit 0 if any machine started it in this period (10% tolerance), even if that "
                   "run failed (one lock only)")
      ->range(1'000, kOncePerMsMax)
      ->excludes(shared);
  command->footer =
      std::string(
          "--timeout limits the time to acquire the lock (default: no limit, but 10 s for the first session).\n") +
      kHeldCodes;
  auto* cell = add_cell_arguments(command);
  cell->over_cells = true;
  command->example = "-p /jobs/nightly --timeout 30s -- ./report.sh";
  command->run = [=] {
    if (arguments->job.empty()) return refuse("the command to run is missing: give it after --");
    if (command->given("--once-per") && arguments->lock.hold.names.size() > 1)
      return refuse("--once-per works with one lock only");
    CellOptions at;
    if (const int code = cell_options(*cell, &at); code != 0) return code;
    if (cell->timeout_ms > 0) arguments->lock.patience = at.patience;
    at.patience_is_for_all = false;
    at.caches = false;
    return run_under_lock(command, *arguments, std::move(at));
  };
}

void declare_elect(CommandLine* command) {
  auto* arguments = command->make<HoldArguments>();
  auto* follow = command->make<bool>(false);
  std::string& name = arguments->lock.hold.names.emplace_back();
  command
      ->add_option("name", name,
                   "the election's lock file; candidates create it if missing, and the primary overwrites it")
      ->required()
      ->value_name("NODE");
  add_hold_options(command, arguments);
  command->add_option("--id", arguments->lock.identity, "identity that this candidate publishes, such as its address")
      ->value_name("ID");
  command->add_flag("--follow", *follow, "keep running and print each new primary (only if no command is given)");
  command->footer = std::string(
                        "If no command is given, `conclave elect` prints the current primary; the exit code is 1 if "
                        "there is no primary, and 3 if the cell did not answer or refused the session.\n") +
                    kHeldCodes;
  auto* cell = add_cell_arguments(command);
  cell->over_cells = true;
  command->example = "-p /app/primary --id web1:8000 -- ./serve";
  command->run = [=, &name] {
    const bool is_candidate = !arguments->job.empty();
    if (is_candidate == arguments->lock.identity.empty())
      return refuse("--id and a command after -- must be given together");
    if (is_candidate && *follow)
      return refuse("--follow cannot be used with a command to run (the arguments after --)");
    CellOptions at;
    if (const int code = cell_options(*cell, &at); code != 0) return code;
    at.caches = false;
    if (is_candidate) return run_under_lock(command, *arguments, std::move(at));
    return run_on_cell(std::move(at),
                       [&](CellRun& run) { return std::make_shared<PrimaryCommand>(run, name, *follow); });
  };
}

}  // namespace conclave::cli
