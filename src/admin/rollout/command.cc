// `conclave rollout`.
#include <fmt/format.h>

#include "admin/rollout/commands.h"
#include "admin/session/cell_arguments.h"
#include "cli/command/command_line.h"
#include "cli/options/addresses.h"
#include "registry/service.h"

namespace conclave::cli {
namespace {

constexpr uint16_t kAgentPort = 7980;

constexpr int64_t kMonthMs = int64_t{31} * 24 * 3'600'000;

struct Arguments {
  rollout::ControlOptions options;
  std::string stages = "0,1,10,50,100";
  Duration hold = Duration::seconds(600);
  Duration patience = Duration::seconds(60);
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
  options.plan.stages = *stages;
  options.plan.hold = arguments.hold;
  options.plan.patience = arguments.patience;
  if (options.back) {
    options.plan.hold = Duration();  // so `patience` alone limits the wait for confirmations
    return options;
  }
  const auto agent = one_address("--agent", arguments.agent, kAgentPort);
  if (!agent) return std::unexpected(agent.error());
  options.agent = *agent;
  return options;
}

int run_rollout(CommandLine& command, const Arguments& arguments, const CellArguments& cell) {
  const bool shows = !command.given("version") && !arguments.options.back;
  if (shows && command.given("--failure-timeout")) return refuse("--failure-timeout needs a version or --back");
  CellOptions session;
  if (shows) {
    if (const int code = cell_options(cell, &session); code != 0) return code;
    return run_on_cell(std::move(session),
                       [&](CellRun& run) { return show_rollout(run, arguments.options.directory); });
  }
  const auto options = rollout_options(arguments, command.given("--service"));
  if (!options) return refuse(options.error());
  if (const int code = cell_options(cell, &session); code != 0) return code;
  return run_on_cell(std::move(session), [&](CellRun& run) { return start_rollout(run, *options); });
}

}  // namespace

void declare_rollout(CommandLine* command) {
  auto* arguments = command->make<Arguments>();
  rollout::ControlOptions& options = arguments->options;
  command->add_option("directory", options.directory, "directory in the cell that holds the releases")
      ->required()
      ->value_name("NODE");
  Option* const version =
      command->add_option("version", options.plan.version, "version to roll out; if omitted, show the machines' status")
          ->value_name("VERSION");
  const auto add = [&](const char* name, auto& value, const char* type, const char* help) {
    return command->add_option(name, value, help)->value_name(type)->show_default()->needs(version);
  };
  add("--stages", arguments->stages, "PERCENT,...",
      "approximate percentage of machines that run the new version at each stage; at 0 percent, the machines only "
      "download it");
  add("--hold", arguments->hold, "DURATION", "minimum duration of each stage")->range(1, kMonthMs);
  Option* const service = add("--service", options.service, "NAME",
                              "registered service to watch; worse health on upgraded machines triggers a rollback");
  command->add_flag("--unwatched", options.unwatched, "advance the roll-out without health checks")
      ->needs(version)
      ->excludes(service);
  command
      ->add_option("--failure-timeout", arguments->patience, "how long failed upgrades or health checks are tolerated")
      ->alias("--patience")
      ->range(1, kMonthMs)
      ->show_default();
  add("--tolerance", options.plan.tolerance, "PERCENT",
      "percentage of a stage's machines that may fail health checks or fail to upgrade")
      ->range(0, 99);
  command
      ->add_option("--agent", arguments->agent, "address of the service registry agent that reports the health checks")
      ->value_name("HOST[:PORT]")
      ->environment("CONCLAVE_AGENT")
      ->show_default();
  command->add_flag("--back", options.back, "roll back the roll-out in progress")->excludes(version);
  auto* cell = add_cell_arguments(command);
  command->footer =
      "Exit codes: 0 done, also with --back; 1 the roll-out was rolled back, refused or interrupted, or the machines "
      "did not confirm it; 2 bad arguments; 3 the cell or the registry agent did not answer.";
  command->example = "/releases/web 4711 --service web --hold 5m";
  command->run = [=] { return run_rollout(*command, *arguments, *cell); };
}

}  // namespace conclave::cli
