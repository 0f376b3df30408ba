#include "services/swarm/addresses.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cstdint>
#include <fmt/format.h>
#include <memory>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <utility>

#include "os/fd.h"

namespace conclave::cli {
namespace {

using AddressList = std::unique_ptr<addrinfo, void (*)(addrinfo*)>;

std::string host_in(std::string_view url) {
  if (const size_t scheme = url.find("://"); scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  url = url.substr(0, url.find_first_of("/?#"));
  url.remove_prefix(url.rfind('@') + 1);
  return std::string(url.starts_with('[') ? url.substr(1, url.find(']') - 1) : url.substr(0, url.find(':')));
}

// Null: the host has no such address.
AddressList look_up(std::string_view url, int family, int flags) {
  const addrinfo hints = {.ai_flags = flags, .ai_family = family, .ai_socktype = SOCK_DGRAM};
  addrinfo* found = nullptr;
  if (getaddrinfo(host_in(url).c_str(), "80", &hints, &found) != 0) found = nullptr;
  return {found, freeaddrinfo};
}

// The networks that libtorrent 2.0.8 regards as local.
bool is_private(const sockaddr_in& address) {
  constexpr std::array<std::pair<uint32_t, int>, 5> kNetworks = {
      {{0x0a000000, 8}, {0x7f000000, 8}, {0xac100000, 12}, {0xa9fe0000, 16}, {0xc0a80000, 16}}};
  return std::ranges::any_of(kNetworks, [ip = ntohl(address.sin_addr.s_addr)](const auto& network) {
    return (ip ^ network.first) >> (32 - network.second) == 0;
  });
}

}  // namespace

std::optional<std::string> source_address_for(std::string_view url) {
  const AddressList remote = look_up(url, AF_UNSPEC, AI_NUMERICHOST);
  if (!remote) return std::nullopt;
  const os::Fd probe(socket(remote->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_storage storage = {};
  auto* const local = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  std::array<char, NI_MAXHOST> text = {};
  if (!probe || connect(probe.get(), remote->ai_addr, remote->ai_addrlen) != 0 ||
      getsockname(probe.get(), local, &size) != 0 ||
      getnameinfo(local, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0) {
    return std::nullopt;
  }
  return text.data();
}

Result<> check_web_seed(std::string_view url, bool is_directory) {
  const auto refuse = [](std::string_view why) { return fail(ErrorKind::invalid_argument, std::string(why)); };
  if (url.contains('#')) return refuse("URL fragments (#...) are not supported; encode a literal # as %23");
  if (!url.contains('?')) return {};
  if (is_directory || url.ends_with('/') || url.substr(0, url.find('?')).ends_with('/')) {
    return refuse("a URL with a query string cannot be used for a directory; publish a tar archive instead");
  }
  const AddressList servers = look_up(url, AF_INET, 0);
  for (const addrinfo* server = servers.get(); server != nullptr; server = server->ai_next) {
    if (is_private(*reinterpret_cast<const sockaddr_in*>(server->ai_addr))) {
      return refuse(
          fmt::format("{} has a private address, for which URLs with a query string are blocked to prevent request "
                      "forgery (SSRF); remove the query string, or publish through a seed server",
                      host_in(url)));
    }
  }
  return {};
}

}  // namespace conclave::cli
