// Makes calls wait until their tenant's rate limits allow them. Each connection has a queue for each tenant, so the
// connections of a tenant take turns, and a throttled tenant delays no other. A call that would wait for more than half
// of the request timeout is refused, so that its client knows that it had no effect. Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "frontend/etcd/core/cell.h"
#include "security/tenants/tenancy.h"

namespace conclave::frontend::etcd {

class Throttle {
 public:
  explicit Throttle(Cell& cell) : cell_(cell) {}

  // Calls `serve(Request)` when the request has its turn, unless the call has ended by then.
  template <class Request, class Serve>
  void take(const CallPtr& call, Request&& request, size_t bytes, const Serve& serve) {
    if (cell_.context().tenants == nullptr) return serve(std::forward<Request>(request));
    const auto [key, access] = subject_of(request);
    const tenants::Demand demand{cell_.tenant_of(*call, key, access), operations_of(request), bytes};
    if (demand.tenant == nullptr) return serve(std::forward<Request>(request));
    enqueue({call, demand, [request = std::forward<Request>(request), serve]() mutable { serve(std::move(request)); }});
  }

 private:
  static constexpr size_t kQueueBytesMax = 16 << 20;

  struct Waiting {
    size_t bytes() const { return 512 + 2 * demand.bytes; }

    CallPtr call;
    tenants::Demand demand;
    Task serve;
  };
  struct Queue {
    explicit Queue(const tenants::Tenants& all) : tenancy(all, /*resumed=*/true) {}

    tenants::Tenancy tenancy;
    std::deque<Waiting> calls;
    size_t bytes = 0;
    std::optional<Instant> turn;  // of the first call, once it has asked for one
  };
  using QueueId = std::pair<const Carrier*, const tenants::Tenant*>;

  // The key that decides the tenant, and the permission that the request needs on it.
  struct Subject {
    Bytes key;
    keys::Access access = keys::Access::read;
  };
  // For a transaction it is that of the first operation.
  static Subject subject_of(const keys::TxnRequest& txn);
  static Subject subject_of(const keys::RangeRequest& range) { return {range.key}; }
  static Subject subject_of(const keys::PutRequest& put) { return {put.key, keys::Access::write}; }
  static Subject subject_of(const keys::DeleteRequest& deletion) { return {deletion.key, keys::Access::write}; }
  static Subject subject_of(const api::CampaignRequest& campaign) { return {campaign.name + '/', keys::Access::write}; }
  static Subject subject_of(const api::LeaderRequest& leader) { return {leader.name + '/'}; }
  static Subject subject_of(const api::ProclaimRequest& proclaim) {
    return {proclaim.leader ? proclaim.leader->key : Bytes(), keys::Access::write};
  }
  static Subject subject_of(const auto& /*without_key*/) { return {}; }
  static uint64_t operations_of(const keys::TxnRequest& txn);
  static uint64_t operations_of(const auto& /*request*/) { return 1; }

  void enqueue(Waiting waiting);
  // Serves the calls that are due, and sets a timer for the others.
  void drain(QueueId id);
  bool would_be_late(const Waiting& waiting, Instant now) const;

  Cell& cell_;
  std::map<QueueId, Queue> queues_;  // never iterated
  env::Reservation memory_{cell_.context().executor.memory(), env::Use::requests};
  Alive alive_;
};

}  // namespace conclave::frontend::etcd
