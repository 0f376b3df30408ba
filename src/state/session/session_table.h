// The sessions of a cell in the replicated state: id, password, timeout, the replica that the client
// is connected to, and the session's ephemeral nodes. Leases are in the master's table
// (expiries.h); only opening, moving and closing a session are facts. Loop thread only; no
// clock.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "base/bytes.h"
#include "base/crypto/secret.h"
#include "base/ids.h"
#include "base/work/discarded.h"

namespace conclave::state {

struct SessionRecord {
  int64_t timeout_ms = 0;
  Password password;
  ReplicaId owner;
  bool caching = false;                                  // its client keeps a cache (CH-56)
  absl::btree_set<std::string, std::less<>> ephemerals;  // paths
};

// Covers id, timeout, password, owner and caching; the ephemerals are covered by their nodes.
uint64_t session_digest(SessionId id, const SessionRecord& record);

class SessionTable {
 public:
  using Map = absl::btree_map<SessionId, SessionRecord>;

  // REQUIRES: not open yet; a password of Password::kBytes.
  void open(SessionId id, int64_t timeout_ms, BytesView password, ReplicaId owner, bool caching = false);
  // `timeout_ms`: another one from now on; 0: as it was. REQUIRES: open.
  void move(SessionId id, ReplicaId owner, int64_t timeout_ms = 0);
  // REQUIRES: open, without ephemerals (S3).
  void close(SessionId id);
  const SessionRecord* find(SessionId id) const;

  // REQUIRES: the session is open; the path is not (is) one of its ephemerals.
  void add_ephemeral(SessionId id, std::string_view path);
  void remove_ephemeral(SessionId id, std::string_view path);

  const Map& all() const { return sessions_; }  // sorted by id
  size_t size() const { return sessions_.size(); }
  uint64_t ephemeral_count() const { return ephemeral_count_; }
  // Sum, wrapping, of session_digest over all.
  uint64_t digest() const { return digest_; }
  void clear(Discarded& discarded);

 private:
  Map sessions_;
  uint64_t ephemeral_count_ = 0;
  uint64_t digest_ = 0;
};

}  // namespace conclave::state
