#include "rollout/controller.h"

#include <algorithm>
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace conclave::rollout::controller_test {
namespace {

class RolloutController : public testing::Test {
 protected:
  RolloutController() {
    for (int i = 0; i < 100; ++i) health()[fmt::format("m{}", i)] = true;
  }
  void begin(const char* found, std::vector<unsigned> stages = {0, 20, 100}, unsigned tolerance = 0) {
    controller = *Controller::begin({.version = "2",
                                     .stages = std::move(stages),
                                     .hold = Duration::seconds(30),
                                     .patience = Duration::seconds(10),
                                     .tolerance = tolerance},
                                    *parse_target(found));
  }
  // The first write within that time; empty: there is none.
  std::string run(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      now = now + Duration::seconds(1);
      last = controller->observe(now, seen);
      if (last.write) return to_string(*last.write);
    }
    return "";
  }
  std::map<std::string, bool>& health() { return *seen.health; }
  std::string a_canary() {
    return std::ranges::find_if(health(), [](const auto& one) { return is_in_stage(one.first, "2", 20); })->first;
  }

  std::optional<Controller> controller;
  Observation seen{.health = std::map<std::string, bool>()};
  Decision last;
  Instant now;
};

TEST_F(RolloutController, EachStageIsHeld) {
  begin("1");
  EXPECT_EQ(run(1), "2 0 1");
  for (const char* next : {"2 20 1", "2 100 1", "2"}) {
    EXPECT_EQ(run(30), "");
    EXPECT_EQ(run(1), next);
  }
  EXPECT_EQ(last.verdict, Verdict::done);
}

TEST_F(RolloutController, TheFirstVersionHasNoStages) {
  begin("");
  EXPECT_EQ(run(1), "2");
  begin("2");
  EXPECT_EQ(run(1), "");
  EXPECT_EQ(last.verdict, Verdict::done);
}

TEST_F(RolloutController, ItResumesItsOwnVersionAndNoOther) {
  begin("2 50 1");
  EXPECT_EQ(run(31), "2 100 1");
  begin("2 20 1", {0, 20});
  EXPECT_EQ(run(31), "");
  EXPECT_EQ(last.verdict, Verdict::paused);
  EXPECT_FALSE(Controller::begin({.version = "3"}, *parse_target("2 20 1")));
}

TEST_F(RolloutController, R4_ItGoesBackWhenAMachineThatSwitchedFallsIll) {
  begin("2 20 1");
  health()[a_canary()] = false;
  EXPECT_EQ(run(10), "");
  EXPECT_EQ(run(1), "1");
  EXPECT_EQ(last.verdict, Verdict::gone_back);
  EXPECT_EQ(last.switched.ill, std::vector{a_canary()});
}

TEST_F(RolloutController, R4_AMachineThatIsNoLongerListedIsIll) {
  begin("2 20 1");
  run(1);
  health().erase(a_canary());
  EXPECT_EQ(run(11), "1");
}

TEST_F(RolloutController, R4_ARestartIsForgivenAndACrashLoopIsNot) {
  begin("2 20 1");
  std::string written;
  int restarts = 0;
  for (; written.empty(); ++restarts) {
    health()[a_canary()] = true;
    ASSERT_EQ(run(25), "");
    health()[a_canary()] = false;
    written = run(4);
  }
  EXPECT_EQ(restarts, 3);
  EXPECT_EQ(written, "1");
}

TEST_F(RolloutController, R4_ItWaitsWhileAllAreIll) {
  begin("2 20 1");
  for (auto& [machine, healthy] : health()) healthy = false;
  EXPECT_EQ(run(100), "");
  EXPECT_EQ(last.verdict, Verdict::all_ill);
}

TEST_F(RolloutController, R4_TimeWithoutObservationsDoesNotCount) {
  begin("2 20 1");
  run(29);
  now = now + Duration::seconds(60);
  EXPECT_EQ(run(29), "");
  const auto health = std::exchange(seen.health, std::nullopt);
  EXPECT_EQ(run(100), "");
  EXPECT_EQ(last.verdict, Verdict::blind);
  seen.health = health;
  EXPECT_EQ(run(29), "");
  EXPECT_EQ(run(1), "2 100 1");
}

TEST_F(RolloutController, AMachineThatWasIllBeforeIsNoEvidence) {
  health()[a_canary()] = false;
  begin("1", {20, 100});
  EXPECT_EQ(run(1), "2 20 1");
  EXPECT_EQ(run(31), "2 100 1");
  health()[a_canary()] = true;
  run(1);
  health()[a_canary()] = false;
  EXPECT_EQ(run(11), "1");
}

TEST_F(RolloutController, TheToleranceIsInPercentagePoints) {
  begin("2 100 1", {100}, 2);
  health()["m1"] = health()["m2"] = false;
  run(20);
  EXPECT_EQ(last.verdict, Verdict::holding);
  health()["m3"] = false;
  EXPECT_EQ(run(10), "1");
}

TEST_F(RolloutController, R3_NoMachineSwitchesWhileOthersAreFetching) {
  begin("2 0 1");
  seen.downloads = {.complete = 99, .fetching = 1};
  EXPECT_EQ(run(100), "");
  EXPECT_EQ(last.verdict, Verdict::fetching);
  seen.downloads = {.complete = 97};
  EXPECT_EQ(run(1), "");
  EXPECT_EQ(last.lacking, 3U);
  seen.downloads = {.complete = 100};
  EXPECT_EQ(run(1), "2 20 1");
}

TEST_F(RolloutController, AStageWithoutNewMachinesIsSkipped) {
  std::erase_if(health(), [](const auto& one) { return is_in_stage(one.first, "2", 20); });
  begin("1", {20, 50, 100});
  EXPECT_EQ(run(1), "2 50 1");
}

TEST(RolloutStages, Rise) {
  EXPECT_EQ(parse_stages("0, 5%,100"), (std::vector<unsigned>{0, 5, 100}));
  for (const char* text : {"", "10,10", "50,10", "0,101", "0.5", "1,,2", "1 2"})
    EXPECT_FALSE(parse_stages(text)) << text;
}

}  // namespace
}  // namespace conclave::rollout::controller_test
