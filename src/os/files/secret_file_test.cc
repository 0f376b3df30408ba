#include "os/files/secret_file.h"

#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>
#include <sys/stat.h>

#include "os/testing/world.h"

namespace conclave::os::secret_file_test {
namespace {

namespace fs = std::filesystem;

// As Kubernetes mounts a secret: a link through another one, to a file that all may read.
TEST(SecretFile, MayHaveAnyModeWhereOnlyThisUserCanReachIt) {
  const TemporaryDirectory folder;
  const std::string& top = folder.path();
  const std::string mount = top + "/private/mount", key = mount + "/key";
  fs::create_directories(mount + "/..1");
  std::ofstream(mount + "/..1/key") << "secret";
  fs::create_directory_symlink("..1", mount + "/..data");
  fs::create_symlink("..data/key", key);
  const auto set_mode = [](const std::string& path, mode_t mode) { ASSERT_EQ(::chmod(path.c_str(), mode), 0); };
  for (const std::string& path : {top, mount, mount + "/..1"}) set_mode(path, 0755);
  set_mode(key, 0644);

  set_mode(top + "/private", 0700);
  EXPECT_TRUE(check_secret(key));
  for (const mode_t open : {0710U, 0701U}) {
    set_mode(top + "/private", open);
    EXPECT_FALSE(check_secret(key)) << open;
  }

  set_mode(top + "/private", 0700);
  fs::rename(mount + "/..1/key", top + "/key");
  fs::create_symlink(top + "/key", mount + "/..1/key");
  const auto refused = check_secret(key);
  ASSERT_FALSE(refused) << "the link is out of reach, the file is not";
  EXPECT_THAT(refused.error().message, ::testing::HasSubstr("(mode 0644): chmod 600 "));
}

}  // namespace
}  // namespace conclave::os::secret_file_test
