#include "security/tenants/tenancy.h"

#include <algorithm>
#include <utility>

namespace conclave::tenants {

Tenant* Tenancy::tenant_of(const state::Identities& who, std::string_view path) {
  if (version_ != tenants_.version() || who != who_) {
    who_ = who;
    version_ = tenants_.version();
    is_super_ = std::ranges::any_of(who, [](const state::Identity& one) { return one.scheme == "super"; });
    of_user_ = is_super_ ? nullptr : tenants_.of_user(who);
    last_ = nullptr;
  }
  if (is_super_ || of_user_ != nullptr) return of_user_;
  return path.empty() ? last_ : tenants_.of_path(path);
}

Instant Tenancy::ask_turn(const Demand& demand, Instant now) {
  Tenant* const tenant = demand.tenant;
  stop_waiting();
  if (tenant == nullptr) return now;
  const Instant turn = std::max({tenant->operations.use(demand.operations, now), tenant->traffic.use(demand.bytes, now),
                                 tenant->waiting > 0 ? share_used_until_ : now});
  use_share(*tenant, std::max(tenant->operations.time_for(demand.operations), tenant->traffic.time_for(demand.bytes)),
            now);
  if (turn <= now) return now;
  ++tenant->usage.delayed;
  ++tenant->waiting;
  waits_for_ = tenant;
  return Instant{(turn.us + kBatchInterval.us - 1) / kBatchInterval.us * kBatchInterval.us};
}

// While other sessions wait, this one is paced at an equal part of the tenant's rate. Beyond two batches, the order of
// the turns is enough.
void Tenancy::use_share(const Tenant& tenant, Duration time, Instant now) {
  if (tenant.waiting == 0) return;
  const Instant from = std::max(share_used_until_, now - kBatchInterval);
  share_used_until_ = std::min(from + std::min(time, kBatchInterval) * (tenant.waiting + 1), now + kBatchInterval * 2);
}

void Tenancy::stop_waiting() {
  if (waits_for_ != nullptr) --std::exchange(waits_for_, nullptr)->waiting;
}

bool Tenancy::begin(const Demand& demand) {
  stop_waiting();
  last_ = demand.tenant;
  if (last_ == nullptr) return true;
  Usage& usage = last_->usage;
  usage.operations += demand.operations;
  usage.traffic_bytes += demand.bytes;
  if (std::ranges::find(joined_, last_) != joined_.end()) return true;
  const uint64_t max = last_->definition.limits.sessions;
  if (max != 0 && usage.sessions >= max && !resumed_) {
    ++usage.refused;
    return false;
  }
  ++usage.sessions;
  joined_.push_back(last_);
  return true;
}

void Tenancy::sent(uint64_t bytes, Instant now) {
  if (last_ == nullptr) return;
  last_->count_sent(bytes, now);
  use_share(*last_, last_->traffic.time_for(bytes), now);
}

void Tenancy::leave() {
  stop_waiting();
  for (Tenant* const tenant : std::exchange(joined_, {})) --tenant->usage.sessions;
  last_ = nullptr;
}

}  // namespace conclave::tenants
