#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>

#include "server/configuration.h"
#include "server/memory/available.h"
#include "server/memory/limit.h"

namespace conclave::server {
namespace {

using MachineFiles = std::map<std::string, std::string>;
constexpr uint64_t kMebibyte = 1 << 20;

settings::FileReader machine_with(MachineFiles files) {
  files.try_emplace("/proc/meminfo", "MemTotal:       8388608 kB\nMemFree:  12 kB\n");
  return [files = std::move(files)](const std::string& path) -> Result<std::string> {
    const auto found = files.find(path);
    if (found == files.end()) return fail(ErrorKind::io, "cannot be opened");
    return found->second;
  };
}

TEST(TreeShare, IsHalfOfASmallServerAnd70PercentOfALargeOne) {
  const auto share_of = [](size_t mebibytes) { return tree_share_of(mebibytes * kMebibyte) / kMebibyte; };
  EXPECT_EQ(share_of(1024), 488U);
  EXPECT_EQ(share_of(4096), 2024U);
  EXPECT_EQ(share_of(6144), 4048U);
  EXPECT_EQ(share_of(10'240), 7168U);
}

TEST(MemoryLimit, FollowsAResizedContainerUnlessItIsConfigured) {
  std::string group = "134217728";
  const settings::FileReader read = [&group](const std::string& path) {
    return machine_with({{"/proc/self/cgroup", "0::/\n"}, {"/sys/fs/cgroup/memory.max", group}})(path);
  };
  const MemorySettings found{.bytes = 128 * kMebibyte, .tree_bytes_max = 40 * kMebibyte};
  MemorySettings with_bytes = found, with_tree = found;
  with_bytes.bytes_given = with_tree.tree_bytes_max_given = true;
  MemoryLimit limit(found, read), fixed(with_bytes, read), fixed_tree(with_tree, read);
  const auto refresh = [&](std::string text) {
    group = std::move(text);
    for (MemoryLimit* one : {&limit, &fixed, &fixed_tree}) one->refresh();
    return limit.tree_bytes_max() / kMebibyte;
  };
  EXPECT_EQ(refresh(""), 40u) << "a file that is unreadable once does not lift the limit";
  EXPECT_EQ(refresh("1073741824"), 40u);
  EXPECT_EQ(refresh("1073741824"), 488u);
  EXPECT_EQ(fixed.bytes(), found.bytes);
  EXPECT_EQ(fixed_tree.bytes(), 1024 * kMebibyte);
  EXPECT_EQ(fixed_tree.tree_bytes_max(), found.tree_bytes_max);
  refresh("134217728");
  EXPECT_EQ(refresh("134217728"), 40u);
}

TEST(AvailableMemory, IsTheLowestLimitAboveTheProcess) {
  const auto mebibytes = [](MachineFiles files) {
    return available_memory(machine_with(std::move(files))) / kMebibyte;
  };
  EXPECT_EQ(mebibytes({{"/proc/meminfo", ""}}), 0u);
  EXPECT_EQ(mebibytes({{"/proc/self/cgroup", "0::/\n"}, {"/sys/fs/cgroup/memory.max", "max\n"}}), 8192u);
  EXPECT_EQ(mebibytes({{"/proc/self/cgroup", "0::/\n"}, {"/sys/fs/cgroup/memory.max", "134217728\n"}}), 128u);
  EXPECT_EQ(mebibytes({{"/proc/self/cgroup", "0::/a.slice/b:c.service\n"},
                       {"/sys/fs/cgroup/a.slice/b:c.service/memory.max", "536870912\n"},
                       {"/sys/fs/cgroup/a.slice/memory.high", "268435456\n"}}),
            256u);
  const std::string version_1 = "5:cpu,cpuacct:/\n4:memory:/pods/one\n0::/\n";
  EXPECT_EQ(
      mebibytes({{"/proc/self/cgroup", version_1}, {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "134217728\n"}}),
      128u);
  EXPECT_EQ(mebibytes({{"/proc/self/cgroup", version_1},
                       {"/sys/fs/cgroup/memory/pods/one/memory.limit_in_bytes", "9223372036854771712\n"}}),
            8192u);
}

Configuration in_container(const std::string& text, std::string* said = nullptr) {
  settings::Problems problems;
  Configuration loaded = load_toml("c.toml",
                                   machine_with({{"c.toml", "replica.data_directory = '/d'\n" + text},
                                                 {"/proc/self/cgroup", "0::/\n"},
                                                 {"/sys/fs/cgroup/memory.max", "134217728\n"}}),
                                   &problems);
  const std::vector<settings::Problem> found = problems.sorted();
  EXPECT_EQ(found.size(), said == nullptr ? 0u : 1u);
  if (said != nullptr && !found.empty()) *said = to_string(found.front());
  return loaded;
}

TEST(MemorySettings, DefaultsFollowTheMemoryAndGivenValuesStay) {
  const replica::Options small = in_container("").replica.options;
  EXPECT_EQ(small.evaluator.state_bytes_max, 40 * kMebibyte);
  EXPECT_EQ(small.log_bytes_in_memory, 4 * kMebibyte);
  EXPECT_EQ(in_container("memory.bytes = 67108864").replica.options.evaluator.state_bytes_max, 8 * kMebibyte);
  const replica::Options given =
      in_container("memory.tree_bytes_max = 1000000\nstorage.log_bytes_in_memory = 33554432").replica.options;
  EXPECT_EQ(given.evaluator.state_bytes_max, 1'000'000u);
  EXPECT_EQ(given.log_bytes_in_memory, 32 * kMebibyte);
}

TEST(MemorySettings, SizesThatCannotBeMeantAreNamed) {
  for (const auto& [text, expected] : std::map<std::string, std::string>{
           {"memory.bytes = 512", "c.toml:2: error: memory.bytes: a memory limit of 512 bytes is below the minimum"},
           {"memory.tree_bytes_max = 48",
            "c.toml:2: error: memory.tree_bytes_max: the data tree's memory limit of 48 bytes is below the minimum"},
           {"memory.bytes = 1073741824", "warning: memory.bytes: the memory limit of 1024 MiB exceeds the 128 MiB"},
           {"memory.tree_bytes_max = 100000000", "warning: memory.tree_bytes_max: with a tree of more than 40 MiB"}}) {
    std::string said;
    in_container(text, &said);
    EXPECT_THAT(said, ::testing::HasSubstr(expected));
  }
}

}  // namespace
}  // namespace conclave::server
