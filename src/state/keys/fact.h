// What the log holds of the keyspace. A deletion names its range and a lease's end its lease: every replica has the
// same keys, so their list need not travel. docs/internals/formats/keyspace.md has the bytes. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/result.h"
#include "state/keys/request.h"

namespace conclave::keys {

struct PutFact {
  BytesView key;
  BytesView value;
  bool keeps_value = false;
  int64_t lease = 0;
  int64_t create_revision = 0;
  int64_t version = 0;
};

// One revision. It points into the request, or into the bytes that it was decoded from.
struct ChangeFact {
  int64_t revision = 0;
  BytesView branches;                               // as in Verdict
  std::vector<std::variant<PutFact, Span>> writes;  // every put and deletion of those branches, in order
};

struct LeaseEndFact {
  int64_t lease = 0;
  int64_t revision = 0;  // in which its keys go; the one before if it has none
};

// A lease has at most this much time left. 0 removes its checkpoint, because it was renewed.
struct Checkpoint {
  int64_t lease = 0;
  int64_t seconds_left = 0;
};
struct CheckpointFact {
  std::vector<Checkpoint> checkpoints;
};

// The place of an alternative is part of the format: add new ones at the end. Requests stand here with their final
// numbers.
using Fact = std::variant<ChangeFact, CompactRequest, GrantRequest, LeaseEndFact, UsersChange, AnnounceRequest,
                          ImportRequest, RestoreRequest, CheckpointFact>;

// Replaces `*out`.
void encode_fact(const Fact& fact, Bytes* out);
// Errors: corrupt.
Result<Fact> decode_fact(BytesView in);
// Returns nothing for any other fact, without decoding it.
std::optional<LeaseEndFact> lease_end_of(BytesView encoded);
// Returns the key of the first write, or an empty one, without decoding the fact.
BytesView first_key_of_fact(BytesView encoded);
// In words, without values and passwords: "revision 7: put a (3 bytes, version 2)". Keys may be any bytes.
std::string fact_text(BytesView encoded);

}  // namespace conclave::keys
