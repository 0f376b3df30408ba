#include "client/rollout/core/target.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace conclave::rollout::target_test {
namespace {

TEST(RolloutTarget, IsReadAsPeopleWriteIt) {
  const Target staged{.version = "4711", .percent = 25, .former = "4710"};
  for (const char* text : {"4711 25 4710",
                           "\xEF\xBB\xBF"
                           "4711  25%\t4710\r\n"})
    EXPECT_EQ(parse_target(text), staged);
  EXPECT_EQ(to_string(staged), "4711 25 4710");
  EXPECT_EQ(parse_target("v1.2+rc-1\n"), Target{.version = "v1.2+rc-1"});
  EXPECT_EQ(parse_target(" \n"), Target{});
}

TEST(RolloutTarget, WhatCouldMeanSomethingElseIsRefused) {
  for (const char* text : {"4711 25", "4711 101 4710", "4711 0.5 4710", "4711 -1 4710", "4711 25 4711", "1 2 3 4", "..",
                           "../x", "a/b", "-rf", "current", "4711 25 seeds"}) {
    EXPECT_FALSE(parse_target(text)) << text;
  }
  EXPECT_FALSE(parse_target(std::string(kVersionBytesMax + 1, 'a')));
  EXPECT_TRUE(parse_target(std::string("4\0"
                                       "7\0",
                                       4))
                  .error()
                  .message.contains("UTF-16"));
}

TEST(RolloutTarget, T1_AHigherStageOnlyAddsMachines) {
  for (const unsigned percent : {0U, 1U, 10U, 50U, 99U}) {
    int inside = 0;
    for (int i = 0; i < 10'000; ++i) {
      const std::string machine = fmt::format("web-{}", i);
      if (!is_in_stage(machine, "4711", percent)) continue;
      ++inside;
      ASSERT_TRUE(is_in_stage(machine, "4711", percent + 1)) << machine;
    }
    EXPECT_NEAR(inside, percent * 100, percent == 0 ? 0 : 150);
  }
}

// Followers and controllers of different releases work together.
TEST(RolloutTarget, T1_ThePlacesOfMachinesNeverChange) {
  const auto place = [](const char* machine, const char* version) {
    unsigned percent = 0;
    while (!is_in_stage(machine, version, percent + 1)) ++percent;
    return percent;
  };
  EXPECT_EQ(place("web-1", "4711"), 66U);
  EXPECT_EQ(place("web-2", "4711"), 59U);
  EXPECT_EQ(place("web-1", "4712"), 36U);
}

}  // namespace
}  // namespace conclave::rollout::target_test
