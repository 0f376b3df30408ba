#include "services/agent/program_run.h"

#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <optional>
#include <signal.h>

#include "os/testing/emulator.h"
#include "os/testing/world.h"

namespace conclave::cli::program_run_test {
namespace {

// What a check by this command hears: "passes", or why it does not.
std::string run(std::vector<std::string> arguments) {
  os::Loop loop;
  ProgramRuns runs(loop);
  std::optional<std::string> out;
  std::unique_ptr<registry::CheckRun> program;
  program = runs.run({.arguments = std::move(arguments)}, [&](const Result<>& result) {
    out = result ? "passes" : result.error().message;
    program.reset();
  });
  os::run_until(loop, [&] { return out.has_value(); });
  return out.value_or("never ended");
}

TEST(ProgramRun, TheExitCodeSaysWhetherItPasses) {
  EXPECT_EQ(run({"true"}), "passes");
  EXPECT_EQ(run({"/bin/sh", "-c", "exit 3"}), "exit code 3");
  EXPECT_EQ(run({"/bin/sh", "-c", "kill -9 $$"}), "killed by signal 9");
  EXPECT_THAT(run({"/does/not/exist"}), testing::HasSubstr("cannot run /does/not/exist: No such file"));
}

TEST(ProgramRun, NoShellReadsItsWords) {
  EXPECT_EQ(run({"test", "$HOME; false", "=", "$HOME; false"}), "passes");
}

TEST(ProgramRun, ItEndsWithTheRun) {
  os::Loop loop;
  ProgramRuns runs(loop);
  const os::TemporaryDirectory directory;
  const std::string file = directory.path() + "/pid";
  const registry::CommandCheck check{
      .arguments = {"/bin/sh", "-c", "echo $$ >\"$0.new\"; mv \"$0.new\" \"$0\"; sleep 60", file}};
  auto program = runs.run(check, [](const Result<>&) { FAIL() << "it was still running"; });
  ASSERT_TRUE(os::run_until(loop, [&] { return std::filesystem::exists(file); }));
  pid_t pid = 0;
  std::ifstream(file) >> pid;
  ASSERT_EQ(kill(pid, 0), 0);
  program.reset();
  EXPECT_TRUE(os::run_until(loop, [&] { return kill(pid, 0) != 0; }));
}

}  // namespace
}  // namespace conclave::cli::program_run_test
