// Visits all versions of a keyspace over many turns of the loop, without a pin: first the newest one of every key, and
// then those that the history has replaced. It may miss versions that are made or compacted meanwhile. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "state/keys/keyspace.h"

namespace conclave::keys {

class VersionWalk {
 public:
  // Calls `visit(Version*)` until it returns false. Its argument is null for a change that has replaced nothing.
  // Returns true at the end.
  template <class Visit>
  bool advance(const Keyspace& keyspace, Visit visit) {
    bool goes_on = true;
    if (next_key_) {
      auto key = keyspace.keys_.lower_bound(BytesView(*next_key_));
      for (; key != keyspace.keys_.end() && goes_on; ++key) goes_on = visit((*key)->newest);
      if (key != keyspace.keys_.end()) {
        next_key_ = (*key)->name();
        return false;
      }
      next_key_.reset();
      end_of_changes_ = keyspace.end_of_changes();
    }
    const uint64_t end = std::min(end_of_changes_, keyspace.end_of_changes());
    for (next_change_ = std::max(next_change_, keyspace.first_kept_); next_change_ < end && goes_on; ++next_change_) {
      goes_on = visit(keyspace.change(next_change_).previous);
    }
    return next_change_ >= end;
  }

 private:
  std::optional<Bytes> next_key_{std::in_place};  // It is empty after the last key.
  uint64_t next_change_ = 0;
  uint64_t end_of_changes_ = 0;  // when the keys were complete
};

}  // namespace conclave::keys
