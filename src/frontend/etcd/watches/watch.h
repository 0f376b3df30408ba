// One watch, and the messages that tell it of changes. Loop thread only.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "frontend/etcd/core/cell.h"
#include "frontend/etcd/watches/span_index.h"

namespace conclave::frontend::etcd {

struct Watch : SpanIndex::Node {
  // `id` is the one in the request, or the one that was chosen for it.
  Watch(Call& its_call, api::WatchCreate request, uint64_t its_number);
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  // By its filters; the range is the caller's business.
  bool wants(const keys::Version& change) const { return change.is_deletion() ? wants_deletions : wants_puts; }
  size_t bytes() const { return sizeof(Watch) + 64 + asked.key.size() + asked.range_end.size(); }

  // Sends these changes of the history, which are whole revisions, in one message or its fragments. `through`: the
  // watch has all revisions up to this one with them. False: they are too large, and nothing was sent.
  bool send(const Cell& cell, std::span<const uint64_t> changes, int64_t through);
  // What a change adds to a message, about.
  size_t bytes_of(const keys::Version& change) const;

  Call& call;
  const api::WatchCreate asked;
  const bool wants_puts;
  const bool wants_deletions;
  int64_t next = 0;           // revision: none before it is wanted any more
  bool is_level = false;      // it is in the index; otherwise it catches up
  bool has_heard = false;     // of anything, since progress was last reported
  std::vector<uint64_t> due;  // positions in the history, while they are distributed
};

}  // namespace conclave::frontend::etcd
