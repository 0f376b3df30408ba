// The size of a compressed value shows how similar it is to its dictionary or base, and clients can see the total size.
// This class keeps compression from mixing data that a user can write with data that the same user cannot read. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "base/work/budget.h"
#include "state/keys/users.h"

namespace conclave::keys {

class Secrecy {
 public:
  // Call it before the others. Returns true if a key may have stopped being shared since the previous call.
  bool follow(const Users& users, Budget& budget);

  // Whether the value of this key may enter a dictionary, and be compressed with one.
  bool is_shared(const Users& users, BytesView key, Budget& budget) const;
  bool allows_deltas() const { return allows_deltas_; }

 private:
  static constexpr size_t kWritersMax = 32;  // With more, no key counts as shared.

  uint64_t revision_ = 0;
  std::vector<Caller> writers_;    // one for each set of roles that can write, except for root
  uint64_t permissions_hash_ = 0;  // of those writers
  bool allows_deltas_ = true;
};

}  // namespace conclave::keys
