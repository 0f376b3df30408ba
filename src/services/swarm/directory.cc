#include "services/swarm/directory.h"

#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <fmt/format.h>
#include <fstream>
#include <iterator>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

#include "os/error.h"
#include "os/fd.h"
#include "os/worker.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

constexpr mode_t kFileMode = 0666;

std::unexpected<Error> cannot(std::string_view doing, const fs::path& path, int code = errno) {
  return os::errno_fail(code, fmt::format("cannot {}", doing), path.string());
}

int64_t nanoseconds(const statx_timestamp& time) {
  return static_cast<int64_t>(static_cast<uint64_t>(time.tv_sec) * 1'000'000'000 + time.tv_nsec);
}

class PosixFiles final : public rollout::LocalFiles {
 public:
  PosixFiles(fs::path directory, os::Fd lock) : directory_(std::move(directory)), lock_(std::move(lock)) {}

  std::string path_of(const std::string& name) const override { return name.empty() ? directory_ : directory_ / name; }

  std::optional<rollout::FileStatus> status(const std::string& name) override {
    struct statx found = {};
    if (statx(AT_FDCWD, path_of(name).c_str(), 0, STATX_BASIC_STATS | STATX_BTIME, &found) != 0) return std::nullopt;
    return rollout::FileStatus{.inode = found.stx_ino,
                               .created_ns = (found.stx_mask & STATX_BTIME) != 0 ? nanoseconds(found.stx_btime) : 0,
                               .size = found.stx_size,
                               .modified_ns = nanoseconds(found.stx_mtime)};
  }

  std::vector<std::string> list(const std::string& directory) override {
    std::vector<std::string> names;
    std::error_code error;
    for (fs::directory_iterator at(path_of(directory), error); !error && at != fs::directory_iterator();
         at.increment(error)) {
      names.push_back(at->path().filename());
    }
    return names;
  }

  Bytes read(const std::string& name) override {
    std::error_code error;
    if (!fs::is_regular_file(path_of(name), error)) return {};
    std::ifstream file(path_of(name), std::ios::binary);
    return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  }

  std::string read_link(const std::string& name) override {
    std::error_code error;
    return fs::read_symlink(path_of(name), error);
  }

  std::optional<uint64_t> free_bytes() override {
    std::error_code error;
    const uint64_t room = fs::space(directory_, error).available;
    return error ? std::nullopt : std::optional(room);
  }

  Result<> make_directories(const std::string& name) override {
    std::error_code error;
    fs::create_directories(path_of(name), error);
    if (error) return cannot("create", path_of(name), error.value());
    return {};
  }

  Result<> write(const std::string& name, BytesView bytes) override {
    const std::string path = path_of(name);
    const os::Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, kFileMode));
    if (!fd) return cannot("create", path);
    while (!bytes.empty()) {
      const ssize_t written = ::write(fd.get(), bytes.data(), bytes.size());
      if (written < 0 && errno != EINTR) return cannot("write", path);
      if (written > 0) bytes.remove_prefix(static_cast<size_t>(written));
    }
    if (fsync(fd.get()) != 0) return cannot("sync", path);
    return {};
  }

  Result<> make_link(const std::string& name, const std::string& target) override {
    const std::string path = path_of(name);
    if (symlink(target.c_str(), path.c_str()) != 0) return cannot("create", path);
    return {};
  }

  Result<> rename(const std::string& from, const std::string& to) override {
    std::error_code error;
    fs::rename(path_of(from), path_of(to), error);
    if (error) return cannot(fmt::format("rename {} to", path_of(from)), path_of(to), error.value());
    return {};
  }

  Result<> remove(const std::string& name) override {
    std::error_code error;
    fs::remove_all(path_of(name), error);
    if (error) return cannot("remove", path_of(name), error.value());
    return {};
  }

  void touch(const std::string& directory) override { utimensat(AT_FDCWD, path_of(directory).c_str(), nullptr, 0); }

  Result<> finish_file(const std::string& name, uint64_t size, bool executable) override {
    const std::string path = path_of(name);
    const os::Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    struct stat found = {};
    if (!fd || fstat(fd.get(), &found) != 0) return cannot("open", path);
    const auto wanted = static_cast<off_t>(size);
    if (found.st_size > wanted && truncate(path.c_str(), wanted) != 0) return cannot("truncate", path);
    const mode_t mode = found.st_mode & 0777;
    if (executable && fchmod(fd.get(), mode | (mode & 0444) >> 2) != 0) return cannot("chmod", path);
    if (fsync(fd.get()) == 0) return {};
    const int code = errno;
    posix_fadvise(fd.get(), 0, 0, POSIX_FADV_DONTNEED);
    return cannot("sync", path, code);
  }

  Result<> sync_directory(const std::string& directory) override { return cli::sync_directory(path_of(directory)); }

 private:
  const fs::path directory_;  // absolute
  const os::Fd lock_;
};

}  // namespace

Result<> sync_directory(const fs::path& directory) {
  const os::Fd fd(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd || fsync(fd.get()) != 0) return cannot("sync", directory);
  return {};
}

Result<rollout::Holdings::Parts> open_directory(CellRun& run, const fs::path& directory, const PeerOptions& options) {
  std::error_code error;
  fs::create_directories(directory / "contents", error);
  if (error) return cannot("create", directory / "contents", error.value());
  fs::path absolute = fs::canonical(directory, error);
  os::Fd lock(::open(absolute.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock || access(absolute.c_str(), W_OK) != 0) return cannot("write to", directory);
  if (flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    return fail(ErrorKind::unavailable, directory.string() + " is in use by another process");
  }
  const fs::path link = absolute / rollout::Store::kLinkName;
  if (const fs::file_status found = fs::symlink_status(link, error); fs::exists(found) && !fs::is_symlink(found)) {
    return fail(ErrorKind::already_exists, link.string() + " already exists and is not a symbolic link");
  }
  return rollout::Holdings::Parts{.files = std::make_unique<PosixFiles>(std::move(absolute), std::move(lock)),
                                  .worker = std::make_shared<os::Worker>(run.world().loop(), "disk"),
                                  .start_transfers = [&run, options](std::function<void()> changed) {
                                    return start_transfers(run.executor(), options, std::move(changed));
                                  }};
}

}  // namespace conclave::cli
