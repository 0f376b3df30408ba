// Whole flows in virtual time, whose processes are killed all the time.
#include <gtest/gtest.h>
#include <map>

#include "sim/flow/trial.h"

namespace conclave::sim::flow::flow_test {
namespace {

TEST(FlowTrials, KeepThePromisesUnderFaults) {
  std::map<conclave::flow::Keep, uint64_t> visits;
  uint64_t upgrades = 0;
  for (uint64_t seed = 1; seed <= 15; ++seed) {
    const Trial trial = run_trial(seed, Duration::seconds(20));
    visits[trial.keep] += trial.visits;
    upgrades += trial.upgrades;
    for (const check::Violation& violation : trial.violations) {
      ADD_FAILURE() << "seed " << seed << ", " << violation.checker << ": " << violation.what << "\n" << trial.trace;
    }
  }
  for (const auto& [keep, count] : visits) EXPECT_GT(count, 1000u);
  EXPECT_EQ(visits.size(), 3u);
  EXPECT_GT(upgrades, 0u);
}

TEST(FlowTrials, AreTheSameForTheSameSeed) {
  const Trial one = run_trial(7, Duration::seconds(10));
  const Trial again = run_trial(7, Duration::seconds(10));
  EXPECT_EQ(one.digest, again.digest);
  EXPECT_EQ(one.trace, again.trace);
  EXPECT_NE(one.digest, run_trial(8, Duration::seconds(10)).digest);
}

}  // namespace
}  // namespace conclave::sim::flow::flow_test
