#include "server/stalls/turn_meter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "env/testing/fakes.h"

namespace conclave::server::turn_meter_test {

TEST(TurnMeter, AStallNamesTheActivityWithTheMostTimeInThatTurn) {
  env::FakeClock clock;
  Duration cpu{0};
  std::vector<Stall> stalls;
  TurnMeter meter(clock, [&] { return cpu; }, [&](const Stall& stall) { stalls.push_back(stall); });
  const auto turn = [&](std::initializer_list<std::pair<std::string_view, int64_t>> activities) {
    clock.time = clock.time + Duration::seconds(1);  // idle
    meter.on_turn_begins();
    for (const auto& [name, ms] : activities) {
      clock.time = clock.time + Duration::millis(ms);
      cpu = cpu + Duration::millis(ms / 2);
      meter.on_activity_ends(name);
    }
    meter.on_turn_ends();
  };
  turn({{"timers", 25}});
  turn({{"range", 20}, {"timers", 30}, {"range", 20}});
  turn({});
  ASSERT_EQ(stalls.size(), 1U);
  EXPECT_EQ(stalls[0].job, "range");
  EXPECT_EQ(stalls[0].time.ms(), 70);
  EXPECT_EQ(stalls[0].cpu.ms(), 35);
  EXPECT_EQ(meter.totals().overrun.ms(), 2 + 25);
  EXPECT_THAT(meter.totals().turns, ::testing::ElementsAre(1, 0, 0, 0, 1, 1, 0, 0, 0));
}

class LongestTurnTest : public ::testing::Test {
 protected:
  void turn(std::string_view job, Duration time, Duration cpu) {
    meter_.on_turn_begins();
    clock_.time = clock_.time + time;
    cpu_ = cpu_ + cpu;
    meter_.on_activity_ends(job);
    meter_.on_turn_ends();
  }

  // A short turn every 10 ms.
  void idle(int64_t ms) {
    for (int64_t passed = 0; passed < ms; passed += 10) {
      clock_.time = clock_.time + Duration{9'990};
      turn("timers", Duration{10}, Duration{10});
    }
  }

  env::FakeClock clock_;
  Duration cpu_{0};
  int cpu_reads_ = 0;
  TurnMeter meter_{clock_,
                   [this] {
                     ++cpu_reads_;
                     return cpu_;
                   },
                   [](const Stall&) {}};
};

TEST_F(LongestTurnTest, IsChosenByCpuTimeAndForgottenAfterItsWindow) {
  turn("range", Duration::millis(8), Duration::millis(7));
  turn("descheduled", Duration::millis(20), Duration::millis(2));
  idle(970);
  EXPECT_EQ(meter_.longest_of_second().job, "range");
  EXPECT_EQ(meter_.longest_of_second().cpu.ms(), 7);
  idle(300);
  EXPECT_LT(meter_.longest_of_second().cpu, Duration::millis(1));
  idle(58'000);
  EXPECT_EQ(meter_.longest_of_minute().job, "range");
  idle(16'000);
  EXPECT_EQ(meter_.longest_of_minute().job, "timers");
}

TEST_F(LongestTurnTest, SurvivesAStallThatIsLongerThanTheWindow) {
  turn("range", Duration::millis(8), Duration::millis(8));
  turn("descheduled", Duration::seconds(5), Duration::millis(1));
  EXPECT_EQ(meter_.longest_of_second().job, "range");
}

TEST_F(LongestTurnTest, ReadsTheCpuClockOncePerMillisecondOfWork) {
  cpu_reads_ = 0;
  idle(10'000);
  EXPECT_EQ(cpu_reads_, 10);
}

}  // namespace conclave::server::turn_meter_test
