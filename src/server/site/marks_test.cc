#include "server/site/marks.h"

#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

namespace conclave::server {
namespace {

class SiteMarks : public ::testing::Test {
 protected:
  SiteMarks() { std::filesystem::create_directories(directory_); }
  ~SiteMarks() override { std::filesystem::remove_all(directory_); }

  void put(const std::string& name, const std::string& text) const { std::ofstream(directory_ + "/" + name) << text; }

  const std::string directory_ = ::testing::TempDir() + "conclave-site-marks-" + std::to_string(getpid());
};

TEST_F(SiteMarks, ASupersededDirectoryNamesItsSuccessor) {
  EXPECT_FALSE(why_superseded(directory_).has_value());
  ASSERT_TRUE(mark_superseded(directory_, CellId(0xabc)).has_value());
  EXPECT_THAT(why_superseded(directory_).value_or(""), ::testing::HasSubstr("incarnation 0000000000000abc"));
  put("SUPERSEDED", "");
  EXPECT_THAT(why_superseded(directory_).value_or(""), ::testing::HasSubstr("was recovered without"));
}

TEST_F(SiteMarks, FormerReplicasAreReadAsWrittenAndAsEditorsSaveThem) {
  const std::vector<env::Address> addresses = {{.host = "fd00::1", .port = 2888}, {.host = "b.example", .port = 1}};
  EXPECT_TRUE(read_former_replicas(directory_).value().empty());
  ASSERT_TRUE(write_former_replicas(directory_, addresses).has_value());
  EXPECT_TRUE(read_former_replicas(directory_).value() == addresses);
  put("FORMER_REPLICAS", "\xef\xbb\xbf" + std::string("fd00::1 2888\r\n\r\nb.example 1"));
  EXPECT_TRUE(read_former_replicas(directory_).value() == addresses);
  for (const char* wrong : {"a 1\nb:2888\n", "a 1\nb 70000\n", "a 1\nb 2 c\n"}) {
    put("FORMER_REPLICAS", wrong);
    const auto read = read_former_replicas(directory_);
    ASSERT_FALSE(read.has_value()) << wrong;
    EXPECT_THAT(read.error().message, ::testing::HasSubstr("FORMER_REPLICAS:2: "));
  }
}

}  // namespace
}  // namespace conclave::server
