// One session among the tenants of a replica. A request belongs to the tenant of the session's user, or else to that of
// its path; the super user belongs to none. Loop thread only.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "security/tenants/tenants.h"

namespace conclave::tenants {

// What a request needs.
struct Demand {
  Tenant* tenant = nullptr;  // null: nothing
  uint64_t operations = 1;
  uint64_t bytes = 0;
};

class Tenancy {
 public:
  // Waiting requests are released together at multiples of this interval, so that their writes share a commit. Evenly
  // spaced writes would each take a disk sync of their own, and delay the writes of all other clients.
  static constexpr Duration kBatchInterval = Duration::millis(10);

  // `resumed`: the session began at another replica, or under another master. It is served whatever the limits of
  // sessions are, so that a fail-over locks no client out. `tenants` outlives *this.
  Tenancy(const Tenants& tenants, bool resumed) : tenants_(tenants), resumed_(resumed) {}
  ~Tenancy() { leave(); }
  Tenancy(const Tenancy&) = delete;
  Tenancy& operator=(const Tenancy&) = delete;

  // Null: none. A request without a path belongs where the last one did.
  Tenant* tenant_of(const state::Identities& who, std::string_view path);

  // Takes the next turn of the tenant for a request; it is at `now` or later.
  Instant ask_turn(const Demand& demand, Instant now);
  // The request has its turn. False: it is to be refused, since the tenant has as many other sessions as it may.
  bool begin(const Demand& demand);
  // Bytes went to the client. They count for the tenant of the last request, whose next turns are later.
  void sent(uint64_t bytes, Instant now);

  // The session is gone from here.
  void leave();

 private:
  void use_share(const Tenant& tenant, Duration time, Instant now);
  void stop_waiting();

  const Tenants& tenants_;
  const bool resumed_;
  // What was found for these identities, in this version of the tenants.
  state::Identities who_;
  uint64_t version_ = 0;
  bool is_super_ = false;
  Tenant* of_user_ = nullptr;

  Tenant* last_ = nullptr;
  Tenant* waits_for_ = nullptr;  // null: the session does not wait
  Instant share_used_until_{0};  // keeps the first session of a batch from taking all of its turns
  std::vector<Tenant*> joined_;  // it counts as a session of each
};

}  // namespace conclave::tenants
