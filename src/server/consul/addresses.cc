#include "server/consul/addresses.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <fmt/format.h>

#include "settings/server_line.h"

namespace conclave::server {

Result<registry::HttpCheck> parse_check_url(std::string_view url) {
  constexpr std::string_view kBegin = "http://";
  constexpr uint16_t kHttpPort = 80;
  const auto refuse = [](std::string why) { return fail(ErrorKind::invalid_argument, std::move(why)); };
  if (url.starts_with("https://")) {
    return refuse(R"(HTTPS is not supported; use command = ["curl", "-fsS", "https://..."] in the services file)");
  }
  if (!url.starts_with(kBegin)) return refuse("the health check URL must begin with http://");
  url.remove_prefix(kBegin.size());
  const std::string authority(url.substr(0, url.find_first_of("/?#")));
  const bool plain = std::ranges::all_of(url, [](char c) { return c > ' ' && c <= '~'; });
  if (!plain) return refuse("spaces and non-ASCII characters in the URL must be encoded as %XX");
  url.remove_prefix(authority.size());
  const bool has_port = authority.contains(':') && !authority.ends_with(']');
  const auto address = settings::parse_address(has_port ? authority : fmt::format("{}:{}", authority, kHttpPort));
  if (!address) return std::unexpected(address.error());
  const std::string_view target = url.substr(0, url.find('#'));
  return registry::HttpCheck{.address = *address,
                             .target = target.starts_with('/') ? std::string(target) : fmt::format("/{}", target)};
}

Result<> check_service_ip(const std::string& address) {
  if (address.empty() || registry::is_host_name(address)) return {};
  std::array<unsigned char, sizeof(in6_addr)> bytes{};
  const bool is_valid = inet_pton(address.contains(':') ? AF_INET6 : AF_INET, address.c_str(), bytes.data()) == 1;
  if (is_valid && bytes != decltype(bytes){}) return {};
  return fail(ErrorKind::invalid_argument,
              fmt::format("\"{}\" is not a valid service address: use an IP address or host name, without a port",
                          registry::one_line(address, registry::kReasonBytesMax)));
}

}  // namespace conclave::server
