#include "admin/dev/dev.h"

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <gtest/gtest.h>

#include "os/network/socket.h"
#include "os/testing/signals.h"
#include "os/testing/world.h"

namespace conclave::cli::dev_test {
namespace {

// The port is taken so that the startup ends before it runs this test program as a replica.
TEST(DevDeathTest, ASignalDuringStartupLeavesNoDirectory) {
  const os::TemporaryDirectory temporary;
  const auto taken = os::listen_on({.host = "127.0.0.1", .port = 0}).value();
  const auto program = [&] {
    setenv("TMPDIR", temporary.path().c_str(), 1);
    os::signal_at_creation_in(temporary.path(), SIGTERM);
    run_dev({.base_port = os::local_address(taken.get()).port});
  };
  EXPECT_EXIT(program(), testing::KilledBySignal(SIGTERM), "already in use");
  EXPECT_TRUE(std::filesystem::is_empty(temporary.path()));
}

}  // namespace
}  // namespace conclave::cli::dev_test
