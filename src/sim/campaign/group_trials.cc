#include "sim/campaign/group_trials.h"

#include <algorithm>
#include <fmt/format.h>

#include "sim/campaign/trials.h"
#include "sim/group/trial.h"

namespace conclave::cli {

SimExit run_group_trials(const SimOptions& options) {
  uint64_t faults = 0;
  uint64_t views = 0;
  uint64_t sent = 0;
  uint64_t heard = 0;
  Duration settled;
  const SimExit ending = run_trials(
      options, "groups", [&](uint64_t seed) { return sim::group::run_trial(seed, options.safety, options.without); },
      [&](const sim::group::Trial& trial) {
        faults += trial.faults;
        views += trial.views;
        sent += trial.sent;
        heard += trial.heard;
        settled = std::max(settled, trial.settled);
      });
  fmt::print(
      "{} faults, {} views, {} messages, {} deliveries to listeners; all were in one view {:.1f} s after the last "
      "fault at the latest\n",
      faults, views, sent, heard, static_cast<double>(settled.us) / 1e6);
  return ending;
}

}  // namespace conclave::cli
