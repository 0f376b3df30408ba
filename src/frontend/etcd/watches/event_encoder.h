// Encodes the messages of watches. Watches that get the same changes one after another share the encoding of the
// events, and only the header and the watch ID are encoded for each. Loop thread only.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "frontend/etcd/watches/watch.h"

namespace conclave::frontend::etcd {

class EventEncoder {
 public:
  // `changes` are positions in the history, and are whole revisions. With them, the watch has all revisions up to
  // `through`. REQUIRES: there is at least one change.
  Bytes encode(const Cell& cell, const Watch& watch, std::span<const uint64_t> changes, int64_t through);
  // Call it when the state is replaced, because positions then mean other changes.
  void forget() { last_ = {}; }

 private:
  struct Encoded {
    std::vector<uint64_t> changes;
    Bytes events;
  };

  std::array<std::array<Encoded, 2>, 2> last_;  // by format, and by whether the events have previous values
};

}  // namespace conclave::frontend::etcd
