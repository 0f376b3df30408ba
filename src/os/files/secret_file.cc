#include "os/files/secret_file.h"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <system_error>
#include <unistd.h>

namespace conclave::os {
namespace {

// Is one of the directories above the file, with links followed, closed to all but this user and root? An access
// control list that lets another user in shows as a right of the group.
bool is_out_of_reach(const std::string& path) {
  std::error_code error;
  for (std::filesystem::path at = std::filesystem::canonical(path, error); at.has_relative_path();) {
    at = at.parent_path();
    struct stat directory{};
    if (::stat(at.c_str(), &directory) != 0) return false;
    const bool trusted = directory.st_uid == ::geteuid() || directory.st_uid == 0;
    if (trusted && (directory.st_mode & (S_IXGRP | S_IXOTH)) == 0) return true;
  }
  return false;
}

bool is_mounted_read_only(const std::string& path) {
  struct statvfs mount{};
  return ::statvfs(path.c_str(), &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0;
}

}  // namespace

Result<> check_secret(const std::string& path) {
  struct stat found{};
  if (::stat(path.c_str(), &found) != 0) {
    return fail(ErrorKind::invalid_argument, fmt::format("{} cannot be read: {}", path, std::strerror(errno)));
  }
  const bool ours = found.st_uid == ::geteuid();
  const mode_t others = found.st_mode & (ours ? S_IRWXG | S_IRWXO : S_IRWXO);
  if (others == 0 || is_out_of_reach(path)) return {};
  const std::string cure =
      is_mounted_read_only(path)
          ? "mount the secret file below a directory that only this user can enter (in the container image: "
            "/etc/conclave/secrets), or with a file mode that denies access to other users"
          : fmt::format("chmod {} {}", ours ? "600" : "o=", path);
  return fail(ErrorKind::invalid_argument,
              fmt::format("{} holds a secret, and others may read or change it (mode {:04o}): {}", path,
                          found.st_mode & 07777, cure));
}

std::string stamp_of(const std::vector<std::string>& paths) {
  std::string stamp;
  for (const std::string& path : paths) {
    struct stat found{};
    if (path.empty() || ::stat(path.c_str(), &found) != 0) {
      stamp += "-;";
      continue;
    }
    stamp += fmt::format("{} {} {} {}.{} {}.{};", found.st_dev, found.st_ino, found.st_size, found.st_mtim.tv_sec,
                         found.st_mtim.tv_nsec, found.st_ctim.tv_sec, found.st_ctim.tv_nsec);
  }
  return stamp;
}

}  // namespace conclave::os
