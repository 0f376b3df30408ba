#include "admin/backup/beside.h"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "os/error.h"
#include "os/fd.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

Result<> check_free(const std::string& target) {
  std::error_code error;
  const fs::file_status status = fs::symlink_status(target, error);
  if (status.type() == fs::file_type::not_found) return {};
  if (status.type() == fs::file_type::directory && fs::is_empty(target, error)) return {};
  return fail(ErrorKind::already_exists, target + ": this path already exists and was not overwritten");
}

// A server runs as the user to whom its directories belong, and root makes another one there.
Result<> give_to_owner_of(const fs::path& above, const fs::path& made) {
  struct stat owner{};
  if (::stat(above.c_str(), &owner) != 0) return os::errno_fail(errno, "stat", above.string());
  const auto give = [&](const fs::path& path) -> Result<> {
    if (::lchown(path.c_str(), owner.st_uid, owner.st_gid) == 0) return {};
    return os::errno_fail(errno, "change the owner of", path.string());
  };
  std::error_code error;
  for (fs::recursive_directory_iterator at(made, error), end; !error && at != end; at.increment(error)) {
    if (auto given = give(at->path()); !given) return given;
  }
  if (error) return os::errno_fail(error.value(), "list", made.string());
  return give(made);
}

}  // namespace

Result<Beside> Beside::begin(const std::string& target) {
  std::error_code error;
  const fs::path full = fs::absolute(target, error).lexically_normal();
  const std::string place = (full.has_filename() ? full : full.parent_path()).string();
  if (auto is_free = check_free(place); !is_free) return std::unexpected(is_free.error());
  const std::string directory = place + ".unfinished";
  Beside beside(place, directory);  // handles signals before the directory exists
  fs::remove_all(directory, error);
  if (error) return os::errno_fail(error.value(), "remove", directory);
  fs::create_directories(fs::path(place).parent_path(), error);
  if (error) return os::errno_fail(error.value(), "create directory", fs::path(place).parent_path().string());
  fs::create_directory(directory, error);
  if (error) return os::errno_fail(error.value(), "create directory", directory);
  fs::permissions(directory, fs::perms::owner_all, error);
  return beside;
}

Beside::Beside(std::string target, std::string directory)
    : target_(std::move(target)),
      directory_(std::move(directory)),
      interruption_(std::make_unique<RemovedWhenInterrupted>(directory_)) {}

Beside::Beside(Beside&& other) noexcept
    : target_(std::move(other.target_)),
      directory_(std::exchange(other.directory_, {})),
      interruption_(std::move(other.interruption_)) {}

Beside::~Beside() {
  if (directory_.empty()) return;
  std::error_code ignored;
  fs::remove_all(directory_, ignored);
}

Result<> Beside::finish(const std::string& made) {
  if (auto is_free = check_free(target_); !is_free) return is_free;
  std::error_code error;
  const std::string above = fs::path(target_).parent_path().string();
  if (::geteuid() == 0 && fs::is_directory(made, error)) {
    if (auto given = give_to_owner_of(above, made); !given) return given;
  }
  fs::rename(made, target_, error);
  if (error) return os::errno_fail(error.value(), "rename " + made + " to", target_);
  const os::Fd directory(open(above.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory || fsync(directory.get()) != 0) return os::errno_fail(errno, "sync directory", above);
  return {};
}

}  // namespace conclave::cli
