#include <gtest/gtest.h>

#include "sim/spread/rules.h"
#include "sim/spread/trial.h"

namespace conclave::sim::spread {
namespace spread_test {

// The rules that are broken when changes 1 and 2 were asked for, and then this happens.
template <class Story>
size_t broken_by(Story story) {
  Rules rules({});
  const Stamp one{.number = 1}, two{.number = 2};
  rules.asked(one);
  rules.asked(two);
  story(rules, one, two);
  return rules.violations().size();
}

TEST(SpreadRules, RefuseAChangeThatOvertakesAnotherOrComesBehindALostOne) {
  const auto in_order = [](Rules& rules, Stamp one, Stamp two) {
    rules.applied(one.text());
    rules.applied(two.text());
    rules.acknowledged(two);
  };
  const auto behind_a_lost_one = [](Rules& rules, Stamp one, Stamp two) {
    rules.excused(one, 3);
    rules.applied(two.text());
  };
  const auto before_a_cancelled_one = [](Rules& rules, Stamp one, Stamp two) {
    rules.excused(one, 0);
    rules.applied(two.text());
    EXPECT_TRUE(rules.violations().empty());
    rules.applied(one.text());
  };
  EXPECT_EQ(broken_by(in_order), 0U);
  EXPECT_EQ(broken_by(behind_a_lost_one), 1U);
  EXPECT_EQ(broken_by(before_a_cancelled_one), 1U);
  EXPECT_EQ(broken_by([](Rules& rules, Stamp one, Stamp) { rules.acknowledged(one); }), 1U);
}

TEST(SpreadTrial, CH_92_ProgramsSeeOneNameSpaceUnderFaults) {
  const Trial trial = run_trial(1, Duration::seconds(20), consensus::EngineKind::paxos);
  for (const check::Violation& violation : trial.violations)
    ADD_FAILURE() << violation.checker << ": " << violation.what;
  EXPECT_GT(trial.changes, 50U);
  EXPECT_GT(trial.refusals, 0U);
}

}  // namespace spread_test
}  // namespace conclave::sim::spread
