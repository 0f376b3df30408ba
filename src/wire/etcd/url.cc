#include "wire/etcd/url.h"

#include <algorithm>
#include <tuple>

#include "base/codec/text.h"
#include "env/address.h"

namespace conclave::wire::etcd {

std::optional<Url> parse_url(std::string_view text) {
  constexpr size_t kHostBytesMax = 253;
  const std::string lower = lower_case(trimmed(text));
  std::string_view rest = lower;
  const std::string_view scheme = take_until(':', &rest);
  if ((scheme != "http" && scheme != "https") || !rest.starts_with("//")) return std::nullopt;
  const auto address = env::parse_address(trimmed(rest, "/"));
  if (!address || address->port == 0 || address->host.empty() || address->host.size() > kHostBytesMax ||
      address->host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:%") != std::string::npos) {
    return std::nullopt;
  }
  return Url{*address, scheme == "https"};
}

std::optional<Url> choose_peer_url(const std::vector<std::string>& urls) {
  const auto rank = [](const Url& url) {
    const std::string& host = url.address.host;
    return std::tuple(!url.tls, host == "localhost" || host == "::1" || host.starts_with("127."), url.text());
  };
  std::optional<Url> best;
  for (const std::string& text : urls) {
    const auto url = parse_url(text);
    if (!url) return std::nullopt;
    if (!best || rank(*url) < rank(*best)) best = url;
  }
  return best;
}

}  // namespace conclave::wire::etcd
