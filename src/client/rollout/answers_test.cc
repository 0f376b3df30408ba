#include "client/rollout/answers.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace conclave::rollout::answers_test {
namespace {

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
  EXPECT_EQ(read_seed_status(R"({"info_hash":"ab","held":true,"complete":3,"fetching":4})"), status);  // an older seed
  const SeedStatus verifying{.info_hash = "ab", .generation = 2, .verified_bytes = 5};
  EXPECT_EQ(read_seed_status(write_seed_status(verifying)), verifying);
}

}  // namespace
}  // namespace conclave::rollout::answers_test
