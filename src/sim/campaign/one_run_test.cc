#include "sim/campaign/one_run.h"

#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <iterator>

namespace conclave::cli {
namespace {

TEST(OneRun, IsWrittenAsAPage) {
  const auto plan = sim::parse_plan("seed 1\nsafety 1s\n");
  ASSERT_TRUE(plan);
  const auto file = std::filesystem::path(testing::TempDir()) / "one_run.html";
  const auto report = run_to_page(*plan, {}, file);
  ASSERT_TRUE(report) << report.error().message;
  EXPECT_EQ(report->ending, Ending::passed);
  std::ifstream in(file, std::ios::binary);
  const std::string page{std::istreambuf_iterator<char>(in), {}};
  EXPECT_THAT(page, testing::StartsWith("<!doctype html>"));
  EXPECT_THAT(page, testing::HasSubstr(fmt::format("\"hash\":\"{:016x}\"", report->trace_hash)));
  std::filesystem::remove(file);
  EXPECT_FALSE(run_to_page(*plan, {}, "/nowhere/one_run.html"));
}

}  // namespace
}  // namespace conclave::cli
