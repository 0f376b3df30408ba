#include "sim/campaign/gossip_trials.h"

#include <algorithm>
#include <fmt/format.h>

#include "sim/campaign/trials.h"
#include "sim/gossip/trial.h"

namespace conclave::cli {

SimExit run_gossip_trials(const SimOptions& options) {
  uint64_t faults = 0;
  uint64_t packets = 0;
  Duration settled;
  const SimExit ending = run_trials(
      options, "gossip", [&](uint64_t seed) { return sim::gossip::run_trial(seed, options.safety, options.without); },
      [&](const sim::gossip::Trial& trial) {
        faults += trial.faults;
        packets += trial.packets;
        settled = std::max(settled, trial.settled);
      });
  fmt::print("{} faults, {} packets; all agreed {} s after the last fault at the latest\n", faults, packets,
             settled.us / Duration::seconds(1).us);
  return ending;
}

}  // namespace conclave::cli
