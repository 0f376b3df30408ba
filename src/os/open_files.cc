#include "os/open_files.h"

#include <algorithm>
#include <string>
#include <sys/resource.h>

#include "base/log.h"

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

bool is_reserved(int fd) {
  const int64_t max = open_files_max();
  return fd >= max - reserved_of(max);
}

}  // namespace conclave::os
