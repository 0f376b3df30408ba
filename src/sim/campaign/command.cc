#include <fmt/format.h>
#include <string>
#include <thread>
#include <vector>

#include "cli/command/command_line.h"
#include "consensus/factory/engine_kind.h"
#include "sim/campaign/campaign.h"
#include "sim/campaign/flow_trials.h"
#include "sim/campaign/gossip_trials.h"
#include "sim/campaign/group_trials.h"
#include "sim/campaign/mirror_trials.h"
#include "sim/campaign/rollout_trials.h"
#include "sim/campaign/spread_trials.h"
#include "sim/cluster/run.h"
#include "sim/group/rules.h"
#include "sim/mirror/trial.h"
#include "sim/rollout/trial.h"
#include "sim/spread/rules.h"

namespace conclave::cli {
namespace {

struct SimArguments {
  SimOptions options;
  std::string seeds;
  std::vector<std::string> without;
  std::string safety = "120s";
  std::string profile = "swarm";
  std::string engine{to_string(consensus::kDefaultEngine)};
  uint64_t seed = 0;
  double minutes = 0;
  bool no_shrink = false;
};

int run(SimArguments& arguments, CommandLine& command) {
  SimOptions& options = arguments.options;
  const int chosen = int{command.given("--seed")} + int{command.given("--seeds")} + int{command.given("--replay")};
  if (chosen > 1 || (chosen == 0 && arguments.minutes <= 0)) {
    return refuse("give one of --seed, --seeds, --minutes and --replay");
  }
  if (command.given("--seed")) options.first_seed = options.last_seed = arguments.seed;
  if (!arguments.seeds.empty()) {
    const size_t dots = arguments.seeds.find("..");
    try {
      options.first_seed = std::stoull(arguments.seeds.substr(0, dots));
      options.last_seed = dots == std::string::npos ? UINT64_MAX : std::stoull(arguments.seeds.substr(dots + 2));
    } catch (const std::exception&) {
      return refuse(fmt::format("--seeds {}: expected FIRST..LAST", arguments.seeds));
    }
    if (dots == std::string::npos && arguments.minutes <= 0) return refuse("--seeds FIRST needs --minutes");
    if (options.last_seed < options.first_seed)
      return refuse(fmt::format("--seeds {}: the range contains no seeds", arguments.seeds));
  }
  if (arguments.minutes > 0) options.minutes = arguments.minutes;
  const auto safety = sim::parse_duration(arguments.safety);
  if (!safety) return refuse("--safety " + safety.error().message);
  options.safety = *safety;
  options.profile = arguments.profile == "standard"       ? sim::Profile::standard
                    : arguments.profile == "locks"        ? sim::Profile::locks
                    : arguments.profile == "proxies"      ? sim::Profile::proxies
                    : arguments.profile == "members"      ? sim::Profile::members
                    : arguments.profile == "meetings"     ? sim::Profile::meetings
                    : arguments.profile == "tenants"      ? sim::Profile::tenants
                    : arguments.profile == "digests"      ? sim::Profile::digests
                    : arguments.profile == "keys"         ? sim::Profile::keys
                    : arguments.profile == "bulk"         ? sim::Profile::bulk
                    : arguments.profile == "archives"     ? sim::Profile::archives
                    : arguments.profile == "repair"       ? sim::Profile::repair
                    : arguments.profile == "links"        ? sim::Profile::links
                    : arguments.profile == "readiness"    ? sim::Profile::readiness
                    : arguments.profile == "health"       ? sim::Profile::health
                    : arguments.profile == "busy"         ? sim::Profile::busy
                    : arguments.profile == "disasters"    ? sim::Profile::disasters
                    : arguments.profile == "transactions" ? sim::Profile::transactions
                                                          : sim::Profile::swarm;
  options.engine = *consensus::parse_engine_kind(arguments.engine);
  options.shrink = !arguments.no_shrink;
  options.without = {arguments.without.begin(), arguments.without.end()};
  const bool one = command.given("--seed") || command.given("--replay");
  const int shown = (options.trace ? 1 : 0) + (options.print_plan ? 1 : 0) + (options.page.empty() ? 0 : 1);
  if (shown > 0 && !one) return refuse("--trace, --page and --plan require --seed or --replay");
  if (shown > 1) return refuse("give one of --trace, --page and --plan");
  if (arguments.profile == "gossip" || arguments.profile == "flows" || arguments.profile == "groups" ||
      arguments.profile == "mirrors" || arguments.profile == "spread" || arguments.profile == "rollouts") {
    for (const char* other : {"--replay", "--plan", "--page", "--json-file", "--ledger"}) {
      if (command.given(other)) {
        return refuse(fmt::format("{} cannot be used with --profile {}", other, arguments.profile));
      }
    }
    if (arguments.profile == "gossip") return static_cast<int>(run_gossip_trials(options));
    if (arguments.profile == "mirrors") return static_cast<int>(run_mirror_trials(options));
    if (arguments.profile == "flows") return static_cast<int>(run_flow_trials(options));
    if (arguments.profile == "spread") {
      if (!command.given("--safety")) options.safety = kSpreadFaults;
      return static_cast<int>(run_spread_trials(options));
    }
    if (arguments.profile == "rollouts") return static_cast<int>(run_rollout_trials(options));
    if (!command.given("--safety")) options.safety = kGroupFaults;
    return static_cast<int>(run_group_trials(options));
  }
  return static_cast<int>(run_campaign(options));
}

}  // namespace

void declare_sim(CommandLine* command) {
  auto* arguments = command->make<SimArguments>();
  SimOptions& options = arguments->options;
  options.label = CONCLAVE_VERSION;
  options.jobs = std::max(1u, std::thread::hardware_concurrency());
  command->add_option("--seed", arguments->seed, "run one seed, or start there with --minutes");
  command->add_option("--seeds", arguments->seeds, "run these seeds; --minutes overrides LAST")
      ->value_name("FIRST..LAST");
  command->add_option("--minutes", arguments->minutes, "run seeds for this much real time")->unit(settings::kMinutes);
  command->add_option("--replay", options.replay, "run the plan in this file")->value_name("FILE");
  command->add_flag("--plan", options.print_plan, "print the seed's fault plan and exit");
  command->add_flag("--trace", options.trace, "print the run's trace");
  command->add_option("--page", options.page, "write an HTML page that shows the run's events")->value_name("FILE");
  command
      ->add_option("--safety", arguments->safety,
                   "simulated time with faults, for most seeds (default 120s; groups 8s, spread 30s)")
      ->value_name("DURATION");
  command
      ->add_option("--profile", arguments->profile,
                   "what to simulate: swarm (mixed faults), locks (the lock service), proxies (locks through proxies), "
                   "links (slow links and resolvers), members (membership changes), tenants (clients over their "
                   "limits), meetings (coinciding events), "
                   "busy (overloaded machines), disasters (loss of most or all disks), transactions (across databases "
                   "and cells), standard (five ordinary replicas), gossip (without a cell), flows, groups (process "
                   "groups), mirrors, spread (several cells as one namespace), rollouts, digests (corrupted replica "
                   "state), keys (the etcd v3 API), bulk (a large keyspace), "
                   "archives (log archiving and restore), repair (automatic repair), "
                   "health (faults that never heal), readiness (automation acts on the health checks)")
      ->choices({"swarm",    "locks",  "proxies", "members",  "meetings", "busy",   "disasters", "transactions",
                 "standard", "gossip", "flows",   "groups",   "mirrors",  "spread", "rollouts",  "tenants",
                 "digests",  "keys",   "bulk",    "archives", "repair",   "health", "links",     "readiness"})
      ->show_default();
  command->add_option("--engine", arguments->engine, "engine, if the profile takes one; --replay uses the plan's")
      ->choices(consensus::engine_names())
      ->show_default();
  command->add_option("--jobs,-j", options.jobs, "worker processes, if the profile uses them (default: one per core)")
      ->range(1, 256);
  command->add_option("--repeat", options.repeat_percent, "percent of the seeds to run twice and compare")
      ->range(0, 100);
  command->add_option("--failures-max", options.failures_max, "start no seed after this many failures")->show_default();
  command->add_flag("--no-shrink", arguments->no_shrink, "do not search for a smaller plan that fails in the same way");
  command->add_option("--failures", options.failures_directory, "directory for failed seeds' plans, if any")
      ->value_name("DIR")
      ->show_default();
  std::vector<std::string> checkers(sim::kCheckers.begin(), sim::kCheckers.end());
  checkers.insert(checkers.end(), kGossipRules.begin(), kGossipRules.end());
  checkers.insert(checkers.end(), kFlowRules.begin(), kFlowRules.end());
  checkers.insert(checkers.end(), sim::group::kRules.begin(), sim::group::kRules.end());
  checkers.insert(checkers.end(), sim::mirror::kRules.begin(), sim::mirror::kRules.end());
  checkers.insert(checkers.end(), sim::spread::kRules.begin(), sim::spread::kRules.end());
  checkers.insert(checkers.end(), sim::rollout::kRules.begin(), sim::rollout::kRules.end());
  command->add_option("--without", arguments->without, "checkers to ignore, to see what the others find")
      ->comma_separated()
      ->several_values()
      ->choices(checkers);
  command->add_flag("--hashes", options.hashes, "print the trace hash of every seed");
  command->add_option("--json-file", options.json, "write the statistics to this file")
      ->alias("--json")
      ->value_name("FILE");
  command->add_option("--ledger", options.ledger, "append a summary row to this file")->value_name("FILE");
  command->add_option("--label", options.label, "build name for the --ledger row, such as a commit")->show_default();
  command->footer =
      "Exit codes: 0 all passed; 1 a checker found a violation; 2 bad arguments or files; 3 no progress after the "
      "faults; 4 two runs of one seed differ; 5 a run crashed; 6 a run hung. docs/internals/testing.md explains how to "
      "investigate failures.";
  command->example = "--seeds 1..100 --engine raft";
  command->run = [=] { return run(*arguments, *command); };
}

}  // namespace conclave::cli
