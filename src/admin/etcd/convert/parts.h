// The parts of a conversion, each in the file of its name. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "admin/etcd/convert/conversion.h"
#include "admin/etcd/convert/convert.h"

namespace conclave::cli::etcd_convert {

struct OwnMember {
  bool peers_use_tls = false;
  int64_t place_on_host = 0;  // the number of members with lower IDs on the same host
  const Placement* placement = nullptr;
};

inline bool is_every_interface(std::string_view host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

// In Go, 0.0.0.0 includes IPv6, and localhost is one IPv4 address.
inline std::string listen_host(const Url& url) {
  const std::string& host = url.address.host;
  return is_every_interface(host) ? "" : host == "localhost" ? "127.0.0.1" : host;
}

// If `members` is not empty, it replaces initial-cluster.
OwnMember convert_members(Conversion& c, std::string_view members);
OwnMember place_members(Conversion& c, const Placement& placement);
void read_initial_cluster(Conversion& c, MemberSettings* member);
// Returns whether clients use TLS.
bool convert_listeners(Conversion& c, const OwnMember& self);
void convert_security(Conversion& c, bool clients_use_tls, const OwnMember& self);
void convert_tuning(Conversion& c);

}  // namespace conclave::cli::etcd_convert
