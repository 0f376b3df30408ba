// Decides when the values of a keyspace are compressed. Usually a background job does it once they are cold. If that
// falls behind, applying transactions takes over, which slows the writers down and bounds the uncompressed backlog.
// Loop thread only; no clock.
//
// A dictionary contains parts of values that may have been deleted since. When it expires, the values that use it are
// therefore compressed again (renewal.h).
#pragma once

#include <cstdint>
#include <optional>

#include "base/work/budget.h"
#include "state/keys/keyspace.h"
#include "state/keys/packing/options.h"
#include "state/keys/upkeep/renewal.h"

namespace conclave::keys {

class Packer {
 public:
  struct Conditions {
    int64_t now_ms = 0;        // by the wall clock
    uint64_t state_bytes = 0;  // in memory
    uint64_t state_bytes_max = UINT64_MAX;
    PackingOptions options = {};
  };

  // The background work. Call it regularly. Returns false if the budget was not enough.
  bool pack_some(Keyspace& keyspace, const Conditions& now, Budget& budget);
  // Call it before each fact, until it returns true.
  bool keep_up(Keyspace& keyspace, Budget& budget);
  // Lets the backlog take spare memory until the next pack_some(), so that a replica which replays its log is back
  // sooner. The values count as history once they are replaced, which must not get puts refused (room_in).
  void postpone(const Keyspace& keyspace, uint64_t state_bytes, uint64_t state_bytes_max);
  // Compresses values until the keyspace is comfortably below the limit. Returns false if it remains above it.
  static bool pack_to_fit(Keyspace& keyspace, uint64_t bytes_max);

 private:
  uint64_t backlog_bytes_max_ = 4 << 20;  // This default is for restores, which have no background job.
  // A loaded snapshot can have a far larger backlog. A fact does not wait for all of that, but for twice what the
  // previous one has added.
  std::optional<uint64_t> backlog_seen_;
  uint64_t owed_ = 0;

  int64_t marked_ms_ = 0;
  uint64_t marked_ = 0;  // the end of the queue at that time
  uint64_t cold_ = 0;    // the mark before that one
  std::optional<Renewal> renewal_;
};

}  // namespace conclave::keys
