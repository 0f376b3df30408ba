// The state that the processes of a simulated group keep together: hashes of all that was delivered.
#pragma once

#include <cstdint>

#include "group/member.h"

namespace conclave::sim::group {

struct State {
  uint64_t in_order = 0;  // of the messages in the order, one after the other; this is all that a listener keeps up
  uint64_t all = 0;       // of all messages, in whatever order
  friend bool operator==(const State&, const State&) = default;

  void deliver(conclave::group::MemberId sender, const conclave::group::Item& item);
};

// A hash of what a message says, and of whom it is.
uint64_t digest_of(const conclave::group::Delivered& message);

}  // namespace conclave::sim::group
