#include "os/process/inheritance.h"

#include <charconv>
#include <fcntl.h>
#include <filesystem>
#include <string>
#include <system_error>
#include <unistd.h>

namespace conclave::os {

void close_all_on_exec() {
  if (close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC) == 0) return;  // since Linux 5.11
  std::error_code error;
  for (std::filesystem::directory_iterator it("/proc/self/fd", error), end; it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    int fd = 0;
    std::from_chars(name.data(), name.data() + name.size(), fd);
    if (fd > STDERR_FILENO) fcntl(fd, F_SETFD, FD_CLOEXEC);
  }
}

}  // namespace conclave::os
