// Reads the ACLs, sessions, locks and kept replies as they were when this was made, a slice at a time, and checks each
// table against its digest. Snapshots and the scrub use it. Private to state/service. Loop thread only.
#pragma once

#include <array>
#include <string>

#include "base/ids.h"
#include "state/service/frozen/table_walk.h"

namespace conclave::state {

struct ServiceState;

class TablesWalk {
 public:
  // In the order of a snapshot.
  enum Table : uint8_t { kAcls, kSessions, kLocks, kCalls, kTables };
  static constexpr size_t kRowBytes = 64;  // a row takes about the time of so many bytes

  // `encodes`: it makes the records of a snapshot.
  TablesWalk(ServiceState& state, bool encodes);
  ~TablesWalk();
  TablesWalk(const TablesWalk&) = delete;
  TablesWalk& operator=(const TablesWalk&) = delete;

  // Continues with the tables before `end` for about `bytes`, and returns how many it was. Records go to `*out`.
  size_t read(Table end, size_t bytes, Bytes* out);
  bool has_read(Table end) const { return table_ >= end; }
  size_t held_bytes() const { return acls.bytes() + sessions.bytes() + locks.bytes() + calls.bytes(); }

  // The state announces its changes to these.
  TableWalk<uint32_t> acls;
  TableWalk<SessionId> sessions;
  TableWalk<std::string> locks;
  TableWalk<SessionId> calls;

 private:
  ServiceState& state_;
  uint8_t table_ = kAcls;
  std::array<uint64_t, kTables> unread_;  // of the digest of each
};

}  // namespace conclave::state
