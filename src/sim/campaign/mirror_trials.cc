#include "sim/campaign/mirror_trials.h"

#include <algorithm>
#include <fmt/format.h>
#include <vector>

#include "sim/campaign/trials.h"
#include "sim/mirror/trial.h"

namespace conclave::cli {
namespace {

std::string median_and_most(std::vector<Duration> times) {
  std::ranges::sort(times);
  return fmt::format("{} ms, {} at most", times[times.size() / 2].ms(), times.back().ms());
}

}  // namespace

SimExit run_mirror_trials(const SimOptions& options) {
  sim::mirror::Trial sum;
  sim::mirror::WideAreaTimes times;
  std::vector<Duration> fail_overs;
  const auto run = [&](uint64_t seed) {
    return sim::mirror::run_trial(seed, options.engine, options.safety, options.without);
  };
  const std::string profile = fmt::format("mirrors --engine {}", consensus::to_string(options.engine));
  const SimExit ending = run_trials(options, profile, run, [&](const sim::mirror::Trial& trial) {
    sum.faults += trial.faults;
    sum.states += trial.states;
    sum.holds += trial.holds;
    if (!trial.times) return;
    std::ranges::copy(trial.times->writes, std::back_inserter(times.writes));
    std::ranges::copy(trial.times->delays, std::back_inserter(times.delays));
    fail_overs.push_back(trial.times->fail_over);
  });
  fmt::print("{} faults, {} states of copies checked, {} holds accepted\n", sum.faults, sum.states, sum.holds);
  if (!fail_overs.empty()) {
    fmt::print(
        "in five regions: a write {}; from there to the copy {}; a killed master until the copy has a write {}\n",
        median_and_most(times.writes), median_and_most(times.delays), median_and_most(fail_overs));
  }
  return ending;
}

}  // namespace conclave::cli
