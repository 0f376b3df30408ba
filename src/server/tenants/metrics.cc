#include "server/tenants/metrics.h"

#include <array>
#include <fmt/format.h>
#include <iterator>

namespace conclave::server {
namespace {

struct TenantView {
  const std::string& name;
  const tenants::Usage& usage;
  const state::Service& state;
  const WriteRefusals& refusals;
};

struct TenantMetric {
  std::string_view name, type, help;
  uint64_t (*value)(const TenantView&);
};

constexpr auto kTenantMetrics = std::to_array<TenantMetric>({
    {"conclave_tenant_sessions", "gauge", "Sessions of the tenant at this replica",
     [](const TenantView& t) { return t.usage.sessions; }},
    {"conclave_tenant_watches", "gauge", "Watches and handles of the tenant at this replica",
     [](const TenantView& t) { return t.usage.watches; }},
    {"conclave_tenant_bytes", "gauge", "Bytes stored in the tenant's subtrees",
     [](const TenantView& t) { return t.state.subtree_bytes(t.name); }},
    {"conclave_tenant_key_bytes", "gauge", "Bytes stored under the tenant's etcd key prefixes",
     [](const TenantView& t) { return t.state.key_prefix_bytes(t.name); }},
    {"conclave_tenant_operations", "counter", "Operations that the tenant requested on this replica",
     [](const TenantView& t) { return t.usage.operations; }},
    {"conclave_tenant_traffic_bytes", "counter", "Bytes of the tenant's requests and responses",
     [](const TenantView& t) { return t.usage.traffic_bytes; }},
    {"conclave_tenant_delayed", "counter", "Requests of the tenant that were delayed by a rate limit",
     [](const TenantView& t) { return t.usage.delayed; }},
    {"conclave_tenant_refused", "counter", "Requests of the tenant that were refused by one of its limits",
     [](const TenantView& t) { return t.usage.refused + t.refusals.count(t.name); }},
});

}  // namespace

TenantMetrics::TenantMetrics(env::Executor& executor, const tenants::Tenants& tenants, const state::Service& state,
                             const WriteRefusals& refusals)
    : executor_(executor),
      tenants_(tenants),
      state_(state),
      refusals_(refusals),
      job_(executor, "rendering the metrics of tenants", [this](Budget& budget) { return work(budget); }) {}

void TenantMetrics::restart() {
  executor_.cancel(timer_);
  unfinished_.clear();
  lines_ = 0;
  job_.wake();
}

std::shared_ptr<const std::string> TenantMetrics::text() {
  if (Budget all = Budget::unlimited(); tenants_.defined().size() <= kTenantsAtOnce) render(all);
  return text_;
}

env::Progress TenantMetrics::work(Budget& budget) {
  if (tenants_.defined().size() <= kTenantsAtOnce) return env::Progress::done;
  if (!render(budget)) return env::Progress::more;
  timer_ = executor_.schedule(kInterval, [this] { job_.wake(); });
  return env::Progress::done;
}

bool TenantMetrics::render(Budget& budget) {
  const std::vector<tenants::Tenant*>& all = tenants_.defined();
  if (text_ != nullptr) unfinished_.reserve(text_->size() + text_->size() / 8);
  const auto out = std::back_inserter(unfinished_);
  for (; lines_ < all.size() * kTenantMetrics.size(); ++lines_) {
    if (budget.is_spent()) return false;
    const TenantMetric& metric = kTenantMetrics[lines_ / all.size()];
    const tenants::Tenant& tenant = *all[lines_ % all.size()];
    const std::string& name = tenant.definition.name;
    if (&tenant == all.front())
      fmt::format_to(out, "# HELP {0} {1}\n# TYPE {0} {2}\n", metric.name, metric.help, metric.type);
    fmt::format_to(out, "{}{{tenant=\"{}\"}} {}\n", metric.name, name,
                   metric.value({name, tenant.usage, state_, refusals_}));
    budget.spend(2 * cost::kItem * (1 + tenant.definition.key_prefixes.size()));
  }
  text_ = std::make_shared<const std::string>(std::exchange(unfinished_, {}));
  lines_ = 0;
  return true;
}

}  // namespace conclave::server
