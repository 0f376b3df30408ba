#include "process/process.h"

#include <csignal>
#include <gtest/gtest.h>
#include <unistd.h>

namespace conclave::process::process_test {
namespace {

TEST(ProcessDeathTest, ASignalDuringStartupStopsTheServiceInOrder) {
  const auto program = [](int signal) {
    Process process("test", {});
    ASSERT_TRUE(process.start());
    raise(signal);
    process.on_stop([&] { process.finish(); });
    process.run();
    _exit(0);
  };
  EXPECT_EXIT(program(SIGTERM), testing::ExitedWithCode(0), "stopping.*SIGTERM");
  EXPECT_EXIT(program(SIGINT), testing::ExitedWithCode(0), "stopping.*SIGINT");
}

TEST(ProcessDeathTest, ASecondSignalEndsTheStartup) {
  const auto program = [] {
    Process process("test", {});
    ASSERT_TRUE(process.start());
    raise(SIGTERM);
    raise(SIGINT);
  };
  EXPECT_EXIT(program(), testing::ExitedWithCode(128 + SIGINT), "");
}

}  // namespace
}  // namespace conclave::process::process_test
