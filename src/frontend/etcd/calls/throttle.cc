#include "frontend/etcd/calls/throttle.h"

#include <algorithm>
#include <variant>

#include "base/overloaded.h"

namespace conclave::frontend::etcd {
namespace {

void refuse(Call& call, tenants::Tenant& tenant) {
  if (call.is_open()) ++tenant.usage.refused;
  call.finish(api::Trouble::too_many_requests);
}

}  // namespace

Throttle::Subject Throttle::subject_of(const keys::TxnRequest& txn) {
  Subject first;
  const Overloaded subject_in{[](const keys::TxnRequest& /*nested*/) { return Subject(); },
                              [](const auto& request) { return subject_of(request); }};
  keys::all_operations(txn, [&](const keys::Operation& operation) {
    first = std::visit(subject_in, operation.request);
    return first.key.empty();
  });
  return first.key.empty() && !txn.compare.empty() ? Subject{txn.compare.front().key} : first;
}

// Only one branch runs, so the longer one counts.
uint64_t Throttle::operations_of(const keys::TxnRequest& txn) {
  uint64_t most = 1;
  for (const auto* const branch : {&txn.success, &txn.failure}) {
    uint64_t count = 0;
    for (const keys::Operation& operation : *branch) {
      const auto* const nested = std::get_if<keys::TxnRequest>(&operation.request);
      count += nested == nullptr ? 1 : operations_of(*nested);
    }
    most = std::max(most, count);
  }
  return most;
}

void Throttle::enqueue(Waiting waiting) {
  const QueueId id{waiting.call->carrier(), waiting.demand.tenant};
  const auto [place, is_new] = queues_.try_emplace(id, *cell_.context().tenants);
  Queue& queue = place->second;
  if (!is_new && (queue.bytes + waiting.bytes() > kQueueBytesMax || !memory_.may_keep(waiting.bytes()))) {
    return refuse(*waiting.call, *waiting.demand.tenant);
  }
  queue.bytes += waiting.bytes();
  memory_.add(waiting.bytes());
  queue.calls.push_back(std::move(waiting));
  if (is_new) drain(id);
}

bool Throttle::would_be_late(const Waiting& waiting, Instant now) const {
  const tenants::Tenant& tenant = *waiting.demand.tenant;
  const Instant turn = std::max(tenant.operations.used_until(), tenant.traffic.used_until());
  const Instant latest = waiting.call->start().began + cell_.settings().request_timeout / 2;
  return turn > now && turn > latest;
}

void Throttle::drain(QueueId id) {
  const Context& context = cell_.context();
  Queue& queue = queues_.at(id);
  while (!queue.calls.empty()) {
    const Instant now = context.clock.now();
    const Waiting& first = queue.calls.front();
    if (!queue.turn && first.call->is_open() && !would_be_late(first, now)) {
      queue.turn = queue.tenancy.ask_turn(first.demand, now);
    }
    if (queue.turn > now) {
      context.executor.schedule(*queue.turn - now, alive_.guard([this, id] { drain(id); }));
      return;
    }
    Waiting due = std::move(queue.calls.front());
    queue.calls.pop_front();
    queue.bytes -= due.bytes();
    memory_.remove(due.bytes());
    tenants::Tenant& tenant = *due.demand.tenant;
    if (!std::exchange(queue.turn, std::nullopt)) refuse(*due.call, tenant);
    if (const api::Status why = cell_.why_refused(*due.call); !why.ok()) due.call->finish(why);
    if (!due.call->is_open()) continue;
    tenant.usage.operations += due.demand.operations;
    tenant.usage.traffic_bytes += due.demand.bytes;
    due.call->tenant = &tenant;
    due.serve();
  }
  queues_.erase(id);
}

}  // namespace conclave::frontend::etcd
