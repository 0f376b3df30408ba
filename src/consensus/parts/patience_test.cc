#include "consensus/parts/patience.h"

#include <gtest/gtest.h>

namespace conclave::consensus::patience_test {
namespace {

constexpr Instant ms(int64_t n) {
  return Instant{n * 1000};
}

class PatienceTest : public testing::Test {
 protected:
  PatienceTest() { patience.listen(ms(now)); }

  // Ticks as a machine with nothing else to do keeps them, up to `until`.
  void quiet(int64_t until) {
    for (; now < until; now += 10) EXPECT_EQ(patience.passes(ms(now), true), Duration{0}) << now;
  }

  Patience patience{Config()};  // tick 10 ms, heartbeat 30 ms, at most a second
  int64_t now = 1000;
};

TEST_F(PatienceTest, OnAQuietMachineTimeoutsAreAsConfigured) {
  for (int i = 0; i < 1000; ++i) {
    quiet(now + 40);  // a heartbeat may be late by a tick
    patience.heard(ms(now));
    patience.writes(static_cast<uint64_t>(i) + 1, ms(now));
    patience.written(static_cast<uint64_t>(i) + 1, ms(now + 39));
  }
  EXPECT_EQ(patience.get(), Duration{0});
}

TEST_F(PatienceTest, FD02_ALateSignOfLifeLengthensItAndQuietShortensItAgain) {
  quiet(now + 30);
  patience.heard(ms(now));
  quiet(now + 90);
  EXPECT_EQ(patience.get(), Duration{0}) << "a silence that has not ended teaches nothing";
  patience.heard(ms(now));
  EXPECT_EQ(patience.get(), Duration::millis(200)) << "four times the 50 ms beyond a heartbeat and a tick";
  EXPECT_EQ(patience.added_to(Duration::millis(150)), Duration::millis(350));
  quiet(now + 4000);
  EXPECT_EQ(patience.get(), Duration::millis(200));
  quiet(now + 7000);
  EXPECT_EQ(patience.get(), Duration{0});
}

TEST_F(PatienceTest, TheEndOfOneMasterIsNoLateSignOfLifeOfTheNext) {
  quiet(now + 500);
  patience.listen(ms(now));
  quiet(now + 30);
  patience.heard(ms(now));
  EXPECT_EQ(patience.get(), Duration{0});
}

TEST_F(PatienceTest, TimeInWhichAReplicaStoodStillIsToldOnce) {
  quiet(now + 100);
  now += 290;  // 300 after the last tick
  EXPECT_EQ(patience.passes(ms(now), false), Duration::millis(280)) << "a message is read first";
  EXPECT_EQ(patience.passes(ms(now), false), Duration{0});
  EXPECT_EQ(patience.passes(ms(now + 5), true), Duration::millis(5));
  EXPECT_EQ(patience.get(), Duration::seconds(1)) << "and timeouts leave room, up to the most that is allowed";
  EXPECT_EQ(patience.passes(ms(now + 15), true), Duration{0});
}

TEST_F(PatienceTest, AnOutageIsNotADelay) {
  quiet(now + 100);
  patience.writes(1, ms(now));
  now += 3000;
  EXPECT_GT(patience.passes(ms(now), true), Duration::seconds(2));
  patience.heard(ms(now));
  patience.written(1, ms(now));
  EXPECT_EQ(patience.get(), Duration{0});
}

TEST_F(PatienceTest, AMasterForgetsOnlyThePauseDuringWhichItWasReplaced) {
  quiet(now + 100);
  now += 500;
  patience.passes(ms(now), false);
  patience.deposed(ms(now));
  quiet(now + 100);
  EXPECT_EQ(patience.get(), Duration{0});
  now += 500;
  patience.passes(ms(now), true);
  quiet(now + 500);
  patience.deposed(ms(now));
  EXPECT_EQ(patience.get(), Duration::seconds(1));
}

TEST(Patience, BeforeAnybodyWasListenedToClocksMayJump) {
  Patience patience{Config()};
  EXPECT_EQ(patience.passes(ms(1000), true), Duration{0});
  EXPECT_EQ(patience.passes(ms(9000), true), Duration{0});
  EXPECT_EQ(patience.get(), Duration{0});
}

TEST_F(PatienceTest, LateTicksAndSlowWritesAreDelays) {
  quiet(now + 100);
  patience.passes(ms(now + 15), true);
  EXPECT_EQ(patience.get(), Duration::millis(40));
  patience.writes(7, ms(now));
  patience.writes(8, ms(now + 50));
  patience.written(6, ms(now + 60));
  EXPECT_EQ(patience.get(), Duration::millis(40));
  patience.written(8, ms(now + 70));
  EXPECT_EQ(patience.get(), Duration::millis(160)) << "four times the 40 ms beyond a heartbeat";
}

TEST_F(PatienceTest, SwitchedOffItLeavesNoRoom) {
  Patience off{{.distance_max = Duration{0}}};
  off.passes(ms(0), true);
  EXPECT_EQ(off.passes(ms(10'000), true), Duration{0});
  off.listen(ms(0));
  off.heard(ms(10'000));
  EXPECT_EQ(off.get(), Duration{0});
}

}  // namespace
}  // namespace conclave::consensus::patience_test
