#include "sim/campaign/spread_trials.h"

#include <fmt/format.h>

#include "sim/campaign/trials.h"
#include "sim/spread/trial.h"

namespace conclave::cli {

SimExit run_spread_trials(const SimOptions& options) {
  sim::spread::Trial all;
  const SimExit ending = run_trials(
      options, fmt::format("spread --engine {}", consensus::to_string(options.engine)),
      [&](uint64_t seed) { return sim::spread::run_trial(seed, options.safety, options.engine, options.without); },
      [&](const sim::spread::Trial& trial) {
        all.faults += trial.faults;
        all.masterships += trial.masterships;
        all.changes += trial.changes;
        all.expiries += trial.expiries;
        all.refusals += trial.refusals;
      });
  fmt::print("{} faults, {} masterships; {} changes in order, {} expired sessions, {} refusals of an incomplete list\n",
             all.faults, all.masterships, all.changes, all.expiries, all.refusals);
  return ending;
}

}  // namespace conclave::cli
