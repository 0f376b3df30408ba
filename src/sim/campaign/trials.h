// `conclave sim` of the profiles without a cell: small trials, a seed each, that take milliseconds. They run one after
// the other in this process.
#pragma once

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <fmt/format.h>
#include <string_view>

#include "sim/campaign/campaign.h"

namespace conclave::cli {

inline volatile std::sig_atomic_t trials_stopped = 0;

// `run(seed)` gives what sim/gossip/trial.h and its like do: violations, simulated, digest, trace. `add` is told each
// trial that counts. Of the options it takes those that say which seeds, how long, how many failures, what to print,
// and `without`.
template <class Run, class Add>
SimExit run_trials(const SimOptions& options, std::string_view profile, const Run& run, const Add& add) {
  std::signal(SIGINT, [](int) { trials_stopped = 1; });
  const auto seconds_now = [] {
    return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
  };
  const double began = seconds_now();
  double progress_at = 5;
  uint64_t seeds = 0;
  uint64_t failed = 0;
  Duration simulated;
  SimExit ending = SimExit::passed;
  const auto print_progress = [&] {
    fmt::print("{:6.0f} s: {} seeds, {} failed, {:.1f} simulated hours\n", seconds_now() - began, seeds, failed,
               static_cast<double>(simulated.us) / 3.6e9);
    std::fflush(stdout);
  };

  const auto more = [&](uint64_t seed) {
    if (trials_stopped != 0 || failed >= options.failures_max) return false;
    return options.minutes ? seconds_now() - began < *options.minutes * 60 : seed <= options.last_seed;
  };
  for (uint64_t seed = options.first_seed; more(seed); ++seed) {
    const auto trial = run(seed);
    ++seeds;
    simulated = simulated + trial.simulated;
    add(trial);
    if (options.trace) fmt::print("{}", trial.trace);
    if (options.hashes) fmt::print("seed {} hash {:016x}\n", seed, trial.digest);
    if (!trial.violations.empty()) {
      ++failed;
      ending = SimExit::unsafe;
      fmt::print("seed {}: unsafe\n", seed);
      for (const auto& violation : trial.violations) fmt::print("  {}: {}\n", violation.checker, violation.what);
      fmt::print("  see it: conclave sim --profile {} --safety {}s --trace --seed {}\n", profile,
                 options.safety.us / Duration::seconds(1).us, seed);
    } else if (seed * 37 % 100 < options.repeat_percent && run(seed).digest != trial.digest) {
      ++failed;
      ending = std::max(ending, SimExit::not_deterministic);
      fmt::print("seed {}: not deterministic\n", seed);
    }
    if (seconds_now() - began < progress_at) continue;
    print_progress();
    progress_at += 5;
  }
  print_progress();
  return ending;
}

}  // namespace conclave::cli
