#include "client/rollout/core/follower.h"

#include <gtest/gtest.h>

namespace conclave::rollout::follower_test {
namespace {

using Names = std::vector<std::string>;

Wish wish(const char* target) {
  return {.target = *parse_target(target), .contents = {{"1", "one"}, {"2", "two"}}};
}

Machine on_one() {
  return {.name = "m", .keep = 0, .stored = {"one"}, .linked = "one", .fetching = {"one"}, .verified = {"one"}};
}

TEST(RolloutFollower, R1_NothingIsUsedBeforeItIsVerified) {
  Machine machine{.name = "m", .stored = {"two"}, .fetching = {"two"}};
  EXPECT_EQ(next_steps(wish("2"), machine), Steps{});
  machine.verified = {"two"};
  EXPECT_EQ(next_steps(wish("2"), machine), Steps{.link = "two"});

  // After a restart the command that is due waits for the check.
  machine = {.name = "m", .stored = {"two"}, .linked = "two", .command_is_due = true};
  EXPECT_EQ(next_steps(wish("2"), machine), Steps{.fetch = {"two"}});
  machine.fetching = machine.verified = {"two"};
  EXPECT_EQ(next_steps(wish("2"), machine), Steps{.run_command = true});
}

TEST(RolloutFollower, R2_TheContentInUseStaysUntilTheNextOneIsLinked) {
  Machine machine = on_one();
  EXPECT_EQ(next_steps(wish("2"), machine), Steps{.fetch = {"two"}});
  machine.fetching = machine.verified = {"one", "two"};
  machine.linked = "two";
  EXPECT_EQ(next_steps(wish("2"), machine), (Steps{.release = {"one"}, .remove = {"one"}}));
}

TEST(RolloutFollower, R2_TheLinkWaitsForTheEndOfTheCommand) {
  Machine machine = on_one();
  machine.command_is_due = machine.command_runs = true;
  EXPECT_EQ(next_steps(wish("1"), machine), Steps{});
  machine.fetching = machine.verified = {"one", "two"};
  EXPECT_EQ(next_steps(wish("2"), machine), Steps{.stop_command = true});
}

TEST(RolloutFollower, R3_BothVersionsOfARollOutAreFetched) {
  EXPECT_EQ(next_steps(wish("2 0 1"), on_one()), Steps{.fetch = {"two"}});
  EXPECT_EQ(next_steps(wish("2 100 1"), {.name = "m"}).fetch, (Names{"two", "one"}));
}

TEST(RolloutFollower, TheMostRecentContentsAreKept) {
  Machine machine = on_one();
  machine.keep = 1;
  machine.stored = {"c", "one", "b", "a"};
  EXPECT_EQ(next_steps(wish("1"), machine).remove, (Names{"b", "a"}));
}

TEST(RolloutFollower, NothingIsRemovedBecauseTheCellLacksSomething) {
  Machine machine = on_one();
  machine.stored = {"one", "old"};
  for (const char* target : {"", "3", "3 100 1"}) EXPECT_EQ(next_steps(wish(target), machine), Steps{}) << target;
}

}  // namespace
}  // namespace conclave::rollout::follower_test
