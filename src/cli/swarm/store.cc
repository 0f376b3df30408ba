#include "cli/swarm/store.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <fmt/format.h>
#include <set>
#include <sys/file.h>
#include <sys/stat.h>

#include "cli/rollout/units.h"
#include "os/error.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

constexpr char kDueName[] = "command-is-due";
constexpr char kRemovedName[] = "removed";
constexpr mode_t kFileMode = 0666;

bool is_id(const std::string& name) {
  return name.size() == 40 && name.find_first_not_of("0123456789abcdef") == std::string::npos;
}

std::unexpected<Error> cannot(std::string_view doing, const fs::path& path, int code = errno) {
  return os::errno_fail(code, fmt::format("cannot {}", doing), path.string());
}

std::vector<fs::path> entries_of(const fs::path& directory) {
  std::vector<fs::path> paths;
  std::error_code error;
  for (fs::directory_iterator at(directory, error); !error && at != fs::directory_iterator(); at.increment(error)) {
    paths.push_back(at->path());
  }
  return paths;
}

Result<> seal_file(const fs::path& path, const Manifest::File& file) {
  // Empty files have no pieces, so nothing has made them yet.
  const os::Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC | (file.size == 0 ? O_CREAT : 0), kFileMode));
  struct stat status = {};
  if (!fd || fstat(fd.get(), &status) != 0) return cannot("open", path);
  const auto size = static_cast<off_t>(file.size);
  if (status.st_size < size) return fail(ErrorKind::corrupt, path.string() + " was cut short after it was verified");
  // No hash covers what was appended.
  if (status.st_size > size && truncate(path.c_str(), size) != 0) return cannot("truncate", path);
  const mode_t mode = status.st_mode & 0777;
  if (file.executable && fchmod(fd.get(), mode | (mode & 0444) >> 2) != 0) return cannot("change the mode of", path);
  if (fsync(fd.get()) != 0) return cannot("sync", path);
  return {};
}

}  // namespace

Result<> sync_directory(const fs::path& directory) {
  const os::Fd fd(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd || fsync(fd.get()) != 0) return cannot("sync", directory);
  return {};
}

Result<Store> Store::open(const fs::path& directory) {
  std::error_code error;
  fs::create_directories(directory / "contents", error);
  if (error) return cannot("make", directory / "contents", error.value());
  fs::path absolute = fs::canonical(directory, error);
  os::Fd lock(::open(absolute.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock || access(absolute.c_str(), W_OK) != 0) return cannot("write to", directory);
  if (flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    return fail(ErrorKind::unavailable, directory.string() + " is in use by another process");
  }
  Store store(std::move(absolute), std::move(lock));
  const fs::file_status link = fs::symlink_status(store.link_path(), error);
  if (fs::exists(link) && !fs::is_symlink(link)) {
    return fail(ErrorKind::already_exists, store.link_path().string() + " is in the way: it is not a symbolic link");
  }
  return store;
}

std::vector<std::string> Store::stored() const {
  std::set<std::pair<fs::file_time_type, std::string>, std::greater<>> by_time;
  for (const fs::path& folder : entries_of(directory_ / "contents")) {
    std::error_code error;
    if (is_id(folder.filename())) by_time.emplace(fs::last_write_time(folder, error), folder.filename());
  }
  std::vector<std::string> ids;
  ids.reserve(by_time.size());
  for (const auto& [time, id] : by_time) ids.push_back(id);
  return ids;
}

std::string Store::linked() const {
  std::error_code error;
  const std::string id = fs::read_symlink(link_path(), error).parent_path().filename();
  return is_id(id) ? id : "";
}

bool Store::command_is_due() const {
  std::error_code error;
  return fs::exists(directory_ / kDueName, error);
}

Result<> Store::add(const Manifest& manifest) const {
  const fs::path folder = folder_of(manifest.id);
  std::error_code error;
  if (fs::exists(folder, error)) return {};
  if (const uint64_t room = fs::space(directory_, error).available; !error && room < manifest.size) {
    return fail(ErrorKind::no_space,
                fmt::format("{} has no room for {}", directory_.string(), size_text(manifest.size)));
  }
  fs::create_directories(folder, error);
  if (error) return cannot("make", folder, error.value());
  return {};
}

Result<> Store::link(const Manifest& manifest) const {
  const fs::path next = directory_ / "current.new";
  const fs::path folder = folder_of(manifest.id);
  unlink(next.c_str());
  if (symlink((folder.lexically_relative(directory_) / manifest.name).c_str(), next.c_str()) != 0) {
    return cannot("make", next);
  }
  if (rename(next.c_str(), link_path().c_str()) != 0) return cannot("replace", link_path());
  utimensat(AT_FDCWD, folder.c_str(), nullptr, 0);  // for stored()
  return sync_directory(directory_);
}

Result<> Store::set_command_is_due(bool due) const {
  const fs::path path = directory_ / kDueName;
  if (due && !os::Fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, kFileMode))) return cannot("make", path);
  if (!due && unlink(path.c_str()) != 0 && errno != ENOENT) return cannot("remove", path);
  return sync_directory(directory_);
}

Result<> Store::remove(const std::string& id) const {
  std::error_code error;
  fs::create_directory(directory_ / kRemovedName, error);
  // The same content may be removed again while it is still being deleted.
  const fs::path folder = folder_of(id);
  struct stat status = {};
  if (stat(folder.c_str(), &status) != 0) return errno == ENOENT ? Result<>() : cannot("remove", folder);
  const fs::path removed = directory_ / kRemovedName / fmt::format("{}.{}", id, status.st_ino);
  if (rename(folder.c_str(), removed.c_str()) != 0) return cannot("remove", folder);
  return {};
}

Result<> Store::seal(const Manifest& manifest) const {
  std::set<fs::path> directories = {directory_};
  for (const Manifest::File& file : manifest.files) {
    const fs::path path = folder_of(manifest.id) / file.path;
    std::error_code error;
    if (file.size == 0) fs::create_directories(path.parent_path(), error);
    if (auto sealed = seal_file(path, file); !sealed) return sealed;
    fs::path above = path.parent_path();
    while (directories.insert(above).second) above = above.parent_path();
  }
  for (const fs::path& directory : directories) {
    if (auto synced = sync_directory(directory); !synced) return synced;
  }
  return {};
}

void Store::delete_removed() const {
  for (const fs::path& folder : entries_of(directory_ / kRemovedName)) {
    std::error_code error;
    if (is_id(folder.stem())) fs::remove_all(folder, error);
  }
}

}  // namespace conclave::cli
