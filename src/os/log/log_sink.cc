#include "os/log/log_sink.h"

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>
#include <utility>

#include "os/log/log_line.h"
#include "os/log/open_log_file.h"

namespace conclave::os {
namespace {

Result<int> open_for_append(const std::string& path) {
  const int fd = open_log_file(path);
  if (fd < 0) return fail(ErrorKind::io, "cannot open the log " + path + ": " + std::strerror(errno));
  return fd;
}

// By systemd.exec(5): who began this process may have put something else in the journal's place.
bool leads_to_journal(int fd) {
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat status{};
  return stream != nullptr && ::fstat(fd, &status) == 0 && fmt::format("{}:{}", status.st_dev, status.st_ino) == stream;
}

// What stands before a line for it, by sd-daemon(3).
std::string journal_level(log::Level level) {
  static constexpr std::array kLevels = {LOG_DEBUG, LOG_INFO, LOG_WARNING, LOG_ERR};
  return fmt::format("<{}>", kLevels.at(static_cast<size_t>(level)));
}

}  // namespace

LogFile::LogFile(std::string path, int fd) : path_(std::move(path)), fd_(fd), is_journal_(leads_to_journal(fd)) {}

Result<std::shared_ptr<LogFile>> LogFile::open(const std::string& path) {
  if (path.empty()) return std::shared_ptr<LogFile>(new LogFile(path, STDERR_FILENO));
  const auto fd = open_for_append(path);
  if (!fd) return std::unexpected(fd.error());
  return std::shared_ptr<LogFile>(new LogFile(path, *fd));
}

LogFile::~LogFile() {
  if (!path_.empty()) ::close(fd_);
}

void LogFile::write(std::string_view line) {
  ssize_t n = 0;
  do {
    n = ::write(fd_, line.data(), line.size());
  } while (n < 0 && errno == EINTR);
}

// The new file takes over the old one's descriptor, so that threads that log at this moment notice nothing.
Result<> LogFile::reopen() {
  if (path_.empty()) return {};
  const auto fd = open_for_append(path_);
  if (!fd) return std::unexpected(fd.error());
  ::dup3(*fd, fd_, O_CLOEXEC);
  ::close(*fd);
  return {};
}

void install_log(std::shared_ptr<LogFile> file, log::Level lowest) {
  log::set_sink(
      [file = std::move(file)](log::Level level, std::string_view module, std::string_view message,
                               log::Fields fields) {
        const auto now = std::chrono::system_clock::now().time_since_epoch();
        const int64_t wall_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
        const std::string line = format_log_line(wall_ms, level, module, message, fields);
        file->write(file->is_journal() ? journal_level(level) + line : line);
      },
      lowest);
}

}  // namespace conclave::os
