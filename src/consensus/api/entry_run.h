// Selects the consecutive entries that go into one message.
#pragma once

#include <vector>

#include "consensus/api/entry.h"

namespace conclave::consensus {

// Returns the entries from `from` to `to`, with payloads of up to `bytes_max`, but at least one if the log has the
// first. The run ends early where `log.at()` returns null.
template <class Log>
std::vector<Entry> entry_run(const Log& log, Index from, Index to, size_t bytes_max) {
  std::vector<Entry> out;
  size_t bytes = 0;
  for (Index i = from; i <= to; i = i.next()) {
    const Entry* const entry = log.at(i);
    if (entry == nullptr) break;
    bytes += entry->payload.size();
    if (!out.empty() && bytes > bytes_max) break;
    out.push_back(*entry);
  }
  return out;
}

}  // namespace conclave::consensus
