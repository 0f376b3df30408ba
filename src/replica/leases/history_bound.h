// Decides how far the master compacts the keyspace by itself. Every replica notes when it had which revision, so that a
// new master knows the age of the history at once; what a replica had before its start counts as of that time. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "base/time.h"
#include "replica/options.h"

namespace conclave::replica {

class HistoryBound {
 public:
  explicit HistoryBound(const HistoryOptions& options) : options_(options) {}

  // Call it regularly. True: a second has passed, and it is time to ask due().
  bool note(const keys::Keyspace& keyspace, Instant now);
  // The revision to compact to; nothing: the history stays. `bytes_max`: what memory allows it to keep.
  std::optional<int64_t> due(const keys::Keyspace& keyspace, Instant now, uint64_t bytes_max) const;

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
