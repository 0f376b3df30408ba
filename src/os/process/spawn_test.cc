#include "os/process/spawn.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "os/fd.h"

namespace conclave::os {
namespace {

TEST(Spawn, TheProgramStartsOnlyWhenAfterForkHasReturned) {
  int ends[2];
  ASSERT_EQ(pipe2(ends, O_CLOEXEC), 0);
  const Fd output(ends[0]), input(ends[1]);
  pollfd printed{.fd = output.get(), .events = POLLIN};
  int early = -1;
  const auto pid = spawn({.arguments = {"echo"},
                          .standard_fds = {SpawnOptions::kNull, input.get(), SpawnOptions::kInherited},
                          .after_fork = [&] { early = poll(&printed, 1, 200); }});
  ASSERT_TRUE(pid);
  ASSERT_EQ(waitpid(*pid, nullptr, 0), *pid);
  EXPECT_EQ(early, 0);
  EXPECT_EQ(poll(&printed, 1, 0), 1);
}

}  // namespace
}  // namespace conclave::os
