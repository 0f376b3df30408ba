// Decides how far the master compacts the keyspace by itself. Every replica notes when it had which revision, so that a
// new master knows the age of the history at once; what a replica had before its start counts as of that time. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "base/time.h"
#include "replica/options.h"
#include "state/keys/sizes.h"

namespace conclave::replica {

class HistoryBound {
 public:
  explicit HistoryBound(const HistoryOptions& options) : options_(options) {}

  // Call it regularly. True: a second has passed, and it is time to ask due().
  bool note(const keys::Keyspace& keyspace, Instant now);
  // The revision to compact to; nothing: the history stays. The sizes are those of the whole state.
  std::optional<int64_t> due(const keys::Keyspace& keyspace, keys::Measure measure, uint64_t state_bytes,
                             uint64_t state_bytes_max, Instant now) const;

 private:
  struct Mark {
    Instant at;
    int64_t revision;
  };
  // The revision of the last mark that is at least so old; 0: there is none.
  int64_t revision_at(Instant then) const;

  const HistoryOptions options_;
  std::deque<Mark> marks_;  // each has a higher revision than the one before
  Instant next_{0};
};

}  // namespace conclave::replica
