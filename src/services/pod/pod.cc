#include "services/pod/pod.h"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>

#include "base/codec/text.h"

namespace conclave::cli {
namespace {

constexpr std::string_view kOrdinalMark = "{}";

}  // namespace

std::string Pod::host_of(int64_t other) const {
  return std::string(hosts).replace(hosts.find(kOrdinalMark), kOrdinalMark.size(), std::to_string(other));
}

wire::zookeeper::ServerLine Pod::member(int64_t other) const {
  const std::string host = host_of(other);
  return {.id = other + 1,
          .peers = {{.host = host, .port = kPodPeerPort}},
          .election_port = kPodPeerPort,
          .observer = !votes(other),
          .client = wire::zookeeper::HostPort{.host = own_address_only ? host : every_interface, .port = client_port}};
}

std::optional<int64_t> Pod::ordinal_of(const wire::zookeeper::ServerLine& member) const {
  const int64_t other = member.id - 1;
  if (other < 0 || member.peers.empty() || member.peers.front().host != host_of(other)) return std::nullopt;
  return other;
}

Result<int64_t> ordinal_in(std::string_view pod_name) {
  const std::string_view name = pod_name.substr(0, pod_name.find('.'));
  const size_t dash = name.rfind('-');
  const auto ordinal = dash == name.npos ? std::nullopt : parse_number<int64_t>(name.substr(dash + 1), 0, kPodsMax - 1);
  if (ordinal) return *ordinal;
  return fail(ErrorKind::invalid_argument,
              fmt::format("pod name '{}' does not end in an ordinal from 0 to {} (e.g. conclave-0): set --name",
                          pod_name, kPodsMax - 1));
}

Result<> check_hosts(std::string_view hosts) {
  const auto is_name = [](std::string_view part) {
    return std::ranges::all_of(part, [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '.'; });
  };
  const size_t mark = hosts.find(kOrdinalMark);
  if (mark != hosts.npos && is_name(hosts.substr(0, mark)) && is_name(hosts.substr(mark + kOrdinalMark.size()))) {
    return {};
  }
  return fail(
      ErrorKind::invalid_argument,
      fmt::format("--hosts: '{}' is not a host name with one {{}} for the ordinal, such as conclave-{{}}.cell", hosts));
}

}  // namespace conclave::cli
