#include <gtest/gtest.h>

#include "admin/rollout/state_text.h"

namespace conclave::cli::rollout_test {
namespace {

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
