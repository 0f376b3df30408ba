// Whole groups in virtual time, and the promises under faults.
#include <gtest/gtest.h>

#include "sim/group/trial.h"

namespace conclave::sim::group::group_test {
namespace {

constexpr Duration kFaults = Duration::seconds(8);

TEST(GroupTrials, KeepThePromisesUnderFaults) {
  uint64_t heard = 0;
  for (uint64_t seed = 1; seed <= 70; ++seed) {
    const Trial trial = run_trial(seed, kFaults);
    heard += trial.heard;
    for (const check::Violation& violation : trial.violations) {
      ADD_FAILURE() << "seed " << seed << ", " << violation.checker << ": " << violation.what << "\n" << trial.trace;
    }
    if (HasFailure()) return;
  }
  EXPECT_GT(heard, 1000U);
}

TEST(GroupTrials, AreTheSameForTheSameSeed) {
  const Trial one = run_trial(7, kFaults);
  EXPECT_EQ(one.digest, run_trial(7, kFaults).digest);
  EXPECT_NE(one.digest, run_trial(8, kFaults).digest);
}

}  // namespace
}  // namespace conclave::sim::group::group_test
