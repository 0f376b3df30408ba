#include "state/keys/read/lease_walk.h"

namespace conclave::keys {

LeaseWalk::LeaseWalk(const Keyspace& keyspace)
    : keyspace_(&keyspace), former_(std::make_shared<Keyspace::FormerLeases>()) {
  std::erase_if(keyspace.lease_walks_, [](const auto& walk) { return walk.expired(); });
  keyspace.lease_walks_.push_back(former_);
}

std::optional<GrantRequest> LeaseWalk::next() {
  if (former_ == nullptr) return std::nullopt;
  auto& [listed, ttls] = *former_;
  const auto& leases = keyspace_->leases();
  const auto present = listed ? leases.upper_bound(*listed) : leases.begin();
  GrantRequest lease;
  if (!ttls.empty() && (present == leases.end() || ttls.begin()->first <= present->first)) {
    lease = {ttls.begin()->first, ttls.begin()->second};
    ttls.erase(ttls.begin());
  } else if (present != leases.end()) {
    lease = {present->first, present->second.ttl_seconds};
  } else {
    former_.reset();
    return std::nullopt;
  }
  listed = lease.lease;
  return lease;
}

}  // namespace conclave::keys
