// Opens the file of a log or an audit log.
#pragma once

#include <fcntl.h>
#include <string>
#include <unistd.h>

namespace conclave::os {

// Returns a descriptor that appends to `path`, or -1 with errno set. Linux cannot open /dev/stdout and /dev/stderr if
// they are sockets, or pipes of another user, as in many containers: then the descriptor is duplicated.
inline int open_log_file(const std::string& path, int more_flags = 0) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | more_flags, 0640);
  if (fd >= 0 || (path != "/dev/stdout" && path != "/dev/stderr")) return fd;
  return ::fcntl(path == "/dev/stdout" ? STDOUT_FILENO : STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
}

}  // namespace conclave::os
