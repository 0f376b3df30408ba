#include "os/private_memory.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace conclave::os::private_memory_test {
namespace {

// What others see of a process that serves, told by one that did as it does.
TEST(PrivateMemoryDeathTest, NoCoreFileAndNothingForOthersInProc) {
  const auto process = [] {
    if (::getuid() == 0 && ::setuid(65'534) != 0) std::exit(1);
    ::prctl(PR_SET_DUMPABLE, 1);
    struct stat before{}, after{}, root{};
    ::stat("/proc", &root);  // in a user namespace, root may have another number than 0
    int64_t pages = 0;
    ::stat("/proc/self/environ", &before);
    keep_memory_private();
    ::stat("/proc/self/environ", &after);
    const bool own_figures =
        (std::ifstream("/proc/self/statm") >> pages).good() &&
        std::filesystem::directory_iterator("/proc/self/fd") != std::filesystem::directory_iterator();
    const bool closed = before.st_uid == ::getuid() && after.st_uid == root.st_uid && ::prctl(PR_GET_DUMPABLE) == 0;
    std::exit(closed && own_figures ? 0 : 2);
  };
  EXPECT_EXIT(process(), testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace conclave::os::private_memory_test
