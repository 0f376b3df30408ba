// This replica as a member of the registry: section registry of a configuration.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/places.h"
#include "settings/member.h"
#include "settings/setting.h"

namespace conclave::server {

// The usual ports: where members hear each other, and where programs ask them.
inline constexpr uint16_t kGossipPort = 7'946;
inline constexpr uint16_t kAgentPort = 7'980;

struct RegistrySettings {
  bool enabled = false;
  std::string address;  // empty: the host of this replica's peer address
  int64_t port = kGossipPort;
  std::vector<std::string> join;
  std::string group = "default";
  std::string keys;  // a file; empty: nothing is sealed
  int64_t http_port = kAgentPort;
};

std::vector<settings::Setting> registry_section(RegistrySettings& s);
Places places_of(const RegistrySettings& settings, const settings::MemberSetting& self);

}  // namespace conclave::server
