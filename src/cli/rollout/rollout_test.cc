#include <gtest/gtest.h>

#include "cli/rollout/state_text.h"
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

TEST(RolloutState, ShowsWhatTheMachinesReport) {
  const rollout::Target target{.version = "1"};
  const std::vector<rollout::Report> reports = {{.machine = "a", .version = "1", .ready = {"1"}},
                                                {.machine = "b", .version = "2", .error = "no \x1b[2Jroom"}};
  EXPECT_EQ(state_text(target, {}), "1 for all machines\n");
  const std::string text = state_text(target, reports);
  EXPECT_TRUE(text.starts_with("1 for all machines\n1 of 2 followers report their target version\n")) << text;
  EXPECT_TRUE(text.contains("[2Jroom") && !text.contains('\x1b')) << text;
  EXPECT_EQ(state_json(target, {reports.front()}),
            R"({"version":"1","percent":100,"former":null,"machines":[)"
            R"({"name":"a","target":"1","version":"1","fetched":["1"],"error":null}]})"
            "\n");
}

}  // namespace
}  // namespace conclave::cli::rollout_test
