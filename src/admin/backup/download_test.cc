#include "admin/backup/download.h"

#include <gtest/gtest.h>

namespace conclave::cli::download_test {
namespace {

TEST(DownloadBackup, AsksTheMasterLast) {
  const env::Address a{"a", 1}, b{"b", 1}, c{"c", 1};
  const std::string leader = "Zookeeper version: 3.8\nMode: leader\n", follower = "Zxid: 0x1\nMode: follower\n";
  EXPECT_EQ(followers_first({a, b, c}, {leader, "", follower}), (std::vector{b, c, a}));
  EXPECT_EQ(followers_first({a, b}, {follower, follower}), (std::vector{a, b}));
  EXPECT_EQ(followers_first({a}, {leader}), std::vector{a});
}

}  // namespace
}  // namespace conclave::cli::download_test
