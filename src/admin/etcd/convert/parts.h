// The parts of a conversion, each in the file of its name. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "admin/etcd/convert/conversion.h"

namespace conclave::cli::etcd_convert {

struct OwnMember {
  bool peers_use_tls = false;
  bool has_remote_peers = false;
  int64_t place_on_host = 0;  // the number of members with lower IDs on the same host
};

inline bool is_every_interface(std::string_view host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

// If `members` is not empty, it replaces initial-cluster.
OwnMember convert_members(Conversion& c, std::string_view members);
// Returns whether clients use TLS.
bool convert_listeners(Conversion& c, const OwnMember& self);
void convert_security(Conversion& c, bool clients_use_tls, bool peers_use_tls);
void convert_tuning(Conversion& c);

}  // namespace conclave::cli::etcd_convert
