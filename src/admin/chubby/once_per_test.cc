#include "admin/chubby/once_per.h"

#include <gtest/gtest.h>

#include "base/random.h"

namespace conclave::cli {
namespace {

class OncePerTest : public testing::Test {
 protected:
  static constexpr int64_t kHourMs = 3'600'000;

  int runs_at(int64_t ms) {
    const int64_t now_ms = 500'000 * kHourMs + ms;
    const OncePer schedule = OncePer::read(file, Duration::millis(kHourMs)).value();
    if (now_ms < schedule.earliest_ms()) return 0;
    file = schedule.record(now_ms);
    return 1;
  }

  std::string file;
};

TEST_F(OncePerTest, MachinesAroundTheFullHourRunOnceEachHour) {
  Random random(1);
  for (int64_t hour = 0; hour < 1'000; ++hour) {
    int runs = 0;
    for (int machine = 0; machine < 3; ++machine) {
      runs += runs_at(hour * kHourMs - 180'000 + static_cast<int64_t>(random.below(360'000)));
    }
    ASSERT_EQ(runs, 1) << hour;
  }
}

TEST_F(OncePerTest, EarlyStartsDoNotAccumulate) {
  int runs = 0;
  for (int64_t ms = 0; ms <= 99 * kHourMs; ms += 60'000) runs += runs_at(ms);
  EXPECT_EQ(runs, 100);
}

TEST_F(OncePerTest, ALateStartDoesNotSkipTheNextPeriod) {
  for (const int64_t minute : {0, 60 + 29, 120, 180 + 31}) EXPECT_EQ(runs_at(minute * 60'000), 1) << minute;
  EXPECT_EQ(runs_at(4 * kHourMs), 0) << "the last run began less than half a period ago";
}

TEST_F(OncePerTest, OtherContentsAreNoRecord) {
  for (const char* text : {"17", "conclave-once-per/1 x", "conclave-once-per/1 9223372036854775807"}) {
    EXPECT_FALSE(OncePer::read(text, Duration::seconds(1))) << text;
  }
  EXPECT_TRUE(OncePer::read("conclave-once-per/1 17\r\n", Duration::seconds(1)));
}

}  // namespace
}  // namespace conclave::cli
