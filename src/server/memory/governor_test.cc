#include "server/memory/governor.h"

#include <gtest/gtest.h>

namespace conclave::server::governor_test {

constexpr size_t kMiB = 1 << 20;

class GovernorTest : public ::testing::Test {
 protected:
  Governor::Decision decide(size_t resident_mib, size_t state_mib, size_t buffers_mib = 0) {
    now = now + Duration::millis(100);
    return governor.decide({now, 512 * kMiB, 232 * kMiB, resident_mib * kMiB, state_mib * kMiB, buffers_mib * kMiB});
  }

  Governor governor;
  Instant now{0};
};

TEST_F(GovernorTest, WhatTheAccountExplainsChangesNoLimit) {
  const Governor::Decision idle = decide(250, 232), busy = decide(400, 232, 150);
  EXPECT_FALSE(idle.is_thrifty);
  EXPECT_TRUE(busy.is_thrifty);
  EXPECT_EQ(busy.tree_bytes_max, 232 * kMiB);
  EXPECT_EQ(busy.limits.unaccounted, idle.limits.unaccounted);
  EXPECT_FALSE(idle.defragments || busy.defragments);
}

TEST_F(GovernorTest, FragmentationHoldsBackGrowthUntilItIsUndone) {
  const Governor::Decision thinned = decide(250, 23);
  EXPECT_TRUE(thinned.defragments && thinned.is_thrifty);
  EXPECT_EQ(thinned.tree_bytes_max, (384 - 227) * kMiB);
  EXPECT_EQ(decide(45, 23).tree_bytes_max, 232 * kMiB);
}

TEST_F(GovernorTest, WhatABurstLeavesIsReturnedOnceAfterAMinute) {
  const auto trims_within = [&](int seconds, size_t resident_mib) {
    int trims = 0;
    for (int i = 0; i < seconds; ++i, now = now + Duration::seconds(1)) {
      trims += governor.decide({now, 8192 * kMiB, 4000 * kMiB, resident_mib * kMiB, 10 * kMiB}).trims ? 1 : 0;
    }
    return trims;
  };
  EXPECT_EQ(trims_within(300, 60), 0);
  EXPECT_EQ(trims_within(50, 400), 0);
  EXPECT_EQ(trims_within(600, 400), 1);
}

TEST_F(GovernorTest, WhatACompactionFreesIsReturnedWhenItEnds) {
  const auto at = [&](size_t resident_mib, size_t state_mib, bool is_defragmenting = false) {
    now = now + Duration::millis(100);
    const Governor::Decision decision =
        governor.decide({now, 16384 * kMiB, 11000 * kMiB, resident_mib * kMiB, state_mib * kMiB, 0, is_defragmenting});
    return std::pair(decision.trims, decision.defragments);
  };
  const std::pair nothing(false, false);
  for (const size_t state_mib : {2000U, 1950U, 1950U, 1800U, 1500U}) EXPECT_EQ(at(2050, state_mib), nothing);
  EXPECT_EQ(at(2050, 1500), std::pair(true, true));
  EXPECT_EQ(at(1900, 1500, true), nothing);
  EXPECT_EQ(at(1900, 1500), std::pair(true, false));
  EXPECT_EQ(at(1550, 1500), nothing);
}

TEST_F(GovernorTest, PassesThatDoNotHelpBecomeRare) {
  int passes = 0;
  for (int i = 0; i < 6000; ++i) passes += decide(250, 100).defragments ? 1 : 0;
  EXPECT_LT(passes, 12);
  EXPECT_TRUE(decide(250, 50).defragments) << "more was deleted";
}

}  // namespace conclave::server::governor_test
