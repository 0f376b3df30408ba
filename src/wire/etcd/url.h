// The URLs of members. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/network.h"

namespace conclave::wire::etcd {

struct Url {
  env::Address address;
  bool tls = false;

  std::string text() const { return (tls ? "https://" : "http://") + env::to_string(address); }
  friend bool operator==(const Url&, const Url&) = default;
};

// Accepts http://HOST:PORT and https://HOST:PORT. The host is changed to lower case.
std::optional<Url> parse_url(std::string_view text);

// A replica has one peer URL. Of several, this chooses the same one in any order: with TLS and not on loopback, if
// possible. Returns nothing if the list is empty or has an invalid URL.
std::optional<Url> choose_peer_url(const std::vector<std::string>& urls);

}  // namespace conclave::wire::etcd
