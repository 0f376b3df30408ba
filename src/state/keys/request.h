// What replicas ask the master to do with the keyspace, and its verdict. docs/internals/formats/keyspace.md has the
// bytes. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/result.h"
#include "state/keys/code.h"
#include "state/keys/operations.h"
#include "state/keys/users.h"

namespace conclave::keys {

inline constexpr int64_t kTtlSecondsMin = 2;
inline constexpr int64_t kTtlSecondsMax = 9'000'000'000;
inline constexpr size_t kCheckpointsMax = 100'000;  // leases that have one
inline constexpr int64_t kImportedRevisionMax = int64_t{1} << 60;

struct CompactRequest {
  int64_t revision = 0;
};
struct GrantRequest {
  int64_t lease = 0;  // not 0
  int64_t ttl_seconds = 0;
};
struct RevokeRequest {
  int64_t lease = 0;
};
// Only the master knows the time of leases, so these three go to it although they usually leave no fact.
struct RenewRequest {
  int64_t lease = 0;
};
struct TimeLeftRequest {
  int64_t lease = 0;
};
struct ListLeasesRequest {};
// Where clients reach a member. The first one opens the keyspace.
struct AnnounceRequest {
  uint8_t member = 0;
  std::string url;  // empty: nowhere
};
// Keys of another store with their own revisions, none later than `revision`. The first such request needs a keyspace
// without keys and of a lower revision; it then has this one, and no history. Further ones must follow directly, and
// pass over the keys that are there.
struct ImportRequest {
  int64_t revision = 0;
  std::vector<KeyValue> kvs;
};
// The cell goes on from a backup. Clients may have seen later revisions, so the revision leaps, at least to this one,
// and all before it counts as compacted.
struct RestoreRequest {
  int64_t revision = 0;
};

// The master records how much time these leases have left, so that the next master does not start them over.
struct CheckpointRequest {
  std::vector<int64_t> leases;
};

struct Request {
  // The place of an alternative is part of the format: add new ones at the end.
  using Body =
      std::variant<TxnRequest, CompactRequest, GrantRequest, RevokeRequest, RenewRequest, TimeLeftRequest,
                   ListLeasesRequest, UsersChange, AnnounceRequest, ImportRequest, RestoreRequest, CheckpointRequest>;
  Caller caller;
  Body body;
};

// With it and the request, any replica makes the response from its own state (reader.h).
struct Verdict {
  Code code = Code::ok;
  int64_t revision = 0;     // of the keyspace afterwards
  bool changed = false;     // the request has made that revision
  Bytes branches;           // of each transaction that ran, outer ones first: 1 if its compares held, or 0
  int64_t ttl_seconds = 0;  // granted
  int64_t seconds_left = 0;
  std::vector<int64_t> leases;  // by the time that they have left
};

Bytes encode(const Request& request);
Bytes encode(const Verdict& verdict);
// Errors: corrupt.
Result<Request> decode_request(BytesView in);
Result<Verdict> decode_verdict(BytesView in);
// Guesses the key that a request needs first, without decoding it. It is only good for prefetching.
BytesView first_key_of_request(BytesView encoded);

}  // namespace conclave::keys
