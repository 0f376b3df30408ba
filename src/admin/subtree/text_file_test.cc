#include "admin/subtree/text_file.h"

#include <csignal>
#include <filesystem>
#include <gtest/gtest.h>

#include "os/testing/signals.h"
#include "os/testing/world.h"

namespace conclave::cli::text_file_test {
namespace {

TEST(TextFileDeathTest, AnInterruptedExportLeavesNothing) {
  const os::TemporaryDirectory directory;
  const auto program = [&] {
    os::signal_at_creation_in(directory.path(), SIGTERM);
    (void)write_whole(directory.path() + "/tree", [](FILE*) {});
  };
  EXPECT_EXIT(program(), testing::KilledBySignal(SIGTERM), "");
  EXPECT_TRUE(std::filesystem::is_empty(directory.path()));
}

}  // namespace
}  // namespace conclave::cli::text_file_test
