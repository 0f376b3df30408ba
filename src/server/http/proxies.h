// Recognizes requests that come through a reverse proxy (http.proxies). Pure.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

#include "base/codec/text.h"
#include "security/login/identities.h"
#include "server/http/http_server.h"
#include "state/service/acl/ip_range.h"

namespace conclave::server {

inline bool is_from_proxy(const HttpRequest& request, std::span<const std::string> proxies) {
  const std::string from = login::ip_id(request.from.host);
  return std::ranges::any_of(proxies, [&](const std::string& range) { return state::ip_matches(from, range); });
}

// Returns the last value of a header, because a proxy appends to what the client has sent.
inline std::string_view forwarded(const HttpRequest& request, const char* header) {
  const std::string_view list = request.header(header);
  return trimmed(list.substr(list.rfind(',') + 1));
}

}  // namespace conclave::server
