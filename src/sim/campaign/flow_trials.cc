#include "sim/campaign/flow_trials.h"

#include <fmt/format.h>

#include "sim/campaign/trials.h"
#include "sim/flow/trial.h"

namespace conclave::cli {

SimExit run_flow_trials(const SimOptions& options) {
  uint64_t kills = 0;
  uint64_t messages = 0;
  uint64_t visits = 0;
  const SimExit ending = run_trials(
      options, "flows", [&](uint64_t seed) { return sim::flow::run_trial(seed, options.safety, options.without); },
      [&](const sim::flow::Trial& trial) {
        kills += trial.kills;
        messages += trial.messages;
        visits += trial.visits;
      });
  fmt::print("{} kills, {} messages; {} steps of the programs counted once each\n", kills, messages, visits);
  return ending;
}

}  // namespace conclave::cli
