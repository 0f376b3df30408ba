// The three processes for real, under the load generator, which verifies every reply.
#include "measure/roofline/roofline.h"

#include <csignal>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "measure/bench/bench.h"
#include "measure/roofline/processes.h"
#include "os/testing/signals.h"
#include "os/testing/world.h"

namespace conclave::measure::roofline {
namespace {

int drive(std::vector<std::string> load) {
  load.insert(load.begin(), {"--roofline", "--keys", "50", "--size", "200"});
  return run_roofline(load);
}

TEST(Roofline, EveryReplyOfEveryWorkloadIsRight) {
  for (const char* workload : {"write", "create", "read", "mixed"})
    EXPECT_EQ(drive({"--workload", workload, "--connections", "12", "--outstanding", "8", "--ops", "3000"}), 0)
        << workload;
}

TEST(Roofline, OneAtATimeAndFramesLargerThanARead) {
  EXPECT_EQ(drive({"--connections", "1", "--outstanding", "1", "--ops", "50"}), 0);
  EXPECT_EQ(drive({"--workload", "mixed", "--connections", "6", "--outstanding", "4", "--ops", "200", "--size",
                   "400000", "--keys", "6"}),
            0);
}

TEST(Roofline, ServesOnWhenAFollowerDies) {
  os::TemporaryDirectory directory;
  const auto processes = Processes::start(directory.path());
  ASSERT_TRUE(processes.has_value()) << processes.error().message;
  const std::string pids = processes->pids(), servers = processes->servers();
  ASSERT_EQ(kill(std::stoi(pids.substr(pids.rfind(',') + 1)), SIGKILL), 0);
  std::vector<std::string> load = {"--servers", servers.substr(0, servers.rfind(',')), "--ops", "300"};
  EXPECT_EQ(bench::run_bench(load), 0);
}

TEST(RooflineDeathTest, ASignalDuringStartupLeavesNoDirectory) {
  const os::TemporaryDirectory temporary;
  const auto program = [&] {
    setenv("TMPDIR", temporary.path().c_str(), 1);
    os::signal_at_creation_in(temporary.path(), SIGTERM);
    drive({"--ops", "1"});
  };
  EXPECT_EXIT(program(), testing::KilledBySignal(SIGTERM), "");
  EXPECT_TRUE(std::filesystem::is_empty(temporary.path()));
}

TEST(RooflineDeathTest, HandlesSignalsBeforeItPrintsItsAddresses) {
  const auto program = [] {
    int ends[2];
    ASSERT_EQ(pipe(ends), 0);
    std::fflush(stdout);
    dup2(ends[1], STDOUT_FILENO);
    // The write to standard output itself sends the signal.
    ASSERT_EQ(fcntl(ends[0], F_SETOWN, getpid()), 0);
    ASSERT_EQ(fcntl(ends[0], F_SETSIG, SIGTERM), 0);
    ASSERT_EQ(fcntl(ends[0], F_SETFL, O_ASYNC), 0);
    _exit(run_roofline({"--roofline", "--serve-only"}));
  };
  EXPECT_EXIT(program(), testing::ExitedWithCode(0), "");
}

TEST(Roofline, SaysWhyItCannotStart) {
  testing::internal::CaptureStderr();
  EXPECT_EQ(run_roofline({"--roofline", "--directory", "/proc/nowhere"}), 1);
  EXPECT_NE(testing::internal::GetCapturedStderr().find("/proc/nowhere"), std::string::npos);
}

}  // namespace
}  // namespace conclave::measure::roofline
