#include "sim/cluster/tenant_checks.h"

#include <fmt/format.h>

#include "frontend/chubby/server.h"
#include "frontend/zookeeper/server.h"
#include "replica/replica.h"
#include "security/tenants/tenants.h"
#include "sim/cluster/cell.h"

namespace conclave::sim {

std::shared_ptr<const tenants::Tenants> tenants_of(const Plan& plan) {
  if (plan.tenant_operations == 0) return nullptr;
  auto all = std::make_shared<tenants::Tenants>();
  all->define({{.name = "all",
                .subtrees = {"/"},
                .limits = {.operations_per_second = static_cast<uint64_t>(plan.tenant_operations)}}});
  return all;
}

void TenantChecks::observe(ReplicaId id) {
  const auto& all = cell_.front_end(id).settings().tenants;
  if (all == nullptr) return;
  const tenants::Usage& usage = all->defined().front()->usage;
  const auto expect = [&](bool holds, std::string_view what, uint64_t is, uint64_t should) {
    if (holds) return;
    cell_.findings().add("tenants", fmt::format("replica {}: {}: {}, not {}", to_string(id), what, is, should));
  };

  const Plan& plan = cell_.plan();
  const Sample now{.at = cell_.world().now(), .operations = usage.operations};
  const Sample& first = first_.try_emplace({id, cell_.world().host(id).lives()}, now).first->second;
  constexpr int64_t kOperationsOfRequestMax = 4;
  const Duration paid = (now.at - first.at) * 101 / 100 + Duration::seconds(1);  // its clock may run fast
  const auto allowed = static_cast<uint64_t>(plan.tenant_operations * paid.ms() / 1000 +
                                             kOperationsOfRequestMax * (plan.clients + plan.lock_clients + 1));
  expect(now.operations - first.operations <= allowed, "operations", now.operations - first.operations, allowed);

  const frontend::zookeeper::ServerFigures clients = cell_.front_end(id).figures();
  const frontend::chubby::Server* const lock_service = cell_.lock_service(id);
  const auto locks = lock_service == nullptr ? frontend::chubby::MasterFigures() : lock_service->figures().master;
  expect(usage.watches == clients.watches + locks.handles, "watches", usage.watches, clients.watches + locks.handles);
  const uint64_t sessions = clients.connections + locks.sessions;
  expect(usage.sessions <= sessions, "sessions", usage.sessions, sessions);

  if (cell_.at(id).healing()) return;  // a snapshot may be half loaded
  const state::Service& state = cell_.at(id).state();
  const uint64_t stored = state.approximate_data_bytes() + state.node_count() * state::SubtreeLimit::kNodeBytes;
  expect(state.subtree_bytes("all") == stored, "bytes", state.subtree_bytes("all"), stored);
}

}  // namespace conclave::sim
