// Writes the nodes of a cell in the format of ZooKeeper's snapshots, with the same numbers.
#pragma once

#include <cstdint>
#include <functional>

#include "state/service/foreign/foreign_state.h"
#include "wire/apache/snapshot.h"

namespace conclave::migrate {

struct WrittenState {
  uint64_t nodes = 0;
  uint64_t left_out = 0;           // nodes of sessions, and those that live while somebody has them open
  uint64_t lock_service_acls = 0;  // whose rights depend on files of the lock service: there nobody has those rights
  uint64_t ipv6_acls = 0;          // that have an entry with an IPv6 address: servers know those since 3.9.4
  uint64_t longest_data = 0;       // bytes; servers need a jute.maxbuffer above it
};

// All of one snapshot, without sessions. `flush`: called between two nodes.
WrittenState write_nodes(const state::ForeignState& state, wire::apache::SnapshotWriter* writer,
                         const std::function<void()>& flush);

}  // namespace conclave::migrate
