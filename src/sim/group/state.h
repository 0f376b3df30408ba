// The program whose state the processes of a simulated group keep together: a map that messages in the order write to,
// and hashes of all that was delivered.
#pragma once

#include <cstdint>
#include <map>

#include "base/bytes.h"
#include "group/member.h"

namespace conclave::sim::group {

class Program {
 public:
  void deliver(const conclave::group::Delivered& message);

  Bytes save() const;
  void load(BytesView bytes);

  // Equal for equal states.
  uint64_t digest() const;

 private:
  std::map<uint8_t, uint64_t> values_;
  uint64_t in_order_ = 0;  // a hash of the messages in the order, one after the other
  uint64_t all_ = 0;       // of all messages, in whatever order
};

// A hash of what a message says, and of whom it is.
uint64_t digest_of(const conclave::group::Delivered& message);

}  // namespace conclave::sim::group
