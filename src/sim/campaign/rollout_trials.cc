#include "sim/campaign/rollout_trials.h"

#include <fmt/format.h>

#include "sim/campaign/trials.h"
#include "sim/rollout/trial.h"

namespace conclave::cli {

SimExit run_rollout_trials(const SimOptions& options) {
  sim::rollout::Trial all;
  const SimExit ending = run_trials(
      options, fmt::format("rollouts --engine {}", consensus::to_string(options.engine)),
      [&](uint64_t seed) { return sim::rollout::run_trial(seed, options.safety, options.engine, options.without); },
      [&](const sim::rollout::Trial& trial) {
        all.faults += trial.faults;
        all.switches += trial.switches;
        all.done += trial.done;
        all.gone_back += trial.gone_back;
      });
  fmt::print("{} faults; {} roll-outs done and {} gone back; {} switches of a machine\n", all.faults, all.done,
             all.gone_back, all.switches);
  return ending;
}

}  // namespace conclave::cli
