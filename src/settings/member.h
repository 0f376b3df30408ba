// One replica of the cell, as a configuration file lists it.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "env/network.h"
#include "settings/problems.h"

namespace conclave::settings {

struct MemberSetting {
  int64_t id = 0;                              // the number that people know it by (base/server_number.h)
  std::vector<env::Address> peer_addresses;    // where its peers reach it; several name the same replica
  std::optional<env::Address> client_address;  // where its clients reach it; an empty host means every interface
  bool voter = true;                           // false: observer
  uint16_t election_port = 0;                  // of zoo.cfg; kept for /zookeeper/config only
  bool client_listed = false;                  // client_address was given with the member, not derived
  std::optional<env::Address> chubby_address;  // where clients of the lock service reach it
  SourceLine where;
  SourceLine chubby_where;  // of chubby_address; no file: it was derived
  bool witness = false;     // a voter without a tree
};

}  // namespace conclave::settings
