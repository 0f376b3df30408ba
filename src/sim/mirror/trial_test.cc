#include "sim/mirror/trial.h"

#include <gtest/gtest.h>

namespace conclave::sim::mirror {
namespace {

constexpr Duration kFaults = Duration::seconds(20);

TEST(MirrorTrials, CH_84_CH_85_TheCopyOfAWorldwideCellKeepsItsPromisesUnderFaults) {
  uint64_t states = 0;
  uint64_t holds = 0;
  uint64_t wide_area = 0;
  for (uint64_t seed = 1; seed <= 24; ++seed) {
    const Trial trial = run_trial(seed, consensus::EngineKind::paxos, kFaults);
    for (const auto& violation : trial.violations) {
      FAIL() << "seed " << seed << ": " << violation.checker << ": " << violation.what;
    }
    states += trial.states;
    holds += trial.holds;
    wide_area += trial.times ? 1 : 0;
  }
  EXPECT_GT(states, 500u);
  EXPECT_GT(holds, 0u);
  EXPECT_GT(wide_area, 0u);
}

}  // namespace
}  // namespace conclave::sim::mirror
