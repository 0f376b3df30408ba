#include <fmt/format.h>
#include <gtest/gtest.h>

#include "cli/rollout/answers.h"
#include "cli/rollout/units.h"

namespace conclave::cli::rollout_test {
namespace {

TEST(RolloutUnits, ANumberNeedsItsUnit) {
  EXPECT_EQ(parse_time("10m"), Duration::seconds(600));
  EXPECT_EQ(parse_time("250 ms"), Duration::millis(250));
  for (const char* text : {"10", "", "m", "0s", "-1s", "1.5h", "1m30s", "99999999999999999999h", "800h"}) {
    EXPECT_FALSE(parse_time(text)) << text;
  }
  EXPECT_EQ(parse_rate("100Mbit/s"), 12'500'000U);
  EXPECT_EQ(parse_rate("4MiB"), 4U << 20);
  for (const char* text : {"100", "10M", "10Mb", "0MB", "3GB"}) EXPECT_FALSE(parse_rate(text)) << text;
}

std::string services(int silence_ms, const char* state) {
  return fmt::format(
      R"({{"silence_ms":{},"services":[{{"member":"a","state":"alive","healthy":false}},)"
      R"({{"member":"a","state":"alive","healthy":true}},{{"member":"b","state":"{}","healthy":true}}]}})",
      silence_ms, state);
}

TEST(RolloutAnswers, AMachineIsHealthyIfAllItsInstancesAre) {
  EXPECT_EQ(read_health(services(0, "alive")), (std::map<std::string, bool>{{"a", false}, {"b", true}}));
}

TEST(RolloutAnswers, AnAgentThatIsCutOffSaysNothingOfHealth) {
  EXPECT_TRUE(read_health(services(500, "suspected")));
  EXPECT_TRUE(read_health(services(60'000, "alive")));
  EXPECT_EQ(read_health(services(60'000, "suspected")).error().kind, ErrorKind::unavailable);
}

TEST(RolloutAnswers, OtherAnswersAreRefused) {
  for (const char* text : {"", "<html>", "[]", R"({"silence_ms":0,"services":[1]})", R"({"services":[]})"}) {
    EXPECT_FALSE(read_health(text)) << text;
    EXPECT_FALSE(read_seed_status(text)) << text;
  }
  const SeedStatus status{.info_hash = "ab", .held = true, .complete = 3, .fetching = 4};
  EXPECT_EQ(read_seed_status(write_seed_status(status)), status);
}

}  // namespace
}  // namespace conclave::cli::rollout_test
