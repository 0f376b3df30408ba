#include "server/check/check_places.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <ranges>
#include <sys/file.h>
#include <sys/stat.h>
#include <system_error>
#include <tuple>
#include <unistd.h>
#include <utility>
#include <vector>

#include "base/log.h"
#include "os/fd.h"
#include "os/network/socket.h"
#include "server/options.h"

namespace conclave::server {
namespace {

namespace fs = std::filesystem;

std::string own_name() {
  const passwd* const user = ::getpwuid(::geteuid());
  return user == nullptr ? std::to_string(::geteuid()) : user->pw_name;
}

bool may(const fs::path& path, int what) {
  return ::faccessat(AT_FDCWD, path.c_str(), what, AT_EACCESS) == 0;
}

// A server that runs holds this lock.
bool is_in_use(const std::string& directory) {
  const os::Fd lock(::open((directory + "/LOCK").c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
  return lock && ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

class Check {
 public:
  Check(std::string file, settings::Problems* problems) : file_(std::move(file)), problems_(*problems) {}

  void run(const std::vector<Places>& all, bool with_ports) {
    for (const Place& place : std::views::join(all)) {
      switch (place.kind) {
        case Place::Kind::directory:
          directory(place.setting, place.path);
          lock_file(place.setting, place.path);
          break;
        case Place::Kind::existing_directory:
          if (std::error_code ignored; std::filesystem::is_directory(place.path, ignored)) {
            directory(place.setting, place.path);
          } else {
            wrong(place.setting, fmt::format("{} is not a directory: create it, or mount its file system", place.path));
          }
          break;
        case Place::Kind::file:
          file_to_write(place.setting, place.path);
          break;
        case Place::Kind::port:
          if (with_ports) port(place);
          break;
        case Place::Kind::datagrams:
          if (with_ports) datagrams(place);
          break;
      }
    }
    if (!may(file_, R_OK)) wrong("the server", fmt::format("{} has no permission to read {}", own_name(), file_));
  }

 private:
  // Until the end, so that two settings with one port are noticed.
  struct Taken {
    std::string_view setting;
    uint16_t port;
    os::Fd listening;
  };

  void wrong(std::string_view setting, std::string reason) {
    problems_.error({file_, 0}, fmt::format("{}: {}", setting, reason));
  }
  // Without root, the check may be for a server that runs as another user.
  void forbidden(std::string_view setting, const fs::path& path) {
    const std::string reason = fmt::format("{} has no permission to write to {}", own_name(), path.string());
    if (::getuid() == 0) return wrong(setting, reason);
    problems_.warn({file_, 0}, fmt::format("{}: {}", setting, reason));
  }

  // Missing ones are made.
  void directory(std::string_view setting, const std::string& path) {
    std::error_code error;
    fs::path there = fs::absolute(path, error).lexically_normal();
    while (!fs::exists(there, error) && there.has_relative_path()) there = there.parent_path();
    if (!fs::is_directory(there, error)) return wrong(setting, fmt::format("{} is not a directory", there.string()));
    if (!may(there, W_OK | X_OK)) forbidden(setting, there);
  }

  // A start as another user leaves a lock file with that user's permissions, even if the start fails.
  void lock_file(std::string_view setting, const std::string& directory) {
    const fs::path path = fs::path(directory) / "LOCK";
    if (may(path, F_OK) && !may(path, R_OK | W_OK)) forbidden(setting, path);
  }

  void file_to_write(std::string_view setting, const std::string& path) {
    std::error_code error;
    const fs::path directory = fs::absolute(path, error).parent_path();
    if (fs::is_directory(path, error)) return wrong(setting, path + " is a directory");
    if (!fs::is_directory(directory, error)) {
      return wrong(setting, fmt::format("{} cannot be created: there is no directory {}", path, directory.string()));
    }
    const bool there = fs::exists(path, error);
    if (there ? !may(path, W_OK) : !may(directory, W_OK | X_OK)) forbidden(setting, there ? fs::path(path) : directory);
  }

  void do_without(const std::string& reason) {
    problems_.warn({file_, 0}, reason + "; the server will run without the feature that this setting configures");
  }

  void datagrams(const Place& place) {
    if (!place.fault.empty()) return do_without(fmt::format("{}: {}", place.setting, place.fault));
    const auto listening = os::datagrams_on(place.address);
    if (!listening) do_without(fmt::format("{}: {}", place.setting, listening.error().message));
  }

  void port(const Place& place) {
    const auto& [setting, address] = std::tie(place.setting, place.address);
    auto listening = os::listen_on(address);
    if (listening) {
      taken_.push_back({.setting = setting, .port = address.port, .listening = *std::move(listening)});
      return;
    }
    const std::string reason = fmt::format("{}: {}", setting, listening.error().message);
    const auto other = std::ranges::find(taken_, address.port, &Taken::port);
    if (!place.required) {
      do_without(reason);
    } else if (!listening.error().message.contains(std::strerror(EADDRINUSE))) {
      problems_.error({file_, 0}, reason);
    } else if (other != taken_.end()) {
      problems_.error({file_, 0}, fmt::format("{}: port {} is also used by {}", setting, address.port, other->setting));
    } else {
      problems_.warn({file_, 0}, reason + "; the program that uses the port must stop before the server starts");
    }
  }

  const std::string file_;
  settings::Problems& problems_;
  std::vector<Taken> taken_;
};

}  // namespace

void check_places(const Configuration& configuration, const std::string& file, settings::Problems* problems,
                  bool with_ports) {
  Check(file, problems).run(places_of(configuration), with_ports && !is_in_use(configuration.replica.data_directory));
}

std::string become_owner(const std::string& directory) {
  struct stat found{};
  if (::geteuid() != 0 || ::stat(directory.c_str(), &found) != 0 || found.st_uid == 0) return {};
  const passwd* const owner = ::getpwuid(found.st_uid);
  if (owner == nullptr) return {};
  std::string name = owner->pw_name;
  const bool done = ::initgroups(owner->pw_name, owner->pw_gid) == 0 && ::setegid(owner->pw_gid) == 0 &&
                    ::seteuid(owner->pw_uid) == 0;
  return done ? name : std::string();
}

bool is_root_for_another(const std::string& directory) {
  struct stat status{};
  return ::geteuid() == 0 && ::stat(directory.c_str(), &status) == 0 && status.st_uid != 0;
}

void warn_if_root_writes_for_another(const std::string& directory) {
  if (!is_root_for_another(directory)) return;
  log::warning("server",
               "running as root: the owner of the data directory will not be able to read new files. Run the server as "
               "that user",
               {{"directory", directory}});
}

}  // namespace conclave::server
