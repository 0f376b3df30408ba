// Lists the leases that existed when the walk began, in the order of their IDs, while leases are granted and end. It
// copies only those that change before their turn. Loop thread only.
#pragma once

#include <memory>
#include <optional>

#include "state/keys/keyspace.h"

namespace conclave::keys {

class LeaseWalk {
 public:
  explicit LeaseWalk(const Keyspace& keyspace);

  // Returns nothing at the end. A TTL of 0 marks a lease that was granted later, which the caller skips.
  // REQUIRES: the keyspace has not been cleared.
  std::optional<GrantRequest> next();
  // The memory of its copies.
  size_t bytes() const { return former_ == nullptr ? 0 : former_->ttls.size() * 2 * sizeof(GrantRequest); }

 private:
  const Keyspace* keyspace_;
  std::shared_ptr<Keyspace::FormerLeases> former_;
};

}  // namespace conclave::keys
