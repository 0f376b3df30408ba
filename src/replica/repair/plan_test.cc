#include "replica/repair/plan.h"

#include <gtest/gtest.h>
#include <vector>

namespace conclave::replica::plan_test {
namespace {

using state::Mark;
using state::RepairAction;
using Kind = RepairAction::Kind;

// Voters 1 to 3 in the zones a, b and c; spares 4 to 6 in the zones a, d and c.
class RepairPlan : public testing::Test {
 protected:
  RepairPlan() {
    for (const char zone : std::string_view("abcadc")) {
      const bool voter = members.size() < 3;
      members.push_back({.id = ReplicaId(static_cast<uint8_t>(members.size() + 1)),
                         .voter = voter,
                         .mark = voter ? Mark::none : Mark::spare,
                         .zone = std::string(1, zone),
                         .condition = Condition::healthy,
                         .since = Duration::seconds(10)});
    }
  }
  void set(size_t id, Condition condition, int64_t seconds) {
    members[id - 1].condition = condition;
    members[id - 1].since = Duration::seconds(seconds);
  }
  std::optional<RepairAction> next() const { return next_repair(members, {}); }
  static RepairAction action(Kind kind, uint8_t member, uint8_t spare = 0) {
    return {.kind = kind, .member = ReplicaId(member), .spare = ReplicaId(spare)};
  }

  std::vector<MemberHealth> members;
};

TEST_F(RepairPlan, PrefersTheSameZoneAndThenOneWithoutVoters) {
  set(3, Condition::silent, 299);
  EXPECT_EQ(next(), std::nullopt);
  set(3, Condition::silent, 300);
  EXPECT_EQ(next(), action(Kind::replace, 3, 6));
  set(6, Condition::healthy, 9);
  EXPECT_EQ(next(), action(Kind::replace, 3, 5));
  set(5, Condition::unknown, 1000);
  EXPECT_EQ(next(), action(Kind::replace, 3, 4));
  members[3].mark = Mark::none;
  EXPECT_EQ(next(), std::nullopt);
}

TEST_F(RepairPlan, ReplacesALostLearnerButNoWitnessAndNoSpare) {
  members[2].witness = true;
  set(3, Condition::silent, 1000);
  set(4, Condition::silent, 1000);
  EXPECT_EQ(next(), std::nullopt);
  members[3].mark = Mark::learner;
  EXPECT_EQ(next(), action(Kind::replace, 4, 5));
  set(4, Condition::unknown, 299);
  EXPECT_EQ(next(), std::nullopt);
  set(4, Condition::unknown, 300);
  EXPECT_EQ(next(), action(Kind::replace, 4, 5));
}

TEST_F(RepairPlan, PromotesBeforeItReadmitsAndReadmitsBeforeItUsesASpare) {
  set(1, Condition::silent, 1000);
  set(2, Condition::lost_disk, 10);
  members[4].mark = Mark::learner;
  EXPECT_EQ(next(), action(Kind::promote, 5));
  set(5, Condition::healthy, 9);
  EXPECT_EQ(next(), action(Kind::readmit, 2));
  set(2, Condition::lost_disk, 9);
  EXPECT_EQ(next(), action(Kind::replace, 1, 4));
}

}  // namespace
}  // namespace conclave::replica::plan_test
