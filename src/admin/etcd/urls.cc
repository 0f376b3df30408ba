#include "admin/etcd/urls.h"

#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "settings/server_line.h"
#include "settings/spelling/scalars.h"

namespace conclave::cli::etcd_import {
namespace {

std::unexpected<Error> wrong(std::string why) {
  return fail(ErrorKind::invalid_argument, std::move(why));
}

}  // namespace

Result<Urls> parse_urls(const std::string& text) {
  constexpr std::string_view kBehindScheme = "://";
  if (text.contains('@')) return wrong("the URL must not contain a user or password: see --help for the login options");
  Urls urls;
  for (const std::string& url : settings::parse_list(text)) {
    std::string place = url;
    if (const size_t end = url.find(kBehindScheme); end != std::string::npos) {
      const std::string scheme = lower_case(url.substr(0, end));
      if (scheme != "http" && scheme != "https") return wrong(url + " begins with neither http:// nor https://");
      if (std::exchange(urls.tls, scheme == "https") == (scheme != "https"))
        return wrong("http:// and https:// URLs cannot be mixed");
      place.erase(0, end + kBehindScheme.size());
    }
    if (place.ends_with('/')) place.pop_back();
    if (place.contains('/'))
      return wrong(url + " has a path, which a server URL must not have: use --prefix to select keys");
    if (place.find_first_not_of("0123456789:") == std::string::npos) return wrong(url + " has no host");
    const bool has_port = place.contains(':') && !place.ends_with(']');
    auto address = settings::parse_address(has_port ? place : place + ":2379");
    if (!address) return std::unexpected(address.error());
    urls.servers.push_back(*std::move(address));
  }
  if (urls.servers.empty()) return wrong("no server address was given");
  return urls;
}

}  // namespace conclave::cli::etcd_import
