#include "os/open_files.h"

#include <algorithm>
#include <cerrno>
#include <string>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <vector>

#include "base/log.h"
#include "os/fd.h"

namespace conclave::os {
namespace {

// More than a replica was ever seen to need, handshakes of strangers at its peer port included.
constexpr int64_t kReserved = 256;

int64_t reserved_of(int64_t max) {
  return std::min(kReserved, max / 4);
}

rlimit limits() {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);  // fails for bad arguments only
  return limit;
}

}  // namespace

int64_t open_files_max() {
  return static_cast<int64_t>(std::min<rlim_t>(limits().rlim_cur, INT64_MAX));
}

void make_room_for_clients(std::string_view component, int64_t clients, std::string_view settings) {
  rlimit limit = limits();
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);  // if it is refused, what there is must do
  const int64_t max = open_files_max(), needed = clients + kReserved;
  if (max >= needed) return;
  const std::string wanted = std::to_string(needed);
  log::warning(component, "the open file limit is too low for the configured number of client connections",
               {{"open_files_max", max},
                {"needed", needed},
                {"help", "raise the hard limit (systemd: LimitNOFILE=" + wanted + "; a shell: ulimit -Hn " + wanted +
                             "), or lower " + std::string(settings)}});
}

bool is_reserved(int fd, bool is_for_operator) {
  const int64_t max = open_files_max();
  return fd >= max - reserved_of(max) + (is_for_operator ? reserved_of(max) / 4 : 0);
}

bool lacks_descriptors(int wanted) {
  std::vector<Fd> taken;
  while (std::ssize(taken) < wanted) {
    const Fd& lowest = taken.emplace_back(eventfd(0, EFD_CLOEXEC));
    if (!lowest) return errno == EMFILE || errno == ENFILE;
    if (is_reserved(lowest.get())) return true;
  }
  return false;
}

}  // namespace conclave::os
