#include "admin/backup/download.h"

#include <gtest/gtest.h>

namespace conclave::cli::download_test {
namespace {

TEST(DownloadBackup, AsksTheMasterLast) {
  const env::Address a{"a", 1}, b{"b", 1}, c{"c", 1};
  const wire::admin::ReplicaStatus leader{.role = wire::admin::Role::master};
  EXPECT_EQ(followers_first({{{.address = a, .status = leader}, {b}, {c}}}), (std::vector{b, c, a}));
  EXPECT_EQ(followers_first({{{a}, {b}}}), (std::vector{a, b}));
  EXPECT_EQ(followers_first({{{.address = a, .status = leader}}}), std::vector{a});
}

}  // namespace
}  // namespace conclave::cli::download_test
