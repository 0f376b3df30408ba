// Committed entries that an engine has released from its memory, and that its driver has read from the disk again.
#pragma once

#include <algorithm>
#include <vector>

#include "consensus/api/entry.h"

namespace conclave::consensus {

struct LogExcerpt {
  Ballot before;               // of the entry that precedes the first one
  std::vector<Entry> entries;  // consecutive, and at least one

  Index first() const { return entries.front().index; }
  Index last() const { return entries.back().index; }
  bool holds(Index index) const { return index >= first() && index <= last(); }
  // REQUIRES: first().prev() <= index <= last().
  Ballot ballot_at(Index index) const { return index < first() ? before : entries[index - first()].ballot; }

  // Returns the entries from `from` to `to`, with payloads of up to `bytes_max`, but at least one.
  // REQUIRES: holds(from).
  std::vector<Entry> run(Index from, Index to, size_t bytes_max) const {
    std::vector<Entry> out;
    size_t bytes = 0;
    for (Index i = from; i <= std::min(to, last()); i = i.next()) {
      const Entry& entry = entries[i - first()];
      bytes += entry.payload.size();
      if (!out.empty() && bytes > bytes_max) break;
      out.push_back(entry);
    }
    return out;
  }
};

}  // namespace conclave::consensus
