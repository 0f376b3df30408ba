#include "admin/subtree/text_file.h"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

#include "admin/backup/interruption.h"
#include "env/whole_file.h"
#include "os/error.h"
#include "os/fd.h"
#include "os/files/files.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

constexpr size_t kPiece = 256 << 10;

// Writes it and closes `out`. `name`: for the error.
Result<> write_to(FILE* out, const std::string& name, bool durable, const std::function<void(FILE*)>& write) {
  if (out == nullptr) return os::errno_fail(errno, "open", name);
  errno = 0;
  write(out);
  const bool written = fflush(out) == 0 && ferror(out) == 0 && (!durable || fsync(fileno(out)) == 0);
  const int code = errno;
  const bool closed = out == stdout || fclose(out) == 0;
  if (!written || !closed) return os::errno_fail(written ? errno : code, "write", name);
  return {};
}

Result<> put_in_place(const fs::path& written, const fs::path& place) {
  std::error_code error;
  const auto directory = os::Files::open_directory(fs::absolute(place, error).parent_path().string());
  if (!directory) return std::unexpected(directory.error());
  return env::put_in_place(**directory, written.filename().string(), place.filename().string());
}

}  // namespace

Result<> read_pieces(const std::string& file, const std::function<Result<>(std::string_view)>& take) {
  const bool standard = file == "-";
  const os::Fd opened(standard ? -1 : open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!standard && !opened) return os::errno_fail(errno, "open", file);
  const int fd = standard ? STDIN_FILENO : opened.get();
  std::string piece(kPiece, '\0');
  for (size_t total = 0;;) {
    const ssize_t n = read(fd, piece.data(), piece.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return os::errno_fail(errno, "read", file);
    if (n == 0) return {};
    const auto bytes = static_cast<size_t>(n);
    total += bytes;
    if (total > kInputBytesMax)
      return fail(ErrorKind::limit, fmt::format("the input is larger than {} GiB", kInputBytesMax >> 30));
    if (auto taken = take(std::string_view(piece).substr(0, bytes)); !taken) return taken;
  }
}

Result<> write_whole(const std::string& file, const std::function<void(FILE*)>& write) {
  if (file == "-") return write_to(stdout, "to standard output", false, write);
  std::error_code error;
  const fs::path canonical = fs::canonical(file, error);  // where a symbolic link leads
  const fs::path place = error ? fs::path(file) : canonical;
  const fs::file_status old = fs::status(place, error);
  if (fs::exists(old) && !fs::is_regular_file(old)) return write_to(fopen(file.c_str(), "we"), file, false, write);

  const std::string beside = place.string() + ".unfinished";
  const mode_t mode = fs::exists(old) ? static_cast<mode_t>(old.permissions()) & 0777 : 0600;
  const RemovedWhenInterrupted interruption(beside);
  const int fd = open(beside.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, mode);
  if (fd < 0) return os::errno_fail(errno, "make", beside);
  auto written = write_to(fdopen(fd, "w"), beside, true, write);
  if (written) written = put_in_place(beside, place);
  if (!written) unlink(beside.c_str());
  return written;
}

}  // namespace conclave::cli
