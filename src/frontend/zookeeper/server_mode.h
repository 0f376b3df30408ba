// ZooKeeper's names for the role of a server. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "replica/replica_port.h"

namespace conclave::frontend::zookeeper {

enum class ServerMode : uint8_t { standalone, leader, follower, observer, read_only, witness };

// Between two masters a replica passes for a follower. `read_only`: it serves only clients that are content with that.
inline ServerMode server_mode(const replica::Status& status, bool read_only) {
  if (status.witness) return ServerMode::witness;
  if (read_only) return ServerMode::read_only;
  if (status.standing == replica::Standing::observer) return ServerMode::observer;  // also before it knows the members
  if (status.peers.size() <= 1) return ServerMode::standalone;
  return status.standing == replica::Standing::master ? ServerMode::leader : ServerMode::follower;
}

// All that a witness ever does: it follows a master, and has a vote.
inline bool works_as_witness(const replica::Status& status) {
  return status.witness && status.standing == replica::Standing::follower && status.waits_for.empty();
}

constexpr std::string_view name_of(ServerMode mode) {
  switch (mode) {
    case ServerMode::standalone:
      return "standalone";
    case ServerMode::leader:
      return "leader";
    case ServerMode::follower:
      return "follower";
    case ServerMode::observer:
      return "observer";
    case ServerMode::read_only:
      return "read-only";
    case ServerMode::witness:
      return "witness";
  }
  return "";
}

// A member of a cell of several.
constexpr bool in_ensemble(ServerMode mode) {
  return mode == ServerMode::leader || mode == ServerMode::follower || mode == ServerMode::observer;
}

// REQUIRES: in_ensemble(mode), and it serves.
constexpr std::string_view peer_state(ServerMode mode) {
  return mode == ServerMode::leader     ? "leading - broadcast"
         : mode == ServerMode::observer ? "observing - broadcast"
                                        : "following - broadcast";
}

}  // namespace conclave::frontend::zookeeper
