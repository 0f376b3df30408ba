#include "server/network/settings.h"

#include <cstdlib>
#include <fmt/format.h>

#include "base/codec/text.h"
#include "server/network/cores.h"

namespace conclave::server {
namespace {

constexpr int64_t kNetworkThreadsMax = 64;

}  // namespace

std::vector<settings::Setting> network_section(NetworkSettings& s) {
  return {{"network.threads", "", &s.threads_given, "threads",
           "Number of threads for client sockets and TLS (0 means that the event loop does this work). With -1, the "
           "server uses the environment variable `CONCLAVE_NETWORK_THREADS`, or else the available cores minus two, up "
           "to 8 and one per 128 MiB of memory.",
           NetworkSettings::kAutomatic, kNetworkThreadsMax}};
}

void check(NetworkSettings& network, size_t memory_bytes, const settings::FileReader& read, settings::Report& report) {
  network.threads = network.threads_given;
  const char* const variable = std::getenv("CONCLAVE_NETWORK_THREADS");
  if (network.threads == NetworkSettings::kAutomatic && variable != nullptr && *variable != '\0') {
    const auto number = parse_number<int64_t>(variable);
    if (!number || *number < NetworkSettings::kAutomatic || *number > kNetworkThreadsMax) {
      return report.error(
          "network.threads",
          fmt::format("the environment variable CONCLAVE_NETWORK_THREADS must be a number from -1 to {}",
                      kNetworkThreadsMax));
    }
    network.threads = *number;
  }
  if (network.threads != NetworkSettings::kAutomatic) return;
  network.threads = default_network_threads(cores_within_quota(schedulable_cores(), read), memory_bytes);
}

}  // namespace conclave::server
