// Applies the entries of etcd's log that its database lacks, as etcd does when it restarts. Pure.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "services/etcd/core/database.h"
#include "services/etcd/core/wal.h"

namespace conclave::takeover {

// Applies the entries after `database.applied`, up to the index `last`. Errors: unsupported, if it is not certain what
// etcd does with one of them; not_found, if the log lacks one. REQUIRES: the keyspace was loaded from that database.
// A compaction here keeps the versions that its own revision replaced, which etcd deletes. So the digest can differ
// from that of a member whose database already has the compaction.
Result<> replay(const Log& log, const Database& database, uint64_t last, keys::Keyspace& keyspace);

// Returns the members as of the last entry that is known to be committed.
Members current_members(const Log& log, const Database& database);

// Returns the index of the last entry that changes the members, or 0.
uint64_t last_member_change(const Log& log);

}  // namespace conclave::takeover
