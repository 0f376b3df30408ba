#include "server/process/process_figures.h"

#include <fcntl.h>
#include <gtest/gtest.h>

#include "os/fd.h"
#include "process/metrics.h"

namespace conclave::server::process_figures_test {
namespace {

TEST(ProcessFigures, OpenFilesAreCountedWithoutTheCounting) {
  const int64_t before = process::file_descriptors_open();
  EXPECT_GE(before, 3);
  std::vector<os::Fd> more;
  more.reserve(5);
  for (int i = 0; i < 5; ++i) more.emplace_back(open("/dev/null", O_RDONLY | O_CLOEXEC));
  EXPECT_EQ(process::file_descriptors_open(), before + 5);
  more.clear();
  EXPECT_EQ(process::file_descriptors_open(), before);
}

}  // namespace
}  // namespace conclave::server::process_figures_test
