#include "sim/rollout/trial.h"

#include <gtest/gtest.h>

namespace conclave::sim::rollout {
namespace {

TEST(RolloutTrials, KeepThePromisesUnderFaults) {
  uint64_t faults = 0;
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    const Trial trial = run_trial(seed, Duration::seconds(120), consensus::kDefaultEngine);
    for (const auto& violation : trial.violations) ADD_FAILURE() << "seed " << seed << ": " << violation.what;
    EXPECT_GT(trial.done, 0U);
    EXPECT_GT(trial.gone_back, 0U);
    faults += trial.faults;
  }
  EXPECT_GT(faults, 20U);
}

}  // namespace
}  // namespace conclave::sim::rollout
