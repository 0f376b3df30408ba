// Verifies a snapshot without loading it: decodes every record, and computes the digest of the state, which must equal
// the one that the replica had in memory. It needs at most about 100 MB, plus 20 bytes for each different ACL. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"

namespace conclave::state {

struct Summary {
  Zxid last_zxid;
  int64_t last_time_ms = 0;
  uint64_t digest = 0;
  uint64_t nodes = 0;
  uint64_t sessions = 0;
  std::optional<uint64_t> keys = {};  // It is empty unless the keyspace is open.
  Bytes cell_secret = {};
  Bytes membership = {};
};

// Feeds the whole stream, in chunks, and returns the first error.
using ReadSnapshot = std::function<Result<>(const std::function<Result<>(BytesView chunk)>& feed)>;

// It reads the stream twice, and about twice more for each further `names_max` parents, changed nodes and keys with a
// history. Errors: corrupt, and those of `read`.
Result<Summary> summarize(const ReadSnapshot& read, size_t names_max = 900'000);

}  // namespace conclave::state
