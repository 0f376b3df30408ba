#include "admin/backup/beside.h"

#include <csignal>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <thread>
#include <unistd.h>

#include "os/testing/signals.h"
#include "os/testing/world.h"

namespace conclave::cli::beside_test {
namespace {

namespace fs = std::filesystem;
using testing::KilledBySignal;

class BesideDeathTest : public testing::Test {
 protected:
  const os::TemporaryDirectory parent;
  const std::string target = parent.path() + "/backup";
};

TEST_F(BesideDeathTest, ASignalDuringTheCreationLeavesNothing) {
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    const auto program = [&] {
      std::signal(signal, SIG_DFL);
      os::signal_at_creation_in(parent.path(), signal);
      const auto beside = Beside::begin(target);
    };
    EXPECT_EXIT(program(), KilledBySignal(signal), "");
    EXPECT_TRUE(fs::is_empty(parent.path()));
  }
}

TEST_F(BesideDeathTest, TheWriterDoesNotContinueAfterASignal) {
  const auto program = [&] {
    const auto beside = Beside::begin(target);
    fs::create_directories(beside->directory() + "/1/state");
    for (int i = 0; i < 500; ++i) std::ofstream(beside->directory() + "/1/state/" + std::to_string(i)) << i;
    raise(SIGTERM);
    _exit(1);
  };
  EXPECT_EXIT(program(), KilledBySignal(SIGTERM), "");
  EXPECT_TRUE(fs::is_empty(parent.path()));
}

TEST_F(BesideDeathTest, ASignalOnAnotherThreadRemovesAllDirectoriesAndFollowsNoLink) {
  const os::TemporaryDirectory other;
  std::ofstream(other.path() + "/file") << "kept";
  const auto program = [&] {
    const auto outer = Beside::begin(target), inner = Beside::begin(target + "2");
    fs::create_directory_symlink(other.path(), inner->directory() + "/link");
    std::thread([] {}).join();  // ThreadSanitizer can lose a signal that arrives during a thread's first blocking call.
    std::thread([] { raise(SIGTERM); }).join();
  };
  EXPECT_EXIT(program(), KilledBySignal(SIGTERM), "");
  EXPECT_TRUE(fs::is_empty(parent.path()));
  EXPECT_TRUE(fs::exists(other.path() + "/file"));
}

TEST_F(BesideDeathTest, AnIgnoredSignalStaysIgnoredAndAFinishedTargetIsKept) {
  const auto program = [&] {
    std::signal(SIGHUP, SIG_IGN);
    auto beside = Beside::begin(target);
    raise(SIGHUP);
    if (beside->finish(beside->directory())) raise(SIGTERM);
  };
  EXPECT_EXIT(program(), KilledBySignal(SIGTERM), "");
  EXPECT_TRUE(fs::exists(target));
}

}  // namespace
}  // namespace conclave::cli::beside_test
