#include "client/rollout/core/report.h"

#include <gtest/gtest.h>

#include "client/rollout/core/target.h"

namespace conclave::rollout::report_test {
namespace {

// Followers and controllers of different releases work together.
TEST(RolloutReport, HasItsDocumentedFormat) {
  const Report report{
      .machine = "web-1", .revision = "7.3", .version = "1", .ready = {"1", "2"}, .failing = true, .error = "no room"};
  const std::string text = "machine web-1\nrevision 7.3\nversion 1\nready 1 2\nfailing yes\nerror no room\n";
  EXPECT_EQ(to_string(report), text);
  EXPECT_EQ(parse_report(text + "added later\n"), report);
  EXPECT_EQ(parse_report(to_string(Report{.machine = "m"})), Report{.machine = "m"});
  EXPECT_FALSE(check_version(kReportsName));
}

TEST(RolloutReport, AnErrorCannotAddLinesOrGrowWithoutBound) {
  EXPECT_EQ(parse_report(to_string(Report{.machine = "m", .error = "a\nversion 2"})),
            (Report{.machine = "m", .error = "a version 2"}));
  const std::string start(kErrorBytesMax - 1, 'x');
  EXPECT_EQ(parse_report(to_string(Report{.machine = "m", .error = start + "\xc3\xa9 and more"}))->error, start);
}

TEST(RolloutReport, MalformedOnesAreRefused) {
  for (const char* text : {"", "version 1\n", "machine a\x1b\n", "machine m\nversion ../1\n", "machine m\nready 1 /"}) {
    EXPECT_FALSE(parse_report(text)) << text;
  }
}

}  // namespace
}  // namespace conclave::rollout::report_test
