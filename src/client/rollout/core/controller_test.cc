#include "client/rollout/core/controller.h"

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
  void all_report(const char* version) {
    seen.reports.clear();
    for (const auto& [machine, healthy] : health()) {
      seen.reports.push_back({.machine = machine, .revision = seen.revision, .version = version, .ready = {"1", "2"}});
    }
  }
  Report& report_of(const std::string& machine) { return *std::ranges::find(seen.reports, machine, &Report::machine); }

  std::optional<Controller> controller;
  Observation seen{.health = std::map<std::string, bool>(), .revision = "r"};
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
  EXPECT_EQ(last.cause, Verdict::switched_ill);
  EXPECT_EQ(last.switched.ill, std::vector{a_canary()});
  run(1);
  EXPECT_EQ(last.verdict, Verdict::gone_back);
  EXPECT_EQ(last.stragglers.size(), 100U);  // none of them reports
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
  std::erase_if(health(), [](auto& one) { return is_in_stage(one.first, "2", 20) != is_in_stage(one.first, "2", 10); });
  begin("2 10 1", {10, 20, 50, 100});
  EXPECT_EQ(run(31), "2 50 1");
}

TEST_F(RolloutController, ASmallFleetBeginsWithOneMachine) {
  for (const bool watched : {true, false}) {
    for (int number = 2; number < 300; ++number) {
      const std::string version = std::to_string(number);
      const std::vector<std::string> names = {"web-0", "web-1", "web-2"};
      const auto inside = [&](unsigned percent) {
        return std::ranges::count_if(names, [&](const auto& name) { return is_in_stage(name, version, percent); });
      };
      health().clear();
      seen.reports.clear();
      for (const std::string& name : names) {
        if (watched) health()[name] = true;
        seen.reports.push_back({.machine = name, .ready = {version}});
      }
      controller = *Controller::begin({.version = version, .hold = Duration::seconds(1)}, {.version = "1"});
      for (int i = 0; i < 5 && (i == 0 || inside(controller->target().percent) == 0); ++i) run(3);
      const auto first = inside(controller->target().percent);
      ASSERT_TRUE(first == 1 || first == 2) << to_string(controller->target());
    }
  }
}

TEST_F(RolloutController, APlanWithoutACanaryGetsNone) {
  begin("1", {100});
  EXPECT_EQ(run(1), "2 100 1");
}

TEST_F(RolloutController, R4_AStageNeedsAHealthyMachine) {
  for (auto& [machine, healthy] : health()) healthy = false;
  begin("1", {20, 100});
  EXPECT_EQ(run(1), "2 20 1");
  EXPECT_EQ(run(11), "1");
  EXPECT_EQ(last.cause, Verdict::none_healthy);

  // A release that fixes a broken fleet continues.
  begin("1", {20, 100});
  EXPECT_EQ(run(1), "2 20 1");
  health()[a_canary()] = true;
  EXPECT_EQ(run(31), "2 100 1");
}

TEST_F(RolloutController, R4_TheHoldBeginsWhenTheMachinesUseTheVersion) {
  begin("2 20 1");
  all_report("1");
  EXPECT_EQ(run(35), "");
  EXPECT_EQ(last.verdict, Verdict::switching);
  all_report("2");
  EXPECT_EQ(run(29), "");
  EXPECT_EQ(run(1), "2 100 1");
}

TEST_F(RolloutController, R4_AFailingOrHangingCommandRollsBackThoughTheServiceIsHealthy) {
  for (const bool fails : {true, false}) {
    begin("2 20 1");
    all_report("2");
    report_of(a_canary()).version = "";
    report_of(a_canary()).failing = fails;
    EXPECT_EQ(run(fails ? 10 : 40), "");
    EXPECT_EQ(run(1), "1");
    EXPECT_EQ(last.cause, fails ? Verdict::switch_failed : Verdict::switching);
  }
}

