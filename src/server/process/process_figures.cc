#include "server/process/process_figures.h"

#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <pwd.h>
#include <string_view>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <system_error>
#include <unistd.h>

namespace conclave::server {

namespace fs = std::filesystem;

std::vector<std::string> environment_lines() {
  constexpr std::string_view kNone = "<NA>";  // as ZooKeeper writes what a machine does not have
  utsname name{};
  uname(&name);
  struct sysinfo memory{};
  sysinfo(&memory);
  const auto megabytes = [&](uint64_t units) { return fmt::format("{}MB", units * memory.mem_unit >> 20); };
  passwd entry{};
  std::vector<char> strings(4096);
  passwd* user = nullptr;  // stays so if there is none
  getpwuid_r(geteuid(), &entry, strings.data(), strings.size(), &user);
  std::error_code error;
  std::vector<std::string> lines = {fmt::format("host.name={}", name.nodename)};
  for (const std::string_view key : {"version", "vendor", "home", "class.path", "library.path"}) {
    lines.push_back(fmt::format("java.{}={}", key, kNone));
  }
  lines.push_back("java.io.tmpdir=" + fs::temp_directory_path(error).string());
  lines.push_back(fmt::format("java.compiler={}", kNone));
  lines.push_back(fmt::format("os.name={}", name.sysname));
  lines.push_back(fmt::format("os.arch={}", name.machine));
  lines.push_back(fmt::format("os.version={}", name.release));
  lines.push_back(fmt::format("user.name={}", user != nullptr ? user->pw_name : kNone));
  lines.push_back(fmt::format("user.home={}", user != nullptr ? user->pw_dir : kNone));
  lines.push_back("user.dir=" + fs::current_path(error).string());
  lines.push_back("os.memory.free=" + megabytes(memory.freeram));
  lines.push_back("os.memory.max=" + megabytes(memory.totalram));
  lines.push_back("os.memory.total=" + megabytes(memory.totalram));
  return lines;
}

}  // namespace conclave::server
