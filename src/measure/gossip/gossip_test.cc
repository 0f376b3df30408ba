#include "measure/gossip/gossip.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "measure/gossip/report.h"

namespace conclave::measure::gossip::gossip_test {
namespace {

using testing::HasSubstr;
using Args = std::vector<std::string>;

TEST(BenchGossip, ReadsItsOptions) {
  EXPECT_TRUE(asked_for(Args{"--gossip=10"}));
  EXPECT_FALSE(asked_for(Args{"--engines", "raft"}));
  const auto options = parse_options(Args{"--gossip", "100", "--runs=3", "--svg", "file.svg"});
  ASSERT_TRUE(options) << options.error().message;
  EXPECT_EQ(options->members, 100U);
  EXPECT_EQ(options->runs, 3U);
  EXPECT_EQ(options->svg_file, "file.svg");
}

TEST(BenchGossip, SaysWhatIsWrong) {
  const auto error = [](const Args& args) { return parse_options(args).error().message; };
  EXPECT_THAT(error({"--gossip"}), HasSubstr("a value is missing"));
  EXPECT_THAT(error({"--gossip", "2"}), HasSubstr("from 3 to 10000"));
  EXPECT_THAT(error({"--gossip", "many"}), HasSubstr("--gossip many"));
  EXPECT_THAT(error({"--gossip", "10", "--seeds", "3"}), HasSubstr("--seeds: cannot be used with --gossip"));
}

TEST(BenchGossip, ShowsWhatWasMeasuredBesideTheory) {
  const Row row{.name = "push",
                .measured = {.rounds = 12.5, .susceptible = {0.9, 0.5, 0}},
                .predicted = {.rounds = 12, .susceptible = {0.9, 0.5, 0.01}}};
  EXPECT_THAT(to_text({row}, 10), HasSubstr("12.5 (12.0)"));
  EXPECT_THAT(to_svg({row}, 10), testing::AllOf(HasSubstr("<polyline"), HasSubstr("push</text>"), HasSubstr("</svg>")));
}

}  // namespace
}  // namespace conclave::measure::gossip::gossip_test
