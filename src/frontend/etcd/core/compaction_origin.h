// Tells compactions that the master made by itself from all others. etcd never compacts unasked, so its clients do not
// expect the former, and the front end hides them where that changes no result. The state does not record the origin:
// what was compacted before this replica started, or loaded a snapshot, counts as requested. Pure.
#pragma once

#include <cstdint>

#include "state/keys/keyspace.h"

namespace conclave::frontend::etcd {

class CompactionOrigin {
 public:
  explicit CompactionOrigin(const keys::Keyspace& keyspace) : keyspace_(keyspace) { on_state_replaced(); }

  // Call it after every transaction. Imports and restores make the revision leap.
  void on_applied(bool is_for_client) {
    const bool is_automatic = !is_for_client && keyspace_.revision() <= revision_ + 1;
    if (keyspace_.compacted() != compacted_ && !is_automatic) requested_ = keyspace_.compacted();
    compacted_ = keyspace_.compacted();
    revision_ = keyspace_.revision();
  }
  void on_state_replaced() {
    requested_ = compacted_ = keyspace_.compacted();
    revision_ = keyspace_.revision();
  }

  // A client asks for a compaction that has already happened. Returns true if no client has asked for as much before.
  bool adopt(int64_t revision) {
    if (revision <= requested_) return false;
    requested_ = revision;
    return true;
  }

  // Returns true if a watch from a compacted revision misses no event. That is known only for a single key that has
  // not changed since before that revision.
  bool misses_nothing(keys::Span span, int64_t start) const {
    if (!span.is_one_key() || start < requested_) return false;
    const keys::Version* const version = keyspace_.find(span.key, {.revision = keyspace_.compacted() - 1});
    return version != nullptr && version->mod_revision < start;
  }

 private:
  const keys::Keyspace& keyspace_;
  int64_t requested_ = -1;  // the revision of the last compaction that was not automatic
  // After the last transaction.
  int64_t compacted_ = -1;
  int64_t revision_ = 1;
};

}  // namespace conclave::frontend::etcd
