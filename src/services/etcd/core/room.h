// Decides whether the keys fit into etcd on every member, and how much of their history a rollback keeps. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "base/result.h"
#include "services/etcd/core/report.h"
#include "state/keys/keyspace.h"

namespace conclave::takeover {

struct MemberRoom {
  std::string member;  // as messages name it
  Room room;
};

// Returns the revision at which etcd's database is to be compacted. The error names a member that lacks room.
Result<int64_t> start_of_history(const keys::Keyspace& keyspace, std::span<const MemberRoom> members);

}  // namespace conclave::takeover
