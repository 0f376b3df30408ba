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
  EXPECT_THAT(meter.totals().turns, ::testing::ElementsAre(1, 0, 0, 0, 1, 1, 0, 0, 0));
}

}  // namespace conclave::server::turn_meter_test
