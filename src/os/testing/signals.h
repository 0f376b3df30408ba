// For tests that need a signal at an exact moment. Use it in a child process, such as that of EXPECT_EXIT.
#pragma once

#include <fcntl.h>
#include <string>

#include "base/assert.h"

namespace conclave::os {

// The kernel sends `signal` to this process during the next system call that creates an entry in `directory`.
inline void signal_at_creation_in(const std::string& directory, int signal) {
  const int fd = open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool armed = fcntl(fd, F_SETSIG, signal) == 0 && fcntl(fd, F_NOTIFY, DN_CREATE) == 0;
  CONCLAVE_ASSERT(armed);
}

}  // namespace conclave::os
