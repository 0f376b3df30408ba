#include "server/network/cores.h"

#include <gtest/gtest.h>
#include <map>
#include <string>

namespace conclave::server {
namespace {

int64_t of_sixteen_cores(const std::map<std::string, std::string>& files) {
  return cores_within_quota(16, [&files](const std::string& path) -> Result<std::string> {
    if (!files.contains(path)) return fail(ErrorKind::io, "cannot be opened");
    return files.at(path);
  });
}

TEST(Cores, FollowTheLowestQuotaOfCgroupV2) {
  const auto with = [](const std::string& own, const std::string& parent) {
    return of_sixteen_cores({{"/proc/self/cgroup", "0::/a.slice/b.service\n"},
                             {"/sys/fs/cgroup/a.slice/b.service/cpu.max", own},
                             {"/sys/fs/cgroup/a.slice/cpu.max", parent}});
  };
  EXPECT_EQ(with("max 100000\n", "max 100000\n"), 16);
  EXPECT_EQ(with("450000 100000\n", "max 100000\n"), 4);
  EXPECT_EQ(with("800000 100000\n", "150000 50000\n"), 3);
  EXPECT_EQ(with("10000 100000\n", ""), 1);
  EXPECT_EQ(with("6400000 100000\n", "100 0\n"), 16);
  EXPECT_EQ(of_sixteen_cores({}), 16);
}

TEST(Cores, FollowTheQuotaOfAContainerWithCgroupV1) {
  const auto with = [](const std::string& quota) {
    return of_sixteen_cores({{"/proc/self/cgroup", "6:cpuset:/\n5:cpu,cpuacct:/pods/one\n"},
                             {"/sys/fs/cgroup/cpu/cpu.cfs_quota_us", quota},
                             {"/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n"}});
  };
  EXPECT_EQ(with("-1\n"), 16);
  EXPECT_EQ(with("200000\n"), 2);
}

TEST(Cores, DetermineTheNumberOfNetworkThreads) {
  constexpr size_t kAmple = size_t{8} << 30;
  EXPECT_EQ(default_network_threads(1, kAmple), 0);
  EXPECT_EQ(default_network_threads(2, kAmple), 0);
  EXPECT_EQ(default_network_threads(4, kAmple), 2);
  EXPECT_EQ(default_network_threads(128, kAmple), 8);
  EXPECT_EQ(default_network_threads(128, 0), 8);
  EXPECT_EQ(default_network_threads(128, 256 << 20), 2);
}

}  // namespace
}  // namespace conclave::server
