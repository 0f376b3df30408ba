// `conclave rollout`.
#include <fmt/format.h>
#include <memory>

#include "cli/commands/addresses.h"
#include "cli/commands/cell_arguments.h"
#include "cli/programs/one_command.h"
#include "cli/programs/programs.h"
#include "cli/rollout/commands.h"
#include "cli/rollout/units.h"
#include "cli/terminal/print_text.h"
#include "registry/service.h"

namespace conclave::cli {
namespace {

constexpr uint16_t kAgentPort = 7980;

struct Arguments {
  rollout::ControlOptions options;
  std::string stages = "0,1,10,50,100";
  std::string hold = "10m";
  std::string patience = "1m";
  std::string agent = "127.0.0.1";
};

Result<rollout::ControlOptions> rollout_options(const Arguments& arguments, bool has_service) {
  const auto refuse = [](std::string_view what, const Error& error) {
    return fail(ErrorKind::invalid_argument, fmt::format("{}: {}", what, error.message));
  };
  rollout::ControlOptions options = arguments.options;
  if (const auto good = rollout::check_version(options.plan.version); !good && !options.back) {
    return refuse(fmt::format("`{}`", options.plan.version), good.error());
  }
  if (const auto good = registry::check_name(options.service, registry::kServiceNameMax); has_service && !good) {
    return refuse("--service", good.error());
  }
  const auto stages = rollout::parse_stages(arguments.stages);
  if (!stages) return refuse("--stages", stages.error());
  const auto hold = parse_time(arguments.hold);
  if (!hold) return refuse("--hold", hold.error());
  const auto patience = parse_time(arguments.patience);
  if (!patience) return refuse("--patience", patience.error());
  options.plan.stages = *stages;
  options.plan.hold = *hold;
  options.plan.patience = *patience;
  if (options.back) {
    options.plan.hold = Duration();  // so `patience` alone limits the wait for confirmations
    return options;
  }
  const auto agent = one_address("--agent", arguments.agent, kAgentPort);
  if (!agent) return std::unexpected(agent.error());
  options.agent = *agent;
  return options;
}

int run_rollout(const CLI::App& command, const Arguments& arguments, const CellArguments& cell) {
  const bool shows = command.count("version") == 0 && !arguments.options.back;
  if (shows && command.count("--patience") > 0) {
    print_text(stderr, "conclave rollout: --patience needs a version or --back\n");
    return kExitUsage;
  }
  CellOptions session;
  if (shows) {
    if (const int code = cell_options(cell, &session); code != 0) return code;
    return run_on_cell(std::move(session),
                       [&](CellRun& run) { return show_rollout(run, arguments.options.directory); });
  }
  const auto options = rollout_options(arguments, command.count("--service") > 0);
  if (!options) {
    print_text(stderr, fmt::format("conclave rollout: {}\n", options.error().message));
    return kExitUsage;
  }
  if (const int code = cell_options(cell, &session); code != 0) return code;
  return run_on_cell(std::move(session), [&](CellRun& run) { return start_rollout(run, *options); });
}

void add_rollout_command(CLI::App& app, int* exit_code) {
  CLI::App* command = app.add_subcommand(kRollout.name, kRollout.what);
  const auto arguments = std::make_shared<Arguments>();
  rollout::ControlOptions& options = arguments->options;
  command->add_option("directory", options.directory, "of the releases, in the cell")->required()->type_name("NODE");
  CLI::Option* const version =
      command->add_option("version", options.plan.version, "to roll out; without one, show what the machines report")
          ->type_name("VERSION");
  const auto add = [&](const char* name, auto& value, const char* type, const char* help) {
    return command->add_option(name, value, help)->type_name(type)->capture_default_str()->needs(version);
  };
  add("--stages", arguments->stages, "PERCENT,...", "shares of the machines that use it; at 0 all fetch it");
  add("--hold", arguments->hold, "TIME", "how long each stage has to be healthy");
  CLI::Option* const service = add("--service", options.service, "NAME", "in the registry; its health decides");
  command->add_flag("--unwatched", options.unwatched, "do without --service: go by the time alone")
      ->needs(version)
      ->excludes(service);
  add("--patience", arguments->patience, "TIME",
      "how long machines may fail to switch, or fail health checks more often than the others")
      ->remove_needs(version);
  add("--tolerance", options.plan.tolerance, "PERCENT", "of the machines that may be ill, or lack the version")
      ->check(CLI::Range(0, 99));
  add("--agent", arguments->agent, "HOST[:PORT]", "the agent of the registry to ask")
      ->option_text("HOST[:PORT]")
      ->envname("CONCLAVE_AGENT")
      ->remove_needs(version);
  command->add_flag("--back", options.back, "undo the roll-out that is under way")->excludes(version);
  const auto cell = add_cell_arguments(command);
  command->footer(
      "Exit codes: 0 done; 1 rolled back, not confirmed by the machines, refused or interrupted; 2 bad arguments; 3 "
      "the cell or the agent did not "
      "answer.");
  command->callback([=] { *exit_code = run_rollout(*command, *arguments, *cell); });
}

}  // namespace
}  // namespace conclave::cli

int main(int argc, char** argv) {
  return conclave::cli::run_one_command(argc, argv, conclave::cli::add_rollout_command);
}
