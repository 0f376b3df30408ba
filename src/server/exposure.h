// Which ports of a server others can reach, and what they may do there: logged at its start.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/configuration.h"

namespace conclave::server {

// Where connections without TLS are taken.
struct OpenPorts {
  std::vector<env::Address> clients, lock_service, replicas;
  std::string http;  // separated by spaces, or "off"
  std::vector<env::Address> etcd = {};
  friend bool operator==(const OpenPorts&, const OpenPorts&) = default;
};

// "clients 10.0.0.1:2181, replicas 10.0.0.1:2888"; "none".
std::string to_string(const OpenPorts& ports);

// Returns those that other machines can reach and that could use TLS, which the HTTP port cannot.
OpenPorts remote_ports(OpenPorts ports);

// What a client may do without authentication.
std::string_view rights_of_anybody(const Configuration& configuration);

// A file of a data directory with what clients have stored that other users of this machine may read; empty: there is
// none. Those that replicas make are for their owner alone.
std::string file_for_others(const std::string& directory);

}  // namespace conclave::server
