#include "admin/chubby/job/process_tree.h"

#include <algorithm>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/codec/text.h"
#include "os/fd.h"

namespace conclave::cli {
namespace {

// Returns the fields of /proc/PID/stat from the third on. The second is a name, which may contain any character.
std::string stat_fields(pid_t pid, std::string* name = nullptr) {
  const os::Fd file(::open(("/proc/" + std::to_string(pid) + "/stat").c_str(), O_RDONLY | O_CLOEXEC));
  char buffer[2048];
  const ssize_t size = file ? ::read(file.get(), buffer, sizeof buffer) : 0;
  const std::string_view text(buffer, static_cast<size_t>(std::max<ssize_t>(size, 0)));
  const size_t name_end = text.rfind(") ");
  if (name_end == std::string_view::npos) return {};
  if (name != nullptr) *name = text.substr(0, name_end).substr(text.find('(') + 1);
  return std::string(text.substr(name_end + 2));
}

// `number` counts as in proc_pid_stat(5).
template <class T>
T stat_field(std::string_view fields, int number) {
  for (int skipped = 3; skipped < number; ++skipped) take_until(' ', &fields);
  return parse_number<T>(take_until(' ', &fields)).value_or(0);
}

// With the mount option hidepid, this is the only place that lists a process with more privileges than this one.
std::set<pid_t> children_of(pid_t pid) {
  std::set<pid_t> children;
  std::error_code error;
  for (std::filesystem::directory_iterator thread(fmt::format("/proc/{}/task", pid), error), end;
       !error && thread != end; thread.increment(error)) {
    std::ifstream file(thread->path() / "children");
    children.insert(std::istream_iterator<pid_t>(file), {});
  }
  return children;
}

}  // namespace

bool can_list_processes() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self", error) == std::to_string(getpid());
}

std::optional<ProcessEntry> find_process(pid_t pid) {
  std::string name;
  const std::string fields = stat_fields(pid, &name);
  if (fields.empty()) return std::nullopt;
  return ProcessEntry{.pid = pid,
                      .parent = stat_field<pid_t>(fields, 4),
                      .group = stat_field<pid_t>(fields, 5),
                      .terminal = stat_field<int>(fields, 7),
                      .is_stopped = fields.front() == 'T',
                      .name = std::move(name)};
}

std::vector<ProcessEntry> own_descendants() {
  std::multimap<pid_t, ProcessEntry> by_parent;
  std::error_code error;
  for (std::filesystem::directory_iterator it("/proc", error), end; it != end; it.increment(error)) {
    const auto entry = parse_number<pid_t>(it->path().filename().native()).and_then(find_process);
    if (entry) by_parent.emplace(entry->parent, *entry);
  }
  std::vector<ProcessEntry> found;
  for (size_t next = 0; next <= found.size(); ++next) {
    const pid_t parent = next == 0 ? getpid() : found[next - 1].pid;
    std::set<pid_t> hidden = children_of(parent);
    while (const auto child = by_parent.extract(parent)) {
      hidden.erase(child.mapped().pid);
      found.push_back(child.mapped());
    }
    for (const pid_t pid : hidden) {
      found.push_back(find_process(pid).value_or(ProcessEntry{.pid = pid, .parent = parent, .group = getpgid(pid)}));
    }
  }
  return found;
}

void rename_this_process(const char* name) {
  prctl(PR_SET_NAME, name);
  const std::string fields = stat_fields(getpid());
  const auto begin = stat_field<uintptr_t>(fields, 48), end = stat_field<uintptr_t>(fields, 49);
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel reports where argv is
  if (begin != 0 && end > begin) strncpy(reinterpret_cast<char*>(begin), name, end - begin - 1);
}

}  // namespace conclave::cli
