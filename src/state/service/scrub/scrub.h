// Reads the state again, a slice at a time, while transactions go on changing it, and checks it against the digest that
// was kept incrementally. That digest alone does not notice a bit that flips in memory. Loop thread only; no clock.
//
// A pass visits every node once and sums their digests. Changes of nodes that it has visited are added to its sum as
// they are to the kept one (ScrubPass), so the two are equal at the end unless memory changed without a transaction.
// Pointers and the indexes that are derived from the nodes are not checked.
#pragma once

#include <cstdint>
#include <string>

#include "state/service/service.h"

namespace conclave::state {

struct ServiceState;

class Scrub {
 public:
  // One for a service, which outlives it. A load of the service begins a new pass.
  explicit Scrub(Service& service);

  // About what read() counts for a whole pass.
  uint64_t pass_bytes() const;
  // Goes on for about so many bytes, but not beyond the end of a pass; returns how many it was.
  uint64_t read(uint64_t bytes);
  uint64_t passes() const { return passes_; }
  // For people: what a pass or a snapshot has found wrong since the state was loaded. Empty: nothing.
  const std::string& damage() const;

 private:
  friend class StateDump;
  static ServiceState& state_of(Service& service);

  uint64_t read_nodes(uint64_t bytes);

  ServiceState& state_;
  uint64_t passes_ = 0;
};

}  // namespace conclave::state
