// Committed entries that an engine has released from its memory, and that its driver has read from the disk again.
#pragma once

#include <vector>

#include "consensus/api/entry.h"
#include "consensus/api/entry_run.h"

namespace conclave::consensus {

struct LogExcerpt {
  Ballot before;               // of the entry that precedes the first one
  std::vector<Entry> entries;  // consecutive, and at least one

  Index first() const { return entries.front().index; }
  Index last() const { return entries.back().index; }
  bool holds(Index index) const { return index >= first() && index <= last(); }
  // REQUIRES: first().prev() <= index <= last().
  Ballot ballot_at(Index index) const { return index < first() ? before : entries[index - first()].ballot; }
  const Entry* at(Index index) const { return holds(index) ? &entries[index - first()] : nullptr; }
  std::vector<Entry> run(Index from, Index to, size_t bytes_max) const { return entry_run(*this, from, to, bytes_max); }
};

}  // namespace conclave::consensus