TEST_F(RolloutController, R3_AMachineWithoutTheContentHoldsUpAnUnwatchedRollOut) {
  begin("2 0 1");
  all_report("1");
  health().clear();
  report_of("m7") = {.machine = "m7", .revision = "r", .version = "1", .ready = {"1"}, .error = "no room"};
  EXPECT_EQ(run(100), "");
  EXPECT_EQ(last.stragglers, (std::vector<Straggler>{{"m7", Standing::lacking, "no room"}}));
  seen.reports.clear();
  EXPECT_EQ(run(100), "");
  EXPECT_EQ(last.lacking, 100U);
}

TEST_F(RolloutController, R3_CopiesOfMachinesThatReportDoNotCountForOthers) {
  begin("2 0 1");
  all_report("1");
  seen.reports.pop_back();
  seen.downloads = {.complete = 99};
  EXPECT_EQ(run(100), "");
  seen.downloads = {.complete = 100};
  EXPECT_EQ(run(1), "2 20 1");
}

TEST_F(RolloutController, TheToleranceDoesNotCoverTheOnlyCanary) {
  const std::string canary = a_canary();
  std::erase_if(health(), [&](const auto& one) { return one.first != canary && is_in_stage(one.first, "2", 20); });
  begin("2 20 1", {20, 100}, 5);
  all_report("1");
  report_of(canary).ready = {"1"};
  EXPECT_EQ(run(100), "");
  EXPECT_EQ(last.verdict, Verdict::fetching);
}

TEST_F(RolloutController, R4_IfNamesDifferAnyIllMachineCountsAsSwitched) {
  begin("2 20 1");
  all_report("2");
  for (Report& report : seen.reports) report.machine += "-follower";
  std::ranges::find_if(health(), [](const auto& one) { return !is_in_stage(one.first, "2", 20); })->second = false;
  EXPECT_EQ(run(11), "1");
}

TEST_F(RolloutController, R5_ARollbackEndsWhenTheMachinesConfirmIt) {
  begin("2 20 1");
  all_report("1");
  controller->cancel();
  EXPECT_EQ(run(1), "1");
  EXPECT_EQ(last.verdict, Verdict::confirming);
  seen.revision = "after the rollback";
  run(5);
  EXPECT_EQ(last.verdict, Verdict::confirming);  // they may have switched since they reported
  all_report("1");
  run(1);
  EXPECT_EQ(last.verdict, Verdict::gone_back);
  EXPECT_EQ(last.confirmed, 100U);
}

TEST_F(RolloutController, R5_ARollbackFailsIfOneMachineStaysOnTheBadVersion) {
  begin("2 20 1", {20, 100}, 5);
  controller->cancel();
  EXPECT_EQ(run(1), "1");
  all_report("1");
  report_of("m7") = {.machine = "m7", .revision = "r", .version = "2", .failing = true, .error = "no such node"};
  run(11);
  EXPECT_EQ(last.verdict, Verdict::unconfirmed);
  EXPECT_EQ(last.stragglers, (std::vector<Straggler>{{"m7", Standing::lacking, "no such node"}}));
}

TEST_F(RolloutController, R5_TheFirstVersionWaitsForDownloadsButNotForErrors) {
  begin("");
  seen.reports = {{.machine = "m1", .revision = "r"}};
  EXPECT_EQ(run(1), "2");
  run(1000);
  EXPECT_EQ(last.verdict, Verdict::confirming);
  seen.reports.front().failing = true;
  run(10);
  EXPECT_EQ(last.verdict, Verdict::unconfirmed);
}

TEST_F(RolloutController, R5_TwoMachinesWithOneNameBothHaveToConfirm) {
  begin("2");
  all_report("2");
  seen.reports.push_back({.machine = "m7", .revision = "r", .version = "1"});
  run(1);
  EXPECT_EQ(last.verdict, Verdict::confirming);
}

TEST(RolloutStages, Rise) {
  EXPECT_EQ(parse_stages("0, 5%,100"), (std::vector<unsigned>{0, 5, 100}));
  for (const char* text : {"", "10,10", "50,10", "0,101", "0.5", "1,,2", "1 2"})
    EXPECT_FALSE(parse_stages(text)) << text;
}

}  // namespace
}  // namespace conclave::rollout::controller_test
